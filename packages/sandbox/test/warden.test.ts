import { afterAll, describe, expect, it } from 'vitest'
import { createNativeExecutor, type ExecutionLimits, type Executor } from '../src/index.ts'
import { FlowControlWindow } from '../src/native/send-window.ts'
import { decodeExitFrame, MAX_FRAME_CHUNK_BYTES, SEND_WINDOW_BYTES } from '../src/native/warden-frames.ts'
import { buildManuallyMeteredTask, executeToOutcome } from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { encodeFrameAsHex, removeFakeWardens, writeFakeWarden } from './support/fake-warden.ts'
import { encodeFrame } from './support/frames.ts'

const report = (tier: string) =>
  encodeFrameAsHex(
    'report',
    JSON.stringify({ tier, layers: [{ name: 'seccomp', state: 'enforced', detail: '' }] }),
  )
const hello = (text: string) =>
  encodeFrameAsHex('runner', encodeFrame('hello', Buffer.from(`\u0001\u0000${text}`)))
const GOOD = `${report('contained')}${hello('wasmtime 1.2.3')}`

/**
 * Starts an executor with a fake warden. The warden behaves correctly when the executor first checks it, and runs `script` on
 * every later start.
 */
async function executorOn(script: string): Promise<Executor> {
  const warden = await writeFakeWarden(`if (count === 0) say('${GOOD}'); else { ${script} }`)
  const executor = createNativeExecutor(testComponents, {
    binaries: { warden, runner: '/nowhere' },
    spares: 0,
  })
  await executor.start()
  return executor
}

async function outcomeOn(script: string, limits: Partial<ExecutionLimits> = {}): Promise<string> {
  const executor = await executorOn(script)
  try {
    const outcome = await executeToOutcome(executor, await buildManuallyMeteredTask(''), {
      limits: { wallTime: 60_000, ...limits },
    })
    return outcome.kind === 'fault' ? `${outcome.code} ${outcome.message}` : outcome.kind
  } finally {
    await executor.stop()
  }
}

describe.skipIf(process.platform === 'win32')('the native executor', () => {
  afterAll(removeFakeWardens)

  it('SBX-3 gives no task to a warden that reports a weaker tier than at start-up', async () => {
    const silent = await outcomeOn(`say('${report('process')}${hello('wasmtime 1.2.3')}')`)
    expect(silent).toMatch(/^fault\/start .*expected the tier contained, found process/)
    const refused = await outcomeOn(
      `say('${report('process')}${encodeFrameAsHex('refused', 'tier: no seccomp')}'); process.exit(0)`,
    )
    expect(refused).toMatch(/^fault\/start .*expected the tier contained/)
  })

  it('SBX-3 requires every warden to reach the containment tier found at start-up', async () => {
    const asks = await outcomeOn(
      `if (/^tier contained$/m.test(policy) && /^cpu-percent 100$/m.test(policy)) say('${encodeFrameAsHex('refused', 'policy: as expected')}')`,
    )
    expect(asks).toContain('policy: as expected')
  })

  it('GOV-7 includes the limits of the task in every policy', async () => {
    const wanted = ['cpu-percent 25', 'output-bytes 77']
    const script = `const lines = policy.split('\\n')
      const has = ${JSON.stringify(wanted)}.every((line) => lines.includes(line))
      const memory = Number(/^memory-bytes (.*)$/m.exec(policy)[1])
      if (has && memory >= 300e6 && memory < 500e6) say('${encodeFrameAsHex('refused', 'policy: as expected')}')`
    const limits = { cpuPercent: 25, outputBytes: 77, memoryBytes: 300_000_000 }
    expect(await outcomeOn(script, limits)).toContain('policy: as expected')
  })

  it('SBX-3 fails to start if the warden is missing, silent or unable to reach the required tier', async () => {
    const start = (warden: string, startTimeout = 60_000) =>
      createNativeExecutor(testComponents, {
        binaries: { warden, runner: '/nowhere' },
        tier: 'contained',
        startTimeout,
      }).start()
    const weak = await writeFakeWarden(`say('${report('process')}${hello('wasmtime 1.2.3')}')`)
    await expect(start(weak)).rejects.toMatchObject({ code: 'sandbox/tier' })
    const unwilling = await writeFakeWarden(
      `say('${encodeFrameAsHex('refused', 'start: no user namespaces')}'); process.exit(0)`,
    )
    await expect(start(unwilling)).rejects.toMatchObject({
      code: 'sandbox/start',
      message: expect.stringContaining('no user namespaces'),
    })
    await expect(start('/no/such/program')).rejects.toMatchObject({ code: 'sandbox/start' })
    const mute = await writeFakeWarden('')
    await expect(start(mute, 500)).rejects.toMatchObject({ code: 'sandbox/start' })
  })

  it('SBX-3 refuses a runner whose engine differs from the one found at start-up', async () => {
    const other = await outcomeOn(`say('${report('contained')}${hello('wasmtime 6.6.6')}')`)
    expect(other).toMatch(/^fault\/start .*expected "wasmtime 1.2.3", received "wasmtime 6.6.6"/)
  })

  it('SBX-4 reports a protocol violation by warden or runner as a fault, without crashing', async () => {
    const lies = [
      encodeFrameAsHex('frozen', Buffer.alloc(5)),
      encodeFrameAsHex('exit', Buffer.alloc(3)),
      encodeFrameAsHex('credit'),
      encodeFrameAsHex('policy', 'x'),
      'ffffffffffffffff',
      encodeFrameAsHex('runner', encodeFrame('go')),
      encodeFrameAsHex('runner', encodeFrame('hello')),
    ]
    const outcomes = await Promise.all(
      lies.map((lie) => outcomeOn(`say('${GOOD}'); process.stdin.once('data', () => say('${lie}'))`)),
    )
    for (const outcome of outcomes) expect(outcome).toMatch(/^fault\/engine /)
  })

  it('SBX-4 reports a protocol violation that occurs between start-up and the task', async () => {
    expect(await outcomeOn(`say('${GOOD}${encodeFrameAsHex('frozen', Buffer.alloc(5))}')`)).toMatch(
      /^fault\/(engine|start) .*frozen/,
    )
  })

  it('SBX-5 reports why a runner exited without a result', async () => {
    const ended = (kind: number, code: number, cause: number) => {
      const payload = Buffer.from([kind, code, 0, 0, 0, cause])
      return outcomeOn(
        `say('${GOOD}'); process.stdin.once('data', () => { say('${encodeFrameAsHex('exit', payload)}'); process.exit(0) })`,
      )
    }
    const outcomes = await Promise.all([
      ended(1, 31, 2),
      ended(1, 9, 3),
      ended(0, 0, 4),
      ended(1, 11, 5),
      ended(1, 9, 6),
    ])
    expect(outcomes.map((text) => text.split(' ')[0])).toEqual([
      'fault/engine',
      'fault/host-memory',
      'fault/engine',
      'fault/child-died',
      'fault/engine',
    ])
    expect(outcomes[0]).toContain('system call that the filter forbids (signal 31)')
    expect(decodeExitFrame(Buffer.from([0, 7, 0, 0, 0, 0])).message).toContain('exit code 7')
  })

  it('SBX-5 sends the warden no more task data than its flow-control window allows', () => {
    const chunks: number[] = []
    const window = new FlowControlWindow((chunk) => chunks.push(chunk.byteLength))
    const sum = () => chunks.reduce((total, bytes) => total + bytes, 0)
    window.push(new Uint8Array(3 * SEND_WINDOW_BYTES + 5))
    window.push(new Uint8Array(7))
    expect(sum()).toBe(SEND_WINDOW_BYTES)
    window.grant(10)
    expect(sum()).toBe(SEND_WINDOW_BYTES + 10)
    window.grant(4 * SEND_WINDOW_BYTES)
    expect(sum()).toBe(3 * SEND_WINDOW_BYTES + 12)
    expect(Math.max(...chunks)).toBeLessThanOrEqual(MAX_FRAME_CHUNK_BYTES)
  })
})
