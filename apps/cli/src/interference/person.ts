import { type ChildProcess, execFile, fork } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { AskeeError, type Milliseconds } from '@askee/core'
import { TOUCH } from '@askee/freezer'
import type { Times, Told, Wanted } from '../foreground/main.ts'

const FOREGROUND = fileURLToPath(new URL('../../bin/foreground.js', import.meta.url))

/** On a busy machine a process takes long to begin. */
const BEGIN: Milliseconds = 30_000
const POLL: Milliseconds = 200

/** Stands for a person: for their programs, and for their hand on the keyboard. */
export class Person {
  readonly #programs: ChildProcess
  #agent = 0
  /** What watches the keyboard for the agent. */
  #watcher = 0
  #touched: Milliseconds = Number.NEGATIVE_INFINITY

  private constructor(programs: ChildProcess) {
    this.#programs = programs
  }

  static async come(): Promise<Person> {
    // In a session of its own, as a person's programs are in theirs.
    const programs = fork(FOREGROUND, { execPath: process.execPath, detached: true })
    await messageOf(programs)
    return new Person(programs)
  }

  /** Of the programs. */
  get pid(): number {
    return this.#programs.pid ?? 0
  }

  /** When they used the machine last, as `performance.now()` has it. */
  get touched(): Milliseconds {
    return this.#touched
  }

  /**
   * @param agent whose watcher hears of this person from now on
   * @param standing processes that must go on when this one is killed
   */
  async meet(agent: number, standing: readonly number[]): Promise<void> {
    this.#tell({ standing })
    this.#agent = agent
    this.#watcher = await watcherOf(agent)
  }

  touch(): void {
    this.#touched = performance.now()
    try {
      process.kill(this.#watcher, TOUCH)
    } catch {
      // It has ended, and so has the agent: whoever asks that next will say so.
    }
  }

  /** How long the pieces of each foreground took. */
  async work(wanted: Wanted): Promise<Partial<Times>> {
    const answer = messageOf(this.#programs)
    this.#tell(wanted)
    return (await answer) as Partial<Times>
  }

  /** The same, from the moment on at which they touch the machine. */
  async comeBack(wanted: Wanted): Promise<Partial<Times>> {
    // It ends when there was no task for a while, and another begins with the next one.
    this.#watcher = await watcherOf(this.#agent)
    const times = await this.work({ ...wanted, touched: this.#watcher })
    this.#touched = performance.now() - wanted.span
    return times
  }

  leave(): void {
    this.#programs.kill('SIGKILL')
  }

  #tell(told: Told): void {
    this.#programs.send(told)
  }
}

function messageOf(child: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const ended = (): void =>
      reject(
        new AskeeError(
          'interference/foreground',
          'the process that simulates the foreground programs has exited',
        ),
      )
    child.once('exit', ended)
    child.once('message', (message) => {
      child.off('exit', ended)
      resolve(message)
    })
  })
}

/** It begins with the first task, and takes its name when it can hear. */
async function watcherOf(agent: number): Promise<number> {
  const giveUp = performance.now() + BEGIN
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
      if (performance.now() > giveUp)
        throw new AskeeError('interference/watcher', 'the input watcher is not running: no task has started')
    }
    await sleep(POLL)
  }
}
