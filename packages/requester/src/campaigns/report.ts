import { enginePolicyOf, MAX_F } from '@askee/compute-protocol/manifest'
import { taskIdOf } from '@askee/compute-protocol/task-id'
import { AskeeError, type CampaignId, type Digest, type Fuel, type NodeId, type Timestamp } from '@askee/core'
import type {
  Accusation,
  CampaignOverview,
  CampaignReport,
  CampaignSummary,
  QueueEntry,
  TaskOverview,
  TaskProgress,
  TaskReport,
} from '../api.ts'
import { computeVerificationStats } from '../coordinator/confidence.ts'
import { failureToReport } from '../coordinator/leases/failures.ts'
import { furthestReplicaProgress } from '../coordinator/leases/progress.ts'
import { countVolunteers } from '../coordinator/leases/volunteers.ts'
import { assuranceLevelOf } from '../coordinator/policies/index.ts'
import type { AccusationRecord, CoordinatorState } from '../coordinator/state/state.ts'
import type { AcceptedTask, TaskRecord } from '../coordinator/state/task.ts'
import type { Vote } from '../coordinator/state/types.ts'
import { awaitsMoreVotes, leasesOf } from '../coordinator/state/votes.ts'
import { countRejectedResults } from '../coordinator/verification/checks.ts'
import { isProvisional } from '../coordinator/verification/provisional.ts'
import type { Journal } from '../journal/journal.ts'
import type { Campaign } from './campaign.ts'
import { withRejections } from './catalog.ts'

/** The campaign data that reports need, from memory or from the journal. */
export type CampaignReportInput = Pick<Campaign, 'signed' | 'state' | 'submitted'> &
  Partial<Pick<Campaign, 'turnedAway'>>

/** Summarizes a campaign for a list, without outputs or evidence. */
export function buildCampaignSummary(
  { signed, state, submitted, turnedAway }: CampaignReportInput,
  now: Timestamp,
): Omit<CampaignSummary, 'outcomes'> {
  const failing = state.tasks.filter((task) => task.attempts.failures && failureToReport(state, task))
  const failed = failing.filter(({ outcome }) => outcome !== null).length
  const doubted = state.tasks.filter((task) => task.status === 'open' && task.delivered !== null).length
  const failure = failing[0] && failureToReport(state, failing[0])
  const [progress] = Object.keys(state.active)
    .flatMap((index) => taskProgress(state, state.tasks[Number(index)] as TaskRecord) ?? [])
    .sort((a, b) => b.cpuTimeMs - a.cpuTimeMs)
  return {
    id: signed.id,
    purpose: signed.manifest.purpose,
    state: state.phase,
    cancelled: state.cancelled ?? null,
    submitted,
    volunteers: countVolunteers(state, now, turnedAway),
    tasks: state.tasks.length,
    accepted: state.tasks.filter((task) => task.outcome?.kind === 'accepted').length,
    provisional: state.tasks.filter((task) => isProvisional(state, task)).length,
    refused: countRejectedResults(state),
    undecided: state.tasks.filter((task) => task.outcome?.kind === 'undecidable').length,
    ...buildQueueEntry(state),
    ...(doubted > 0 && { doubted }),
    ...(failed > 0 && { failed }),
    ...(failure && { failure }),
    ...(progress && { progress }),
  }
}

function buildQueueEntry(state: CoordinatorState): QueueEntry {
  const {
    config: { job },
    phase,
    isHeld,
    priority = 0,
    losses,
  } = state
  const answered = Object.keys(state.active).filter((index) =>
    awaitsMoreVotes(state, state.tasks[Number(index)] as TaskRecord),
  ).length
  const entry = {
    ...(job && { job }),
    ...(answered > 0 && { answered }),
    ...(priority !== 0 && { priority }),
    ...(isHeld && phase === 'running' && { held: true }),
  }
  if (losses === undefined) return entry
  const { cpuTime, ...counts } = losses
  return { ...entry, lost: { ...counts, cpuTimeMs: cpuTime } }
}

/** Builds the full report by adding the bytes of the outputs to an overview. */
export function buildCampaignReport(
  overview: CampaignOverview,
  outputOf: (digest: Digest) => Uint8Array | undefined,
): CampaignReport {
  const tasks = overview.tasks.map(({ result, ...task }): TaskReport => {
    if (result === null) return { ...task, result }
    const output = outputOf(result.output) ?? new Uint8Array()
    return { ...task, result: { ...result, output } }
  })
  return { ...overview, tasks }
}

/** @throws AskeeError `compute/large-results` */
export function readSmallOutput(journal: Journal, id: CampaignId, digest: Digest): Uint8Array | undefined {
  if (!journal.hasFile(id, digest)) return journal.blob(id, digest)
  throw new AskeeError('compute/large-results', 'results above 64 KiB are read one by one, with output()')
}

/** @throws AskeeError `compute/unknown-task` */
export function readTaskOverview(
  journal: Journal,
  campaign: CampaignReportInput,
  index: number,
): TaskOverview {
  const task = campaign.state.tasks[index]
  if (task === undefined) throw new AskeeError('compute/unknown-task', `the job has no task ${index}`)
  return withRejections(
    buildTaskOverview(campaign, task, index),
    journal.catalog.rejections(campaign.signed.id, index),
  )
}

/** Builds a campaign's report without its outputs. */
export function buildCampaignOverview(
  journal: Journal,
  campaign: CampaignReportInput,
  now: Timestamp,
): CampaignOverview {
  const { signed, state, submitted, turnedAway } = campaign
  const confidence = computeVerificationStats(state)
  const rejections = journal.catalog.rejections(signed.id)
  return {
    id: signed.id,
    purpose: signed.manifest.purpose,
    kind: signed.manifest.kind,
    state: state.phase,
    cancelled: state.cancelled ?? null,
    volunteers: countVolunteers(state, now, turnedAway),
    f: state.config.f,
    engines: state.lowered?.engines ?? enginePolicyOf(signed.manifest),
    assurance: assuranceLevelOf(state.config) as CampaignOverview['assurance'],
    resources: signed.manifest.resources,
    ...buildQueueEntry(state),
    ...(confidence && { confidence }),
    tasks: state.tasks.map((task, index) =>
      withRejections(buildTaskOverview(campaign, task, index), rejections),
    ),
    accused: state.accusations.map((record) => buildAccusation(journal, signed.id, record)),
    credit: new Map(
      Object.entries(state.credit).map(([node, fuel]) => [node as NodeId, BigInt(fuel) as Fuel]),
    ),
    submitted,
  }
}

/** A task has not begun while it only waits in volunteers' buffers, or after a hold has taken it back. */
function hasBegun(state: CoordinatorState, task: TaskRecord): boolean {
  if (task.leases.length === 0) return task.replicas > 0 && !state.isHeld
  const leases = task.leases.flatMap((id) => state.leases.get(id) ?? [])
  return leases.some(({ isWaiting, progress }) => !isWaiting || progress !== undefined)
}

function isAnswered(state: CoordinatorState, task: TaskRecord): boolean {
  const leases = leasesOf(state, task)
  return (
    leases.some(({ stage }) => stage !== 'live') &&
    leases.every(({ stage, isWaiting, away }) => stage !== 'live' || isWaiting || away)
  )
}

/** Builds one task's report without its output. */
function buildTaskOverview(campaign: CampaignReportInput, task: TaskRecord, index: number): TaskOverview {
  const { outcome } = task
  const undecided = hasBegun(campaign.state, task) ? 'running' : 'pending'
  const failure = failureToReport(campaign.state, task)
  const progress = taskProgress(campaign.state, task)
  return {
    id: taskIdOf(campaign.signed.id, index),
    index,
    state: outcome?.kind ?? undecided,
    result: outcome?.kind === 'accepted' ? resultOf(outcome.vote) : null,
    provisional: isProvisional(campaign.state, task),
    ...(outcome === null && isAnswered(campaign.state, task) && { answered: true }),
    checked: outcome?.kind === 'accepted' && outcome.checked === true,
    replicas: task.replicas,
    engines: task.status === 'accepted' ? { ...task.agreed } : {},
    reason: outcome?.kind === 'undecidable' ? outcome.reason : null,
    ...(failure && { failure }),
    ...(progress && { progress }),
    ...(task.status === 'accepted' && { tolerates: countToleratedLiars(task) }),
    ...(campaign.state.lowered && { lowered: campaign.state.lowered }),
    ...(outcome?.kind === 'accepted' && outcome.own && { own: true }),
    ...(outcome?.kind === 'accepted' && task.review.isCorrected && { corrected: true }),
    ...(task.status === 'undecidable' && task.isWithdrawn && { withdrawn: true }),
    ...(task.cpuTime !== null && { cpuTimeMs: task.cpuTime }),
  }
}

/** How many lying volunteers could not have produced the result. A resumed vote covers only a part of the task. */
function countToleratedLiars({ reference, outcome, witnesses }: AcceptedTask): number {
  if (reference !== null || outcome.own) return MAX_F
  return outcome.contested ? 0 : Math.max(0, witnesses.filter(({ isResumed }) => !isResumed).length - 1)
}

function taskProgress(state: CoordinatorState, task: TaskRecord): TaskProgress | undefined {
  const progress = furthestReplicaProgress(state, task)
  if (progress === undefined) return undefined
  const { cpuTime: cpuTimeMs, fuel, running } = progress
  const saved = task.checkpoints.agreed
  const checkpoint = saved && { cpuTimeMs: saved.cpuTime, fuel: saved.fuel, bytes: saved.bytes }
  return { cpuTimeMs, fuel, running, ...(checkpoint && { checkpoint }) }
}

function resultOf({ output, trap, fuel }: Vote): NonNullable<TaskOverview['result']> {
  return { output, trap, fuel: BigInt(fuel) as Fuel }
}

/** Builds an accusation with its evidence from the journal. The accused node's own documents come first. */
export function buildAccusation(journal: Journal, id: CampaignId, record: AccusationRecord): Accusation {
  return {
    node: record.node,
    task: taskIdOf(id, record.task),
    lease: record.lease,
    offence: record.offence,
    evidence: record.evidence.flatMap((digest) => journal.document(id, digest) ?? []),
    ...(record.proof && { proof: record.proof }),
    ...(record.refereed && { refereed: true }),
  }
}
