/** The files of `--template`: a settings file that is filled from each row, or a row's own file under a fixed name. */
import { extname, posix } from 'node:path'
import { orUndefined } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import { usageError } from '../errors.ts'
import { fromRoot, readFileArgument, tryStat } from '../inputs/files.ts'
import { toTaskPath } from '../inputs/task-paths.ts'
import { isMisspelling } from './spelling.ts'
import { indexOfParameter, PARAMETER_NAME } from './template.ts'

const MAX_TEMPLATE_BYTES = 16 * MIB
/** Matches a word in braces, and with doubled braces the escape for one. */
const BRACED = /\{(\{[^{}\n"]{1,100}\})\}|\{([^{}\n"]{1,100})\}/g
const OWN_FILE = /^\{([^{}]*)\}=(.*)$/s
const JSON_STRINGS = ['.json', '.toml', '.yaml', '.yml']

/** A template before the table has been read. */
export type TemplateSource = { readonly path: string } & (
  | { readonly source: string; readonly text: string }
  | { readonly column: string }
)

interface Slot {
  readonly parameter: number
  /** The quotation mark that is open at this place in its line. */
  readonly quote: string | undefined
}

/** A file that is filled in. Its text has a character for each byte, so that any encoding survives. */
export interface FilledTemplate {
  readonly path: string
  readonly source: string
  readonly parts: readonly (string | Slot)[]
}

/** The file that a task's input or one of its cells names, at a fixed path. */
export interface RenamedFile {
  readonly path: string
  readonly from: 'input' | number
}

export interface FileTemplates {
  readonly filled: readonly FilledTemplate[]
  readonly renamed: readonly RenamedFile[]
}

/**
 * @param words each is `FILE`, `FILE=NAME` or `{COLUMN}=NAME`
 * @throws AskeeError `cli/usage`
 */
export async function readTemplates(words: readonly string[], root: string): Promise<TemplateSource[]> {
  const templates: TemplateSource[] = []
  for (const word of words) {
    const [, column, fixed] = OWN_FILE.exec(word) ?? []
    const at = tryStat(fromRoot(root, word)) ? -1 : word.lastIndexOf('=')
    const source = fromRoot(root, at < 0 ? word : word.slice(0, at))
    const path = posix.normalize(fixed ?? (at < 0 ? toTaskPath(source, root) : word.slice(at + 1)))
    if (/^\/|^\.\.?(?:\/|$)|\/$|[\\{}]/.test(path) || templates.some((one) => one.path === path))
      throw refuse(
        word,
        'each template needs its own fixed name inside the working folder, as in model.tmpl=model.in or {file}=model.in',
      )
    templates.push(column === undefined ? { path, source, text: await readText(source) } : { path, column })
  }
  return templates
}

async function readText(source: string): Promise<string> {
  if ((tryStat(source)?.size ?? 0) > MAX_TEMPLATE_BYTES)
    throw refuse(source, `a template has at most ${MAX_TEMPLATE_BYTES / MIB} MiB`)
  const text = Buffer.from(await readFileArgument(source)).toString('latin1')
  if (text.includes('\0')) throw refuse(source, 'it is binary or in UTF-16. Save it as UTF-8')
  return text
}

/** Returns the words in braces, which probably name columns. */
export function findTemplateNames(templates: readonly TemplateSource[]): string[] {
  return templates.flatMap((one) =>
    'column' in one
      ? one.column || []
      : [...one.text.matchAll(BRACED)].flatMap(([, , name]) => (name ? decode(name) : [])),
  )
}

/** @throws AskeeError `cli/usage` if a placeholder is misspelled, or a file has none */
export function bindTemplates(
  templates: readonly TemplateSource[],
  parameters: readonly string[],
): FileTemplates {
  const renamed = templates.flatMap((one) => {
    if (!('column' in one)) return []
    const from = one.column === '' ? ('input' as const) : indexOfParameter(one.column, parameters)
    if (from === -1) throw refuse(`{${one.column}}`, `it is no parameter; ${listParameters(parameters)}`)
    return { path: one.path, from }
  })
  const filled = templates.flatMap((one) =>
    'text' in one ? { ...one, parts: parse(one.source, one.text, parameters) } : [],
  )
  return { filled, renamed }
}

function parse(source: string, text: string, parameters: readonly string[]): FilledTemplate['parts'] {
  const parts: (string | Slot)[] = []
  let [end, quote] = [0, undefined as string | undefined]
  for (const { 0: whole, 1: escaped, 2: found = '', index } of text.matchAll(BRACED)) {
    const before = text.slice(end, index)
    const name = decode(found)
    // A number in braces is a set or a repetition in many formats, so it is no position here.
    const parameter = escaped || /^\d+$/.test(name) ? -1 : indexOfParameter(name, parameters)
    const refuseHere = (problem: string): Error =>
      refuse(
        `${source}, line ${text.slice(0, index).split('\n').length}`,
        `${problem}. To keep it as text, write {{${name}}}`,
      )
    if (parameter >= 0 && before.endsWith('$'))
      throw refuseHere(`\${${name}} would keep its $. Write {${name}}`)
    // Shells and LaTeX put words in braces too.
    const isOwnSyntax = /(?:\$|\\[A-Za-z]+\*?)$/.test(before.slice(-50))
    const isMeant =
      (PARAMETER_NAME.test(name) && !isOwnSyntax) ||
      parameters.some((one) => /\p{L}/u.test(name) && isMisspelling(name, one))
    if (parameter < 0 && isMeant) throw refuseHere(`{${name}} is no parameter; ${listParameters(parameters)}`)
    quote = findOpenQuote(before, quote)
    parts.push(before, parameter < 0 ? (escaped ?? whole) : { parameter, quote })
    end = index + whole.length
  }
  if (parts.every((part) => typeof part === 'string'))
    throw refuse(
      source,
      `it has no placeholder; ${listParameters(parameters)}. Send a file that is the same for all tasks with --files`,
    )
  return [...parts, text.slice(end)]
}

function findOpenQuote(text: string, open: string | undefined): string | undefined {
  for (const [mark] of text.matchAll(/\\"|["'\n]/g))
    if (mark === '\n' || mark === open) open = undefined
    else if (mark !== '\\"') open ??= mark
  return open
}

/** @throws AskeeError `cli/usage` if a value would become part of the file's syntax */
export function fillFile({ path, source, parts }: FilledTemplate, values: readonly string[]): Uint8Array {
  const format = extname(path).toLowerCase()
  const write = ({ parameter, quote }: Slot): string => {
    const value = values[parameter] ?? ''
    if (format === '.xml') return value.replace(/[&<>"'\r\n]/g, (mark) => `&#${mark.charCodeAt(0)};`)
    if (quote === '"' && JSON_STRINGS.includes(format)) return JSON.stringify(value).slice(1, -1)
    if (format === '.json' && orUndefined(() => JSON.parse(value)) === undefined)
      throw refuse(
        source,
        `the value "${value}" is no number in JSON. For text, put quotation marks around its placeholder`,
      )
    if (/[\r\n]/.test(value) || (quote !== undefined && value.includes(quote)))
      throw refuse(
        source,
        `the value "${value}" has a line break or quotation mark, which would end its setting`,
      )
    return value
  }
  return Buffer.concat(
    parts.map((part) => (typeof part === 'string' ? Buffer.from(part, 'latin1') : Buffer.from(write(part)))),
  )
}

export function listUsedParameters({ filled, renamed }: FileTemplates): number[] {
  const slots = filled.flatMap(({ parts }) => parts).filter((part) => typeof part !== 'string')
  return [
    ...slots.map(({ parameter }) => parameter),
    ...renamed.flatMap(({ from }) => (from === 'input' ? [] : from)),
  ]
}

function decode(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString()
}

function listParameters(parameters: readonly string[]): string {
  if (parameters.length === 0) return 'the job has neither --params nor --sweep'
  return `there are ${parameters.map((one) => `{${one}}`).join(', ')}`
}

function refuse(what: string, problem: string): Error {
  return usageError(escapeTerminalText(`--template ${what}: ${problem}`))
}
