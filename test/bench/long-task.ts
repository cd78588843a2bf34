/** One long task between two real agents, set up with the commands of the README and observed from outside. */
import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { raiseSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH, askee, type FinishedCommand, waitForCommandExit } from '../fixtures/askee.ts'
import { AgentMeshFixture, type RunningAgent } from '../fixtures/mesh.ts'
import type { ProgramJob } from '../platform/programs/catalog.ts'
import { writeJobFiles } from '../platform/programs/run.ts'
import { readProcessCpuTime } from './cpu-time.ts'
import type { ProgressSample } from './lost-time.ts'
import type { ProgressLogger } from './measure.ts'

const POLL_INTERVAL_MS = 250
const LOG_INTERVAL_MS = 30_000
/** How long a task may go without a new progress report before the benchmark fails. */
const STALL_TIMEOUT_MS = 10 * 60_000

export class LongTaskFixture {
  /** The progress reports that have reached the requester, without repetitions. */
  readonly samples: ProgressSample[] = []
  readonly #mesh = new AgentMeshFixture()
  readonly #log: ProgressLogger
  #requester: RunningAgent | undefined
  #volunteer: RunningAgent | undefined
  #command: ChildProcess | undefined
  #result: FinishedCommand | undefined
  /** CPU time that the volunteer's child processes used before its agent was last restarted. */
  #earlierCpuTime = 0
  #currentCpuTime = 0
  #restorePriority = (): void => {}

  constructor(log: ProgressLogger) {
    this.#log = log
  }

  /** Starts both agents and `askee run`, with the default resource limits. */
  async start(program: string, job: ProgramJob): Promise<void> {
    this.#requester = await this.#mesh.start('researcher')
    this.#volunteer = await this.#startVolunteer()
    await this.join()
    writeJobFiles(job, this.#path('input'))
    const args = [
      ...[
        'run',
        program,
        '--data',
        this.#path('researcher'),
        '--f',
        '0',
        '--output-dir',
        this.#path('results'),
      ],
      ...['--files', ...Object.keys(job.files), '--', ...job.args],
    ]
    this.#command = spawn(process.execPath, [ASKEE_BIN_PATH, ...args], {
      cwd: this.#path('input'),
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    void waitForCommandExit(this.#command).then((result) => {
      this.#result = result
    })
  }

  async stop(): Promise<void> {
    this.#restorePriority()
    this.#command?.kill('SIGKILL')
    await this.#mesh.stop()
  }

  /** Creates an invitation with the default terms, and accepts it as the volunteer. */
  async join(): Promise<void> {
    const invite = ['invite', 'create', '--purpose', 'a benchmark', '--kinds', 'data-processing', '--json']
    const { link } = JSON.parse(await this.command('researcher', invite))
    // Without a terminal, the command refuses and names the digest of the terms.
    const { stdout } = await askee(['join', link, '--json', '--data', this.#path('volunteer')])
    const terms = /--accept-terms ([0-9a-f]{64})/.exec(stdout)?.[1]
    if (terms === undefined) throw new Error(`expected terms to accept, received ${stdout}`)
    await this.command('volunteer', ['join', link, '--accept-terms', terms])
  }

  /** Runs an askee command for one of the agents and returns its standard output. */
  async command(agent: 'researcher' | 'volunteer', args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await askee([...args, '--data', this.#path(agent)])
    if (code !== 0) throw new Error(`askee ${args[0]} failed: ${stderr}${stdout}`)
    return stdout
  }

  /** Ends the volunteer's agent with SIGTERM (`stop`) or SIGKILL (`kill`), and starts it again. */
  async restartVolunteer(method: 'stop' | 'kill'): Promise<void> {
    this.cpuTime()
    // Writing the last checkpoint takes CPU time too, which cannot be read after the agent has exited.
    const timer = setInterval(() => this.cpuTime(), 50)
    await this.#volunteer?.[method]().finally(() => clearInterval(timer))
    this.#earlierCpuTime += this.#currentCpuTime
    this.#currentCpuTime = 0
    this.#volunteer = await this.#startVolunteer()
  }

  /** Returns the CPU time of all child processes that the volunteer's agent has had, in milliseconds. */
  cpuTime(): number {
    if (this.#volunteer !== undefined)
      this.#currentCpuTime = Math.max(
        this.#currentCpuTime,
        readProcessCpuTime(this.#volunteer.pid).descendants,
      )
    return this.#earlierCpuTime + this.#currentCpuTime
  }

  /**
   * Records progress until `isDone` returns true.
   * @throws Error if the task ends first, or stalls
   */
  async runUntil(what: string, isDone: () => boolean): Promise<void> {
    let loggedAt = performance.now()
    let reportedAt = loggedAt
    while (!isDone()) {
      if (this.#result !== undefined) throw new Error(`the task ended before ${what}: ${this.#result.stderr}`)
      await sleep(POLL_INTERVAL_MS)
      const now = performance.now()
      if (await this.#sample()) reportedAt = now
      if (now - reportedAt > STALL_TIMEOUT_MS) throw new Error(`the task stalled before ${what}`)
      if (now - loggedAt < LOG_INTERVAL_MS) continue
      loggedAt = now
      this.#log(`  ${(this.cpuTime() / 1000).toFixed(0)} CPU seconds so far; waiting for ${what}`)
    }
  }

  /** Waits for `askee run` to end, and returns the task's standard output. */
  async output(): Promise<Uint8Array> {
    await this.runUntil('the result', () => this.#result !== undefined)
    if (this.#result?.code !== 0) throw new Error(`askee run failed: ${this.#result?.stderr}`)
    return readFileSync(join(this.#path('results'), 'output.out'))
  }

  /** Polls the task's progress, and returns whether a new report has arrived. */
  async #sample(): Promise<boolean> {
    const [campaign] = (await this.#requester?.client.campaigns()) ?? []
    const fuel = Number(campaign?.progress?.fuel ?? 0)
    if (fuel === 0 || fuel === this.samples.at(-1)?.fuel) return false
    this.samples.push({ fuel, cpuTime: this.cpuTime() })
    return true
  }

  async #startVolunteer(): Promise<RunningAgent> {
    const volunteer = await this.#mesh.start('volunteer', [], ['--unattended'])
    // At idle priority the task would hardly advance on a busy machine.
    this.#restorePriority()
    this.#restorePriority = raiseSandboxPriority(volunteer.pid)
    return volunteer
  }

  #path(name: string): string {
    return join(this.#mesh.directory, name)
  }
}
