import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MIB } from '@askee/core/units'
import { instrumentInThread, LARGE_MODULE_BYTES } from '@askee/wasm'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { detectSlotLimits, parseSlurmTime } from '../src/commands/lend/lend-allocation.ts'
import { openProgramCache } from '../src/commands/lend/program-cache.ts'

vi.mock('../src/terminal/output.ts')
vi.mock('node:os', async (original) => ({ ...(await original<object>()), availableParallelism: () => 64 }))
vi.mock('@askee/wasm', async (original) => ({
  ...(await original<object>()),
  instrumentInThread: vi.fn(async (bytes: Uint8Array) => ({ bytes: bytes.slice(0, 2 * 2 ** 20 + 1) })),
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
  const nodes = [true, true, true, false].map((checkpoints) => openProgramCache()?.(runtime, { checkpoints }))
  expect((await Promise.all(nodes)).map((result) => result?.bytes[0])).toEqual([7, 7, 7, 7])
  expect(instrumentInThread).toHaveBeenCalledTimes(2)
  expect(readdirSync(folder).filter((name) => name.startsWith('converted-'))).toHaveLength(2)
})

it('CON-5 leaves a program only encrypted, for a later node that receives the same program', async () => {
  const secret = 'an unpublished method '
  const program = Buffer.alloc(LARGE_MODULE_BYTES, secret)
  const first = await openProgramCache()?.(program)
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  )
  const stored = Buffer.concat(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))))
  expect([stored.byteLength > 2 * MIB, stored.includes(secret)]).toEqual([true, false])
  vi.mocked(instrumentInThread).mockClear()
  const second = await openProgramCache()?.(program)
  expect(Buffer.compare(second!.bytes, first!.bytes)).toBe(0)
  expect(Buffer.from(second!.bytes).includes(secret)).toBe(true)
  expect(instrumentInThread).not.toHaveBeenCalled()
})

it.skipIf(process.platform === 'win32')('OPS-5 uses no cache that other users can write to', () => {
  chmodSync(folder, 0o777)
  expect(openProgramCache()).toBeUndefined()
  vi.stubEnv('ASKEE_CACHE', join(folder, 'below'))
  expect(openProgramCache()).toBeUndefined()
})

it.each([
  [{ SLURM_STEP_TASKS_PER_NODE: '2' }, 2, 600],
  [{ SLURM_STEP_TASKS_PER_NODE: '2(x3),3', SLURM_NODEID: '2' }, 2, 600],
  [{ SLURM_STEP_TASKS_PER_NODE: '2(x3),3', SLURM_NODEID: '3' }, 1, 400],
  [{ SLURM_STEP_TASKS_PER_NODE: '2', SLURM_CPUS_PER_TASK: '1' }, 1, 600],
  [{ SLURM_STEP_TASKS_PER_NODE: '8', SLURM_MEM_PER_CPU: '100' }, 1, 50],
  [{ SLURM_TASKS_PER_NODE: '2' }, 4, 1200],
])('OPS-5 takes its share of a Slurm job with %o', (step, cpus, megabytes) => {
  const env = { SLURM_CPUS_ON_NODE: '4', SLURM_MEM_PER_NODE: '1200', ...step }
  expect(detectSlotLimits(env, 0)).toMatchObject({ cpus, memoryBytes: megabytes * MIB })
})

it.each(['NCPUS', 'PBS_NUM_PPN', 'NSLOTS', 'LSB_DJOB_NUMPROC'])('OPS-5 takes the CPUs in %s', (name) => {
  expect(detectSlotLimits({ PBS_JOBID: '1', [name]: '3' }, 0).cpus).toBe(3)
})

it.each([
  ['90', 5400],
  ['2:30', 150],
  ['4:00:00', 14_400],
  ['1-2', 93_600],
  ['1-0:01', 86_460],
  ['1-00:00:05', 86_405],
  ['UNLIMITED', Infinity],
  ['1:2:3:4', undefined],
  ['4h', undefined],
])("OPS-5 reads Slurm's time %s as %s seconds", (text, seconds) => {
  expect(parseSlurmTime(text)).toBe(seconds && seconds * 1000)
})
