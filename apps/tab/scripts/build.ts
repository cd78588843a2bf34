/** Builds the files that the invitation page loads for "Help in this tab" into `build/`. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import {
  buildIfChanged,
  collectLicenseNotices,
  findOwningPackages,
  listRecursively,
} from '@askee/build-tools'
import { bundleForWorker } from './bundle.ts'

const root = fileURLToPath(new URL('../', import.meta.url))
const SCRIPTS = {
  'tab-node.js': 'apps/tab/src/node/main.ts',
  'tab-pass.js': 'apps/tab/src/sandbox/pass.ts',
  'tab-runner.js': 'packages/sandbox/child/main.cjs',
  'tab-isolation.js': 'apps/tab/src/service-worker.ts',
}

await buildIfChanged(`${root}build`, async () => {
  const { computeKnownAnswers } = await import('./known-answers.ts')
  const files = new Map<string, string | Uint8Array>([
    ['tab-self-test.json', JSON.stringify(await computeKnownAnswers())],
    ['tab-sqlite.wasm', readFileSync(new URL(import.meta.resolve('@sqlite.org/sqlite-wasm/sqlite3.wasm')))],
  ])
  const sources = listRecursively(`${root}scripts`)
  for (const [name, input] of Object.entries(SCRIPTS)) {
    const bundle = await bundleForWorker(input)
    files.set(name, bundle.code)
    sources.push(...bundle.sources)
  }
  files.set('tab-licenses.txt', collectLicenseNotices(findOwningPackages(sources)))

  rmSync(`${root}build`, { recursive: true, force: true })
  mkdirSync(`${root}build`)
  for (const [name, content] of files) writeFileSync(`${root}build/${name}`, content)
  return sources
})
