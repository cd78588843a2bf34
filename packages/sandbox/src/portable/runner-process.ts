import { type ChildProcess, spawn } from 'node:child_process'
import { errorText, type Milliseconds, type Timers } from '@askee/core'
import { restorePriority } from '@askee/idle/freezer'
import type { FaultCode } from '../executor.ts'
import { buildFrameHeader, type FrameName, FrameReader, type FrameSizeLimits } from '../frames.ts'
import { assertConfiguration, awaitHelloFrame } from '../hello.ts'
import { HELLO_FRAME_LIMITS } from '../messages.ts'
import type { StartingProcess } from '../spare-pool.ts'
import { NOOP_LISTENER, type RunnerListener } from '../task-process.ts'
import { lowerPriority } from './priority.ts'

export interface RunnerCommand {
  readonly file: string
  readonly args: readonly string[]
  /** 0 (normal priority) to 19 (lowest). */
  readonly niceness: number
}

interface RunnerStartInit {
  readonly command: RunnerCommand
  /** The configuration that HELLO must report. */
  readonly configuration: string
  readonly startTimeout?: Milliseconds | undefined
}

/** Starts a runner. It is ready once it has sent HELLO. */
export function startRunner(timers: Timers, init: RunnerStartInit): StartingProcess<RunnerProcess> {
  const runner = new RunnerProcess(timers, init.command)
  const accept = (received: string) => assertConfiguration(init.configuration, received)
  return { process: runner, ready: awaitHelloFrame(timers, runner, accept, init.startTimeout) }
}

/** A runner process and its two pipes. Its members are documented in `TaskProcess`. */
export class RunnerProcess {
  readonly pid: number | undefined
  readonly exited: Promise<void>
  isGone = false
  readonly #child: ChildProcess
  readonly #reader = new FrameReader(HELLO_FRAME_LIMITS)
  #listener: RunnerListener = NOOP_LISTENER

  constructor(timers: Timers, command: RunnerCommand) {
    const child = spawn(command.file, [...command.args], {
      env: {},
      cwd: '/',
      // In a separate session, Ctrl-C does not kill the task before the agent saves it, and Linux can nice the session.
      detached: process.platform !== 'win32',
      stdio: ['pipe', 'pipe', 'ignore'],
      windowsHide: true,
    })
    const exited = Promise.withResolvers<void>()
    this.#child = child
    this.pid = child.pid
    this.exited = exited.promise
    let how = 'it could not be started'
    const gone = (reason: string) => {
      this.isGone = true
      how = reason
      exited.resolve()
    }
    const close = () => this.#fault('fault/child-died', `the runner ended without a result: ${how}`)
    child.once('exit', (code, signal) => gone(signal === null ? `exit code ${code}` : `signal ${signal}`))
    child.once('error', (error) => {
      if (child.pid !== undefined) return
      gone(errorText(error))
      close()
    })
    child.once('close', close)
    child.stdin?.on('error', () => undefined)
    child.stdout?.on('error', () => undefined)
    child.stdout?.on('data', (chunk: Buffer) => this.#read(chunk))
    if (child.pid !== undefined && command.niceness > 0) lowerPriority(timers, child.pid, command.niceness)
  }

  listen(listener: RunnerListener): void {
    this.#listener = listener
  }

  allow(caps: FrameSizeLimits): void {
    this.#reader.allow(caps)
  }

  send(name: FrameName, ...parts: readonly Uint8Array[]): void {
    const stdin = this.#child.stdin
    if (stdin === null || this.isGone) return
    const length = parts.reduce((sum, part) => sum + part.byteLength, 0)
    stdin.cork()
    stdin.write(buildFrameHeader(name, length))
    for (const part of parts) if (part.byteLength > 0) stdin.write(part)
    stdin.uncork()
  }

  async sendStream(name: FrameName, bytes: number, parts: AsyncIterable<Uint8Array>): Promise<void> {
    const { stdin } = this.#child
    stdin?.write(buildFrameHeader(name, bytes))
    for await (const part of parts) {
      if (stdin === null || this.isGone) return
      await new Promise((resolve) => stdin.write(part, resolve))
    }
  }

  setReading(isReading: boolean): void {
    if (isReading) this.#child.stdout?.resume()
    else this.#child.stdout?.pause()
  }

  async kill(): Promise<void> {
    if (!this.isGone && this.pid !== undefined) {
      this.#child.kill('SIGKILL')
      restorePriority(this.pid)
    }
    await this.exited
  }

  #read(chunk: Buffer): void {
    try {
      for (const frame of this.#reader.push(chunk)) this.#listener.onFrame(frame)
    } catch (error) {
      // Any error, including a failure to allocate the runner's output, must end the task and not the agent.
      this.#child.stdout?.destroy()
      this.#fault('fault/engine', errorText(error))
    }
  }

  #fault(code: FaultCode, message: string): void {
    const listener = this.#listener
    this.#listener = NOOP_LISTENER
    listener.onFault(code, message)
  }
}
