import { type ChildProcess, spawn } from 'node:child_process'
import { errorText, type Timers } from '@askee/core'
import { restorePriority } from '@askee/freezer'
import {
  buildFrameHeader,
  encodeFrame,
  type FrameName,
  FrameReader,
  type FrameSizeLimits,
} from '../frames.ts'
import { HELLO_FRAME_LIMITS } from '../messages.ts'
import { NOOP_LISTENER, type RunnerListener } from '../task-process.ts'
import { lowerPriority } from './priority.ts'

export interface RunnerCommand {
  readonly file: string
  readonly args: readonly string[]
  /** 0 (normal priority) to 19 (lowest). */
  readonly niceness: number
}

/** A runner process and its two pipes. The size of each frame is checked before it is read. */
export class RunnerProcess {
  /** Resolves when the process is gone. */
  readonly exited: Promise<void>
  readonly #child: ChildProcess
  readonly #reader = new FrameReader(HELLO_FRAME_LIMITS)
  #listener: RunnerListener = NOOP_LISTENER
  #isGone = false
  #how = 'it could not be started'

  constructor(timers: Timers, command: RunnerCommand) {
    this.#child = spawn(command.file, [...command.args], {
      env: {},
      cwd: '/',
      // In a separate session, Ctrl-C does not kill the task before the agent saves it, and Linux can nice the session.
      detached: process.platform !== 'win32',
      stdio: ['pipe', 'pipe', 'ignore'],
      windowsHide: true,
    })
    const child = this.#child
    this.exited = new Promise((resolve) => {
      const gone = (how: string) => {
        this.#isGone = true
        this.#how = how
        resolve()
      }
      child.once('exit', (code, signal) => gone(signal === null ? `exit code ${code}` : `signal ${signal}`))
      child.once('error', (error) => {
        if (child.pid !== undefined) return
        gone(errorText(error))
        this.#close()
      })
    })
    child.once('close', () => this.#close())
    child.stdin?.on('error', () => undefined)
    child.stdout?.on('error', () => undefined)
    child.stdout?.on('data', (chunk: Buffer) => this.#read(chunk))
    if (child.pid !== undefined && command.niceness > 0) lowerPriority(timers, child.pid, command.niceness)
  }

  /** Undefined when the process could not be started. */
  get pid(): number | undefined {
    return this.#child.pid
  }

  get isGone(): boolean {
    return this.#isGone
  }

  listen(listener: RunnerListener): void {
    this.#listener = listener
  }

  /** Sets the frames that are allowed from now on. */
  allow(caps: FrameSizeLimits): void {
    this.#reader.allow(caps)
  }

  /** Sends one frame without concatenating the parts of its payload. */
  send(name: FrameName, ...parts: readonly Uint8Array[]): void {
    const stdin = this.#child.stdin
    if (stdin === null || this.#isGone) return
    if (parts.length === 0) {
      stdin.write(encodeFrame(name))
      return
    }
    const length = parts.reduce((sum, part) => sum + part.byteLength, 0)
    stdin.cork()
    stdin.write(buildFrameHeader(name, length))
    for (const part of parts) if (part.byteLength > 0) stdin.write(part)
    stdin.uncork()
  }

  /** Kills the process, even if it is frozen, and resolves when it has exited. */
  async kill(): Promise<void> {
    if (!this.#isGone && this.pid !== undefined) {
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
      const listener = this.#listener
      this.#listener = NOOP_LISTENER
      listener.onFault('fault/engine', errorText(error))
    }
  }

  #close(): void {
    const listener = this.#listener
    this.#listener = NOOP_LISTENER
    listener.onFault('fault/child-died', `the runner ended without a result: ${this.#how}`)
  }
}
