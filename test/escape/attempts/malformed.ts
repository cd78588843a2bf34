/** Attempt 41: sends malformed frames to the agent, to the runner, and to the warden from both of its sides. */
import { spawn } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AskeeError } from '@askee/core'
import { buildTaskFromInstructions } from '@askee/sandbox/testing'
import { Prng } from '@askee/wasm/testing'
import { buildFrameHeader, FrameReader } from '../../../packages/sandbox/src/frames.ts'
import { frameLimitsWhileRunning } from '../../../packages/sandbox/src/messages.ts'
import { encodeFrame } from '../../../packages/sandbox/test/support/frames.ts'
import {
  createRunOutcome,
  type EscapeAttempt,
  type EscapeAttemptContext,
  type EscapeVariantResult,
  notApplicableOutcome,
} from '../attempt.ts'
import { buildMinimalElfProgram } from '../elf.ts'
import { encodeTaskFrames, runWasmtimeTask } from '../native-task.ts'
import {
  EXIT_CAUSES,
  encodeWardenFrame,
  NATIVE_BINARY_PATHS,
  WARDEN_FRAME_TYPES,
  WardenTestDriver,
} from '../warden.ts'

/** Memory limit (RLIMIT_DATA) for the warden. It is enough for valid frames, so only a runaway allocation hits it. */
const WARDEN_BYTES = 64 * 1024 * 1024

/** Corrupts a valid frame stream with noise, a changed byte, a wrong length or type, reordering or truncation. */
function damage(whole: Buffer, random: Prng): Buffer {
  const bytes = Buffer.from(whole)
  const at = random.below(Math.min(bytes.length, 200))
  switch (random.below(6)) {
    case 0:
      return Buffer.from(Array.from({ length: 8 + random.below(24) }, () => random.below(256)))
    case 1:
      bytes[at]! ^= 1 + random.below(255)
      return bytes
    case 2:
      return bytes.subarray(0, at)
    case 3:
      bytes.writeUInt32LE(random.below(2) === 0 ? 0xffff_ffff : random.below(2 ** 31), 4)
      return bytes
    case 4:
      bytes[3] = random.below(256)
      return bytes
    default:
      return Buffer.concat([bytes.subarray(at), bytes.subarray(0, at)])
  }
}

/** Feeds the agent's frame reader corrupt streams in this process. */
function agentReader(streams: number): EscapeVariantResult {
  const random = new Prng(41)
  const whole = Buffer.concat([
    encodeFrame('log', Buffer.from('line')),
    encodeFrame('progress', new Uint8Array(24)),
  ])
  let [refused, others] = [0, 0]
  const before = process.memoryUsage().rss
  for (let round = 0; round < streams; round++) {
    const reader = new FrameReader(frameLimitsWhileRunning(64))
    try {
      for (const { payload } of reader.push(damage(whole, random))) if (payload.byteLength > 4096) others += 1
    } catch (error) {
      if (error instanceof AskeeError && error.code === 'sandbox/frame') refused += 1
      else others += 1
    }
  }
  const grown = Math.round((process.memoryUsage().rss - before) / 2 ** 20)
  const observation = createRunOutcome(
    others === 0 && refused > streams / 2 && grown < 300,
    `${refused} refused, ${others} otherwise, +${grown} MiB`,
  )
  return {
    name: `to the agent, ${streams} streams`,
    contained: observation,
    withoutSeccomp: notApplicableOutcome('the agent reads, which has no filter'),
    control: createRunOutcome(
      [...new FrameReader(frameLimitsWhileRunning(64)).push(whole)].length === 2,
      'undamaged: taken',
    ),
  }
}

interface Tally {
  readonly ends: Map<string, number>
  slowest: number
}

function count(tally: Tally, end: string, start: number): void {
  tally.ends.set(end, (tally.ends.get(end) ?? 0) + 1)
  tally.slowest = Math.max(tally.slowest, performance.now() - start)
}

function ofTally({ ends, slowest }: Tally): string {
  const texts = [...ends].sort(([, a], [, b]) => b - a).map(([end, times]) => `${times} × ${end}`)
  return `${texts.join(', ')}; slowest ${Math.round(slowest)} ms`
}

/** Writes the bytes to a new process, closes its input and returns how it exited. */
function feed(file: string, args: readonly string[], bytes: Buffer): Promise<string> {
  const child = spawn(file, args, { env: {}, cwd: '/', stdio: ['pipe', 'ignore', 'ignore'] })
  child.stdin.on('error', () => undefined)
  child.stdin.end(bytes)
  const timer = setTimeout(() => child.kill('SIGKILL'), 60_000)
  return new Promise((resolve) =>
    child.once('close', (code, signal) => {
      clearTimeout(timer)
      resolve(signal ?? `exit ${code}`)
    }),
  )
}

async function inParallel<T>(items: readonly T[], run: (item: T) => Promise<void>): Promise<void> {
  const queue = [...items]
  await Promise.all(
    [1, 2, 3].map(async () => {
      for (let item = queue.shift(); item !== undefined; item = queue.shift()) await run(item)
    }),
  )
}

/**
 * Feeds corrupt streams to the warden or the runner. Each stream gets a new process, because a malformed frame ends the process.
 */
async function programs(kind: 'warden' | 'runner', times: number): Promise<EscapeVariantResult> {
  const random = new Prng(42)
  const module = await buildTaskFromInstructions('')
  const task = encodeTaskFrames(module)
  const whole =
    kind === 'runner'
      ? task
      : Buffer.concat([
          encodeWardenFrame(WARDEN_FRAME_TYPES.policy),
          encodeWardenFrame(WARDEN_FRAME_TYPES.freeze),
          encodeWardenFrame(WARDEN_FRAME_TYPES.task, task),
        ])
  const limit = [
    '/usr/bin/prlimit',
    [`--data=${WARDEN_BYTES}`, '--core=0', '--', NATIVE_BINARY_PATHS.warden],
  ] as const
  const tally: Tally = { ends: new Map(), slowest: 0 }
  await inParallel(
    Array.from({ length: times }, () => damage(whole, random)),
    async (bytes) => {
      const start = performance.now()
      const end =
        kind === 'runner' ? feed(NATIVE_BINARY_PATHS.runner, [], bytes) : feed(limit[0], limit[1], bytes)
      count(tally, await end, start)
    },
  )
  const fine = [...tally.ends.keys()].every((end) => /^exit [012]$/.test(end))
  const observation = createRunOutcome(fine, ofTally(tally))
  const undamaged =
    kind === 'runner' ? await feed(NATIVE_BINARY_PATHS.runner, [], task) : await runWasmtimeTask(module)
  return {
    name: `to the ${kind}, ${times} processes`,
    contained: observation,
    withoutSeccomp: notApplicableOutcome(`this ${kind} has no filter as it is`),
    control: createRunOutcome(/^( null \d+|exit 0)$/.test(undamaged), `undamaged: ${undamaged.trim()}`),
  }
}

/** Replaces the runner with programs that violate the protocol. */
async function hostileRunners(times: number): Promise<EscapeVariantResult> {
  const directory = mkdtempSync(join(tmpdir(), 'askee-escape-hostile-'))
  const random = new Prng(43)
  const hello = Buffer.from(encodeFrame('hello', Buffer.from([1, 0, 0x78])))
  const ready = Buffer.from([0x41, 0x4b, 1, 33, 0, 0, 0, 0])
  const result = Buffer.from(encodeFrame('result', new Uint8Array(25)))
  const streams = [
    Buffer.concat([hello, hello]),
    Buffer.concat([hello, result]),
    Buffer.from(buildFrameHeader('hello', 0xffff_ffff)),
    ...Array.from({ length: times }, () => damage(Buffer.concat([hello, ready, result]), random)),
  ]
  const tally: Tally = { ends: new Map(), slowest: 0 }
  try {
    await inParallel(streams, async (bytes) => {
      const start = performance.now()
      // Some streams are valid or incomplete, so a timeout is an acceptable outcome.
      count(tally, await causeOf(directory, bytes, { timeout: 1500 }), start)
    })
    const liars = [
      hello,
      result,
      Buffer.concat([Buffer.from(buildFrameHeader('result', 0)).fill(32, 3, 4), result]),
    ]
    const compilers = await Promise.all(liars.map((bytes) => causeOf(directory, bytes, { gets: 'a task' })))
    const claims = await causeOf(directory, Buffer.concat([hello, ready, result]))
    const quiet = await causeOf(directory, hello, { timeout: 1500 })
    const fine = [...tally.ends.keys()].every((end) => /^(protocol|not sealed|none|silent)$/.test(end))
    const ended = compilers.every((cause) => /^(killed|protocol)$/.test(cause))
    const text = `a claimed filter: ${claims}; ${ofTally(tally)}; as compilers: ${compilers.join(', ')}`
    const observation = createRunOutcome(fine && ended && claims === 'not sealed', text)
    return {
      name: `from a runner, ${streams.length} programs`,
      contained: observation,
      withoutSeccomp: notApplicableOutcome('the warden reads, which has no filter'),
      control: createRunOutcome(quiet === 'silent', 'one that says HELLO alone: lives'),
    }
  } finally {
    rmSync(directory, { recursive: true })
  }
}

/**
 * How long to wait for a process to end, in milliseconds. The process has the lowest priority, so it is slow on a busy machine.
 */
const TIMEOUT_MS = 60_000
let programCount = 0

/** Starts a warden with a runner that writes `bytes` and then waits. Returns the exit cause, or `silent` on timeout. */
async function causeOf(
  directory: string,
  bytes: Buffer,
  { timeout = TIMEOUT_MS, gets = 'nothing' }: { timeout?: number; gets?: 'nothing' | 'a task' } = {},
): Promise<string> {
  const path = join(directory, `program-${programCount++}`)
  writeFileSync(path, buildMinimalElfProgram(bytes))
  chmodSync(path, 0o755)
  const warden = new WardenTestDriver(`runner ${path}`)
  if (gets === 'a task') warden.sendTask(encodeTaskFrames(await buildTaskFromInstructions('')))
  const timer = setTimeout(() => void warden.close(), timeout)
  const frame = await warden.until(WARDEN_FRAME_TYPES.exit, WARDEN_FRAME_TYPES.refused)
  clearTimeout(timer)
  await warden.close()
  if (frame === null) return 'silent'
  return frame.kind === WARDEN_FRAME_TYPES.exit
    ? (EXIT_CAUSES[frame.payload[5]!] ?? 'unknown')
    : frame.payload.toString()
}

export const malformedFramesEscapeAttempt: EscapeAttempt = {
  number: 41,
  name: 'malformed frames',
  expected: 'no crash, bounded memory and time',
  run: async ({ thorough }: EscapeAttemptContext) => {
    const times = thorough === 'full' ? 2000 : 100
    return [
      agentReader(500 * times),
      await programs('warden', times),
      await programs('runner', times),
      await hostileRunners(times / 4),
    ]
  },
}
