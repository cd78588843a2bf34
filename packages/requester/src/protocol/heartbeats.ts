import {
  bufferedHeartbeatSchema,
  type Heartbeat,
  heartbeatSchema,
  pacedHeartbeatSchema,
} from '@askee/compute-protocol/messages'
import type { LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { Campaign } from '../campaigns/campaign.ts'
import { handleForRegistered, type RequesterContext } from '../context.ts'
import { findQueueChange } from '../coordinator/leases/waiting-leases.ts'
import {
  allowHeartbeatInterval,
  heartbeatInterval,
  recordFrozenLeases,
  recordHeartbeat,
} from '../coordinator/liveness.ts'

type Leases = readonly LeaseId[]
type LeaseLists = Heartbeat['campaigns']

/** Registers the handlers for all versions of heartbeats, and returns the functions that unregister them. */
export function registerHeartbeatHandlers(ctx: RequesterContext): (() => void)[] {
  return [
    handleForRegistered(ctx, 'heartbeat', heartbeatSchema, (from, { campaigns }) => {
      const drop = handleLeaseLists(ctx, from, campaigns, handleHeartbeat)
      for (const campaign of listedCampaigns(ctx, from, campaigns))
        allowHeartbeatInterval(campaign.liveness, from, heartbeatIntervalOf(campaign, from, ctx.clock.now()))
      return { drop }
    }),
    handleForRegistered(ctx, 'pacedHeartbeat', pacedHeartbeatSchema, (from, message) =>
      handlePacedHeartbeat(ctx, from, { ...message, waiting: [] }),
    ),
    handleForRegistered(ctx, 'bufferedHeartbeat', bufferedHeartbeatSchema, (from, message) => {
      const { campaigns, frozen, waiting, isPaused } = message
      const response = handlePacedHeartbeat(ctx, from, message)
      const listed = listedCampaigns(ctx, from, [...campaigns, ...frozen, ...waiting])
      for (const campaign of listed) {
        const own = (lists: LeaseLists): Leases =>
          lists.flatMap((list) => (list.campaign === campaign.signed.id ? list.leases : []))
        const lists = { started: own([...campaigns, ...frozen]), waiting: own(waiting), isPaused }
        const change = findQueueChange(campaign.state, from, lists)
        if (change !== undefined) ctx.loop.post(campaign, { ...change, now: ctx.clock.now() })
      }
      const priorities = listed.flatMap(({ signed, state: { priority } }) =>
        priority ? [{ campaign: signed.id, priority }] : [],
      )
      return { ...response, priorities }
    }),
  ]
}

function handlePacedHeartbeat(
  ctx: RequesterContext,
  from: NodeId,
  { campaigns, frozen, waiting }: Record<'campaigns' | 'frozen' | 'waiting', LeaseLists>,
): { drop: LeaseId[]; interval: Milliseconds } {
  const drop = [
    ...handleLeaseLists(ctx, from, campaigns, handleHeartbeat),
    ...handleLeaseLists(ctx, from, frozen, handleFrozen),
    ...handleLeaseLists(ctx, from, waiting, handleWaiting),
  ]
  const listed = listedCampaigns(ctx, from, [...campaigns, ...frozen, ...waiting])
  const interval = Math.max(
    0,
    ...listed.map((campaign) => heartbeatIntervalOf(campaign, from, ctx.clock.now())),
  )
  for (const { liveness } of listed) allowHeartbeatInterval(liveness, from, interval)
  return { drop, interval }
}

/** The heartbeat interval that suits the campaign's pool and the node's leases. */
export function heartbeatIntervalOf({ state }: Campaign, node: NodeId, now: Timestamp): Milliseconds {
  const held = state.leases.ofNode(node).filter(({ isSettled }) => !isSettled)
  return heartbeatInterval(
    state.present.size,
    held.reduce((age, { issued }) => Math.max(age, now - issued), 0),
  )
}

/** The listed campaigns for which the node is registered, each once. */
function listedCampaigns({ find }: RequesterContext, node: NodeId, lists: LeaseLists): Campaign[] {
  const campaigns = new Set(lists.flatMap(({ campaign }) => find(campaign) ?? []))
  return [...campaigns].filter(({ state }) => Object.hasOwn(state.nodes, node))
}

/** Records the sender's leases in each campaign, and returns the leases that it should drop. */
function handleLeaseLists(
  ctx: RequesterContext,
  from: NodeId,
  lists: LeaseLists,
  record: typeof handleHeartbeat,
): LeaseId[] {
  return lists.flatMap(({ campaign: id, leases }) => {
    const campaign = ctx.find(id)
    if (campaign !== undefined) record(ctx, campaign, from, leases)
    return leasesNotHeld(campaign, from, leases)
  })
}

function handleHeartbeat(
  { clock, loop }: RequesterContext,
  campaign: Campaign,
  node: NodeId,
  leases: Leases,
): void {
  recordHeartbeat(campaign.liveness, node, leases, clock.monotonic())
  const back = leases.filter((lease) => campaign.state.leases.get(lease)?.away)
  if (back.length > 0) loop.post(campaign, { type: 'returned', now: clock.now(), node, leases: back })
}

/** A lease that waits for a slot loses no time, like a frozen one, but is not away. */
function handleWaiting(ctx: RequesterContext, campaign: Campaign, node: NodeId, leases: Leases): void {
  recordFrozenLeases(campaign.liveness, node, leases, ctx.clock.monotonic())
  handleHeartbeat(ctx, campaign, node, leases)
}

/** Marks frozen leases as away: other nodes may take over, but this worker's result counts if it arrives before the decision. */
function handleFrozen(
  { clock, loop }: RequesterContext,
  campaign: Campaign,
  node: NodeId,
  leases: Leases,
): void {
  recordFrozenLeases(campaign.liveness, node, leases, clock.monotonic())
  const losses = leases
    .filter((lease) => campaign.state.leases.get(lease)?.away !== true)
    .map((lease) => ({ lease, node, reason: 'frozen' }))
  if (losses.length > 0) loop.post(campaign, { type: 'lost', now: clock.now(), losses })
}

/** Returns the given leases that the sender does not hold. A lease with an undelivered settlement counts as held. */
export function leasesNotHeld(campaign: Campaign | undefined, from: NodeId, leases: Leases): LeaseId[] {
  const state = campaign?.state
  return leases.filter((id) => state?.leases.get(id)?.node !== from && state?.unsettled[id]?.node !== from)
}
