import { type CampaignOverviewView, type CampaignSummaryView, findRejection } from '@askee/client'
import { errorCode } from '@askee/core'
import type { JobHost } from '../host.ts'
import { CALL_RAISED, readCallResults } from '../python/answers.ts'
import { formatPositions, MAX_NAME_LENGTH, type Position, parsePositions } from '../python/positions.ts'
import { decodeOutcome, describeFailure } from '../results/outputs.ts'

/** What is stored with a campaign when it is submitted. It never changes. */
export interface Description {
  /** The digests of the runtime and of the tasks' limits, and the run's `seed` and `scriptSeed`. */
  readonly runtime: string
  readonly limits: string
  readonly seed: string
  readonly scriptSeed?: string | undefined
  /** Each task's calls. An empty key marks a call whose file changed while it was sent. */
  readonly tasks: readonly { readonly keys: readonly string[]; readonly positions: readonly number[] }[]
}

/** Where an earlier run has sent a call. */
export interface Slot {
  readonly part: Part
  readonly task: number
  /** The index among the task's calls. */
  readonly offset: number
  readonly key: string
}

type TaskView = CampaignOverviewView['tasks'][number]

/** One campaign of a job, and the positions that the job gives to its calls. The tasks' names store those. */
export class Part {
  readonly campaign: CampaignSummaryView
  readonly description: Description
  /** By task, the position of each call. {@link save} stores the changes. */
  readonly positions: Position[][]
  readonly #host: JobHost
  readonly #savedNames: readonly (string | null)[]
  #tasks: readonly TaskView[] | undefined

  static async load(host: JobHost, campaign: CampaignSummaryView, description: Description): Promise<Part> {
    const { names } = await host.taskNames(campaign.id)
    // The tasks of a program's first campaign have no names until the job is continued.
    const sentNames = () => description.tasks.map(({ positions }) => formatPositions(positions))
    return new Part(host, campaign, description, names ?? sentNames())
  }

  private constructor(
    host: JobHost,
    campaign: CampaignSummaryView,
    description: Description,
    names: readonly (string | null)[],
  ) {
    this.campaign = campaign
    this.description = description
    this.positions = description.tasks.map(({ keys }, task) => {
      const name = names[task]
      return name ? parsePositions(name, keys.length) : keys.map(() => null)
    })
    this.#host = host
    this.#savedNames = names
  }

  get isFunction(): boolean {
    return this.campaign.job?.program?.endsWith('()') === true
  }

  slots(): Slot[] {
    return this.description.tasks.flatMap(({ keys }, task) =>
      keys.map((key, offset) => ({ part: this, task, offset, key })),
    )
  }

  /** Whether a task has ended without a trap, or else is still open and `mayFinish`. */
  async isUsable(task: number, mayFinish: boolean): Promise<boolean> {
    const { result, state } = await this.#task(task)
    if (result !== null) return result.trap === null
    return mayFinish && this.campaign.state === 'running' && state !== 'undecidable'
  }

  /** Whether all these calls of a task have failed. A running or cancelled call has not. */
  async haveFailed(task: number, offsets: readonly number[]): Promise<boolean> {
    const { result, state, failure, rejections } = await this.#task(task)
    if (offsets.every((offset) => findRejection(rejections, offset) !== undefined)) return true
    if (result === null) return state === 'undecidable' && failure !== undefined
    if (result.trap !== null || this.campaign.job?.format === 'task') return result.trap !== null
    const output = Buffer.concat(
      await Array.fromAsync(await this.#host.output(this.campaign.id, result.output)),
    )
    if (!this.isFunction)
      return describeFailure(await decodeOutcome('program', { output, trap: null })) !== null
    const results = await readCallResults(output, null, 0)
    // A task that has failed as a whole has one result for all of its calls.
    return offsets.every((offset) => (results[offset] ?? results[0])?.outcome.output.exitCode !== 0)
  }

  async cancel(reason: string): Promise<void> {
    await this.#host.cancelled(this.campaign.id, reason).catch(ignoreEnded)
    this.#tasks = undefined
  }

  /** Keeps the queue from counting a task as failed for an exception in a call that the job no longer uses. */
  async excuseExceptions(): Promise<void> {
    if (this.isFunction && this.campaign.outcomes.failed > 0)
      await this.#host.annotateCampaign(this.campaign.id, { job: { okExit: [CALL_RAISED] } })
  }

  /** Whether a task's name can state its positions. */
  fitsName(task: number): boolean {
    return (formatPositions(this.positions[task] ?? [])?.length ?? 0) <= MAX_NAME_LENGTH
  }

  /**
   * Renames the tasks, and returns whether a name has changed. A task whose name would be too long keeps the old one.
   * If two tasks then claim one position, readers use the later campaign's.
   */
  async save(): Promise<boolean> {
    const taskNames = this.#savedNames.map((saved, task) =>
      this.fitsName(task) ? formatPositions(this.positions[task] ?? []) : saved,
    )
    if (taskNames.every((name, task) => name === this.#savedNames[task])) return false
    await this.#host.annotateCampaign(this.campaign.id, { taskNames })
    return true
  }

  async #task(index: number): Promise<TaskView> {
    this.#tasks ??= (await this.#host.overview(this.campaign.id)).tasks
    return this.#tasks[index] as TaskView
  }
}

/** Returns null for a call that its job no longer uses. */
export function positionOf({ part, task, offset }: Slot): Position {
  return part.positions[task]?.[offset] ?? null
}

export function move({ part, task, offset }: Slot, position: Position): void {
  part.positions[task]?.splice(offset, 1, position)
}

export function ignoreEnded(error: unknown): void {
  if (errorCode(error) !== 'compute/over') throw error
}
