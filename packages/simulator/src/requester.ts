import type { AssuranceMode } from '@askee/compute'
import {
  type CoordinatorConfig,
  type CoordinatorEffect,
  type CoordinatorEvent,
  type CoordinatorState,
  findLostLeases,
  initialCoordinatorState,
  initialLivenessState,
  isInContact,
  type LivenessState,
  MAX_CAMPAIGN_DURATION,
  monitorLease,
  recordContact,
  recordFrozenLeases,
  recordHeartbeat,
  renewLease,
  reportLeasesToRouter,
  resolveRequesterInit,
  restoreState,
  runGeneratorToEnd,
  type StateRecordKey,
  serializeStateRecords,
  stepCoordinator,
  stopMonitoring,
} from '@askee/compute/machines'
import type { CampaignId, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { CampaignRouter } from '@askee/routing'
import type { AttackerViewOfRequester } from './coalition.ts'
import { type JournalGroupCommit, SimulatedDisk } from './disk.ts'
import { CheckpointDownloads } from './downloads.ts'
import type { InvariantChecker } from './invariant-checker.ts'
import { CHECKPOINT_TRANSFER_TIME } from './long-tasks.ts'
import { MessageBatch } from './message-batch.ts'
import { simulateRefereeRun } from './referee.ts'
import { createRequesterTrust, type RequesterTrust } from './requester-trust.ts'
import { HEARTBEAT_INTERVAL, taskTimeLimit } from './simulated-worker.ts'
import {
  type Envelope,
  EVENT_KINDS,
  type EventKind,
  type Message,
  type NodeEnvironment,
  type NodeIndex,
  parseNodeIndex,
  START_TIME,
} from './world.ts'

const { policy, retryFor } = resolveRequesterInit({ journal: '' })
/** Events within this time are processed as a batch. The real requester waits 5 ms, but tasks here take minutes. */
const BATCH_WINDOW: Milliseconds = 250
/** A volunteer counts as unreachable after this long without a message: five heartbeats, as in the real requester. */
const SILENCE_TIMEOUT: Milliseconds = 5 * HEARTBEAT_INTERVAL
/** Interval between checks for timeouts. */
const SWEEP_INTERVAL: Milliseconds = 10_000
/** The requester checks for timeouts periodically. After this many checks it announces the campaign again. */
const ANNOUNCE_EVERY = 30
/** Mean duration of a group commit. */
const COMMIT_DURATION: Milliseconds = 8
/** Minimum time until a killed process restarts. */
const RESTART_DELAY: Milliseconds = 5000
const LONGEST_CAMPAIGN: Milliseconds = 48 * 3_600_000

type Timeless = CoordinatorEvent extends infer E ? (E extends unknown ? Omit<E, 'now'> : never) : never

export interface RequesterInit {
  readonly nodeIndex: NodeIndex
  readonly region: number
  /** Indexes of the volunteers that consented to help this requester. */
  readonly volunteers: readonly NodeIndex[]
  readonly f: number
  readonly assurance: AssuranceMode
  /** The referee's share of the computations, from 0 to 1; null without a referee. */
  readonly refereeShare: number | null
  /** Number of tasks per volunteer in each campaign. */
  readonly tasksEach: number
  /** Whether the requester keeps a journal. Only such requesters are killed. */
  readonly journal: 'kept' | 'none'
}

/** A requester that runs one campaign after another, with the real coordinator, routing and trust rules. */
export class Requester implements AttackerViewOfRequester {
  readonly region: number
  readonly nodeIndex: NodeIndex
  /** Number of times that a task was decided. */
  decisions = 0
  readonly #init: RequesterInit
  readonly #world: NodeEnvironment
  readonly #checker: InvariantChecker
  readonly #trust: RequesterTrust
  readonly #revoked = new Set<string>()
  #campaigns = 0
  #state!: CoordinatorState
  #liveness!: LivenessState
  #campaignRoutes!: CampaignRouter
  #downloads = new CheckpointDownloads()
  #pending: CoordinatorEvent[] = []
  #isTurnDue = false
  readonly #disk = new SimulatedDisk()
  #isUp = true
  #sweeps = 0
  /** The event that will end the referee's current computation. It is lost if the requester crashes. */
  #refereeing: Timeless | null = null

  constructor(world: NodeEnvironment, checker: InvariantChecker, init: RequesterInit) {
    this.#world = world
    this.#checker = checker
    this.#init = init
    this.#trust = createRequesterTrust(world)
    this.region = init.region
    this.nodeIndex = init.nodeIndex
  }

  begin(): void {
    this.#open()
    this.#world.schedule(this.#world.random.unit() * SWEEP_INTERVAL, EVENT_KINDS.sweep, this.#init.nodeIndex)
  }

  get isOn(): boolean {
    return this.#isUp
  }

  /** Whether the current campaign has ended. */
  get isDone(): boolean {
    return this.#state.phase !== 'running'
  }

  /** Describes the undecided tasks, for error messages. */
  describe(): string {
    const { open, retry, nodes, config } = this.#state
    const ready = Object.values(nodes).filter(({ present, accused }) => present && !accused).length
    return `${config.campaign}: ${open} of ${config.count} tasks undecided, ${retry.length} of them without enough nodes; ${ready} nodes are there`
  }

  holdersOf(campaign: CampaignId, index: number): readonly NodeId[] {
    const { config, tasks, leases } = this.#state
    const task = config.campaign === campaign ? tasks[index] : undefined
    const holders = [
      ...(task?.witnesses ?? []),
      ...(task?.leases ?? []).flatMap((id) => leases.get(id) ?? []),
    ]
    return holders.map(({ node }) => node)
  }

  trusts(node: NodeId): boolean {
    return this.#trust.trusted.has(node)
  }

  handleEvent(what: EventKind, detail: unknown): void {
    if (what === EVENT_KINDS.crash) this.#restart()
    else if (!this.#isUp) return
    else if (what === EVENT_KINDS.turn) this.#turn()
    else if (what === EVENT_KINDS.written) this.#written(detail as JournalGroupCommit)
    else if (what === EVENT_KINDS.sweep) this.#sweep()
    else if (what === EVENT_KINDS.refereed) {
      if (detail === this.#refereeing) this.#feed(detail as Timeless)
    } else if (what === EVENT_KINDS.downloaded) {
      const { from, message } = detail as Envelope & { message: { type: 'progress' } }
      this.#send(from, { type: 'fetch', campaign: message.campaign, lease: message.lease })
    }
  }

  receive(envelope: Envelope): void {
    const { message, from } = envelope
    const node = this.#world.nameOf(from)
    if (message.type === 'hello') this.#announce(from)
    else if (message.type === 'closed') {
      this.#feed({ type: 'departed', node, reason: 'disconnected' })
    } else if (message.type === 'revoked') this.#revoke(message.tokens, node)
    else if ('campaign' in message && message.campaign !== this.#state.config.campaign) {
      if (message.type === 'heartbeat' || message.type === 'frozen')
        this.#world.answer(envelope, { type: 'drop', leases: message.leases })
      else if (message.type === 'commit')
        this.#world.answer(envelope, { type: 'drop', leases: [message.lease] })
    } else this.#handleCampaignMessage(envelope, node)
  }

  /** Handles a request that this requester sent and that got no response. */
  returned({ message, to, since }: Envelope): void {
    const node = this.#world.nameOf(to)
    const { campaign } = this.#state.config
    if (!('campaign' in message) || message.campaign !== campaign) return
    const waited = this.#world.now - since
    if (message.type === 'assign') {
      const losses = message.leases.map(({ lease }) => ({ lease, node, reason: 'mesh/timeout' }))
      this.#feed({ type: 'lost', losses })
    } else if (message.type === 'fetch') this.#downloads.end(message.lease, this.#world.now)
    else if (message.type === 'reveal') {
      const isThere = isInContact(this.#liveness, node, this.#world.now)
      if (waited < (isThere ? policy.revealTimeout : retryFor)) this.#send(to, message, since)
      else {
        const reason = isThere ? 'withheld' : 'mesh/unreachable'
        this.#feed({ type: 'lost', losses: message.leases.map((lease) => ({ lease, node, reason })) })
      }
    } else if (message.type === 'settle') {
      if (waited < retryFor) this.#send(to, message, since)
      else this.#feed({ type: 'settled', leases: message.settlements.map(({ lease }) => lease) })
    }
  }

  /** Kills the process. A commit in progress is either complete or lost. */
  crash(): void {
    if (!this.#isUp) return
    const { random } = this.#world
    this.#isUp = false
    this.#disk.crash(random)
    this.#pending = []
    this.#refereeing = null
    this.#world.schedule(RESTART_DELAY + random.wait(RESTART_DELAY), EVENT_KINDS.crash, this.#init.nodeIndex)
  }

  #restart(): void {
    this.#isUp = true
    this.#isTurnDue = false
    const config = this.#state.config
    this.#state = runGeneratorToEnd(restoreState(config, [this.#disk.records()]))
    this.#checker.restored(this.#state)
    this.#downloads = new CheckpointDownloads()
    this.#liveness = initialLivenessState(SILENCE_TIMEOUT)
    this.#campaignRoutes = this.#trust.routes.open('scientific-compute')
    const { now } = this.#world
    for (const { id, node, stage, away } of this.#state.leases.values()) {
      if (stage !== 'live' && !away) continue
      monitorLease(this.#liveness, id, node, now, now + config.wallTime + policy.leaseSlack, 'unknown')
    }
    this.#feed({ type: 'resumed' })
    this.#announceAll()
    this.#world.schedule(SWEEP_INTERVAL, EVENT_KINDS.sweep, this.#init.nodeIndex)
  }

  #now(): Timestamp {
    return Math.floor(START_TIME + this.#world.now)
  }

  /** Starts the next campaign. */
  #open(): void {
    const { f, assurance, refereeShare, volunteers, tasksEach, nodeIndex } = this.#init
    const config: CoordinatorConfig = {
      campaign: `c${nodeIndex}/${this.#campaigns++}` as CampaignId,
      f,
      count: tasksEach * volunteers.length,
      deadline: this.#now() + (this.#world.longTasks ? MAX_CAMPAIGN_DURATION : LONGEST_CAMPAIGN),
      // As with `askee run`, the limits of long tasks are ceilings.
      ...(this.#world.longTasks && {
        base: { deadline: this.#now() + LONGEST_CAMPAIGN, hasLessMemory: false },
      }),
      minReputation: 0,
      wallTime: taskTimeLimit(this.#world),
      ...(assurance === 'adaptive' && {
        adaptive: { secret: this.#world.random.hex(), provisional: 1000 },
      }),
      ...(assurance === 'audited' && { audited: true }),
      ...(refereeShare !== null && { referee: { secret: this.#world.random.hex(), share: refereeShare } }),
      policy,
    }
    this.#state = initialCoordinatorState(config)
    this.#liveness = initialLivenessState(SILENCE_TIMEOUT)
    this.#campaignRoutes = this.#trust.routes.open('scientific-compute')
    this.#disk.clear()
    this.#downloads = new CheckpointDownloads()
    this.#announceAll()
  }

  #announceAll(): void {
    for (const nodeIndex of this.#init.volunteers) this.#announce(nodeIndex)
  }

  #announce(to: NodeIndex): void {
    const { campaign, deadline } = this.#state.config
    if (this.#state.phase === 'running') this.#send(to, { type: 'campaign', campaign, deadline })
  }

  #send(to: NodeIndex, message: Message, since?: Milliseconds): void {
    this.#world.send(this.#init.nodeIndex, to, message, since)
  }

  #revoke(tokens: readonly string[], node: NodeId): void {
    this.#checker.revocationReceived(tokens, this.#world.now)
    for (const token of tokens) this.#revoked.add(token)
    const isOver = (consent: string): boolean => tokens.includes(consent)
    const reason = 'consent/revoked'
    const known = this.#state.nodes[node]
    if (known !== undefined && isOver(known.consent)) this.#feed({ type: 'departed', node, reason })
    const losses = [...this.#state.leases.values()]
      .filter((lease) => lease.node === node && isOver(lease.consent))
      .map(({ id }) => ({ lease: id, node, reason }))
    if (losses.length > 0) this.#feed({ type: 'lost', losses })
  }

  /** Handles a message about the current campaign. */
  #handleCampaignMessage(envelope: Envelope, node: NodeId): void {
    const { message } = envelope
    const { leases, unsettled } = this.#state
    switch (message.type) {
      case 'offer':
        this.#offered(node, message)
        return
      case 'refusals':
        this.#feed({ type: 'refused', node, refusals: message.refusals })
        return
      case 'commit': {
        const { lease, hash } = message
        this.#feed({ type: 'committed', node, document: node as never, commits: [{ lease, hash }] })
        this.#world.answer(envelope, null)
        return
      }
      case 'failure':
        this.#feed({ type: 'lost', losses: [{ lease: message.lease, node, reason: message.code }] })
        return
      case 'heartbeat':
      case 'frozen': {
        const isFrozen = message.type === 'frozen'
        const take = isFrozen ? recordFrozenLeases : recordHeartbeat
        take(this.#liveness, node, message.leases, this.#world.now)
        const away = (lease: LeaseId): boolean => leases.get(lease)?.away === true
        const news = message.leases.filter((lease) => away(lease) !== isFrozen)
        if (news.length > 0 && isFrozen)
          this.#feed({ type: 'lost', losses: news.map((lease) => ({ lease, node, reason: 'frozen' })) })
        else if (news.length > 0) this.#feed({ type: 'returned', node, leases: news })
        const drop = message.leases.filter(
          (id) => leases.get(id)?.node !== node && unsettled[id]?.node !== node,
        )
        if (drop.length > 0) this.#world.answer(envelope, { type: 'drop', leases: drop })
        return
      }
      case 'receipts':
        if (message.reveals.length > 0)
          this.#feed({ type: 'revealed', node, document: node as never, reveals: message.reveals })
        if (message.lost.length > 0) {
          const losses = message.lost.map(({ lease, code }) => ({ lease, node, reason: code }))
          this.#feed({ type: 'lost', losses })
        }
        return
      case 'progress':
        this.#progressed(envelope, node, message)
        return
      case 'chunk': {
        const stored = this.#downloads.end(message.lease, this.#world.now)
        if (stored !== undefined) this.#feed(stored)
        return
      }
      case 'settled':
        this.#feed({ type: 'settled', leases: message.leases })
        return
      default:
    }
  }

  #progressed(
    envelope: Envelope,
    node: NodeId,
    { lease: id, reached, isSaved }: Message & { type: 'progress' },
  ): void {
    const lease = this.#state.leases.get(id)
    if (lease?.node !== node) return
    this.#feed({ type: 'advanced', node, lease: id, cpuTime: reached.cpuTime, fuel: `${reached.fuel}` })
    if (isSaved && this.#downloads.report(this.#state, lease, reached, this.#world.now)) {
      this.#world.schedule(CHECKPOINT_TRANSFER_TIME, EVENT_KINDS.downloaded, this.#init.nodeIndex, envelope)
    }
  }

  #offered(node: NodeId, { consent, expires }: Message & { type: 'offer' }): void {
    const now = this.#now()
    if (this.#revoked.has(consent) || expires <= now || !this.#trust.mayWork(node)) return
    if (this.#state.nodes[node]?.accused) return
    recordContact(this.#liveness, node, this.#world.now)
    const failures = this.#trust.routes.met(node)
    this.#feed({
      type: 'offered',
      node,
      consent,
      consentExpires: expires,
      operator: node,
      reputation: this.#trust.reputation.of(node),
      slots: 1,
      queue: 512,
      ...(this.#world.longTasks && { features: ['long-tasks'] as const }),
      ...(failures && { failures }),
      replaces: null,
    })
  }

  #feed(event: Timeless): void {
    this.#pending.push({ ...event, now: this.#now() } as CoordinatorEvent)
    if (this.#isTurnDue || this.#disk.isWriting) return
    this.#isTurnDue = true
    this.#world.schedule(BATCH_WINDOW, EVENT_KINDS.turn, this.#init.nodeIndex)
  }

  /** Like the real requester's loop: applies the pending events, writes the changes, then executes the effects. */
  #turn(): void {
    this.#isTurnDue = false
    const events = this.#pending
    this.#pending = []
    const effects: CoordinatorEffect[] = []
    const changes = new Set<StateRecordKey>()
    const isKept = this.#init.journal === 'kept'
    const apply = (event: CoordinatorEvent): void => {
      const step = stepCoordinator(this.#state, event)
      effects.push(...step.effects)
      if (isKept) for (const key of step.changes) changes.add(key)
    }
    for (const event of events) apply(event)
    if (this.#state.phase === 'running') {
      const { trusted, familiar, stopped } = this.#trust
      const route = this.#campaignRoutes.next()
      const entropy = this.#world.random.hex()
      apply({ type: 'assign', now: this.#now(), entropy, trusted, familiar, stopped, route })
    }
    reportLeasesToRouter(this.#campaignRoutes, effects, this.#now())
    if (!isKept || changes.size === 0) {
      this.#execute(effects)
      return
    }
    const commit: JournalGroupCommit = { records: serializeStateRecords(this.#state, changes), effects }
    this.#disk.begin(commit)
    this.#world.schedule(
      this.#world.random.wait(COMMIT_DURATION),
      EVENT_KINDS.written,
      this.#init.nodeIndex,
      commit,
    )
  }

  #written(commit: JournalGroupCommit): void {
    this.#execute(this.#disk.end(commit))
    if (this.#pending.length === 0 || this.#isTurnDue) return
    this.#isTurnDue = true
    this.#world.schedule(0, EVENT_KINDS.turn, this.#init.nodeIndex)
  }

  #execute(effects: readonly CoordinatorEffect[]): void {
    const { now } = this.#world
    const { campaign } = this.#state.config
    const outgoing = new MessageBatch(this.#state)
    let isOver = false
    for (const effect of effects) {
      outgoing.add(effect)
      this.#trust.observe(campaign, effect)
      if (effect.type === 'accepted' || effect.type === 'undecidable') this.decisions++
      if (effect.type === 'assign') {
        const { lease, node, expiresIn } = effect
        monitorLease(this.#liveness, lease, node, now, now + expiresIn)
      } else if (effect.type === 'watch')
        monitorLease(this.#liveness, effect.lease, effect.node, now, Number.POSITIVE_INFINITY)
      else if (effect.type === 'renew') renewLease(this.#liveness, effect.lease, effect.by, now)
      else if (effect.type === 'unwatch') stopMonitoring(this.#liveness, effect.lease)
      else if (effect.type === 'accepted') this.#checker.accepted(campaign, effect.task, effect.output)
      else if (effect.type === 'accused') this.#world.exposed(effect.accusation.node)
      else if (effect.type === 'reopened') this.#checker.reopened(campaign, effect.task)
      else if (effect.type === 'referee') this.#referee(effect)
      else if (effect.type === 'finished') isOver = true
    }
    for (const [node, message] of outgoing.messages()) this.#send(parseNodeIndex(node), message)
    if (!isOver) return
    this.#checker.ended(this.#state, now)
    if (now < this.#world.faultsEnd) this.#open()
  }

  #referee(effect: CoordinatorEffect & { type: 'referee' }): void {
    const { takes, event } = simulateRefereeRun(this.#world, effect)
    this.#refereeing = event
    this.#world.schedule(takes, EVENT_KINDS.refereed, this.#init.nodeIndex, event)
  }

  #sweep(): void {
    if (this.#state.phase !== 'running') return
    const losses = findLostLeases(this.#liveness, this.#world.now)
    if (losses.length > 0) this.#feed({ type: 'lost', losses })
    this.#feed({ type: 'sweep' })
    if (++this.#sweeps % ANNOUNCE_EVERY === 0) this.#announceAll()
    this.#world.schedule(SWEEP_INTERVAL, EVENT_KINDS.sweep, this.#init.nodeIndex)
  }
}
