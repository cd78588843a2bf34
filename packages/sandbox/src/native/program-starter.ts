import { type ChildProcess, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { errorText } from '@askee/core'

/** Node flags for the helper process, which needs only a small heap. */
const FLAGS = ['--max-semi-space-size=1', '--max-old-space-size=32', '--no-warnings', '--disable-sigusr1']

export interface ProgramLifecycleListener {
  /** Called when the program has started, with the pipes to its standard input and output. */
  onStart(pid: number, stdin: Socket, stdout: Socket): void
  /** Called when the program has exited or failed to start. Its output may still be in transit. */
  onExit(how: string): void
}

/** Starts a program with no arguments and an empty environment. Returns a function that kills it. */
export type StartProgramFunction = (program: string, listener: ProgramLifecycleListener) => () => void

interface Started extends ProgramLifecycleListener {
  readonly starter: ChildProcess
  stdin?: Socket
  pid?: number
}

type Order = { readonly id: number; readonly program: string } | { readonly id: number; readonly end: true }
type HelperMessage =
  | { readonly id: number; readonly pid: number }
  | { readonly id: number; readonly stdout: true }
  | { readonly id: number; readonly how: string }

/**
 * Starts programs from a small helper process. The agent does not start them itself, because forking a process of hundreds of
 * megabytes would block the agent for longer than some tasks take.
 * The helper passes each program's pipes to the agent, which then talks to the program directly. The helper stays alive while any
 * of its programs is running.
 */
export class ProgramStarter {
  readonly #programs = new Map<number, Started>()
  #process: ChildProcess | null = null
  #next = 0

  readonly start: StartProgramFunction = (program, { onStart, onExit }) => {
    const id = this.#next++
    const starter = this.#starter()
    this.#programs.set(id, { starter, onStart, onExit })
    this.#order(starter, { id, program })
    return () => this.#order(starter, { id, end: true })
  }

  #order(starter: ChildProcess, order: Order): void {
    if (starter.connected) starter.send(order, () => undefined)
  }

  #starter(): ChildProcess {
    if (this.#process?.connected) return this.#process
    const starter = spawn(process.execPath, [...FLAGS, '--eval', `(${serve})()`], {
      env: {},
      cwd: '/',
      stdio: ['pipe', 'ignore', 'ignore', 'ipc'],
      windowsHide: true,
    })
    const gone = (how: string): void => {
      if (this.#process === starter) this.#process = null
      for (const [id, program] of this.#programs) if (program.starter === starter) this.#end(id, how)
    }
    starter.on('message', (message, handle) =>
      this.#onMessage(message as HelperMessage, handle as Socket | undefined),
    )
    starter.once('error', (error) => gone(errorText(error)))
    starter.once('exit', () => gone('what started it ended'))
    this.#process = starter
    return starter
  }

  #onMessage(message: HelperMessage, handle: Socket | undefined): void {
    const program = this.#programs.get(message.id)
    if ('how' in message) this.#end(message.id, message.how)
    else if (program === undefined || handle === undefined) handle?.destroy()
    else if ('pid' in message) Object.assign(program, { stdin: handle, pid: message.pid })
    else if (program.stdin !== undefined) program.onStart(program.pid ?? 0, program.stdin, handle)
  }

  #end(id: number, how: string): void {
    const program = this.#programs.get(id)
    this.#programs.delete(id)
    program?.onExit(how)
    if (this.#programs.size > 0) return
    this.#process?.stdin?.end()
    this.#process = null
  }
}

/** Starts a program directly from this process, for systems where pipes cannot be passed between processes. */
export const startProgramWithoutHelper: StartProgramFunction = (program, { onStart, onExit }) => {
  const child = spawn(program, [], {
    env: {},
    cwd: '/',
    stdio: ['pipe', 'pipe', 'ignore'],
    windowsHide: true,
  })
  child.once('error', (error) => {
    if (child.pid === undefined) onExit(errorText(error))
  })
  child.once('exit', (code, signal) => onExit(signal === null ? `exit code ${code}` : `signal ${signal}`))
  if (child.pid !== undefined) onStart(child.pid, child.stdin as Socket, child.stdout as Socket)
  return () => void child.kill('SIGKILL')
}

/** Main function of the helper process, which gets only its source text. It must not refer to anything outside itself. */
function serve(): void {
  const { spawn } = process.getBuiltinModule('node:child_process')
  const running = new Map<number, ChildProcess>()
  const report = (message: HelperMessage, handle?: Socket | null): void => {
    process.send?.(message, handle ?? undefined, {}, () => undefined)
  }
  process.on('message', (order: Order) => {
    const { id } = order
    if ('end' in order) return void running.get(id)?.kill('SIGKILL')
    const child = spawn(order.program, [], { env: {}, cwd: '/', stdio: ['pipe', 'pipe', 'ignore'] })
    child.once('error', (error) => {
      if (child.pid === undefined) report({ id, how: error.message })
    })
    if (child.pid === undefined) return
    running.set(id, child)
    child.once('exit', (code, signal) => {
      running.delete(id)
      report({ id, how: signal === null ? `exit code ${code}` : `signal ${signal}` })
    })
    report({ id, pid: child.pid }, child.stdin as Socket)
    report({ id, stdout: true }, child.stdout as Socket)
  })
  // A batch system sends SIGTERM to every process of a job, while the agent still needs its programs.
  process.on('SIGTERM', () => {})
  // Node does not report a closed IPC channel while a pipe is being passed. Watch stdin too, or killing the parent at
  // that moment would leave orphans.
  process.stdin.once('error', () => process.exit())
  process.stdin.once('end', () => process.exit()).resume()
}
