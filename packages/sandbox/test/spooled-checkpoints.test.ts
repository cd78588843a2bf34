import { digestOf, type Fuel, silentLogger, systemClock, systemTimers } from '@askee/core'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import {
  chooseExecutor,
  type ExecutionRequest,
  locateNativeBinaries,
  type SpooledCheckpoint,
} from '../src/index.ts'
import { buildExecutionRequest, buildInstrumentedTask, type RequestOverrides } from '../src/testing/index.ts'

const PAGES = 280
const BYTES = PAGES * 65_536
/** Fills its memory in the first step, and outputs the end of it in the second. */
const module = await buildInstrumentedTask({
  pages: [PAGES, PAGES],
  body: `(func (export "step") (result i32)
    (if (i32.load (i32.const 0)) (then (call $output_write (i32.const ${BYTES - 2}) (i32.const 2)) (return (i32.const 0))))
    (memory.fill (i32.const 0) (i32.const 7) (i32.const ${BYTES}))
    (i32.const 1))`,
})
const COMPLETED = { kind: 'completed', result: { output: Uint8Array.of(7, 7) } }
const stopAt = 1n as Fuel

/** Returns the bytes in parts that divide the header, a block and the digest. */
function spooled(bytes: Uint8Array): SpooledCheckpoint {
  const ends = [0, 9, 80, 3_000_001, -5, bytes.byteLength]
  return {
    byteLength: bytes.byteLength,
    read: vi.fn(async function* () {
      for (const [i, end] of ends.slice(1).entries()) yield bytes.subarray(ends[i], end)
    }),
  }
}

const join = async (parts: AsyncIterable<Uint8Array>): Promise<Buffer> =>
  Buffer.concat(await Array.fromAsync(parts))
const spool: NonNullable<ExecutionRequest['spool']> = async (parts) => spooled(await join(parts))
const binaries = locateNativeBinaries()
const available = 'runner' in binaries ? 3 : binaries.wardenAlone ? 2 : 1
const policies = (['portable', 'v8', 'native'] as const).slice(0, available)

describe.each(policies)('a large checkpoint on the %s executor', { timeout: 240_000 }, (policy) => {
  const executor = chooseExecutor(
    { clock: systemClock, timers: systemTimers, logger: silentLogger },
    { policy },
  )
  beforeAll(() => executor.start())
  afterAll(() => executor.stop())
  const start = (changes: RequestOverrides) =>
    executor.execute(buildExecutionRequest(module, { limits: { memoryBytes: BYTES }, ...changes }))
  const run = async (changes: RequestOverrides) => (await start(changes)).outcome
  const save = async (changes: RequestOverrides) => {
    const execution = await start({ stopAt, ...changes })
    const outcome = await execution.outcome
    if (outcome.kind !== 'checkpointed') throw new Error(`expected a checkpoint, received ${outcome.kind}`)
    await execution.usage()
    return outcome
  }

  it('WSM-7 is the same when spooled, and resumes only if it is intact', async () => {
    const resumeFromSpool = (await save({ spool })).spooled as SpooledCheckpoint
    const bytes = await join(resumeFromSpool.read())
    expect(bytes.equals((await save({})).checkpoint)).toBe(true)
    expect(await run({ resumeFromSpool })).toMatchObject(COMPLETED)
    const refused = { kind: 'fault', code: 'fault/bad-checkpoint' }
    expect(await run({ resumeFromSpool, input: Uint8Array.of(1) })).toMatchObject(refused)
    bytes[BYTES / 2] = 8
    expect(await run({ resumeFromSpool: spooled(bytes) })).toMatchObject(refused)
  })

  it('NET-8 is the same whether its task’s input is spooled or not', async () => {
    const input = new Uint8Array(4_000_000).fill(3)
    const spooledInput = { ...spooled(input), digest: digestOf(input) }
    const { checkpoint } = await save({ spooledInput })
    expect(digestOf(checkpoint)).toBe(digestOf((await save({ input })).checkpoint))
    expect(await run({ spooledInput, resumeFrom: checkpoint })).toMatchObject(COMPLETED)
    expect(await run({ spooledInput, resumeFromSpool: spooled(checkpoint) })).toMatchObject(COMPLETED)
  })

  it.each([-1, 1])('NET-8 is not made from a spooled input whose length is off by %i', async (error) => {
    const input = new Uint8Array(4_000_000)
    const spooledInput = { ...spooled(input), digest: digestOf(input), byteLength: input.byteLength + error }
    expect(await run({ spooledInput, stopAt })).toMatchObject({ kind: 'fault', code: 'fault/input' })
  })

  it.runIf(process.platform === 'linux')(
    'WSM-7 is not read back if its task continues in the same process',
    async () => {
      const resumeFromSpool = (await save({ spool, series: 'one' })).spooled as SpooledCheckpoint
      expect(await run({ resumeFromSpool, series: 'one' })).toMatchObject(COMPLETED)
      expect(resumeFromSpool.read).not.toHaveBeenCalled()
    },
  )

  it('CON-5 does not keep its task from being killed while the spool is stuck', async () => {
    const begun = Promise.withResolvers<AsyncIterable<Uint8Array>>()
    const execution = await start({ stopAt, spool: (parts) => new Promise(() => begun.resolve(parts)) })
    const parts = await begun.promise
    await execution.kill('revoked')
    expect(await execution.outcome).toMatchObject({ kind: 'killed' })
    await expect(join(parts)).rejects.toThrow('before its checkpoint was complete')
  })
})
