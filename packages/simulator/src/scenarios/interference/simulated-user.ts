import { type ChildProcess, execFile, fork } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { AskeeError, type Milliseconds } from '@askee/core'
import { SIMULATED_INPUT_SIGNAL } from '@askee/idle/freezer'
import type { ForegroundProcessMessage, MeasurementRequest } from '../foreground/main.ts'

/** How long to wait for the input watcher, which starts slowly on a busy machine. */
const WATCHER_TIMEOUT: Milliseconds = 30_000
const POLL: Milliseconds = 200

/** Simulates a user: their foreground programs and their keyboard input. */
export class SimulatedUser {
  readonly #programs: ChildProcess
  #agent = 0

  private constructor(programs: ChildProcess) {
    this.#programs = programs
  }

  static async start(script: string): Promise<SimulatedUser> {
    // Detached into its own session, like a real user's programs.
    const programs = fork(script, { execArgv: ['--disable-sigusr1'], detached: true })
    await messageOf(programs)
    return new SimulatedUser(programs)
  }

  /** The pid of the foreground process. */
  get pid(): number {
    return this.#programs.pid ?? 0
  }

  /**
   * @param agent the pid of the agent whose input watcher receives the simulated input
   * @param stoppedPids processes that must be resumed if this process is killed
   */
  async attach(agent: number, stoppedPids: readonly number[]): Promise<void> {
    this.#send({ stoppedPids })
    this.#agent = agent
    await watcherOf(agent)
  }

  /** Runs a foreground workload, and returns the iteration times of each block. */
  async work(request: MeasurementRequest): Promise<number[][]> {
    const answer = messageOf(this.#programs)
    this.#send(request)
    return (await answer) as number[][]
  }

  /** Returns the signal that simulates input. The watcher exits after a while without tasks, and a new one starts with the next. */
  async findInput(): Promise<{ pid: number; signal: NodeJS.Signals }> {
    return { pid: await watcherOf(this.#agent), signal: SIMULATED_INPUT_SIGNAL }
  }

  stop(): void {
    this.#programs.kill('SIGKILL')
  }

  #send(message: ForegroundProcessMessage): void {
    this.#programs.send(message)
  }
}

function messageOf(child: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const message = 'the process that simulates the foreground programs has exited'
    const ended = (): void => reject(new AskeeError('interference/foreground', message))
    child.once('exit', ended)
    child.once('message', (received) => {
      child.off('exit', ended)
      resolve(received)
    })
  })
}

/** Finds the agent's input watcher. It starts with the first task and sets its process title once it can receive signals. */
async function watcherOf(agent: number): Promise<number> {
  const deadline = performance.now() + WATCHER_TIMEOUT
  for (;;) {
    try {
      const { stdout } = await promisify(execFile)('pgrep', ['-P', String(agent), '-f', '^askee-freezer'])
      return Number(stdout.trim())
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT')
        throw new AskeeError(
          'interference/pgrep',
          'pgrep is needed, and missing (Debian: apt install procps)',
        )
      if (performance.now() > deadline)
        throw new AskeeError('interference/watcher', 'no task has started. Is this computer busy?')
    }
    await sleep(POLL)
  }
}
