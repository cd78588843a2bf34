import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { copyMissingCrates } from '../../../scripts/crate-cache.ts'
import { cargoTestSkipReason, runCargoBuild } from './cargo.ts'

describe.skipIf(cargoTestSkipReason() !== null)('the cache of compiled crates', () => {
  it("spares cargo a dependency, but never the workspace's own crates", async () => {
    const directory = mkdtempSync(join(tmpdir(), 'askee-crates-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const [first, second] = [join(directory, 'first'), join(directory, 'second')]
    for (const name of ['cfg-if', 'askee-filter']) await runCargoBuild(name, first)

    copyMissingCrates(join(first, 'debug'), join(second, 'debug'))

    expect(await runCargoBuild('cfg-if', second)).toContain('Fresh cfg-if')
    expect(await runCargoBuild('askee-filter', second)).toContain('Compiling askee-filter')
  })
})
