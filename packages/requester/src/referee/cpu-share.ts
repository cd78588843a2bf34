import type { CampaignId, Milliseconds, Timers } from '@askee/core'
import type { RunningTaskHandle } from '@askee/sandbox'

/** While runs wait, the jobs take turns at this interval. */
const TIME_SLICE: Milliseconds = 10_000

type Process = Pick<RunningTaskHandle, 'freeze' | 'thaw' | 'usage'>

interface RunRequest {
  readonly campaign: CampaignId
  readonly task: number
  /** The most memory that the task may use. */
  readonly memoryBytes: number
  readonly signal: AbortSignal
}

/** Registers a run's process, which is frozen while other runs have the CPUs. */
export type AttachProcess = (process: Process) => void

interface Run extends RunRequest {
  readonly start: () => void
  /** The memory that the run would keep if it were frozen. Until that is measured, it is the limit. */
  heldBytes: number
  stage: 'queued' | 'running' | 'frozen'
  process?: Process
}

/**
 * Divides the referee's CPUs and memory among jobs (CMP-22). Every job's first run precedes any job's second, and so on.
 * Among equals the jobs take turns, and a new job has the next turn. A running task counts with its memory limit, and a frozen one
 * with what it has used.
 */
export class CpuShare {
  readonly #timers: Timers
  readonly #cpus: number
  readonly #memoryBytes: number
  /** Each job's runs, oldest first. The jobs are in the order of their turns. */
  #jobs = new Map<CampaignId, Set<Run>>()
  #cancelTimer: (() => void) | undefined

  constructor(timers: Timers, cpus: number, memoryBytes: number) {
    this.#timers = timers
    this.#cpus = cpus
    this.#memoryBytes = memoryBytes
  }

  /** How many tasks with this memory limit can run at once. */
  slotsFor(memoryBytes: number): number {
    return Math.max(1, Math.min(this.#cpus, Math.floor(this.#memoryBytes / memoryBytes)))
  }

  /** Whether the run waits for a CPU or for memory. */
  isQueued(campaign: CampaignId, task: number): boolean {
    return [...(this.#jobs.get(campaign) ?? [])].some((run) => run.task === task && run.stage !== 'running')
  }

  /** Calls `work` once the run has a CPU and memory. */
  async use<Result>(request: RunRequest, work: (attach: AttachProcess) => Promise<Result>): Promise<Result> {
    const { campaign, signal } = request
    await this.#measure(request.memoryBytes)
    signal.throwIfAborted()
    const { promise: started, resolve } = Promise.withResolvers<void>()
    const run: Run = { ...request, start: () => resolve(), heldBytes: 0, stage: 'queued' }
    const runs = this.#jobs.get(campaign) ?? new Set()
    if (!this.#jobs.has(campaign)) this.#jobs = new Map([[campaign, runs], ...this.#jobs])
    runs.add(run)
    signal.addEventListener('abort', run.start)
    this.#divide()
    try {
      await started
      signal.throwIfAborted()
      return await work((process) => {
        run.process = process
        if (run.stage === 'frozen') applyStage(run)
      })
    } finally {
      signal.removeEventListener('abort', run.start)
      runs.delete(run)
      this.#divide()
    }
  }

  /** Removes a job that has ended from the turns. */
  forget(campaign: CampaignId): void {
    this.#jobs.delete(campaign)
  }

  #rankRuns(): Run[] {
    const ranked = [...this.#jobs.values()].flatMap((runs) => [...runs].map((run, rank) => ({ run, rank })))
    return ranked.sort((a, b) => a.rank - b.rank).map(({ run }) => run)
  }

  #divide(): void {
    const runs = this.#rankRuns()
    const chosen = this.#choose(runs)
    for (const run of runs) {
      if (chosen.has(run)) setStage(run, 'running')
      else if (run.stage === 'running') setStage(run, 'frozen')
    }
    if (chosen.size < runs.length)
      this.#cancelTimer ??= this.#timers.every(TIME_SLICE, () => void this.#endTurn())
    else {
      this.#cancelTimer?.()
      this.#cancelTimer = undefined
    }
  }

  #choose(runs: readonly Run[]): ReadonlySet<Run> {
    const chosen = new Set<Run>()
    let free = runs.reduce((left, { heldBytes }) => left - heldBytes, this.#memoryBytes)
    for (const run of runs) {
      if (chosen.size === this.#cpus) break
      const needed = run.memoryBytes - run.heldBytes
      // One task's limit may exceed the share of a small machine.
      if (needed > free && (chosen.size > 0 || free < this.#memoryBytes / 2)) continue
      chosen.add(run)
      free -= needed
    }
    // When memory is full, the largest run continues until it ends.
    return chosen.size > 0 ? chosen : new Set(runs.toSorted((a, b) => b.heldBytes - a.heldBytes).slice(0, 1))
  }

  /** Updates what the runs hold, unless all their limits and `extraBytes` fit anyway. */
  async #measure(extraBytes = 0): Promise<void> {
    const runs = this.#rankRuns()
    if (runs.reduce((sum, { memoryBytes }) => sum + memoryBytes, extraBytes) <= this.#memoryBytes) return
    const measure = async (run: Run): Promise<void> => {
      const usage = await run.process?.usage()
      if (usage?.peakMemoryBytes) run.heldBytes = Math.min(run.memoryBytes, usage.peakMemoryBytes)
    }
    await Promise.allSettled(runs.map(measure))
  }

  async #endTurn(): Promise<void> {
    await this.#measure()
    const first = this.#jobs.entries().find(([, runs]) => runs.size > 0)
    if (first === undefined) return
    this.#jobs.delete(first[0])
    this.#jobs.set(...first)
    this.#divide()
  }
}

function setStage(run: Run, stage: 'running' | 'frozen'): void {
  if (run.stage === stage) return
  if (run.stage === 'queued') {
    run.heldBytes = run.memoryBytes
    run.start()
  }
  run.stage = stage
  applyStage(run)
}

function applyStage({ process, stage }: Run): void {
  const change = stage === 'frozen' ? process?.freeze() : process?.thaw()
  // If the system cannot freeze a process, the task continues beside the others.
  change?.catch(() => undefined)
}
