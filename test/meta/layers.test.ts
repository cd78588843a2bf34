import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import { listProjectFiles } from '../../scripts/test-names.ts'

const LAYER_ROWS = readFileSync('packages/README.md', 'utf8').matchAll(/^\| `([\w-]+)` \| (\d+) \|/gm)
/** Each package's layer. A package may depend only on lower layers. */
const LAYERS: Readonly<Record<string, number>> = Object.fromEntries(
  [...LAYER_ROWS].map(([, name, layer]) => [name, Number(layer)]),
)

// Only single quotes, because WebAssembly text contains import "askee" too.
const IMPORT = /(?:from|import)\s*\(?\s*'(@askee\/[\w-]+|askee)(\/[\w/.-]+)?'/g
/** A string that is a path, relative to its file or to the checkout: in an import, a URL or a command line. */
const PATH = /['"`]((?:\.\.|apps|packages)\/[\w/.-]*)/g
const COMMENT = /^\s*(?:\/\/|\/?\*).*$/gm

const sources = listProjectFiles().filter((file) =>
  /^(packages|apps)\/[\w-]+\/(src|bin|child)\/.*\.(tsx?|[cm]?js)$/.test(file),
)

function packageOf(file: string): string {
  return file.split('/')[1] as string
}

/** The packages that a source file imports, or names in a path. */
function dependenciesOf(file: string): string[] {
  const code = readFileSync(file, 'utf8').replace(COMMENT, '')
  const paths = [...code.matchAll(PATH)].map(([, path = '']) =>
    path.startsWith('.') ? posix.join(file, '..', path) : path,
  )
  return [
    ...[...code.matchAll(IMPORT)].map(([, name = '']) => folderOf(name)),
    ...paths.filter((path) => /^(apps|packages)\//.test(path) && packageOf(path) in LAYERS).map(packageOf),
  ]
}

function folderOf(packageName: string): string {
  return packageName === 'askee' ? 'cli' : packageName.replace('@askee/', '')
}

function findUpward(file: string, dependencies: readonly string[]): string[] {
  const own = packageOf(file)
  return dependencies
    .filter((other) => other !== own && !((LAYERS[other] ?? 99) < (LAYERS[own] ?? -1)))
    .map((other) => `${file} depends on ${other}`)
}

describe('the architecture layers', () => {
  it('include every package', () => {
    expect([...new Set(sources.map(packageOf))].filter((name) => !(name in LAYERS))).toEqual([])
  })

  it('allow imports and paths only into lower layers', () => {
    expect(sources.flatMap((file) => findUpward(file, dependenciesOf(file)))).toEqual([])
  })

  it('also hold between the folders of the coordinator', () => {
    const root = 'packages/requester/src/coordinator/'
    const folders = ['state/', 'leases/', 'verification/', 'placement/', '']
    const levelOf = (file: string): number => folders.findIndex((folder) => file.startsWith(root + folder))
    const files = sources.filter((file) => file.startsWith(root))
    expect(new Set(files.map(levelOf)).size).toBe(folders.length)
    const upward = files.flatMap((file) =>
      [...readFileSync(file, 'utf8').matchAll(/from '(\.[^']+)'/g)]
        .filter(([, path = '']) => levelOf(posix.join(file, '..', path)) > levelOf(file))
        .map(([, path]) => `${file} imports ${path}`),
    )
    expect(upward).toEqual([])
  })

  it('allow declared dependencies only on lower layers', () => {
    const manifests = new Set(sources.map((file) => `${file.split('/', 2).join('/')}/package.json`))
    const upward = [...manifests].flatMap((file) => {
      const names = Object.keys(JSON.parse(readFileSync(file, 'utf8')).dependencies ?? {})
      return findUpward(file, names.filter((name) => /^@?askee\b/.test(name)).map(folderOf))
    })
    expect(upward).toEqual([])
  })

  it('require every imported package to be declared', () => {
    const missing = new Set<string>()
    for (const file of sources) {
      const folder = file.split('/').slice(0, 2).join('/')
      const manifest = JSON.parse(readFileSync(`${folder}/package.json`, 'utf8'))
      for (const [, name] of readFileSync(file, 'utf8').matchAll(IMPORT)) {
        if (manifest.name !== name && manifest.dependencies?.[name as string] === undefined)
          missing.add(`${folder}: ${name}`)
      }
    }
    expect([...missing]).toEqual([])
  })

  it('allow imports only through package exports and programs', () => {
    const deep = sources.filter((file) =>
      [...readFileSync(file, 'utf8').matchAll(/(?:from|import)\s*\(?'(\.\.\/[^']+)'/g)].some(
        ([, path = '']) =>
          !path.includes('/bin/') && packageOf(posix.join(file, '..', path)) !== packageOf(file),
      ),
    )
    expect(deep).toEqual([])
  })

  it('CLI-1 let the command line load only a few small packages before it knows which command to run', () => {
    const light =
      /^@askee\/(core|core\/(text|units)|client|agent\/version|consent\/terms|dashboard\/english|data-directory\/layout|idle\/governor\/rules|jobs|manual\/files|projects\/(content|page-address|rating)|toolchain\/(cache|wheel)|simulator\/faults|updates\/install)$/
    const loaders = readFileSync('apps/cli/src/command-loaders.ts', 'utf8')
    const found = new Set([
      ...Array.from(loaders.matchAll(/import\('(.+?)'\)/g), ([, path = '']) => join('apps/cli/src', path)),
      'apps/cli/src/main.ts',
      'apps/cli/src/program.ts',
      'packages/data-directory/src/layout.ts',
      'packages/jobs/src/index.ts',
      'packages/updates/src/install/index.ts',
    ])
    const heavy: string[] = []
    for (const file of found) {
      const imports = readFileSync(file, 'utf8').matchAll(
        /^(?:import|export) (?!type)[\w\s*,{}]*'([^']+)'$/gm,
      )
      for (const [, name = ''] of imports) {
        if (name.startsWith('.')) found.add(join(file, '..', name))
        else if (name.startsWith('@askee/') && !light.test(name)) heavy.push(`${file} imports ${name}`)
      }
    }
    expect(found.size).toBeGreaterThan(50)
    expect(heavy).toEqual([])
  })
})
