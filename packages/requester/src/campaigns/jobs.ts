import { AskeeError, type CampaignId, errorText, type NodeId } from '@askee/core'
import { formatCount } from '@askee/core/text'
import type {
  CampaignAnnotation,
  CampaignRequest,
  CampaignSelection,
  CampaignSummary,
  QueueEntry,
  TaskNames,
} from '../api.ts'
import type { RequesterContext } from '../context.ts'
import type { CoordinatorEffect } from '../coordinator/state/events.ts'
import type { TaskRecord } from '../coordinator/state/task.ts'
import type { CampaignBlockIndex } from '../transfers/campaign-blocks.ts'
import type { Campaign } from './campaign.ts'
import type { CampaignRegistry } from './campaigns.ts'
import { countOutcomes, hasTaskFailed } from './catalog.ts'
import { ObstacleFinder, type Obstacles } from './obstacles.ts'
import { buildCampaignSummary, type CampaignReportInput } from './report.ts'

export interface JobQueueContext extends RequesterContext {
  readonly campaigns: CampaignRegistry
  /** Runs a long journal operation without blocking the event loop. */
  readonly run: <T>(steps: Generator<void, T>) => Promise<T>
}

/** Presents campaigns as parts of jobs. A job is a campaign together with the later ones that name it in `job.id`. */
export class JobQueue {
  readonly #ctx: JobQueueContext
  readonly #blocks: CampaignBlockIndex

  constructor(ctx: JobQueueContext, blocks: CampaignBlockIndex) {
    this.#blocks = blocks
    this.#ctx = ctx
  }

  list(only?: CampaignSelection): CampaignSummary[] {
    const { campaigns } = this.#ctx
    if (only === undefined) return this.#summarizeAll()
    if (only === 'running') return this.#summarizeAll(campaigns.running().map(({ signed }) => signed.id))
    const named = only.flatMap((name) => campaigns.resolve(name) ?? [])
    return this.#summarizeAll(this.#partsOf(new Set(named.map((id) => this.#jobOf(id)))))
  }

  /** A job's campaigns, newest first. */
  campaignsOf(job: string | undefined): CampaignSummary[] {
    return job === undefined ? [] : this.#summarizeAll(this.#partsOf(new Set([job])))
  }

  summarize(campaign: CampaignReportInput, obstacles = new ObstacleFinder(this.#ctx)): CampaignSummary {
    const { journal, clock } = this.#ctx
    const summary = buildCampaignSummary(campaign, clock.now())
    const entry = journal.catalog.get(summary.id)
    const { exitCodes: _, replaced: __, rejections: ___, ...recorded } = entry
    const { admission } = campaign.state.config
    const lostBlocks = summary.state === 'running' ? this.#blocks.lost(this.#ctx.blocks, summary.id) : []
    return {
      ...summary,
      ...(lostBlocks.length > 0 && { lostBlocks }),
      ...(summary.state === 'running' && { timeout: findTimeout(campaign) }),
      ...recorded,
      ...(admission && { admission }),
      outcomes: countOutcomes(entry, campaign.state),
      ...obstacles.find(summary.id),
    }
  }

  /** The fields of a campaign's overview that its coordinator does not know. */
  describe(id: CampaignId): Pick<QueueEntry, 'job'> & Obstacles {
    const current = this.#ctx.find(id)
    const obstacles = new ObstacleFinder(this.#ctx)
    const { job } = current ? this.summarize(current, obstacles) : (this.#ctx.campaigns.ended(id) ?? {})
    return { ...(job && { job }), ...obstacles.find(id) }
  }

  /** Keeps only the summary of a fully settled campaign in memory, and stores it for the next start. */
  archive(campaign: CampaignReportInput, ended?: number): void {
    const { campaigns, journal, logger } = this.#ctx
    const summary = { ...(ended !== undefined && { ended }), ...this.summarize(campaign) }
    campaigns.end(summary)
    journal.catalog.evict(summary.id)
    try {
      journal.archive({ summary, nodes: Object.keys(campaign.state.nodes) as NodeId[] })
    } catch (error) {
      // The next start derives the summary again.
      logger.debug({ error: errorText(error) }, 'the summary of a job was not stored')
    }
  }

  /** Updates an archived summary after a change in the catalog. */
  async refresh(id: CampaignId): Promise<void> {
    const { campaigns, journal, run } = this.#ctx
    if (campaigns.ended(id) === undefined) return
    const campaign = await run(campaigns.read(id, journal))
    // It may have been deleted meanwhile.
    const before = campaigns.ended(id)
    if (before !== undefined) this.archive(campaign, before.ended)
  }

  async annotate(id: CampaignId, { fetched, ...change }: CampaignAnnotation): Promise<void> {
    const { find, campaigns, journal } = this.#ctx
    const state = find(id)?.state
    assertOneNamePerTask(change.taskNames, state?.tasks.length ?? campaigns.ended(id)?.tasks)
    const isMarked = fetched !== undefined && state?.phase !== 'running'
    journal.catalog.annotate(id, { ...change, ...(isMarked && { fetched }) })
    await this.refresh(id)
    if (change.rejections?.some(({ reason }) => reason !== null)) this.#cancelAtFailureLimit(id)
  }

  /** Cancels the campaign's job if the effects include a failure that brings it to its `maxFailures`. */
  enforceFailureLimit({ signed: { id }, state }: Campaign, effects: readonly CoordinatorEffect[]): void {
    const { journal, find } = this.#ctx
    if (find(id) === undefined || state.phase === 'cancelled') return
    const entry = journal.catalog.get(id)
    const isFailure = (effect: CoordinatorEffect): boolean =>
      (effect.type === 'accepted' || effect.type === 'undecidable') &&
      hasTaskFailed(entry, state, state.tasks[effect.task] as TaskRecord)
    if (entry.job?.maxFailures && effects.some(isFailure)) this.#cancelAtFailureLimit(id)
  }

  #cancelAtFailureLimit(id: CampaignId): void {
    const { journal, find, loop, clock } = this.#ctx
    const { job } = journal.catalog.get(id)
    if (!job?.maxFailures) return
    const parts = this.campaignsOf(job.id ?? id).filter((one) => one.state !== 'cancelled')
    const failed = parts.reduce((sum, { outcomes }) => sum + (outcomes?.failed ?? 0), 0)
    if (failed < job.maxFailures) return
    const reason = `stopped after ${formatCount(failed, 'failed task')}`
    for (const part of parts.flatMap((one) => find(one.id) ?? []))
      loop.post(part, { type: 'cancelled', now: clock.now(), reason })
  }

  #summarizeAll(ids?: Iterable<CampaignId>): CampaignSummary[] {
    const obstacles = new ObstacleFinder(this.#ctx)
    return this.#ctx.campaigns.list((campaign) => this.summarize(campaign, obstacles), ids)
  }

  #jobOf(id: CampaignId): string {
    const { campaigns, journal } = this.#ctx
    return (campaigns.ended(id) ?? journal.catalog.get(id)).job?.id ?? id
  }

  /** Finds the campaigns of jobs without visiting the ended campaigns of others. */
  #partsOf(jobs: ReadonlySet<string>): CampaignId[] {
    const { campaigns } = this.#ctx
    const candidates = new Set([
      ...campaigns.currents().map(({ signed }) => signed.id),
      ...[...jobs].flatMap((job) => [campaigns.resolve(job) ?? [], [...campaigns.endedPartsOf(job)]].flat()),
    ])
    return [...candidates].filter((id) => jobs.has(this.#jobOf(id)))
  }
}

/**
 * Completes a request's labels, priority, hold and admission with those of its job.
 * @param earlier the job's campaigns, newest first
 */
export function inheritFromJob(
  request: CampaignRequest,
  earlier: readonly CampaignSummary[],
): Pick<QueueEntry, 'job' | 'priority' | 'held' | 'admission'> {
  const model = earlier.find(({ state }) => state === 'running') ?? earlier[0]
  const { name, owner } = earlier[0]?.job ?? {}
  // A job that has stopped continues without its limit, unless the user repeats it.
  const maxFailures = model?.state === 'running' && model.job?.maxFailures
  const { job, priority = model?.priority, held = model?.held, admission = earlier[0]?.admission } = request
  return {
    ...(admission && { admission }),
    ...(job && {
      job: { ...(name && { name }), ...(maxFailures && { maxFailures }), ...job, ...(owner && { owner }) },
    }),
    ...(priority !== undefined && { priority }),
    ...(held && { held }),
  }
}

export function assertOneNamePerTask(names: TaskNames | undefined, tasks: number | undefined): void {
  if (names !== undefined && names.length !== tasks)
    throw new AskeeError('compute/spec', `expected ${tasks} task names, received ${names.length}`)
}

/** The earlier of the deadline and the stall timeout. */
function findTimeout({ state, submitted }: CampaignReportInput): NonNullable<CampaignSummary['timeout']> {
  const { config, advancedAt, isHeld } = state
  const total = { since: submitted, until: config.deadline }
  if (isHeld || config.stallTimeout === undefined || advancedAt === undefined) return total
  const stall = { since: advancedAt, until: advancedAt + config.stallTimeout }
  return stall.until < total.until ? stall : total
}
