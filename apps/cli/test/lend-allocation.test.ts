import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MIB } from '@askee/core/units'
import { instrumentInThread, LARGE_MODULE_BYTES } from '@askee/wasm'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { detectSlotLimits, openRuntimeCache } from '../src/commands/lend/lend-allocation.ts'

vi.mock('../src/terminal/output.ts')
vi.mock('@askee/wasm', async (original) => ({
  ...(await original<object>()),
  instrumentInThread: vi.fn(async (bytes: Uint8Array) => ({ bytes: bytes.slice(0, 1) })),
}))

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee-lend-'))
  vi.stubEnv('ASKEE_CACHE', folder)
})
afterEach(() => rmSync(folder, { recursive: true }))

it("OPS-5 reads a Slurm job's limits, of which 0 means none", () => {
  const env = { SLURM_CPUS_ON_NODE: '1', SLURM_MEM_PER_CPU: '600', SLURM_JOB_END_TIME: '5000' }
  expect(detectSlotLimits(env, 0)).toEqual({
    cpus: 1,
    memoryBytes: 600 * MIB,
    diskBytes: Infinity,
    endsAt: 5e6,
  })
  expect(detectSlotLimits({ SLURM_MEM_PER_NODE: '0' }, 0)).toEqual(detectSlotLimits({}, 0))
})

it("OPS-5 reads an HTCondor slot's limits, and skips expressions", () => {
  const env = { _CONDOR_MACHINE_AD: join(folder, 'machine'), _CONDOR_JOB_AD: join(folder, 'job') }
  writeFileSync(env._CONDOR_MACHINE_AD, 'TotalCpus = 64.0\nCPUs = 1\nMemory = 700\nDisk = 1000\n')
  writeFileSync(env._CONDOR_JOB_AD, 'MaxRuntime = 2 * Hour\nAllowedExecuteDuration = 60\n')
  expect(detectSlotLimits(env, 5)).toEqual({
    cpus: 1,
    memoryBytes: 700 * MIB,
    diskBytes: 1_024_000,
    endsAt: 60_005,
  })
})

it('OPS-5 nodes that start together instrument a runtime once for each set of options', async () => {
  const runtime = new Uint8Array(LARGE_MODULE_BYTES).fill(7)
  const nodes = [true, true, true, false].map((checkpoints) => openRuntimeCache()?.(runtime, { checkpoints }))
  expect((await Promise.all(nodes)).map((result) => result?.bytes[0])).toEqual([7, 7, 7, 7])
  expect(instrumentInThread).toHaveBeenCalledTimes(2)
  expect(readdirSync(folder).filter((name) => name.startsWith('converted-'))).toHaveLength(2)
})

it.skipIf(process.platform === 'win32')('OPS-5 uses no cache that other users can write to', () => {
  chmodSync(folder, 0o777)
  expect(openRuntimeCache()).toBeUndefined()
  vi.stubEnv('ASKEE_CACHE', join(folder, 'below'))
  expect(openRuntimeCache()).toBeUndefined()
})
