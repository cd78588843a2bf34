import type { CampaignId, Milliseconds, NodeId } from '@askee/core'
import { ConnectionTable } from '../shared/connections.ts'
import type { FaultKind } from '../shared/fault-kinds.ts'
import { type HeartbeatTiming, heartbeatTimingOf } from '../shared/heartbeats.ts'
import type { InvariantChecker } from '../shared/invariant-checker.ts'
import type { LongTasksInit } from '../shared/long-tasks.ts'
import { pickRandomRegion, REGIONS, type SimulatedNetwork } from '../shared/network.ts'
import { hasNoDailyCycle } from '../shared/owner-model.ts'
import { EventQueue } from '../shared/queue.ts'
import { SeededRandom } from '../shared/random.ts'
import {
  type Envelope,
  EVENT_KINDS,
  type EventKind,
  type Message,
  type NodeEnvironment,
  type NodeIndex,
  parseNodeIndex,
} from '../shared/world.ts'
import type { CampaignSettings } from './campaign.ts'
import { AttackerCoalition, NEW_IDENTITY_DELAY } from './coalition.ts'
import type { EventLog } from './log.ts'
import { Requester } from './requester.ts'
import { messageSizeInBytes } from './traffic.ts'
import { Volunteer } from './volunteer.ts'

/** Timeout of a request. */
const TIMEOUT: Milliseconds = 5000
/** Time until a sender notices that the recipient is offline. */
const UNREACHABLE: Milliseconds = 1000
/** Maximum error of a node's clock. One node in ten has a wrong clock. */
const MAX_CLOCK_OFFSET: Milliseconds = 120_000
/** Mean interval between kills of a requester that has a journal. */
const KILL_EVERY: Milliseconds = 900_000
/** Mean interval between revocations by one volunteer. */
const REVOKE_EVERY: Milliseconds = 144_000_000
/** The fraction of volunteers that revoke their consent in the mass revocation, and the period in which they do so. */
const MASS_REVOCATION_SHARE = 0.05
const MASS_REVOCATION_PERIOD: Milliseconds = 10_000
/** Losing a message of these types goes unnoticed, because the next message of the same type replaces it. */
const UNANSWERED = new Set<Message['type']>([
  'campaign',
  'closed',
  'heartbeat',
  'frozen',
  'offer',
  'progress',
])

export interface RequesterGroupInit extends CampaignSettings {
  readonly hasJournal: boolean
  readonly hasBuffers: boolean
  readonly maxConnections: number
  /** Node index of the group's first volunteer. The other volunteers and then the requester have the next indexes. */
  readonly first: NodeIndex
  /** How each volunteer misbehaves; null for honest ones. */
  readonly faults: readonly (FaultKind | null)[]
  readonly seed: number
  /** When fault injection stops, and when the mass revocation starts. */
  readonly faultsEnd: Milliseconds
  readonly massRevocationAt: Milliseconds
  readonly network: SimulatedNetwork
  readonly checker: InvariantChecker
  readonly log: EventLog
  readonly longTasks: LongTasksInit | undefined
}

/** A requester and the volunteers that consented to help it. Each group has its own event queue, for cache locality. */
export class RequesterGroup implements NodeEnvironment {
  now: Milliseconds = 0
  readonly random: SeededRandom
  readonly checker: InvariantChecker
  readonly faultsEnd: Milliseconds
  readonly longTasks: LongTasksInit | undefined
  readonly hasBuffers: boolean
  readonly volunteers: readonly Volunteer[]
  readonly requester: Requester
  readonly heartbeats: HeartbeatTiming
  readonly connections: ConnectionTable
  readonly #init: RequesterGroupInit
  readonly #queue = new EventQueue()
  readonly #coalition = new AttackerCoalition()
  #stall = { decisions: 0, time: 0 }

  constructor(init: RequesterGroupInit) {
    const { first, faults } = init
    const random = new SeededRandom(init.seed)
    this.#init = init
    this.random = random
    this.checker = init.checker
    this.faultsEnd = init.faultsEnd
    this.hasBuffers = init.hasBuffers
    this.longTasks = init.longTasks
    this.heartbeats = heartbeatTimingOf(faults.length)
    this.connections = new ConnectionTable(init.maxConnections)
    const requester = first + faults.length
    this.volunteers = faults.map((fault, i) => {
      const region = pickRandomRegion(random)
      const nodeIndex = first + i
      const zone = hasNoDailyCycle(nodeIndex) ? null : (REGIONS[region]?.zone ?? 0)
      const ahead = random.below(10) > 0 ? 0 : (2 * random.unit() - 1) * MAX_CLOCK_OFFSET
      return new Volunteer(this, { nodeIndex, requester, region, zone, fault, ahead })
    })
    const volunteers = faults.map((_, i) => first + i)
    const region = pickRandomRegion(random)
    this.requester = new Requester(this, { ...init, nodeIndex: requester, region, volunteers })
    for (const node of [...this.volunteers, this.requester]) node.begin()
    for (const { nodeIndex } of this.volunteers) {
      if (!random.happens(MASS_REVOCATION_SHARE)) continue
      const at = init.massRevocationAt + random.unit() * MASS_REVOCATION_PERIOD
      this.schedule(at, EVENT_KINDS.consent, nodeIndex, 'revoked')
    }
    if (init.hasJournal) this.#killLater()
    this.#revokeLater()
  }

  /** Processes all events that are due by `until`. */
  run(until: Milliseconds): void {
    while (this.#queue.next(until)) {
      const { at, kind, subject, detail } = this.#queue
      this.now = at
      this.#init.log.add(at, kind, subject, detail)
      this.#dispatch(kind as EventKind, subject, detail)
    }
    this.now = until
  }

  /**
   * Returns the time since the requester last decided a task. Only time in which at least f+1 honest volunteers were ready
   * counts.
   * @param elapsed time since the previous call
   */
  stalledFor(elapsed: Milliseconds): Milliseconds {
    const { decisions } = this.requester
    if (decisions !== this.#stall.decisions) this.#stall = { decisions, time: 0 }
    const ready = this.volunteers.filter(
      (node) =>
        node.fault === null &&
        node.isOn &&
        !this.connections.isWaiting(node.nodeIndex) &&
        node.admitted === 'all' &&
        node.openConsent() !== null &&
        !this.checker.accusedNodes.has(node.id),
    )
    if (ready.length > this.#init.f) this.#stall.time += elapsed
    return this.#stall.time
  }

  nameOf(nodeIndex: NodeIndex): NodeId {
    const { id, fault } = this.volunteers[nodeIndex - this.#init.first] as Volunteer
    // A member can get a task only under a name that the requester has looked up here.
    if (fault === 'coalition') this.#coalition.members.add(id)
    return id
  }

  coalitionLies(campaign: CampaignId, task: number): boolean {
    return this.#coalition.lies(this.requester, campaign, task)
  }

  exposed(node: NodeId): void {
    // Only the first accusation under a name has an effect.
    if (this.#coalition.members.has(node) && !this.checker.accusedNodes.has(node))
      this.schedule(NEW_IDENTITY_DELAY, EVENT_KINDS.renamed, parseNodeIndex(node))
    this.checker.accusedNodes.add(node)
  }

  schedule(after: Milliseconds, event: EventKind, nodeIndex: NodeIndex, detail?: unknown): void {
    this.#queue.add(this.now + after, event, nodeIndex, detail)
  }

  send(from: NodeIndex, to: NodeIndex, message: Message, since = this.now): void {
    if (message.type === 'hello') this.connections.connect(from)
    else if (message.type === 'closed') {
      const next = this.connections.disconnect(from)
      if (next !== undefined) this.send(next, to, { type: 'hello' })
    }
    // A revocation also travels by gossip, which needs no connection to the requester.
    if (message.type !== 'revoked' && (this.connections.isWaiting(from) || this.connections.isWaiting(to))) {
      if (message.type !== 'hello') this.#fail({ from, to, message, since }, UNREACHABLE)
      return
    }
    const bytes = messageSizeInBytes(message)
    // Every request has a response, usually just an acknowledgement.
    if (bytes > 0) this.checker.counters.messages += 2
    this.checker.counters.bytes += bytes
    this.#post({ from, to, message, since })
  }

  answer(request: Envelope, message: Message | null): void {
    const { from: to, to: from } = request
    if (message !== null) {
      this.checker.counters.bytes += messageSizeInBytes(message)
      this.#post({ from, to, message, since: this.now, request })
    } else if (this.#delay(from, to) === null) this.#fail(request, TIMEOUT)
  }

  #post(envelope: Envelope): void {
    const { from, to } = envelope
    const delay = this.#delay(from, to)
    if (delay === null) this.#fail(envelope, TIMEOUT)
    else {
      this.schedule(delay, EVENT_KINDS.arrived, to, envelope)
      if (this.#init.network.isDuplicated(this.now, this.random))
        this.schedule(delay + this.random.wait(delay), EVENT_KINDS.arrived, to, envelope)
    }
  }

  /** Notifies the sender of a request, after the delay `after`, that the request failed. */
  #fail(envelope: Envelope, after: Milliseconds): void {
    const asked = envelope.request ?? envelope
    if (!UNANSWERED.has(asked.message.type)) this.schedule(after, EVENT_KINDS.returned, asked.from, asked)
  }

  #delay(from: NodeIndex, to: NodeIndex): Milliseconds | null {
    return this.#init.network.delay(this.#node(from).region, this.#node(to).region, this.now, this.random)
  }

  #node(nodeIndex: NodeIndex): Volunteer | Requester {
    return this.volunteers[nodeIndex - this.#init.first] ?? this.requester
  }

  #dispatch(kind: EventKind, nodeIndex: NodeIndex, detail: unknown): void {
    const node = this.#node(nodeIndex)
    if (kind === EVENT_KINDS.kill) this.#kill()
    else if (kind === EVENT_KINDS.revocation) this.#revoke()
    else if (kind === EVENT_KINDS.returned) node.returned(detail as Envelope)
    else if (kind !== EVENT_KINDS.arrived) node.handleEvent(kind, detail)
    else if (node.isOn) node.receive(detail as Envelope)
    else this.#fail(detail as Envelope, UNREACHABLE)
  }

  #killLater(): void {
    this.schedule(this.random.wait(KILL_EVERY), EVENT_KINDS.kill, this.requester.nodeIndex)
  }

  #kill(): void {
    if (this.now >= this.faultsEnd) return
    this.requester.crash()
    this.#killLater()
  }

  #revokeLater(): void {
    const wait = this.random.wait(REVOKE_EVERY / this.volunteers.length)
    this.schedule(wait, EVENT_KINDS.revocation, this.requester.nodeIndex)
  }

  #revoke(): void {
    if (this.now >= this.faultsEnd) return
    this.volunteers[this.random.below(this.volunteers.length)]?.revoke()
    this.#revokeLater()
  }
}
