/**
 * Fills the caches of the end-to-end tests, the stock computer and the Python linters, so that CI can download during `npm test`.
 * It needs no build. A failure is only a warning, because whatever needs a download tries it again.
 */
import { findRuntime } from '@askee/jobs'
import { findZig } from '../packages/toolchain/src/zig.ts'
import { obtainTestElectron } from '../test/fixtures/desktop/electron.ts'
import { installOlderNode } from '../test/fixtures/older-node.ts'
import { installReleasedDependencies } from '../test/fixtures/released.ts'
import { installScientificPython } from '../test/fixtures/scientific-python.ts'
import { bootstrapStockSystem } from '../test/platform/stock/computer.ts'
import { installPythonTools } from './python-rust.ts'
import { prepareTlc } from './tlc.ts'

const ignore = (): void => undefined
const DOWNLOADS: Readonly<Record<string, () => unknown>> = {
  'the dependencies of the last release': installReleasedDependencies,
  'an older Node': installOlderNode,
  'the Python runtime': () => findRuntime(undefined, { emit: ignore, root: '.', usesStdio: false }),
  'scientific Python': installScientificPython,
  Electron: obtainTestElectron,
  TLC: prepareTlc,
  Zig: () => findZig({ note: ignore, stdout: ignore, stderr: ignore }),
  "the stock computer's system": bootstrapStockSystem,
  'ruff and mypy': installPythonTools,
}

for (const [name, download] of Object.entries(DOWNLOADS)) {
  const begun = performance.now()
  try {
    await download()
    console.log(`   ${name}: done in ${((performance.now() - begun) / 1000).toFixed(1)} s`)
  } catch (error) {
    console.warn(`   ${name}: not downloaded: ${error}`)
  }
}
