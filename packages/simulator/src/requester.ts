import {
  atOnce,
  type CoordinatorConfig,
  type CoordinatorEffect,
  type CoordinatorEvent,
  type CoordinatorState,
  checkLiveness,
  contacted,
  froze,
  heard,
  initialLiveness,
  initialState,
  isInContact,
  type LivenessState,
  learnFrom,
  MAX_CAMPAIGN_DURATION,
  type RecordKey,
  recordsOf,
  renew,
  resolveRequesterInit,
  restoreState,
  stepCoordinator,
  unwatch,
  watch,
} from '@askee/compute/machines'
import type { CampaignId, LeaseId, Milliseconds, NodeId, Timestamp } from '@askee/core'
import { type CampaignRoutes, createRoutes } from '@askee/routing'
import { type Commit, Disk } from './disk.ts'
import { Downloads } from './downloads.ts'
import { Ledger } from './ledger.ts'
import { TRANSFER_TIME } from './long-tasks.ts'
import { Outgoing } from './outgoing.ts'
import type { Watch } from './watch.ts'
import { HEARTBEAT, timeLimit } from './workplace.ts'
import {
  BEGIN,
  HAPPENING,
  type Happening,
  type Letter,
  type Message,
  type Place,
  type World,
} from './world.ts'

const { policy, retryFor } = resolveRequesterInit({ journal: '' })
/** What comes within this time is decided together: the product waits 5 ms. A task takes minutes. */
const TURN: Milliseconds = 250
/** Five heartbeats, as in the product. */
const SILENCE: Milliseconds = 5 * HEARTBEAT
/** Between two looks at what time alone changes. */
const SWEEP: Milliseconds = 10_000
/** One look in so many announces the campaign again. */
const ANNOUNCE_EVERY = 30
/** What a group commit takes. */
const DISK: Milliseconds = 8
/** A process that was killed is back after this, at least. */
const RESTART: Milliseconds = 5000
const LONGEST_CAMPAIGN: Milliseconds = 48 * 3_600_000

type Timeless = CoordinatorEvent extends infer E ? (E extends unknown ? Omit<E, 'now'> : never) : never

export interface RequesterInit {
  readonly place: Place
  readonly region: number
  /** The places of those who agreed to help it. */
  readonly volunteers: readonly Place[]
  readonly f: number
  readonly assurance: 'strict' | 'adaptive'
  /** Tasks of a campaign for each of them. */
  readonly tasksEach: number
  /** Whether its process is killed now and then: only then is there a journal. */
  readonly journal: 'kept' | 'none'
}

/** A researcher's node that always has another campaign: the product's coordinator, routes and rules of trust. */
export class Requester {
  readonly region: number
  readonly place: Place
  readonly #init: RequesterInit
  readonly #world: World
  readonly #watch: Watch
  readonly #ledger = new Ledger()
  readonly #routes = createRoutes((node) => ({
    trust: this.#ledger.reputation(node, this.#now()),
    anomaly: this.#ledger.trusted.has(node) ? 0 : 1,
  }))
  readonly #revoked = new Set<string>()
  #campaigns = 0
  #state!: CoordinatorState
  #liveness!: LivenessState
  #campaignRoutes!: CampaignRoutes
  #downloads = new Downloads()
  #pending: CoordinatorEvent[] = []
  #isTurnDue = false
  readonly #disk = new Disk()
  #isUp = true
  #sweeps = 0

  constructor(world: World, watch: Watch, init: RequesterInit) {
    this.#world = world
    this.#watch = watch
    this.#init = init
    this.region = init.region
    this.place = init.place
  }

  begin(): void {
    this.#open()
    this.#world.later(this.#world.chance.unit() * SWEEP, HAPPENING.sweep, this.#init.place)
  }

  get isOn(): boolean {
    return this.#isUp
  }

  /** Whether all is decided that was begun. */
  get isDone(): boolean {
    return this.#state.phase !== 'running'
  }

  /** What is undecided, in words. */
  describe(): string {
    const { open, retry, nodes, config } = this.#state
    const ready = Object.values(nodes).filter(({ present, accused }) => present && !accused).length
    return `${config.campaign}: ${open} of ${config.count} tasks undecided, ${retry.length} of them without enough nodes; ${ready} nodes are there`
  }

  happened(what: Happening, detail: unknown): void {
    if (what === HAPPENING.crash) this.#restart()
    else if (!this.#isUp) return
    else if (what === HAPPENING.turn) this.#turn()
    else if (what === HAPPENING.written) this.#written(detail as Commit)
    else if (what === HAPPENING.sweep) this.#sweep()
    else if (what === HAPPENING.downloaded) {
      const { from, message } = detail as Letter & { message: { type: 'progress' } }
      this.#tell(from, { type: 'fetch', campaign: message.campaign, lease: message.lease })
    }
  }

  receive(letter: Letter): void {
    const { message, from } = letter
    const node = `n${from}` as NodeId
    if (message.type === 'hello') this.#announce(from)
    else if (message.type === 'closed') {
      this.#feed({ type: 'departed', node, reason: 'disconnected' })
    } else if (message.type === 'revoked') this.#hear(message.tokens, node)
    else if ('campaign' in message && message.campaign !== this.#state.config.campaign) {
      if (message.type === 'heartbeat' || message.type === 'frozen')
        this.#world.answer(letter, { type: 'drop', leases: message.leases })
      else if (message.type === 'commit')
        this.#world.answer(letter, { type: 'drop', leases: [message.lease] })
    } else this.#heed(letter, node)
  }

  /** A request of its own got no answer. */
  returned({ message, to, since }: Letter): void {
    const node = `n${to}` as NodeId
    const { campaign } = this.#state.config
    if (!('campaign' in message) || message.campaign !== campaign) return
    const waited = this.#world.now - since
    if (message.type === 'assign') {
      const losses = message.leases.map(({ lease }) => ({ lease, node, reason: 'mesh/timeout' }))
      this.#feed({ type: 'lost', losses })
    } else if (message.type === 'fetch') this.#downloads.end(message.lease, this.#world.now)
    else if (message.type === 'reveal') {
      const isThere = isInContact(this.#liveness, node, this.#world.now)
      if (waited < (isThere ? policy.revealTimeout : retryFor)) this.#tell(to, message, since)
      else {
        const reason = isThere ? 'withheld' : 'mesh/unreachable'
        this.#feed({ type: 'lost', losses: message.leases.map((lease) => ({ lease, node, reason })) })
      }
    } else if (message.type === 'settle') {
      if (waited < retryFor) this.#tell(to, message, since)
      else this.#feed({ type: 'settled', leases: message.settlements.map(({ lease }) => lease) })
    }
  }

  /** The process is killed. What was on its way to the disk is there whole or not at all. */
  crash(): void {
    if (!this.#isUp) return
    const { chance } = this.#world
    this.#isUp = false
    this.#disk.crash(chance)
    this.#pending = []
    this.#world.later(RESTART + chance.wait(RESTART), HAPPENING.crash, this.#init.place)
  }

  #restart(): void {
    this.#isUp = true
    this.#isTurnDue = false
    const config = this.#state.config
    this.#state = atOnce(restoreState(config, [this.#disk.records()]))
    this.#watch.restored(this.#state)
    this.#downloads = new Downloads()
    this.#liveness = initialLiveness(SILENCE)
    this.#campaignRoutes = this.#routes.open('scientific-compute')
    const { now } = this.#world
    for (const { id, node, stage, away } of this.#state.leases.values()) {
      if (stage !== 'live' && !away) continue
      watch(this.#liveness, id, node, now, now + config.wallTime + policy.leaseSlack, 'unknown')
    }
    this.#feed({ type: 'resumed' })
    this.#announceAll()
    this.#world.later(SWEEP, HAPPENING.sweep, this.#init.place)
  }

  #now(): Timestamp {
    return Math.floor(BEGIN + this.#world.now)
  }

  /** The next campaign. */
  #open(): void {
    const { f, assurance, volunteers, tasksEach, place } = this.#init
    const config: CoordinatorConfig = {
      campaign: `c${place}/${this.#campaigns++}` as CampaignId,
      f,
      count: tasksEach * volunteers.length,
      deadline: this.#now() + (this.#world.longTasks ? MAX_CAMPAIGN_DURATION : LONGEST_CAMPAIGN),
      // As with `askee run`, the limits of long tasks are ceilings.
      ...(this.#world.longTasks && {
        base: { deadline: this.#now() + LONGEST_CAMPAIGN, hasLessMemory: false },
      }),
      minReputation: 0,
      wallTime: timeLimit(this.#world),
      ...(assurance === 'adaptive' && {
        adaptive: { secret: this.#world.chance.hex(), provisional: 1000 },
      }),
      policy,
    }
    this.#state = initialState(config)
    this.#liveness = initialLiveness(SILENCE)
    this.#campaignRoutes = this.#routes.open('scientific-compute')
    this.#disk.clear()
    this.#downloads = new Downloads()
    this.#announceAll()
  }

  #announceAll(): void {
    for (const place of this.#init.volunteers) this.#announce(place)
  }

  #announce(to: Place): void {
    const { campaign, deadline } = this.#state.config
    if (this.#state.phase === 'running') this.#tell(to, { type: 'campaign', campaign, deadline })
  }

  #tell(to: Place, message: Message, since?: Milliseconds): void {
    this.#world.send(this.#init.place, to, message, since)
  }

  #hear(tokens: readonly string[], node: NodeId): void {
    this.#watch.told(tokens, this.#world.now)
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

  /** What concerns the campaign that runs. */
  #heed(letter: Letter, node: NodeId): void {
    const { message } = letter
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
        this.#world.answer(letter, null)
        return
      }
      case 'failure':
        this.#feed({ type: 'lost', losses: [{ lease: message.lease, node, reason: message.code }] })
        return
      case 'heartbeat':
      case 'frozen': {
        const isFrozen = message.type === 'frozen'
        const take = isFrozen ? froze : heard
        take(this.#liveness, node, message.leases, this.#world.now)
        const away = (lease: LeaseId): boolean => leases.get(lease)?.away === true
        const news = message.leases.filter((lease) => away(lease) !== isFrozen)
        if (news.length > 0 && isFrozen)
          this.#feed({ type: 'lost', losses: news.map((lease) => ({ lease, node, reason: 'frozen' })) })
        else if (news.length > 0) this.#feed({ type: 'returned', node, leases: news })
        const drop = message.leases.filter(
          (id) => leases.get(id)?.node !== node && unsettled[id]?.node !== node,
        )
        if (drop.length > 0) this.#world.answer(letter, { type: 'drop', leases: drop })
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
        this.#progressed(letter, node, message)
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
    letter: Letter,
    node: NodeId,
    { lease: id, reached, isSaved }: Message & { type: 'progress' },
  ): void {
    const lease = this.#state.leases.get(id)
    if (lease?.node !== node) return
    this.#feed({ type: 'advanced', node, lease: id, cpuTime: reached.cpuTime, fuel: `${reached.fuel}` })
    if (isSaved && this.#downloads.report(this.#state, lease, reached, this.#world.now)) {
      this.#world.later(TRANSFER_TIME, HAPPENING.downloaded, this.#init.place, letter)
    }
  }

  #offered(node: NodeId, { consent, expires }: Message & { type: 'offer' }): void {
    const now = this.#now()
    if (this.#revoked.has(consent) || expires <= now || !this.#ledger.mayWork(node, now)) return
    if (this.#state.nodes[node]?.accused) return
    contacted(this.#liveness, node, this.#world.now)
    const failures = this.#routes.met(node)
    this.#feed({
      type: 'offered',
      node,
      consent,
      consentExpires: expires,
      operator: node,
      reputation: this.#ledger.reputation(node, now),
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
    this.#world.later(TURN, HAPPENING.turn, this.#init.place)
  }

  /** As the product's loop: what gathered is stepped together, written, and carried out when the disk has it. */
  #turn(): void {
    this.#isTurnDue = false
    const events = this.#pending
    this.#pending = []
    const effects: CoordinatorEffect[] = []
    const changes = new Set<RecordKey>()
    const isKept = this.#init.journal === 'kept'
    const apply = (event: CoordinatorEvent): void => {
      const step = stepCoordinator(this.#state, event)
      effects.push(...step.effects)
      if (isKept) for (const key of step.changes) changes.add(key)
    }
    for (const event of events) apply(event)
    if (this.#state.phase === 'running') {
      const { trusted, familiar, stopped } = this.#ledger
      const route = this.#campaignRoutes.next()
      const entropy = this.#world.chance.hex()
      apply({ type: 'assign', now: this.#now(), entropy, trusted, familiar, stopped, route })
    }
    learnFrom(this.#campaignRoutes, effects, this.#now())
    if (!isKept || changes.size === 0) {
      this.#carryOut(effects)
      return
    }
    const commit: Commit = { records: recordsOf(this.#state, changes), effects }
    this.#disk.begin(commit)
    this.#world.later(this.#world.chance.wait(DISK), HAPPENING.written, this.#init.place, commit)
  }

  #written(commit: Commit): void {
    this.#carryOut(this.#disk.end(commit))
    if (this.#pending.length === 0 || this.#isTurnDue) return
    this.#isTurnDue = true
    this.#world.later(0, HAPPENING.turn, this.#init.place)
  }

  #carryOut(effects: readonly CoordinatorEffect[]): void {
    const { now } = this.#world
    const { campaign, deadline } = this.#state.config
    const outgoing = new Outgoing(campaign, deadline, this.#state.tasks)
    let isOver = false
    for (const effect of effects) {
      outgoing.add(effect)
      this.#ledger.learn(effect, this.#now())
      if (effect.type === 'assign') {
        const { lease, node, expiresIn } = effect
        watch(this.#liveness, lease, node, now, now + expiresIn)
      } else if (effect.type === 'watch')
        watch(this.#liveness, effect.lease, effect.node, now, Number.POSITIVE_INFINITY)
      else if (effect.type === 'renew') renew(this.#liveness, effect.lease, effect.by, now)
      else if (effect.type === 'unwatch') unwatch(this.#liveness, effect.lease)
      else if (effect.type === 'accepted') this.#watch.accepted(campaign, effect.task, effect.output)
      else if (effect.type === 'accused') this.#watch.accused(effect.accusation.node)
      else if (effect.type === 'finished') isOver = true
    }
    for (const [node, message] of outgoing.messages()) this.#tell(Number(node.slice(1)), message)
    if (!isOver) return
    this.#watch.ended(this.#state, now)
    if (now < this.#world.heals) this.#open()
  }

  #sweep(): void {
    if (this.#state.phase !== 'running') return
    const losses = checkLiveness(this.#liveness, this.#world.now)
    if (losses.length > 0) this.#feed({ type: 'lost', losses })
    this.#feed({ type: 'sweep' })
    if (++this.#sweeps % ANNOUNCE_EVERY === 0) this.#announceAll()
    this.#world.later(SWEEP, HAPPENING.sweep, this.#init.place)
  }
}
