import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { digestOf, silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import {
  chooseExecutor,
  createOutputSpool,
  locateNativeBinaries,
  MIN_SPOOLED_OUTPUT_BYTES,
} from '../src/index.ts'
import { buildExecutionRequest, buildInstrumentedTask, type RequestOverrides } from '../src/testing/index.ts'

const BYTES = MIN_SPOOLED_OUTPUT_BYTES + 1001
const PAGES = Math.ceil(BYTES / 65_536)
const OUTPUT = Buffer.alloc(BYTES, 7).fill(0, BYTES - 1)
const module = await buildInstrumentedTask({
  pages: [PAGES, PAGES],
  body: `(func (export "run")
    (memory.fill (i32.const 0) (i32.const 7) (i32.const ${BYTES - 1}))
    (call $output_write (i32.const 0) (i32.const ${BYTES})))`,
})
const directory = realpathSync(mkdtempSync(join(tmpdir(), 'askee-spool-')))
const outputSpool = createOutputSpool(directory, systemRandom)
afterAll(() => rmSync(directory, { recursive: true }))
const policies = (['portable', 'v8', 'native'] as const).slice(0, 'missing' in locateNativeBinaries() ? 1 : 3)

describe.each(policies)('a large output on the %s executor', { timeout: 240_000 }, (policy) => {
  const executor = chooseExecutor(
    { clock: systemClock, timers: systemTimers, logger: silentLogger, outputSpool },
    { policy, priority: 'normal' },
  )
  beforeAll(() => executor.start())
  afterAll(() => executor.stop())
  const limits = { memoryBytes: PAGES * 65_536, outputBytes: BYTES }
  const start = (changes: RequestOverrides) =>
    executor.execute(buildExecutionRequest(module, { limits, series: 'one', ...changes }))
  const complete = async (changes: RequestOverrides) => {
    const execution = await start(changes)
    const outcome = await execution.outcome
    if (outcome.kind !== 'completed') throw new Error(JSON.stringify(outcome))
    await execution.usage()
    return outcome
  }

  it('CMP-10 is spooled only if the caller reserves space for it', async () => {
    const reserveOutput = vi.fn()
    const { result, spooled } = await complete({ reserveOutput })
    expect(reserveOutput.mock.calls).toEqual([[BYTES]])
    expect(spooled).toMatchObject({ byteLength: BYTES, digest: digestOf(OUTPUT) })
    expect([...spooled!.tail.subarray(-2)]).toEqual([7, 0])
    expect(OUTPUT.equals(await buffer(spooled!.read()))).toBe(true)
    const whole = (await complete({})).result
    expect(OUTPUT.equals(whole.output)).toBe(true)
    expect(result).toEqual({ ...whole, output: new Uint8Array() })
  })

  it('CON-2 ends its task if there is no space, and does not disturb the next task', async () => {
    const outputError = new Error('no space')
    const execution = await start({ reserveOutput: () => Promise.reject(outputError) })
    expect(await execution.outcome).toMatchObject({ kind: 'killed', outputError })
    expect(OUTPUT.equals((await complete({})).result.output)).toBe(true)
  })
})

describe.runIf(process.platform === 'linux')('the spool', () => {
  const openFiles = (): string[] =>
    readdirSync('/proc/self/fd')
      .map((name) => `/proc/self/fd/${name}`)
      .filter((path) => existsSync(path) && readlinkSync(path).startsWith(directory))
  async function* parts(error?: Error): AsyncGenerator<Uint8Array> {
    yield OUTPUT
    if (error) throw error
  }

  it('STO-1 writes encrypted files without names, and frees each before its content is passed on', async () => {
    const spooled = await outputSpool(parts())
    expect(readdirSync(directory)).toEqual([])
    expect(openFiles().map((path) => readFileSync(path).includes(OUTPUT.subarray(0, 16)))).toEqual([
      false,
      false,
      false,
    ])
    await spooled.read()[Symbol.asyncIterator]().next()
    expect(openFiles()).toHaveLength(2)
    await spooled.close()
    expect(openFiles()).toEqual([])
  })

  it('CON-2 frees an unfinished output', async () => {
    await expect(outputSpool(parts(new Error('killed')))).rejects.toThrow('killed')
    expect(openFiles()).toEqual([])
  })
})
