import type { CampaignId, NodeId } from '@askee/core'
import {
  createDeferredSync,
  type Database,
  type DeferredSync,
  JOURNAL_MIGRATIONS,
  openDatabase,
} from '@askee/store'
import { AdmissionService } from './admission/service.ts'
import type { Campaign } from './campaigns/campaign.ts'
import { JobQueue, type JobQueueContext } from './campaigns/jobs.ts'
import { CoordinatorLoop, type EffectRunner } from './campaigns/loop.ts'
import type { RequesterComponents } from './components.ts'
import type { RequesterContext } from './context.ts'
import { History } from './history/history.ts'
import { createJournal } from './journal/journal.ts'
import { EffectSender } from './protocol/effect-sender.ts'
import { ResultChecker } from './referee/checking.ts'
import { DisputeResolver } from './referee/dispute-resolver.ts'
import { Referee } from './referee/referee.ts'
import { AgreedCheckpointService } from './transfers/agreed-checkpoints.ts'
import type { BlockOwners } from './transfers/block-access.ts'
import type { CampaignBlockIndex } from './transfers/campaign-blocks.ts'
import { LegacyCheckpointService } from './transfers/checkpoints.ts'
import { OutputStore, type ResultQuota } from './transfers/outputs.ts'
import { TransferMonitor } from './transfers/transfer-monitor.ts'
import { AttributionStore } from './volunteers/attributions.ts'
import { WorkerMonitor } from './volunteers/worker-monitor.ts'

export interface Components extends RequesterComponents {
  /** Without it, results may take any space. */
  readonly quota?: ResultQuota
}

/** The resources and services that exist between `start` and `stop`. */
export interface Services extends BlockOwners, Pick<RequesterContext, 'journal' | 'outputs' | 'loop'> {
  readonly ctx: JobQueueContext
  readonly queue: JobQueue
  readonly monitor: WorkerMonitor
  readonly admissions: AdmissionService
  readonly database: Database
  readonly log: DeferredSync
  readonly delivery: EffectSender
  readonly checking: ResultChecker
  readonly disputing: DisputeResolver
  readonly referee: Referee
}

/** The parts of a requester that outlive its services. */
interface Owner extends Pick<JobQueueContext, 'init' | 'admission' | 'campaigns' | 'isRegistered' | 'run'> {
  readonly campaignBlocks: CampaignBlockIndex
  readonly carryOut: EffectRunner
}

/** Opens the journal and creates the services that use it. */
export function openServices(components: Components, owner: Owner): Services {
  const { init, admission, campaigns, campaignBlocks, isRegistered, run, carryOut } = owner
  const { sealing } = components
  const open = components.openDatabase ?? openDatabase
  const database = open(init.journal, JOURNAL_MIGRATIONS, sealing && { ...sealing, late: true })
  const log = createDeferredSync(database)
  const journal = createJournal(database)
  campaigns.restoreKeys(journal.idempotencyKeys())
  admission.open(database)
  const own = { has: (node: NodeId) => admission.isOwn(node) }
  const disowned = { has: (node: NodeId) => admission.isDisowned(node) }
  const history = new History(components.clock)
  const loop = new CoordinatorLoop(
    { ...components, journal, log, own, disowned, history },
    init.commitPeriod,
    carryOut,
  )
  const outputs = new OutputStore(journal, components.results, components.quota, campaigns)
  const find = (id: CampaignId): Campaign | undefined => campaigns.current(id)
  const transfers = new TransferMonitor(components.clock, loop, history)
  const shared = { init, admission, journal, outputs, transfers, history, loop, find, isRegistered, run }
  const attributions = new AttributionStore(database, (node) => admission.lineageOf(node).successor)
  const ctx = { ...components, ...shared, campaigns, attributions }
  const queue = new JobQueue(ctx, campaignBlocks)
  const checkpoints = new LegacyCheckpointService(ctx)
  const agreedCheckpoints = new AgreedCheckpointService(ctx)
  const monitor = new WorkerMonitor(ctx, campaigns)
  const admissions = new AdmissionService(ctx, campaigns)
  const delivery = new EffectSender(ctx, checkpoints, agreedCheckpoints, admissions)
  const checking = new ResultChecker(ctx)
  const disputing = new DisputeResolver(ctx, () => checking.executor())
  const referee = new Referee(ctx, () => checking.executor())
  const parts = { delivery, checkpoints, agreedCheckpoints, monitor, checking, disputing, referee }
  return { ctx, queue, database, log, journal, outputs, loop, campaignBlocks, admissions, ...parts }
}
