/** Keeps the campaigns of one output folder together as one job in the agent's queue. */
import { isDeepStrictEqual } from 'node:util'
import {
  type CampaignSummaryView,
  type JobLabelsView,
  mergeConfidenceReports,
  type NodeStatusView,
  qualifyConfidence,
} from '@askee/client'
import { errorCode, systemTimers } from '@askee/core'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import { formatLostWork } from '../campaign/advice.ts'
import { retryAcrossAgentRestarts } from '../campaign/restarts.ts'
import { buildJobRules, type CampaignPlan } from '../campaign/send.ts'
import type { NativeCheck } from '../comparison/check.ts'
import { usageError } from '../errors.ts'
import { type Emit, note, warning } from '../events.ts'
import type { JobHost } from '../host.ts'
import { tryRealPath } from '../inputs/links.ts'
import type { RunOptions } from '../options.ts'
import type { RejectionChange } from '../results/collector.ts'
import type { RunRecord, RunRecordEntry } from '../results/record.ts'

const HEAD_START_MS = 3000

interface Plan extends Pick<CampaignPlan, 'task'> {
  readonly options: RunOptions
  readonly status: NodeStatusView
  readonly nativeCheck: NativeCheck
}

export class FolderJob {
  readonly #client: JobHost
  readonly #plan: Plan
  readonly #record: RunRecord
  readonly #emit: Emit
  /** The campaigns of earlier runs, oldest first. */
  #earlier: CampaignSummaryView[] = []
  /** The admission mode that the agent gives to the job's further campaigns. */
  #admission: string | undefined
  /** The newest of the folder's campaigns that were sent from another path. */
  #copied: CampaignSummaryView | undefined
  /** The IDs of all campaigns that were sent from another path. */
  #foreign = new Set<string>()
  /** Undefined until the job has a campaign. */
  id: string | undefined

  constructor(client: JobHost, plan: Plan, record: RunRecord, emit: Emit) {
    this.#client = client
    this.#plan = plan
    this.#record = record
    this.#emit = emit
  }

  /** The campaigns of earlier runs that have not ended. */
  get running(): CampaignSummaryView[] {
    return this.#earlier.filter(({ state }) => state === 'running')
  }

  /**
   * Finds the folder's campaigns among the agent's, and gives them the name, rules and priority of this run.
   * @throws AskeeError `cli/usage` if another agent has unfinished tasks of the folder, or if `admit` cannot apply to some
   */
  async open(listed: readonly CampaignSummaryView[]): Promise<void> {
    const { options } = this.#plan
    this.#checkAgent(new Set(listed.map(({ id }) => id)))
    this.#recordAdmission(listed)
    this.#earlier = listed
      .filter((one) => this.#record.campaigns.has(one.id) && !this.#isCopied(one))
      .reverse()
    this.id = this.#earlier[0]?.job?.id ?? this.#earlier[0]?.id
    const copied = listed.filter((one) => this.#record.campaigns.has(one.id) && this.#isCopied(one))
    this.#copied = copied[0]
    this.#foreign = new Set(copied.map(({ id }) => id))
    this.#admission = this.#earlier.at(-1)?.admission
    for (const campaign of this.#earlier) await this.#relabel(campaign)
    const { priority } = options
    if (priority === undefined) return
    for (const { id } of this.running)
      await this.#client.scheduleCampaign(id, { priority }).catch(ignoreEnded)
  }

  /**
   * A job that was deleted, or whose folder was moved, cannot pass on its admission mode. The folder's mode is not simply
   * applied, because it may be wider than that of this agent's project.
   * @throws AskeeError `cli/usage` if new tasks would lose the folder's restriction
   */
  assertKeepsAdmission(): void {
    const { options } = this.#plan
    const { admit = 'anyone' } = this.#record
    if (options.admit !== undefined || admit === 'anyone' || admit === this.#admission) return
    throw usageError(
      escapeTerminalText(
        `${options.outputDir} was run with --admit ${admit}, which new tasks would not inherit. Repeat that option, or name another mode. Nothing was sent.`,
      ),
    )
  }

  /** Says why the tasks that are about to be sent do not join the folder's earlier job. */
  explainNewJob(): void {
    if (this.id !== undefined || this.#copied === undefined) return
    const { id, job } = this.#copied
    const text = `this folder was moved or copied from ${job?.outputDir}, so the new tasks form a new job. Job ${(job?.id ?? id).slice(0, 12)} keeps the earlier ones, and only a run at the old path extends it`
    this.#emit(note('moved-folder', escapeTerminalText(text)))
  }

  /**
   * Cancels the newest of this run's campaigns if the user or the failure limit has cancelled an earlier one while it was sent.
   * @returns whether the job has been cancelled
   */
  async followCancellation(sent: readonly string[]): Promise<boolean> {
    const [newest, ...earlier] = sent.toReversed()
    if (newest === undefined || earlier.length === 0) return false
    const listed = await retryAcrossAgentRestarts(
      this.#client,
      () => this.#client.campaigns(earlier),
      this.#emit,
    )
    const stopped = listed.find(({ id, state }) => state === 'cancelled' && earlier.includes(id))
    if (stopped === undefined) return false
    await this.#client.cancelled(newest, stopped.cancelled ?? 'cancelled').catch(ignoreEnded)
    return true
  }

  /** Lets the first campaign's input reach a volunteer, before the uploads of the others occupy the agent. */
  async giveHeadStart(campaign: string): Promise<void> {
    const over = new AbortController()
    const cancel = systemTimers.after(HEAD_START_MS, () => over.abort())
    const results = this.#client.results(campaign, over.signal)
    // The next request to the agent reports any failure.
    await results.next().catch(() => undefined)
    cancel()
    await results.return(undefined)
  }

  /**
   * Reports the work that these campaigns have lost, and returns how thoroughly their results were verified.
   * @param campaigns the campaign of each of the run's tasks
   */
  async summarize(
    campaigns: readonly string[],
    outcome: Parameters<typeof qualifyConfidence>[1],
  ): Promise<string | undefined> {
    // Both are informational, and the agent may have deleted an earlier campaign.
    const overviews = await Promise.all(
      new Set(campaigns).values().map((id) => this.#client.overview(id).catch(() => undefined)),
    )
    for (const line of overviews.flatMap((one) => formatLostWork(one?.lost)))
      this.#emit(note('lost-work', line))
    const merged = mergeConfidenceReports(overviews.map((one) => one?.confidence))
    const { results = 0, summary } = (merged && qualifyConfidence(merged, outcome)) ?? {}
    if (results <= campaigns.length) return summary
    return `${summary} These figures include earlier results that this run replaced or did not use.`
  }

  /** The labels of the job's next campaign. */
  get labels(): JobLabelsView {
    const { task, nativeCheck } = this.#plan
    const unchecked = task.kind === 'program' && nativeCheck.reports.describeSender()
    return { format: task.kind, ...(this.id && { id: this.id }), ...(unchecked && { unchecked }) }
  }

  /** Stores this run's verdicts with the agent, so that a later fetch and the window apply them too. */
  async storeRejections(id: string, rejections: RejectionChange[]): Promise<void> {
    if (this.#foreign.has(id)) return
    await this.#client.annotateCampaign(id, { rejections }).catch((error: unknown) => {
      // An older agent stores no rejections.
      if (errorCode(error) !== 'control/bad-request') throw error
    })
  }

  /**
   * Marks the campaigns of which this run has examined every report.
   * @param campaigns the campaign of each of the run's tasks
   */
  async markChecked(campaigns: readonly (string | undefined)[]): Promise<void> {
    const entries = Map.groupBy(this.#record.entries.values(), ({ campaign }) => campaign)
    for (const [id = '', { length }] of Map.groupBy(campaigns, (one) => one)) {
      if (id === '' || this.#foreign.has(id) || length < (entries.get(id)?.length ?? 0)) continue
      // If this fails, a later reader checks the reports again.
      await this.#client.annotateCampaign(id, { job: { unchecked: null } }).catch(() => undefined)
    }
  }

  /** Takes removed tasks out of the job, and puts returned ones back, so that every entrance has the command's tasks. */
  async updateTaskNames(changed: readonly (readonly [string, RunRecordEntry])[]): Promise<void> {
    const byCampaign = Map.groupBy(changed, ([, { campaign }]) => campaign)
    for (const { id } of this.#earlier.filter((one) => byCampaign.has(one.id))) {
      const { names: taskNames } = await this.#client.taskNames(id)
      if (taskNames === undefined) continue
      for (const [name, { index, isRemoved }] of byCampaign.get(id) ?? [])
        taskNames[index] = isRemoved ? null : name
      await this.#client.annotateCampaign(id, { taskNames })
    }
  }

  async cancel(id: string): Promise<void> {
    await this.#client.cancelled(id, 'replaced by a later command').catch(ignoreEnded)
    this.#earlier = this.#earlier.filter((one) => one.id !== id)
    this.#emit(
      note(
        'replaced-campaign',
        `cancelled job ${id.slice(0, 12)}: this command replaces its unfinished tasks`,
      ),
    )
  }

  /**
   * Cancels each earlier campaign that has only replaced tasks left, and reports the others that compute in vain.
   * @param replaced the campaigns with tasks that this run has submitted again
   */
  async retire(awaited: ReadonlySet<string>, replaced: ReadonlySet<string>): Promise<void> {
    const needed = new Set(
      this.#record.entries.values().flatMap((entry) => (entry.failure === undefined ? [entry.campaign] : [])),
    )
    for (const { id: campaign, tasks, accepted, undecided } of this.running) {
      const isAwaited = awaited.has(campaign)
      if (accepted + undecided === tasks) continue
      if (!isAwaited && !needed.has(campaign)) await this.cancel(campaign)
      else if (replaced.has(campaign)) this.#emit({ type: 'campaign-replaced', campaign, isAwaited })
      else if (!isAwaited) this.#emit({ type: 'campaign-left', campaign })
    }
  }

  #recordAdmission(listed: readonly CampaignSummaryView[]): void {
    const { admit } = this.#plan.options
    if (admit === undefined) return
    const unaffected = listed.find(
      (one) =>
        one.state === 'running' &&
        one.admission !== admit &&
        this.#record.campaigns.has(one.id) &&
        this.#isCopied(one),
    )
    if (unaffected !== undefined)
      throw usageError(
        `--admit cannot change the tasks that were sent before this folder was moved or copied. Wait for them, or end them: askee jobs cancel ${unaffected.id.slice(0, 12)}`,
      )
    this.#record.saveAdmit(admit)
  }

  #checkAgent(known: ReadonlySet<string>): void {
    const { options, status } = this.#plan
    const { agent = status.node, entries } = this.#record
    const isElsewhere = agent !== status.node
    const missing = [...entries.values()].filter(
      ({ failure, campaign, idempotencyKey }) =>
        failure === undefined &&
        (campaign === '' ? isElsewhere && idempotencyKey !== undefined : !known.has(campaign)),
    )
    if (missing[0] === undefined) return
    const tasks = `${formatCount(missing.length, 'unfinished task')} of ${options.outputDir}`
    if (isElsewhere && !options.resend)
      throw usageError(
        escapeTerminalText(
          `another agent (ID ${agent}) has ${tasks}. Use the --host or --data of the earlier command, or add --resend to compute them here too. Nothing was sent.`,
        ),
      )
    this.#emit(
      warning(
        'lost-campaign',
        escapeTerminalText(
          `this agent does not have ${tasks}: their job ${missing[0].campaign.slice(0, 12)} was deleted, or is on another agent`,
        ),
      ),
    )
  }

  /** Whether the campaign was sent from another path. This folder may be a copy, so the original's job must stay as it is. */
  #isCopied({ job }: CampaignSummaryView): boolean {
    return (
      job?.outputDir !== undefined &&
      tryRealPath(job.outputDir) !== tryRealPath(this.#plan.options.outputDir ?? '')
    )
  }

  async #relabel({ id, job: before, tasks }: CampaignSummaryView): Promise<void> {
    const { options, task } = this.#plan
    const { name } = options
    const job = {
      format: task.kind,
      ...before,
      ...buildJobRules(options),
      ...(name && { name }),
      ...(this.id !== id && { id: this.id ?? id }),
    }
    if (isDeepStrictEqual(job, before)) return
    // A stored campaign without a format has no names either.
    const taskNames = before?.format === undefined && Array<string | null>(tasks).fill(null)
    if (taskNames)
      for (const [name, { campaign, index }] of this.#record.entries)
        if (campaign === id) taskNames[index] = name
    await this.#client.annotateCampaign(id, { job, ...(taskNames && { taskNames }) })
  }
}

export function ignoreEnded(error: unknown): void {
  if (errorCode(error) !== 'compute/over') throw error
}
