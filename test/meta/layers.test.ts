import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { listProjectFiles } from '../../scripts/test-names.ts'

/** Each package's layer in docs/internals/architecture.md. A package may import only from lower layers. */
const LAYERS: Readonly<Record<string, number>> = {
  core: 0,
  keys: 1,
  wasm: 1,
  freezer: 2,
  profile: 1,
  store: 2,
  network: 2,
  sandbox: 3,
  wasi: 2,
  audit: 3,
  discovery: 3,
  updates: 3,
  toolchain: 3,
  proofs: 4,
  consent: 4,
  fragments: 4,
  governor: 5,
  behavior: 5,
  trust: 6,
  routing: 6,
  compute: 7,
  client: 8,
  simulator: 8,
  workloads: 1,
  'data-directory': 9,
  scenarios: 9,
  jobs: 9,
  personality: 10,
  recovery: 10,
  authority: 10,
  fleet: 11,
  agent: 12,
  cli: 12,
  dashboard: 12,
  desktop: 13,
}
/** The apps are exempt from one layer rule: the command line may import the agent, which it starts. */
const APPS = new Set(['agent', 'cli'])

// Only single quotes, because WebAssembly text contains import "askee" too.
const IMPORT = /(?:from|import)\s*\(?\s*'(@askee\/[\w-]+|askee)(\/[\w/.-]+)?'/g

const sources = listProjectFiles().filter((file) => /^(packages|apps)\/[\w-]+\/src\/.*\.tsx?$/.test(file))

function packageOf(file: string): string {
  return file.split('/')[1] as string
}

describe('the architecture layers', () => {
  it('include every package', () => {
    expect([...new Set(sources.map(packageOf))].filter((name) => !(name in LAYERS))).toEqual([])
  })

  it('allow imports only from lower layers', () => {
    const upward: string[] = []
    for (const file of sources) {
      const own = packageOf(file)
      for (const [, name] of readFileSync(file, 'utf8').matchAll(IMPORT)) {
        const other = (name as string).replace('@askee/', '').replace(/^askee$/, 'cli')
        if (other === own || (APPS.has(own) && APPS.has(other))) continue
        if (!((LAYERS[other] ?? 99) < (LAYERS[own] ?? -1))) upward.push(`${file} imports ${name}`)
      }
    }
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

  it('allow imports only through package exports', () => {
    const deep = sources.filter((file) =>
      /from\s+['"](\.\.\/)+(packages|apps)\//.test(readFileSync(file, 'utf8')),
    )
    expect(deep).toEqual([])
  })

  it('CLI-1 let the command line load only a few small packages before it knows which command to run', () => {
    const light =
      /^@askee\/(core|core\/(text|units)|client|agent\/version|consent\/terms|governor\/rules|jobs|toolchain\/(cache|wheel)|simulator\/faults)$/
    const found = new Set(['apps/cli/src/main.ts', 'apps/cli/src/program.ts', 'packages/jobs/src/index.ts'])
    const heavy: string[] = []
    for (const file of found) {
      const imports = readFileSync(file, 'utf8').matchAll(/^(?:import|export|\}) (?!type)[^'\n]*'([^']+)'$/gm)
      for (const [, name = ''] of imports) {
        if (name.startsWith('.')) found.add(join(file, '..', name))
        else if (name.startsWith('@askee/') && !light.test(name)) heavy.push(`${file} imports ${name}`)
      }
    }
    expect(found.size).toBeGreaterThan(50)
    expect(heavy).toEqual([])
  })
})
