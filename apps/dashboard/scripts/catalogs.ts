/** Reads the language files, and derives the types of their messages. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type MessageFormatElement, parse, TYPE } from '@formatjs/icu-messageformat-parser'
import { LANGUAGES } from '../src/i18n/languages.ts'

export type CatalogNode = string | readonly CatalogNode[] | { readonly [key: string]: CatalogNode }

/** The messages of one part of the product: `<folder>/<language>/<name>.json`. */
export interface Area {
  readonly folder: string
  readonly name: string
}

const source = fileURLToPath(new URL('../src/', import.meta.url))
export const WINDOW_AREAS = listAreas(`${source}i18n`)
/** The areas that only the invitation page has. */
export const PAGE_AREAS = listAreas(`${source}invitation-page/i18n`)
/** The areas that the desktop app's own menus and notifications use. */
const DESKTOP_AREAS = ['alarms', 'common', 'status', 'tray']
/** The areas that have texts for the agent's codes. */
const CODE_AREAS = ['machine', 'researcher', 'status', 'volunteer']

function listAreas(folder: string): Area[] {
  if (!existsSync(folder)) return []
  return readdirSync(`${folder}/en`).map((file) => ({ folder, name: file.replace('.json', '') }))
}

/** Merges the files of `areas` in one language. A missing file counts as empty. */
export function readCatalog(areas: readonly Area[], language: string): Record<string, CatalogNode> {
  const files = areas.map(({ folder, name }) => `${folder}/${language}/${name}.json`).filter(existsSync)
  return Object.assign({}, ...files.map((file) => JSON.parse(readFileSync(file, 'utf8'))))
}

/** Returns the TypeScript type of each argument of a message. */
export function argumentsOf(message: string): Map<string, string> {
  const types = new Map<string, string>()
  const visit = (element: MessageFormatElement): void => {
    if (element.type === TYPE.literal || element.type === TYPE.pound) return
    if (element.type === TYPE.argument)
      types.set(element.value, types.get(element.value) ?? 'string | number')
    else types.set(element.value, element.type === TYPE.select ? 'string | boolean' : 'number')
    if ('options' in element) for (const { value } of Object.values(element.options)) value.forEach(visit)
  }
  parse(message, { ignoreTag: true }).forEach(visit)
  return types
}

/** Returns the type of a message or a group of messages, or undefined if `MessagesOf` derives it from the JSON. */
function signatureOf(node: CatalogNode, indent: string): string | undefined {
  if (typeof node === 'string' || Array.isArray(node)) {
    const type = typeOf(node)
    return type === 'string' || type === '[string, string]' ? undefined : type
  }
  // Keys such as `rules/hours` are codes from the agent, which has more codes than the catalog.
  if (Object.keys(node).some((key) => /[./]/.test(key))) {
    const types = [...new Set(Object.values(node).map(typeOf))]
    return `Record<string, ${types.map((type) => (type.includes('=>') ? `(${type})` : type)).join(' | ')}>`
  }
  const inner = `${indent}  `
  const lines = Object.entries(node).flatMap(([key, child]) => {
    const type = signatureOf(child, inner)
    return type === undefined ? [] : `${inner}${key.includes('-') ? `'${key}'` : key}: ${type}\n`
  })
  return lines.length === 0 ? undefined : `{\n${lines.join('')}${indent}}`
}

/** Returns the type of a message or an array of messages. */
function typeOf(node: CatalogNode): string {
  if (typeof node !== 'string') return `[${Object.values(node).map(typeOf).join(', ')}]`
  const parameters = [...argumentsOf(node)].sort().map(([name, type]) => `${name}: ${type}`)
  if (parameters.length === 0) return 'string'
  return `(${parameters.length === 1 ? parameters[0] : `values: { ${parameters.join('; ')} }`}) => string`
}

/** Returns the path and the content of the file that declares the type of an area's messages. */
function declareTypes(area: Area): [path: string, content: string] {
  const name = area.name.replace(/(?:^|-)(.)/g, (_, letter: string) => letter.toUpperCase())
  const catalog = relative(`${area.folder}/types`, `${source}i18n/catalog.ts`).replaceAll(sep, '/')
  const signatures = signatureOf(readCatalog([area], 'en'), '') ?? 'unknown'
  const lines = [
    `// Generated from en/${area.name}.json by \`npm run messages\` in apps/dashboard.`,
    '// biome-ignore-all format: generated',
    `import type { MessagesOf } from '${catalog}'`,
    `import type english from '../en/${area.name}.json'\n`,
    `export type ${name}Messages = MessagesOf<typeof english, ${signatures}>\n`,
  ]
  return [`${area.folder}/types/${area.name}.ts`, lines.join('\n')]
}

/** Returns the module that imports the desktop app's messages in all languages, because that app downloads none. */
function importDesktopCatalogs(): [path: string, content: string] {
  const folder = `${source}i18n`
  const languages = Object.keys(LANGUAGES).map((code) => ({
    code,
    areas: DESKTOP_AREAS.filter((area) => existsSync(`${folder}/${code}/${area}.json`)),
  }))
  const lines = [
    '// Generated from languages.json by `npm run messages` in apps/dashboard.',
    '// biome-ignore-all format: generated',
    '// biome-ignore-all assist/source/organizeImports: generated',
    ...languages.flatMap(({ code, areas }) =>
      areas.map((area) => `import ${code}_${area} from '../${code}/${area}.json' with { type: 'json' }`),
    ),
    '',
    'export const DESKTOP_CATALOGS = {',
    ...languages.map(
      ({ code, areas }) => `  ${code}: { ${areas.map((area) => `...${code}_${area}`).join(', ')} },`,
    ),
    '}\n',
  ]
  return [`${folder}/types/desktop-catalogs.ts`, lines.join('\n')]
}

/** Returns the module with the types of each language's catalog, against which the compiler checks the agent's codes. */
function declareCatalogTypes(): [path: string, content: string] {
  const lines = [
    '// Generated from languages.json by `npm run messages` in apps/dashboard.',
    '// biome-ignore-all format: generated',
    '// biome-ignore-all assist/source/organizeImports: generated',
    ...Object.keys(LANGUAGES).flatMap((code) =>
      CODE_AREAS.map((area) => `import type ${code}_${area} from '../src/i18n/${code}/${area}.json'`),
    ),
    '',
    'export interface Catalogs {',
    ...Object.keys(LANGUAGES).map(
      (code) => `  ${code}: ${CODE_AREAS.map((area) => `typeof ${code}_${area}`).join(' & ')}`,
    ),
    '}\n',
  ]
  return [fileURLToPath(new URL('../test/catalog-types.ts', import.meta.url)), lines.join('\n')]
}

/** Returns the path and the content of each file that is generated from the language files. */
export function generateSources(): [path: string, content: string][] {
  return [
    ...[...WINDOW_AREAS, ...PAGE_AREAS].map(declareTypes),
    importDesktopCatalogs(),
    declareCatalogTypes(),
  ]
}
