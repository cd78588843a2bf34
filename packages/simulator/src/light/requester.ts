import type { CampaignId, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import {
  type CoordinatorEffect,
  type CoordinatorEvent,
  CoordinatorPacer,
  type CoordinatorState,
  findLostLeases,
  findQueueChange,
  initialCoordinatorState,
  initialLivenessState,
  isInContact,
  type LivenessState,
  monitorLease,
  recordContact,
  recordFrozenLeases,
  recordHeartbeat,
  renewLease,
  reportLeasesToRouter,
  restoreState,
  runGeneratorToEnd,
  type StateRecordKey,
  serializeStateRecords,
  stepCoordinator,
  stopMonitoring,
} from '@askee/requester/machines'
import type { CampaignRouter } from '@askee/trust/routing'
import { CHECKPOINT_TRANSFER_TIME } from '../shared/long-tasks.ts'
import {
  type Envelope,
  EVENT_KINDS,
  type EventKind,
  type Message,
  type NodeEnvironment,
  type NodeIndex,
  parseNodeIndex,
  START_TIME,
  type Timeless,
} from '../shared/world.ts'
import {
  type CampaignSettings,
  createCampaignConfig,
  REQUESTER_DEFAULTS,
  simulateRefereeRun,
} from './campaign.ts'
import type { AttackerViewOfRequester } from './coalition.ts'
import { type JournalGroupCommit, SimulatedDisk } from './disk.ts'
import { CheckpointDownloads } from './downloads.ts'
import { batchMessages } from './message-batch.ts'
import { createRequesterTrust, type RequesterTrust } from './requester-trust.ts'

const { policy, retryFor } = REQUESTER_DEFAULTS
/** Events within this time are processed as a batch. The real requester waits 5 ms, but tasks here take minutes. */
const BATCH_WINDOW: Milliseconds = 250
/** A project with more than `CROWD` volunteers uses a longer window, because each of its assignment rounds visits them all. */
const CROWD = 200
const CROWD_BATCH_WINDOW: Milliseconds = 2000
/** Interval between checks for timeouts, and the number of checks after which the campaign is announced again. */
const SWEEP_INTERVAL: Milliseconds = 10_000
const ANNOUNCE_EVERY = 30
/** Mean duration of a group commit. */
const COMMIT_DURATION: Milliseconds = 8
/** Minimum time until a killed process restarts. */
const RESTART_DELAY: Milliseconds = 5000

export interface RequesterInit extends CampaignSettings {
  readonly nodeIndex: NodeIndex
  readonly region: number
  readonly volunteers: readonly NodeIndex[]
  /** Whether the requester keeps a journal. The simulation kills only requesters that do. */
  readonly hasJournal: boolean
}

/** A requester that runs one campaign after another, with the real coordinator, routing and trust rules. */
export class Requester implements AttackerViewOfRequester {
  readonly region: number
  readonly nodeIndex: NodeIndex
  /** Number of times that a task was decided. */
  decisions = 0
  isOn = true
  readonly #init: RequesterInit
  readonly #world: NodeEnvironment
  readonly #trust: RequesterTrust
  readonly #revoked = new Set<string>()
  #campaigns = 0
  #openedAt: Milliseconds = 0
  #pacer!: CoordinatorPacer
  #state!: CoordinatorState
  #liveness!: LivenessState
  #campaignRoutes!: CampaignRouter
  #downloads!: CheckpointDownloads
  #pending: CoordinatorEvent[] = []
  #isTurnDue = false
  readonly #disk = new SimulatedDisk()
  #sweeps = 0
  /** The event that will end the referee's current computation. It is lost if the requester crashes. */
  #refereeing: Timeless | null = null

  constructor(world: NodeEnvironment, init: RequesterInit) {
    this.#world = world
    this.#init = init
    this.#trust = createRequesterTrust(world)
    this.region = init.region
    this.nodeIndex = init.nodeIndex
  }

  begin(): void {
    this.#open()
    this.#schedule(this.#world.random.unit() * SWEEP_INTERVAL, EVENT_KINDS.sweep)
  }

  /** Whether the current campaign has ended. */
  get isDone(): boolean {
    return this.#state.phase !== 'running'
  }

  /** Describes the undecided tasks, for error messages. */
  describe(): string {
    const { open, retry, nodes, config } = this.#state
    const ready = Object.values(nodes).filter(({ present, accused }) => present && !accused).length
    return `${config.campaign}: ${open} of ${config.count} tasks undecided, ${retry.size} of them without enough computers; ${ready} computers are there`
  }

  holdersOf(campaign: CampaignId, index: number): readonly NodeId[] {
    const { config, tasks, leases } = this.#state
    const task = config.campaign === campaign ? tasks[index] : undefined
    const leased = (task?.leases ?? []).flatMap((id) => leases.get(id) ?? [])
    return [...(task?.status === 'accepted' ? task.witnesses : []), ...leased].map(({ node }) => node)
  }

  trusts(node: NodeId): boolean {
    return this.#trust.trusted.has(node)
  }

  handleEvent(what: EventKind, detail: unknown): void {
    if (what === EVENT_KINDS.crash) this.#restart()
    else if (!this.isOn) return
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
    else if (message.type === 'closed') this.#feed({ type: 'departed', node, reason: 'disconnected' })
    else if (message.type === 'revoked') this.#revoke(message.tokens, node)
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
    if (!('campaign' in message) || message.campaign !== this.#state.config.campaign) return
    const waited = this.#world.now - since
    if (message.type === 'assign') {
      const losses = message.leases.map(({ lease }) => ({ lease, node, reason: 'mesh/timeout' }))
      this.#feed({ type: 'lost', losses })
    } else if (message.type === 'fetch') this.#downloads.end(message.lease, this.#world.now)
    else if (message.type === 'reveal') {
      const isThere = isInContact(this.#liveness, node, this.#world.now)
      if (waited < (isThere ? policy.revealTimeout : retryFor)) this.#send(to, message, since)
      else this.#lose(message.leases, node, isThere ? 'withheld' : 'mesh/unreachable')
    } else if (message.type === 'settle') {
      if (waited < retryFor) this.#send(to, message, since)
      else this.#feed({ type: 'settled', leases: message.settlements.map(({ lease }) => lease) })
    }
  }

  /** Kills the process. A commit in progress is either complete or lost. */
  crash(): void {
    if (!this.isOn) return
    this.isOn = false
    this.#disk.crash(this.#world.random)
    this.#pending = []
    this.#refereeing = null
    this.#schedule(RESTART_DELAY + this.#world.random.wait(RESTART_DELAY), EVENT_KINDS.crash)
  }

  #restart(): void {
    this.isOn = true
    this.#isTurnDue = false
    const { config } = this.#state
    this.#load(runGeneratorToEnd(restoreState(config, [this.#disk.records()])))
    this.#world.checker.restored(this.#state)
    const { now } = this.#world
    for (const { id, node, stage, away } of this.#state.leases.values()) {
      if (stage !== 'live' && !away) continue
      monitorLease(this.#liveness, id, node, now, now + config.wallTime + policy.leaseSlack, 'unknown')
    }
    this.#feed({ type: 'resumed' })
    this.#announceAll()
    this.#schedule(SWEEP_INTERVAL, EVENT_KINDS.sweep)
  }

  get #isCrowd(): boolean {
    return this.#init.volunteers.length > CROWD
  }

  #now(): Timestamp {
    return Math.floor(START_TIME + this.#world.now)
  }

  /** Starts the next campaign. */
  #open(): void {
    const campaign = `c${this.nodeIndex}/${this.#campaigns++}` as CampaignId
    const config = createCampaignConfig(this.#world, this.#init, campaign, this.#init.volunteers.length)
    this.#load(initialCoordinatorState(config))
    this.#openedAt = this.#world.now
    this.#disk.clear()
    this.#announceAll()
  }

  /** Adopts a campaign's state, and resets what is not journaled. */
  #load(state: CoordinatorState): void {
    this.#state = state
    this.#pacer = new CoordinatorPacer()
    this.#liveness = initialLivenessState(this.#world.heartbeats.silence)
    this.#campaignRoutes = this.#trust.routes.open('scientific-compute')
    this.#downloads = new CheckpointDownloads()
  }

  #announceAll(): void {
    for (const nodeIndex of this.#init.volunteers) this.#announce(nodeIndex)
  }

  #announce(to: NodeIndex): void {
    const { campaign, deadline } = this.#state.config
    if (this.#state.phase === 'running') this.#send(to, { type: 'campaign', campaign, deadline })
  }

  #send(to: NodeIndex, message: Message, since?: Milliseconds): void {
    this.#world.send(this.nodeIndex, to, message, since)
  }

  #schedule(after: Milliseconds, kind: EventKind, detail?: unknown): void {
    this.#world.schedule(after, kind, this.nodeIndex, detail)
  }

  #lose(leases: readonly LeaseId[], node: NodeId, reason: string): void {
    this.#feed({ type: 'lost', losses: leases.map((lease) => ({ lease, node, reason })) })
  }

  #revoke(tokens: readonly string[], node: NodeId): void {
    this.#world.checker.revocationReceived(tokens, this.#world.now)
    for (const token of tokens) this.#revoked.add(token)
    const reason = 'consent/revoked'
    const known = this.#state.nodes[node]
    if (known !== undefined && tokens.includes(known.consent)) this.#feed({ type: 'departed', node, reason })
    const lost = this.#state.leases
      .ofNode(node)
      .filter((lease) => tokens.includes(lease.consent))
      .map(({ id }) => id)
    if (lost.length > 0) this.#lose(lost, node, reason)
  }

  #handleCampaignMessage(envelope: Envelope, node: NodeId): void {
    const { message } = envelope
    const { leases, unsettled } = this.#state
    const { now } = this.#world
    if (message.type === 'offer') this.#offered(node, message)
    else if (message.type === 'refusals') this.#feed({ type: 'refused', node, refusals: message.refusals })
    else if (message.type === 'failure') this.#lose([message.lease], node, message.code)
    else if (message.type === 'settled') this.#feed({ type: 'settled', leases: message.leases })
    else if (message.type === 'commit') {
      const { lease, hash } = message
      this.#feed({ type: 'committed', node, document: node as never, commits: [{ lease, hash }] })
      this.#world.answer(envelope, null)
    } else if (message.type === 'heartbeat' || message.type === 'frozen') {
      const isFrozen = message.type === 'frozen'
      const { waiting } = message
      if (waiting) this.#recordWaiting(node, message.leases, waiting)
      const record = isFrozen ? recordFrozenLeases : recordHeartbeat
      record(this.#liveness, node, message.leases, now)
      const changed = message.leases.filter((id) => (leases.get(id)?.away === true) !== isFrozen)
      if (changed.length > 0 && isFrozen) this.#lose(changed, node, 'frozen')
      else if (changed.length > 0) this.#feed({ type: 'returned', node, leases: changed })
      const drop = message.leases.filter(
        (id) => leases.get(id)?.node !== node && unsettled[id]?.node !== node,
      )
      if (drop.length > 0) this.#world.answer(envelope, { type: 'drop', leases: drop })
    } else if (message.type === 'receipts') {
      const { reveals, lost } = message
      if (reveals.length > 0) this.#feed({ type: 'revealed', node, document: node as never, reveals })
      if (lost.length > 0)
        this.#feed({ type: 'lost', losses: lost.map(({ lease, code }) => ({ lease, node, reason: code })) })
    } else if (message.type === 'progress') {
      const { lease: id, reached, isSaved } = message
      const lease = leases.get(id)
      if (lease?.node !== node) return
      this.#feed({ type: 'advanced', node, lease: id, cpuTime: reached.cpuTime, fuel: `${reached.fuel}` })
      if (isSaved && this.#downloads.report(this.#state, lease, reached, now))
        this.#schedule(CHECKPOINT_TRANSFER_TIME, EVENT_KINDS.downloaded, envelope)
    } else if (message.type === 'chunk') {
      const stored = this.#downloads.end(message.lease, now)
      if (stored !== undefined) this.#feed(stored)
    }
  }

  #recordWaiting(node: NodeId, listed: readonly LeaseId[], waiting: readonly LeaseId[]): void {
    recordFrozenLeases(this.#liveness, node, waiting, this.#world.now)
    const started = listed.filter((id) => !waiting.includes(id))
    const change = findQueueChange(this.#state, node, { started, waiting, isPaused: false })
    if (change !== undefined) this.#feed(change)
  }

  #offered(node: NodeId, { consent, expires }: Message & { type: 'offer' }): void {
    if (this.#revoked.has(consent) || expires <= this.#now() || !this.#trust.mayWork(node)) return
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
      ...(this.#world.hasBuffers && { features: ['work-buffer'] as const }),
      ...(failures && { failures }),
      replaces: null,
    })
  }

  #feed(event: Timeless): void {
    this.#pending.push({ ...event, now: this.#now() } as CoordinatorEvent)
    if (this.#isTurnDue || this.#disk.isWriting) return
    this.#isTurnDue = true
    this.#schedule(this.#isCrowd ? CROWD_BATCH_WINDOW : BATCH_WINDOW, EVENT_KINDS.turn)
  }

  /** Like the real requester's loop: applies the pending events, writes the changes, then executes the effects. */
  #turn(): void {
    this.#isTurnDue = false
    const effects: CoordinatorEffect[] = []
    const changes = new Set<StateRecordKey>()
    const apply = (event: CoordinatorEvent): void => {
      const step = stepCoordinator(this.#state, event)
      effects.push(...step.effects)
      if (this.#init.hasJournal) for (const key of step.changes) changes.add(key)
    }
    const events = this.#pending.splice(0)
    for (const event of events) apply(event)
    if (!this.isDone && this.#pacer.shouldAssign(this.#state, events.length, this.#now())) {
      const { trusted, familiar, stopped } = this.#trust
      const route = this.#campaignRoutes.next()
      const entropy = this.#world.random.hex()
      const rebalances = this.#world.hasBuffers && this.#pacer.shouldRebalance(this.#state, this.#now())
      apply({ type: 'assign', now: this.#now(), entropy, trusted, familiar, stopped, route, rebalances })
    }
    reportLeasesToRouter(this.#campaignRoutes, effects, this.#now())
    if (changes.size === 0) this.#execute(effects)
    else {
      const commit = { records: serializeStateRecords(this.#state, changes), effects }
      this.#disk.begin(commit)
      this.#schedule(this.#world.random.wait(COMMIT_DURATION), EVENT_KINDS.written, commit)
    }
  }

  #written(commit: JournalGroupCommit): void {
    this.#execute(this.#disk.end(commit))
    if (this.#pending.length === 0 || this.#isTurnDue) return
    this.#isTurnDue = true
    this.#schedule(this.#isCrowd ? CROWD_BATCH_WINDOW : 0, EVENT_KINDS.turn)
  }

  #execute(effects: readonly CoordinatorEffect[]): void {
    const { now, checker } = this.#world
    const { campaign } = this.#state.config
    for (const effect of effects) {
      this.#trust.observe(campaign, effect)
      if (effect.type === 'accepted' || effect.type === 'undecidable') this.decisions++
      if (effect.type === 'assign' || effect.type === 'watch') {
        const expires = effect.type === 'assign' ? now + effect.expiresIn : Number.POSITIVE_INFINITY
        monitorLease(this.#liveness, effect.lease, effect.node, now, expires)
      } else if (effect.type === 'renew') renewLease(this.#liveness, effect.lease, effect.by, now)
      else if (effect.type === 'unwatch') stopMonitoring(this.#liveness, effect.lease)
      else if (effect.type === 'accepted') checker.accepted(campaign, effect.task, effect.output)
      else if (effect.type === 'accused') this.#world.exposed(effect.accusation.node)
      else if (effect.type === 'reopened') checker.reopened(campaign, effect.task)
      else if (effect.type === 'referee') {
        const event = simulateRefereeRun(this.#world, effect)
        this.#refereeing = event
        this.#schedule(event.cpuTime, EVENT_KINDS.refereed, event)
      }
    }
    for (const [node, message] of batchMessages(this.#state, effects))
      this.#send(parseNodeIndex(node), message)
    if (!effects.some(({ type }) => type === 'finished')) return
    checker.ended(this.#state, this.#openedAt, now)
    if (now < this.#world.faultsEnd) this.#open()
  }

  #sweep(): void {
    if (this.#state.phase !== 'running') return
    const losses = findLostLeases(this.#liveness, this.#world.now)
    if (losses.length > 0) this.#feed({ type: 'lost', losses })
    this.#feed({ type: 'sweep' })
    if (++this.#sweeps % ANNOUNCE_EVERY === 0) this.#announceAll()
    this.#schedule(SWEEP_INTERVAL, EVENT_KINDS.sweep)
  }
}
