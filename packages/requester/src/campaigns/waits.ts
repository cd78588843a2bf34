/** Explains a job: what its coordinators wait for, joined with admission, transfers, the referee and the other jobs. */

import { getRequiredConsentLimits } from '@askee/compute-protocol/task-limits'
import { type CampaignId, getOrInsert, type NodeId } from '@askee/core'
import { isAdmitted } from '../admission/campaign-access.ts'
import type { JobWaits, Member, WaitGroup } from '../api.ts'
import type { RequesterContext } from '../context.ts'
import type { EventOf } from '../coordinator/state/events.ts'
import { explainCampaign } from '../coordinator/waits/explain.ts'
import {
  type Explanation,
  MACHINE_REASONS,
  type MachineReason,
  type Surroundings,
  TASK_REASONS,
} from '../coordinator/waits/reasons.ts'
import type { Referee } from '../referee/referee.ts'
import type { Campaign } from './campaign.ts'
import type { CampaignRegistry } from './campaigns.ts'
import { collectNodeFacts } from './node-facts.ts'
import { groupProblems } from './problems.ts'

const MAX_EXAMPLES = 3
/** How many pairs of a task and a machine are put through the placement filters for one job. */
export const MAX_TESTS = 50_000
const EXCLUDED: ReadonlySet<Member['standing']['status']> = new Set([
  'quarantined',
  'isolated',
  'suspected',
  'reported',
  'stopped',
  'removed',
  'blocked',
])

/** @param known the volunteers of earlier jobs, each with the end of its last known consent */
export function explainJob(
  {
    ctx,
    referee,
  }: { readonly ctx: RequesterContext & { readonly campaigns: CampaignRegistry }; readonly referee: Referee },
  id: CampaignId,
  known: ReadonlyMap<NodeId, number | null>,
): JobWaits {
  const { campaigns, loop, outputs, journal } = ctx
  const jobOf = (one: CampaignId): string => (campaigns.ended(one) ?? journal.catalog.get(one)).job?.id ?? one
  const job = jobOf(id)
  const { parts = [], others = [] } = Object.groupBy(campaigns.running(), ({ signed }) =>
    jobOf(signed.id) === job ? 'parts' : 'others',
  )
  const [first] = parts
  if (first === undefined) return { tasks: [], machines: [] }
  const tasks: JobWaits['tasks'] = createGroups(TASK_REASONS)
  const reasons = new Map<NodeId, Explanation<MachineReason>>()
  const transferring = findTransferringNodes(ctx)
  const busy = { inThisJob: findComputingNodes(parts), inOtherJobs: findComputingNodes(others) }
  const isShared = others.some(({ state }) => state.referee.running || state.referee.parallel?.length)
  const queuedBehind = isShared ? 'referee-busy' : 'referee-queue'
  // Without its journal, a coordinator neither assigns tasks nor learns what has become of them.
  const isOutdated = loop.writeError !== undefined
  for (const part of parts) {
    const campaign = part.signed.id
    const outside: Surroundings = {
      ...busy,
      hasStorageProblem: (outputs.problem(campaign) ?? loop.writeError) !== undefined,
      turnedAway: part.turnedAway,
      transferring: transferring.get(campaign) ?? new Set(),
      refereeWaitOf: (task) => (referee.isQueued(campaign, task) ? queuedBehind : 'referee'),
    }
    explainCampaign(part.state, createPreviewEvent(ctx, part), outside, MAX_TESTS / parts.length, {
      onTasks: (index, count, explanation) =>
        addToGroup(
          tasks,
          isOutdated && explanation.reason !== 'held' ? { reason: 'storage' } : explanation,
          count,
          (i) => ({ campaign, index: index + i }),
        ),
      onMachine(node, explanation) {
        const { reason } = getOrInsert(reasons, node, () => explanation)
        if (MACHINE_REASONS.indexOf(explanation.reason) > MACHINE_REASONS.indexOf(reason))
          reasons.set(node, explanation)
      },
    })
  }
  const machines: JobWaits['machines'] = createGroups(MACHINE_REASONS)
  const codes = new Map(parts.flatMap((part) => listProblems(ctx, part)))
  const names = new Map<NodeId, string>()
  const toExample = (node: NodeId): JobWaits['machines'][number]['examples'][number] => {
    const name = names.get(node)
    return { node, ...(name && { name }) }
  }
  for (const member of ctx.admission.members([...reasons.keys(), ...known.keys(), ...codes.keys()])) {
    const { node, site, label: name = member.name } = member
    // A site's nodes never return, and its own entry is no machine.
    if (site !== undefined && !ctx.mesh.isConnected(node)) continue
    if (name) names.set(node, name)
    const explanation = explainMember(ctx, first, member, reasons.get(node), known.get(node))
    if (explanation !== undefined) addToGroup(machines, explanation, 1, () => toExample(node))
  }
  const problems = groupProblems(codes).map(({ nodes, ...problem }) => ({
    ...problem,
    examples: nodes.slice(0, MAX_EXAMPLES).map(toExample),
  }))
  const { purpose, kind, ceilings } = first.signed.manifest
  const { memoryBytes, durationMs } = getRequiredConsentLimits(first.signed.manifest)
  return {
    tasks: tasks.filter(({ count }) => count > 0),
    machines: machines.filter(({ count }) => count > 0),
    ...(problems.length > 0 && { problems }),
    needs: { purpose, kind, memoryBytes, ...(!ceilings && { durationMs }) },
  }
}

/** The event of an assignment round that would take place now. */
export function createPreviewEvent(ctx: RequesterContext, campaign: Campaign): EventOf<'assign'> {
  return { type: 'assign', now: ctx.clock.now(), entropy: '', ...collectNodeFacts(ctx, campaign) }
}

/** The nodes that send or receive data, by campaign. */
export function findTransferringNodes({ transfers, find }: RequesterContext): Map<CampaignId, Set<NodeId>> {
  const nodes = new Map<CampaignId, Set<NodeId>>()
  for (const { campaign, peer, limit } of transfers.list(find))
    if (limit !== 'paused') getOrInsert(nodes, campaign, () => new Set()).add(peer)
  return nodes
}

/** The error code of each volunteer that has a problem with the campaign, and could otherwise work for it. */
export function listProblems(
  { mesh, admission, loop, clock, mayWork }: RequesterContext,
  campaign: Campaign,
): [NodeId, string][] {
  // Without its journal, the requester sends no task that could show whether a problem has gone.
  if (loop.writeError !== undefined) return []
  const hasRecovered = (node: NodeId): boolean =>
    campaign.state.leases.ofNode(node).some(({ stage, progress }) => stage === 'live' && progress)
  const isPaused = (node: NodeId): boolean =>
    campaign.state.nodes[node]?.paused === true || campaign.turnedAway.get(node) === 'paused'
  const isExcluded = (node: NodeId): boolean =>
    mayWork?.(node) === false || Boolean(campaign.state.nodes[node]?.accused)
  // A refused offer still matters, because it may come with a new consent.
  const failedUnderEndedConsent = (node: NodeId): boolean => {
    const { unconsented, consentExpires = Number.POSITIVE_INFINITY } = campaign.state.nodes[node] ?? {}
    return campaign.problems.stageOf(node) === 'task' && (unconsented || consentExpires <= clock.now())
  }
  return [...campaign.problems.codes()].filter(
    ([node]) =>
      mesh.isConnected(node) &&
      isAdmitted(admission, campaign, node) &&
      !isExcluded(node) &&
      !failedUnderEndedConsent(node) &&
      !isPaused(node) &&
      !hasRecovered(node),
  )
}

/** Undefined if it is unknown what the node does. */
function explainMember(
  { admission, mesh, clock, loop }: RequesterContext,
  campaign: Campaign,
  { node, standing }: Member,
  inJob: Explanation<MachineReason> | undefined,
  consentEnds: number | null | undefined,
): Explanation<MachineReason> | undefined {
  if (EXCLUDED.has(standing.status)) return { reason: 'excluded' }
  if (!isAdmitted(admission, campaign, node)) return { reason: 'not-admitted' }
  if (loop.writeError !== undefined) return mesh.isConnected(node) ? undefined : { reason: 'offline' }
  // The coordinator counts a node as offline from its departure until its next offer, even if it has reconnected.
  if (inJob !== undefined && !(inJob.rule === 'offline' && inJob.reason === 'offline')) return inJob
  if (consentEnds && consentEnds <= clock.now()) return { reason: 'consent-ended' }
  // A volunteer sends nothing for a job that its consent does not cover.
  return mesh.isConnected(node) ? { reason: 'no-offer' } : (inJob ?? { reason: 'offline' })
}

function findComputingNodes(campaigns: readonly Campaign[]): Set<NodeId> {
  const nodes = new Set<NodeId>()
  for (const { state } of campaigns)
    for (const { node, stage, isWaiting, away } of state.leases.values())
      if (stage === 'live' && !isWaiting && !away) nodes.add(node)
  return nodes
}

function createGroups<Reason, Example>(reasons: readonly Reason[]): WaitGroup<Reason, Example>[] {
  return reasons.map((reason) => ({ reason, count: 0, rules: [], examples: [] }))
}

function addToGroup<Reason, Example>(
  groups: readonly WaitGroup<Reason, Example>[],
  { reason, rule }: Explanation<Reason>,
  count: number,
  exampleAt: (offset: number) => Example,
): void {
  const group = groups.find((one) => one.reason === reason) as WaitGroup<Reason, Example>
  group.count += count
  if (rule !== undefined && !group.rules.includes(rule)) group.rules.push(rule)
  for (let i = 0; i < count && group.examples.length < MAX_EXAMPLES; i++) group.examples.push(exampleAt(i))
}
