import type { TransferKind, TransferSubject } from '@askee/compute-protocol/transfers'
import {
  type Clock,
  getOrInsert,
  type LeaseId,
  type Milliseconds,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import { SECOND } from '@askee/core/units'
import type {
  HistoryGap,
  LastVote,
  RequesterHistory,
  SubmittedCampaign,
  TaskStory,
  Timeline,
  TimelineQuery,
} from '../api.ts'
import type { Campaign } from '../campaigns/campaign.ts'
import { heartbeatInterval } from '../coordinator/liveness.ts'
import type { LeaseRecord, NodeRecord } from '../coordinator/state/state.ts'
import { EventLog, type LogEntry, ONGOING } from './event-log.ts'
import { LastVotes } from './last-votes.ts'
import type { Observation } from './observations.ts'
import { buildStory, isComputing } from './story.ts'
import { buildTimeline } from './timeline.ts'

/** How many events are kept, for all campaigns together. */
const MAX_EVENTS = 100_000
/** After a longer time without a piece, a transfer is recorded as a new one. */
const MAX_TRANSFER_GAP: Milliseconds = 20 * SECOND
/** How late a heartbeat may report a start, beyond the interval that its node was given. */
const REPORT_DELAY: Milliseconds = 2 * SECOND

const VERDICTS: Partial<Record<string, LastVote['verdict']>> = { credited: 'accepted', rejected: 'rejected' }

type Recorded = Pick<Campaign, 'signed' | 'state' | 'inputs'>

interface Slots {
  readonly running: Set<LogEntry>
  /** When each free slot became free, oldest first. */
  readonly freed: Timestamp[]
}

/** Records what happens to tasks, for display. No decision depends on it. */
export class History implements RequesterHistory {
  readonly #clock: Pick<Clock, 'now'>
  readonly #log: EventLog
  readonly #lastVotes = new LastVotes()
  readonly #startedAt: Timestamp
  /** The entry of each lease's current phase. */
  readonly #phases = new WeakMap<Recorded, Map<LeaseId, LogEntry>>()
  readonly #slots = new WeakMap<NodeRecord, Slots>()
  readonly #transfers = new WeakMap<NodeRecord | LeaseRecord, Partial<Record<TransferKind, LogEntry>>>()

  constructor(clock: Pick<Clock, 'now'>, capacity = MAX_EVENTS) {
    this.#clock = clock
    this.#log = new EventLog(capacity)
    this.#startedAt = clock.now()
  }

  /** Records the observations of journaled steps. A repeated phase or end of a lease is ignored. */
  record(campaign: Recorded, observations: readonly Observation[]): void {
    const phases = getOrInsert(this.#phases, campaign, () => new Map<LeaseId, LogEntry>())
    for (const observed of observations) {
      const { step, at } = observed
      if (observed.kind === 'event') {
        this.#add(campaign, observed, step, at, null)
        continue
      }
      const previous = phases.get(observed.lease)
      if (observed.kind === 'phase') {
        if (previous?.step.type !== step.type)
          phases.set(observed.lease, this.#enterPhase(campaign, observed, previous))
      } else if (previous) {
        phases.delete(observed.lease)
        this.#log.end(previous, at)
        this.#slotsOf(campaign, previous).running.delete(previous)
        this.#add(campaign, previous, step, at, null)
        const { node, task } = previous
        const verdict = VERDICTS[step.type]
        if (verdict && node !== null && task !== null)
          this.#lastVotes.add(campaign.state, node, { campaign: campaign.signed.id, task, verdict })
      }
    }
    if (campaign.state.phase !== 'running') this.#lastVotes.end(campaign.signed.id, campaign.state)
  }

  lastVote(node: NodeId): LastVote | undefined {
    return this.#lastVotes.get(node)
  }

  countVerdicts(node: NodeId): number | null {
    return this.#lastVotes.countVerdicts(node)
  }

  /** @param id the digest of an input, or the lease of a result or checkpoint */
  recordTransfer(
    campaign: Recorded,
    { peer, kind }: Pick<TransferSubject, 'peer' | 'kind'>,
    id: string,
    bytes: number,
  ): void {
    const { leases, nodes } = campaign.state
    const lease =
      kind === 'input'
        ? leases.ofNode(peer).find(({ task }) => campaign.inputs[task] === id)
        : leases.get(id as LeaseId)
    const owner = lease ?? nodes[peer]
    if (owner === undefined) return
    const now = this.#clock.now()
    const latest = getOrInsert(this.#transfers, owner, (): Partial<Record<TransferKind, LogEntry>> => ({}))
    const entry = latest[kind]
    const horizon = Math.max(now - MAX_TRANSFER_GAP, this.#log.droppedUntil)
    if (entry?.step.type === 'transfer' && (entry.until ?? 0) > horizon) {
      entry.step = { type: 'transfer', kind, bytes: entry.step.bytes + bytes }
      entry.until = Math.max(entry.at, now)
    } else
      latest[kind] = this.#add(
        campaign,
        { task: lease?.task ?? null, node: peer },
        { type: 'transfer', kind, bytes },
        now,
        now,
      )
  }

  /** Records that the referee computes a task from now until `run` settles. */
  recordRefereeRun<T>(campaign: Recorded, task: number, run: Promise<T>): Promise<T> {
    const entry = this.#add(campaign, { task, node: null }, { type: 'audit' }, this.#clock.now(), ONGOING)
    const end = (): void => this.#log.end(entry, this.#clock.now())
    run.then(end, end)
    return run
  }

  story({ id, submitted }: SubmittedCampaign, task: number): TaskStory {
    const entries = this.#log.select((entry) => (entry.task ?? task) === task && entry.campaign === id)
    return { events: buildStory(entries, this.#clock.now()), gap: this.#gapSince(submitted) }
  }

  timeline(campaigns: readonly SubmittedCampaign[], query: TimelineQuery): Timeline {
    const now = this.#clock.now()
    const ids = new Set(campaigns.map(({ id }) => id))
    const entries = this.#log.select(({ campaign, until }) => until !== null && ids.has(campaign))
    const submitted = campaigns.reduce((first, one) => Math.min(first, one.submitted), now)
    return { ...buildTimeline(entries, query, now), gap: this.#gapSince(submitted) }
  }

  #gapSince(submitted: Timestamp): HistoryGap | null {
    if (submitted <= this.#log.droppedUntil) return { cause: 'dropped', until: this.#log.droppedUntil }
    return submitted < this.#startedAt ? { cause: 'restarted', until: this.#startedAt } : null
  }

  /**
   * Only heartbeats report that a queued task has started, and a short task ends before the next one. So its start is taken to
   * be the moment at which another task left a slot, if that was since the last heartbeat.
   */
  #enterPhase(
    campaign: Recorded,
    observed: Observation & { kind: 'phase' },
    previous: LogEntry | undefined,
  ): LogEntry {
    const { step, at, lease } = observed
    const { nodes, present, leases } = campaign.state
    const { running, freed } = this.#slotsOf(campaign, observed)
    const wasRunning = previous !== undefined && running.delete(previous)
    // The coordinator assumes that a lease runs until a heartbeat contradicts it.
    if (wasRunning && step.type === 'queued' && leases.get(lease)?.progress === undefined)
      return Object.assign(previous, { step })
    const isAnswer = step.type === 'answered'
    const wasQueued = previous?.step.type === 'queued'
    const freedAt = isComputing(step) || (isAnswer && wasQueued) ? freed.shift() : undefined
    let start = at
    if (wasQueued && freedAt !== undefined) {
      const lastReport = at - heartbeatInterval(present.size, at - previous.at) - REPORT_DELAY
      start = Math.min(at, Math.max(freedAt, previous.at, lastReport))
    }
    if (previous) this.#log.end(previous, start)
    if (!isAnswer) {
      const entry = this.#add(campaign, observed, step, start, ONGOING)
      if (isComputing(step)) running.add(entry)
      return entry
    }
    if (wasQueued)
      this.#add(campaign, observed, { type: leases.get(lease)?.isAuditor ? 'audit' : 'computing' }, start, at)
    if (freed.push(at) + running.size > (nodes[observed.node]?.slots ?? 0)) freed.shift()
    return this.#add(campaign, observed, step, at, null)
  }

  #slotsOf({ state }: Recorded, { node }: Pick<LogEntry, 'node'>): Slots {
    const record = node && state.nodes[node]
    const create = (): Slots => ({ running: new Set(), freed: [] })
    return record ? getOrInsert(this.#slots, record, create) : create()
  }

  #add(
    { signed }: Recorded,
    { task, node }: Pick<LogEntry, 'task' | 'node'>,
    step: LogEntry['step'],
    at: Timestamp,
    until: Timestamp | null,
  ): LogEntry {
    return this.#log.add({ campaign: signed.id, task, node, step, at, until })
  }
}
