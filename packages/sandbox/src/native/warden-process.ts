import type { Socket } from 'node:net'
import { AskeeError, errorText, type Timers } from '@askee/core'
import {
  buildFrameHeader,
  encodeNumericFrameHeader,
  type Frame,
  type FrameName,
  FrameReader,
  type FrameSizeLimits,
} from '../frames.ts'
import { HELLO_FRAME_LIMITS } from '../messages.ts'
import {
  type Fault,
  NOOP_LISTENER,
  type ProcessUsage,
  type ReusableProcess,
  type RunnerListener,
} from '../task-process.ts'
import type { StartProgramFunction } from './program-starter.ts'
import { FlowControlWindow } from './send-window.ts'
import {
  decodeCreditFrame,
  decodeExitFrame,
  decodeRefusedFrame,
  decodeReport,
  decodeUsageReport,
  RUNNING_FRAME_LIMITS,
  STARTUP_FRAME_LIMITS,
  WARDEN_FRAME_TYPE_CODES,
  type WardenContainmentReport,
  type WardenFrameName,
} from './warden-frames.ts'

/** Grace period after KILL before the warden itself is killed. The kernel then kills the task too. */
const KILL_GRACE = 2000
/** A frame's header and payload are joined into one write if the payload has at most this many bytes. */
const SMALL_BYTES = 16 * 1024

type Answer = 'frozen' | 'thawed' | 'used'

/** A warden process and its runner. Runner frames (FRAMES.md) travel inside warden frames (PROTOCOL.md). */
export class WardenProcess implements ReusableProcess {
  readonly #exited = Promise.withResolvers<void>()
  readonly exited = this.#exited.promise
  readonly #report = Promise.withResolvers<WardenContainmentReport>()
  /** The warden's containment report. Rejects with `sandbox/policy`, `sandbox/tier` or `sandbox/start`. */
  readonly report = this.#report.promise
  pid: number | undefined
  isGone = false
  /** Whether the runner can be reused for another task after it returns a result. */
  isReusable = false
  used: ProcessUsage | null = null
  readonly #timers: Timers
  readonly #endByForce: () => void
  /** Bytes for the warden's stdin that were queued before its process had started. */
  readonly #early: Uint8Array[] = []
  #stdin: Socket | null = null
  #stdout: Socket | null = null
  readonly #outer = new FrameReader<WardenFrameName>(STARTUP_FRAME_LIMITS, WARDEN_FRAME_TYPE_CODES)
  readonly #inner = new FrameReader(HELLO_FRAME_LIMITS)
  readonly #window = new FlowControlWindow((chunk) => this.#sendOuter('task', chunk))
  readonly #waiting: Record<Answer, (() => void)[]> = { frozen: [], thawed: [], used: [] }
  #listener: RunnerListener = NOOP_LISTENER
  #end: Fault = { code: 'fault/child-died', message: 'the warden ended' }
  /** Resolves when the task's process or the warden has exited. The warden may still be cleaning up. */
  readonly #ended = Promise.withResolvers<void>()
  #isKilled = false
  #cancelGrace = (): void => {}

  constructor(timers: Timers, start: StartProgramFunction, warden: string, policy: string) {
    this.#timers = timers
    // Avoid an unhandled rejection. Callers that do not await the report are notified through `onFault`.
    this.report.catch(() => undefined)
    this.#endByForce = this.#follow(start, warden)
    this.#sendOuter('policy', Buffer.from(policy))
  }

  listen(listener: RunnerListener): void {
    this.#listener = listener
  }

  allow(caps: FrameSizeLimits): void {
    this.#inner.allow(caps)
  }

  send(name: FrameName, ...parts: readonly Uint8Array[]): void {
    const length = parts.reduce((sum, part) => sum + part.byteLength, 0)
    const all = [buildFrameHeader(name, length), ...parts]
    if (length <= SMALL_BYTES) this.#window.push(Buffer.concat(all))
    else for (const part of all) this.#window.push(part)
  }

  async sendStream(name: FrameName, bytes: number, parts: AsyncIterable<Uint8Array>): Promise<void> {
    this.#window.push(buildFrameHeader(name, bytes))
    for await (const part of parts) {
      await Promise.race([this.#window.drained(), this.#ended.promise])
      if (this.isGone || this.#isKilled) return
      this.#window.push(part)
    }
  }

  setReading(isReading: boolean): void {
    if (isReading) this.#stdout?.resume()
    else this.#stdout?.pause()
  }

  freeze(): Promise<void> {
    return this.#ask('freeze', 'frozen')
  }

  thaw(): Promise<void> {
    return this.#ask('thaw', 'thawed')
  }

  async kill(): Promise<void> {
    if (!this.#isKilled) {
      this.#isKilled = true
      this.#sendOuter('kill')
      this.#cancelGrace = this.#timers.after(KILL_GRACE, () => this.#endByForce())
      if (this.isGone) this.#cancelGrace()
    }
    await this.#ended.promise
  }

  /** Asks the warden for the task's resource usage. Once the task has ended, returns the last usage reported. */
  async usage(): Promise<ProcessUsage | null> {
    if (this.#isKilled || this.isGone) await this.#ended.promise
    else await this.#ask('usage', 'used')
    return this.used
  }

  /** Waits for the usage report that the warden sends after each result of a reusable runner. */
  async usageAfterResult(): Promise<ProcessUsage | null> {
    if (!this.isGone) await new Promise<void>((resolve) => this.#waiting.used.push(resolve))
    return this.used
  }

  #ask(question: WardenFrameName, answer: Answer): Promise<void> {
    if (this.isGone || this.#isKilled) return Promise.resolve()
    return new Promise((resolve) => {
      this.#waiting[answer].push(resolve)
      this.#sendOuter(question)
    })
  }

  #follow(start: StartProgramFunction, warden: string): () => void {
    // Resolves after the last byte has been read.
    const closed = Promise.withResolvers<void>()
    const gone = (how: string) => {
      this.isGone = true
      if (this.#stdout === null) this.#end = { code: 'fault/start', message: how }
      this.#stdin?.destroy()
      this.#cancelGrace()
      this.#ended.resolve()
      this.#report.reject(new AskeeError('sandbox/start', `the warden did not start a runner: ${how}`))
      for (const answer of Object.values(this.#waiting)) for (const done of answer.splice(0)) done()
      this.#exited.resolve()
      this.#fault()
    }
    return start(warden, {
      onStart: (pid, stdin, stdout) => {
        this.pid = pid
        this.#stdin = stdin
        this.#stdout = stdout
        stdin.on('error', () => undefined)
        stdout.on('error', () => undefined)
        stdout.on('data', (chunk: Buffer) => this.#read(chunk))
        stdout.once('close', closed.resolve)
        for (const bytes of this.#early.splice(0)) stdin.write(bytes)
      },
      onExit: (how) => {
        if (this.#stdout === null) closed.resolve()
        // The warden may still be alive if the helper that started it died first.
        else this.#sendOuter('kill')
        void closed.promise.then(() => gone(how))
      },
    })
  }

  #read(chunk: Buffer): void {
    try {
      for (const frame of this.#outer.push(chunk)) this.#onFrame(frame)
    } catch (error) {
      // Any error, including a failure to allocate the runner's output, must end the task and not the agent.
      const message = errorText(error)
      this.#stdout?.removeAllListeners('data').resume()
      this.#report.reject(error instanceof AskeeError ? error : new AskeeError('sandbox/start', message))
      // Remember the fault for a later listener: a spare can violate the protocol between two owners.
      this.#end = { code: 'fault/engine', message }
      this.#fault()
    }
  }

  #onFrame({ name, payload }: Frame<WardenFrameName>): void {
    switch (name) {
      case 'report': {
        this.#outer.allow(RUNNING_FRAME_LIMITS)
        const report = decodeReport(payload)
        this.isReusable = report.again
        this.#report.resolve(report)
        break
      }
      case 'runner':
        for (const frame of this.#inner.push(payload)) this.#listener.onFrame(frame)
        break
      case 'credit':
        this.#window.grant(decodeCreditFrame(payload))
        break
      case 'used':
        this.used = decodeUsageReport(payload)
        this.#waiting.used.shift()?.()
        break
      case 'frozen':
      case 'thawed':
        this.#waiting[name].shift()?.()
        break
      case 'exit':
        this.#end = decodeExitFrame(payload)
        this.#ended.resolve()
        break
      case 'refused': {
        const error = decodeRefusedFrame(payload)
        this.#end = { code: 'fault/start', message: error.message }
        this.#report.reject(error)
        break
      }
    }
  }

  #fault(): void {
    const listener = this.#listener
    this.#listener = NOOP_LISTENER
    listener.onFault(this.#end.code, this.#end.message)
  }

  #sendOuter(name: WardenFrameName, payload: Uint8Array = new Uint8Array(0)): void {
    if (this.isGone) return
    const header = encodeNumericFrameHeader(WARDEN_FRAME_TYPE_CODES[name], payload.byteLength)
    const parts = payload.byteLength <= SMALL_BYTES ? [Buffer.concat([header, payload])] : [header, payload]
    const stdin = this.#stdin
    if (stdin === null) {
      this.#early.push(...parts)
      return
    }
    // Batch the frames of one event loop turn, because each write wakes the warden.
    stdin.cork()
    for (const part of parts) stdin.write(part)
    process.nextTick(() => stdin.uncork())
  }
}
