import type { RevokedToken } from '@askee/consent'
import { isExpiryInDoubt, type Milliseconds, type NodeId, type Timestamp } from '@askee/core'
import type { Campaign } from '../campaigns/campaign.ts'
import type { CampaignRegistry } from '../campaigns/campaigns.ts'
import type { RequesterContext } from '../context.ts'
import { hasTaskWithoutVolunteers } from '../coordinator/leases/shortage.ts'
import {
  allowAtLeast,
  extendTimeoutsAfterSleep,
  findLostLeases,
  isInContact,
  monitorLease,
  restartTimeouts,
} from '../coordinator/liveness.ts'
import { heartbeatIntervalOf } from '../protocol/heartbeats.ts'
import { PrefetchNotifier } from '../transfers/prefetch-notifier.ts'

/** The loss reason for leases under a revoked consent. */
const REVOKED = 'consent/revoked'
/** A timer that is late by more than this indicates that the machine slept or the process was suspended. */
const SUSPEND_THRESHOLD: Milliseconds = 1000
/** The journal is behind while an event has waited this long for the disk or for earlier events. */
const MAX_EVENT_WAIT: Milliseconds = 1000
/** A shorter suspension is more likely an overloaded machine, and closes no connections. */
const MIN_SLEEP: Milliseconds = 10_000
/** A restarted requester dials the nodes of a smaller pool itself. A larger pool gets time to reconnect. */
const MIN_RECONNECTING_POOL = 32
/** That time, in multiples of the silence timeout: a fixed part, and a part for each node. */
const RECONNECT_TIME = 12
const RECONNECT_TIME_PER_NODE = 0.02

/** Detects workers that drop out of running campaigns: by silence, disconnection or a revoked consent. */
export class WorkerMonitor {
  readonly #ctx: RequesterContext
  readonly #campaigns: CampaignRegistry
  readonly #prefetch: PrefetchNotifier
  readonly #waits = new Set<() => void>()
  readonly #peers: Set<NodeId>
  /** The campaigns that this node has kept waiting since their last `sweep` event. */
  readonly #delayed = new WeakSet<Campaign>()
  /** Until this monotonic time, lost connections are attributed to this node's last sleep. */
  #recoveringUntil = Number.NEGATIVE_INFINITY
  #endSweeps: (() => void) | null = null
  /** When the last periodic check ran, by both clocks: on some machines only one of them advances during sleep. */
  #swept: { readonly wall: number; readonly monotonic: number } | null = null

  constructor(ctx: RequesterContext, campaigns: CampaignRegistry) {
    this.#ctx = ctx
    this.#campaigns = campaigns
    this.#prefetch = new PrefetchNotifier(ctx, campaigns)
    this.#peers = new Set(ctx.mesh.peers())
  }

  get peerCount(): number {
    return this.#peers.size
  }

  /** Starts the periodic timeout checks. The checks stop when no campaign is running, so they cost a pure volunteer nothing. */
  begin(): void {
    const { clock } = this.#ctx
    this.#swept ??= { wall: clock.now(), monotonic: clock.monotonic() }
    this.#endSweeps ??= this.#ctx.timers.every(this.#ctx.init.sweepPeriod, () => {
      if (this.#campaigns.running().length > 0) this.#sweep()
      else this.#stopSweeps()
    })
  }

  /** Resumes monitoring a campaign's workers after a restart. This node's downtime does not count against their leases. */
  resume(campaign: Campaign): void {
    const { clock, mesh } = this.#ctx
    const { state, liveness } = campaign
    const now = clock.monotonic()
    const expires = now + state.config.wallTime + state.config.policy.leaseSlack
    for (const { id, node, stage, away } of state.leases.values()) {
      if (stage === 'live' || away) monitorLease(liveness, id, node, now, expires, 'unknown')
    }
    for (const { id } of Object.values(state.nodes))
      allowAtLeast(liveness, id, heartbeatIntervalOf(campaign, id, clock.now()))
    if (state.present.size < MIN_RECONNECTING_POOL) return
    const absent = [...state.present].filter((node) => !mesh.isConnected(node))
    this.#awaitReconnection(campaign, absent, this.#reconnectTime(state.present.size))
  }

  #reconnectTime(nodes: number): Milliseconds {
    return this.#ctx.init.silence * (RECONNECT_TIME + RECONNECT_TIME_PER_NODE * nodes)
  }

  /** Keeps the leases of nodes that were disconnected by this node's outage, for at most `time`. */
  #awaitReconnection(campaign: Campaign, nodes: readonly NodeId[], time: Milliseconds): void {
    for (const node of nodes) campaign.reconnecting.add(node)
    this.#after(time, () => {
      for (const node of nodes.filter((one) => campaign.reconnecting.has(one))) {
        if (!this.#ctx.mesh.isConnected(node)) this.#depart(campaign, node)
        this.#stopAwaiting(campaign, node)
      }
    })
  }

  connected(peer: NodeId): void {
    this.#peers.add(peer)
    for (const campaign of this.#campaigns.currents()) {
      campaign.announcer?.joined()
      this.#stopAwaiting(campaign, peer)
    }
  }

  /** Ends the wait for a node to reconnect, and starts its silence and reveal timeouts. */
  #stopAwaiting(campaign: Campaign, node: NodeId): void {
    const { clock, loop } = this.#ctx
    if (!campaign.reconnecting.delete(node)) return
    const leases = campaign.state.leases.ofNode(node).map(({ id }) => id)
    restartTimeouts(campaign.liveness, leases, clock.monotonic())
    loop.post(campaign, { type: 'progressed', now: clock.now(), node })
  }

  #stopSweeps(): void {
    this.#endSweeps?.()
    this.#endSweeps = null
    this.#swept = null
  }

  /** Checks the timeouts. Only time in which this node could handle messages counts against the workers. */
  #sweep(): void {
    const { clock, loop, init } = this.#ctx
    const now = clock.now()
    const monotonic = clock.monotonic()
    const { wall: last, monotonic: before } = this.#swept ?? { wall: now, monotonic }
    this.#swept = { wall: now, monotonic }
    const elapsed = monotonic - before
    const slept = Math.max(elapsed, now - last)
    const wasSuspended = slept > init.sweepPeriod + SUSPEND_THRESHOLD
    const wasAsleep = wasSuspended && slept >= MIN_SLEEP
    if (wasAsleep) this.#recoveringUntil = monotonic + this.#reconnectTime(this.#peers.size)
    for (const campaign of this.#campaigns.running()) {
      const isBehind = now - (campaign.pending[0]?.event.now ?? now) > MAX_EVENT_WAIT
      if (isBehind || elapsed > 2 * init.sweepPeriod)
        extendTimeoutsAfterSleep(campaign.liveness, elapsed - (isBehind ? 0 : init.sweepPeriod), monotonic)
      if (wasSuspended || isBehind) this.#delayed.add(campaign)
      if (wasAsleep) loop.post(campaign, { type: 'slept', now, span: slept })
      // The waiting events may include the very commitments and results that seem overdue.
      if (!isBehind) this.#checkTimeouts(campaign, now)
    }
    this.#prefetch.check()
  }

  #checkTimeouts(campaign: Campaign, now: Timestamp): void {
    const { clock, loop } = this.#ctx
    const losses = findLostLeases(campaign.liveness, clock.monotonic(), campaign.reconnecting)
    if (losses.length > 0) loop.post(campaign, { type: 'lost', now, losses })
    // An assignment round may have been postponed.
    loop.touch(campaign)
    if (isExpiryInDoubt(clock, campaign.state.config.deadline)) return
    if (!campaign.pacer.shouldSweep(campaign.state, now)) return
    this.#extendReveals(campaign, now)
    // The set is copied, because a node may reconnect before the event is applied.
    loop.post(campaign, { type: 'sweep', now, reconnecting: new Set(campaign.reconnecting.nodes()) })
    // A volunteer that is not connected learns of a campaign only from an announcement, so a stuck one must announce soon.
    campaign.announcer?.setNeedsVolunteers(hasTaskWithoutVolunteers(campaign.state))
  }

  /**
   * Restarts the reveal timeouts that are half over, if this node was delayed or the worker is silent. Neither withholds a
   * result. `RevealCollector` gives up on such a worker in its own time.
   */
  #extendReveals(campaign: Campaign, now: Timestamp): void {
    const { clock, loop } = this.#ctx
    const { state, liveness } = campaign
    const wasDelayed = this.#delayed.delete(campaign)
    const nodes = new Set<NodeId>()
    for (const { stage, askedAt, node } of state.leases.values()) {
      if (stage !== 'asked' || now - askedAt < state.config.policy.revealTimeout / 2) continue
      if (wasDelayed || !isInContact(liveness, node, clock.monotonic())) nodes.add(node)
    }
    for (const node of nodes) loop.post(campaign, { type: 'progressed', now, node })
  }

  /** Treats nodes whose consent was revoked as having left, until they offer again. The nodes are not penalized (CON-5). */
  revoked(tokens: readonly RevokedToken[]): void {
    const { clock, loop } = this.#ctx
    const isRevoked = (consent: string, node: NodeId): boolean =>
      tokens.some(({ id, subject }) => id === consent && subject === node)
    const subjects = [...new Set(tokens.map(({ subject }) => subject))]
    const now = clock.now()
    for (const campaign of this.#campaigns.running()) {
      const { state } = campaign
      const nodes = subjects
        .flatMap((id) => state.nodes[id] ?? [])
        .filter(({ consent, id }) => isRevoked(consent, id))
      const losses = subjects
        .flatMap((id) => state.leases.ofNode(id))
        .filter(({ consent, node }) => isRevoked(consent, node))
        .map(({ id, node }) => ({ lease: id, node, reason: REVOKED }))
      for (const { id } of nodes) loop.post(campaign, { type: 'departed', now, node: id, reason: REVOKED })
      if (losses.length > 0) loop.post(campaign, { type: 'lost', now, losses })
      if (nodes.length > 0) campaign.announcer?.hurry()
    }
  }

  disconnected(peer: NodeId): void {
    this.#peers.delete(peer)
    this.#after(this.#ctx.init.disconnectGrace, () => {
      if (this.#ctx.mesh.isConnected(peer)) return
      const time = this.#recoveringUntil - this.#ctx.clock.monotonic()
      for (const campaign of this.#campaigns.running()) {
        if (time > 0 && campaign.state.present.has(peer)) this.#awaitReconnection(campaign, [peer], time)
        else this.#depart(campaign, peer)
      }
    })
  }

  #depart(campaign: Campaign, peer: NodeId): void {
    const { clock, loop } = this.#ctx
    if (campaign.turnedAway.get(peer) === 'paused') campaign.turnedAway.delete(peer)
    const node = campaign.state.nodes[peer]
    if (!node?.present && !node?.paused) return
    loop.post(campaign, { type: 'departed', now: clock.now(), node: peer, reason: 'disconnected' })
    campaign.announcer?.hurry()
  }

  /** Starts a timer that `stop` cancels. */
  #after(delay: Milliseconds, run: () => void): void {
    const cancel = this.#ctx.timers.after(delay, () => {
      this.#waits.delete(cancel)
      run()
    })
    this.#waits.add(cancel)
  }

  stop(): void {
    this.#stopSweeps()
    for (const cancel of this.#waits) cancel()
    this.#waits.clear()
  }
}
