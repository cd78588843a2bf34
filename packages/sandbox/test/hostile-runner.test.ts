import type { Fuel } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { encodeTaskCheckpoint } from '../src/checkpoint.ts'
import type { FrameName } from '../src/frames.ts'
import { readModuleMetadata } from '../src/module-shape.ts'
import { startProgramWithoutHelper } from '../src/native/program-starter.ts'
import { WardenProcess } from '../src/native/warden-process.ts'
import { PortableProcess } from '../src/portable/portable-process.ts'
import { RunnerProcess, startRunner } from '../src/portable/runner-process.ts'
import { SparePool } from '../src/spare-pool.ts'
import { TaskExecution } from '../src/task-execution.ts'
import { buildExecutionRequest, buildManuallyMeteredTask, formatOutcome } from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { encodeFrameAsHex, removeFakeWardens, writeFakeWarden } from './support/fake-warden.ts'
import { encodeFrame } from './support/frames.ts'

/** Timeout for starting runners and finishing tasks. Many at once take seconds on a busy machine. */
const TIMEOUT = 60_000

/** A compromised runner: it sends HELLO and then runs `script`. */
function hostile(script: string): string[] {
  const hello = Buffer.from(encodeFrame('hello', Buffer.from([1, 0, ...Buffer.from('evil')]))).toString('hex')
  const code = `
    const fs = require('node:fs')
    const say = (hex) => fs.writeSync(1, Buffer.from(hex, 'hex'))
    say('${hello}')
    fs.readSync(0, Buffer.alloc(8))
    ${script}
    setInterval(() => {}, 1000)`
  return ['-e', code]
}

function poolOf(args: string[], startTimeout = TIMEOUT): SparePool<RunnerProcess> {
  const command = { file: process.execPath, args, niceness: 0 }
  return new SparePool(testComponents.timers, {
    launch: () => startRunner(testComponents.timers, { command, configuration: 'evil', startTimeout }),
    spares: 0,
    spareIdle: 1000,
  })
}

async function outcomeWith(script: string, wallTime = TIMEOUT): Promise<string> {
  const module = await buildManuallyMeteredTask('')
  const request = buildExecutionRequest(module, { limits: { wallTime, fuel: 100n as Fuel } })
  const shape = readModuleMetadata(module)
  const runner = await poolOf(hostile(script)).acquire('')
  const execution = new TaskExecution(testComponents, {
    process: new PortableProcess(testComponents, runner, { bytes: 2 ** 32, cpuPercent: 100 }),
    request,
    shape,
    bounds: { ...shape, fuel: 100n, outputBytes: request.limits.outputBytes },
    state: null,
  })
  execution.begin()
  const outcome = await execution.outcome
  await runner.exited
  return formatOutcome(outcome)
}

const hex = (name: FrameName, payload = new Uint8Array(0)) =>
  Buffer.from(encodeFrame(name, payload)).toString('hex')

/** Encodes a RESULT frame with the given trap code, fuel and output length. */
function result(trap: number, fuel: bigint, outputLength: number): string {
  const payload = Buffer.alloc(25 + outputLength)
  payload[0] = trap
  payload.writeBigUInt64LE(fuel, 1)
  return hex('result', payload)
}

describe('a runner that violates the protocol', () => {
  it('SBX-4 is killed and reported as fault/engine, and the agent keeps running', async () => {
    const scripts = [
      `say('00112233445566778899')`,
      `say('${hex('hello')}')`,
      `say('${hex('go')}')`,
      `say('${hex('progress')}')`,
      `say('${hex('checkpoint', new Uint8Array(50))}')`,
      `say('${result(11, 1n, 0)}')`,
      `say('${result(0, 101n, 0)}')`,
      `say('${result(0, 1n, 2049)}')`,
      `say('${hex('fault', Uint8Array.of(77))}')`,
      `for (;;) say('${hex('log', new Uint8Array(1))}')`,
      `for (;;) say('${hex('progress', new Uint8Array(24))}'.repeat(50))`,
    ]
    const outcomes = await Promise.all(scripts.map((script) => outcomeWith(script)))
    expect(outcomes).toEqual(scripts.map(() => 'fault/engine'))
  })

  it('SBX-4 causes a fault, not a crash, if the agent cannot allocate memory for its output', async () => {
    const warden =
      await writeFakeWarden(`say('${encodeFrameAsHex('report', '{"tier":"process","layers":[]}')}');
      say('${encodeFrameAsHex('runner', encodeFrame('hello', Buffer.from('\u0001\u0000evil')))}')`)
    const command = { file: process.execPath, args: hostile(''), niceness: 0 }
    const starts = [
      () => new WardenProcess(testComponents.timers, startProgramWithoutHelper, warden, ''),
      () => new RunnerProcess(testComponents.timers, command),
    ]
    // Windows cannot run the fake warden, which is a script.
    for (const start of starts.slice(process.platform === 'win32' ? 1 : 0)) {
      const runner = start()
      const fault = await new Promise<string>((resolve) => {
        const onFrame = () => {
          // V8 throws this when an allocation fails.
          throw new RangeError('Array buffer allocation failed')
        }
        runner.listen({ onFrame, onFault: (code, message) => resolve(`${code} ${message}`) })
      })
      expect(fault).toBe('fault/engine RangeError: Array buffer allocation failed')
      await runner.kill()
    }
    await removeFakeWardens()
  })

  it('SBX-4 control: a valid result from the same fake runner is accepted', async () => {
    expect(await outcomeWith(`say('${result(0, 100n, 2)}')`)).toBe('0000 null 100')
  })

  it('SBX-4 causes a node fault if it exits or stays silent', async () => {
    expect(await outcomeWith('process.exit(0)')).toBe('fault/child-died')
    expect(await outcomeWith('', 100)).toBe('fault/wall-time')
  })

  it('SBX-4 is not used if its HELLO is wrong or late', async () => {
    const starts = [
      poolOf([
        '-e',
        `require('node:fs').writeSync(1, Buffer.from('${hex('hello', Buffer.from('\u0001\u0000good'))}', 'hex')); setInterval(() => {}, 999)`,
      ]),
      poolOf(['-e', 'setInterval(() => {}, 999)'], 200),
      poolOf(['-e', '0']),
      poolOf(['-e', `console.log('hello, here I am')`]),
    ]
    for (const pool of starts) await expect(pool.acquire('')).rejects.toMatchObject({ code: 'sandbox/start' })
    const missing = new RunnerProcess(testComponents.timers, {
      file: '/no/such/program',
      args: [],
      niceness: 0,
    })
    await missing.exited
    expect(missing.isGone).toBe(true)
  })

  it('WSM-5 two checkpoints are equal only if their module, input and state are equal', async () => {
    const [a, b] = [Uint8Array.of(1), Uint8Array.of(2)]
    expect(encodeTaskCheckpoint(a, b, a)).toEqual(encodeTaskCheckpoint(a, b, a))
    expect(encodeTaskCheckpoint(a, b, a)).not.toEqual(encodeTaskCheckpoint(b, a, a))
  })
})
