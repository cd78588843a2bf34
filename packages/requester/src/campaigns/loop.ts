import { channel } from 'node:diagnostics_channel'
import { AskeeError, CooperativeYield, type Digest, type Milliseconds, type NodeId, toHex } from '@askee/core'
import type { DeferredSync } from '@askee/store'
import type { RequesterComponents } from '../components.ts'
import { applyCoordinatorEvent } from '../coordinator/machine.ts'
import { serializeStateRecords } from '../coordinator/records.ts'
import type { CoordinatorEffect, CoordinatorEvent, EventOf } from '../coordinator/state/events.ts'
import type { StateRecordKey } from '../coordinator/state/types.ts'
import type { History } from '../history/history.ts'
import { type Observation, observeStep } from '../history/observations.ts'
import type { Journal, JournalEntry } from '../journal/journal.ts'
import { reportLeasesToRouter } from '../volunteers/routing-feedback.ts'
import type { Campaign, JournalAttachments, PendingEvent } from './campaign.ts'
import { collectNodeFacts } from './node-facts.ts'
import { SharedSlots } from './shared-slots.ts'

type LoopComponent =
  'clock' | 'timers' | 'random' | 'logger' | 'trusted' | 'familiar' | 'stopped' | 'notices' | 'mayWorkAlone'

export interface CoordinatorLoopComponents extends Pick<RequesterComponents, LoopComponent> {
  /** The researcher's own machines. */
  readonly own?: { has(node: NodeId): boolean }
  /** The machines that the researcher has disowned, removed or blocked. */
  readonly disowned?: { has(node: NodeId): boolean }
  readonly history?: History
  readonly journal: Journal
  /** The write-ahead log of the journal's database, which is synced asynchronously. */
  readonly log: DeferredSync
}

export type EffectRunner = (
  campaign: Campaign,
  effects: readonly CoordinatorEffect[],
  changes: ReadonlySet<StateRecordKey>,
) => void

/** Diagnostics channel for coordinator steps. It has no subscribers in production. */
const steps = channel('askee:campaign')

const BATCH_PERIOD_PER_NODE: Milliseconds = 0.1
const MAX_BATCHED_NODES = 2000
/** A clock that is set back by less than this delays nothing noticeably. */
const CLOCK_TOLERANCE: Milliseconds = 2000
/** Delay before retrying a failed write or sync. */
const SYNC_RETRY_DELAY: Milliseconds = 1000
const ONE_OFF_EVENTS: ReadonlySet<CoordinatorEvent['type']> = new Set([
  ...(['departed', 'refused', 'revealed', 'checked', 'disputed', 'refereed'] as const),
  ...(['settled', 'slept', 'resumed'] as const),
])

/**
 * Feeds events to the coordinators of all campaigns. Events are collected briefly, then applied and journaled in one
 * transaction. Only when that transaction is on disk does the loop run the effects and acknowledge the events.
 */
export class CoordinatorLoop {
  readonly #components: CoordinatorLoopComponents
  readonly #period: Milliseconds
  readonly #carryOut: EffectRunner
  readonly #dirty = new Set<Campaign>()
  readonly #slots: SharedSlots
  #cancel: (() => void) | null = null
  /** Whether a disk sync is in progress. Events that arrive meanwhile form the next batch. */
  #isWriting = false
  #stopped = false
  /** Why the last write or sync failed, until one succeeds. */
  writeError: unknown

  /** @param period how long events are batched before a group commit */
  constructor(components: CoordinatorLoopComponents, period: Milliseconds, carryOut: EffectRunner) {
    this.#components = components
    this.#slots = new SharedSlots(components.clock)
    this.#period = period
    this.#carryOut = carryOut
  }

  /**
   * Queues an event for the campaign's coordinator, and resolves when its changes are on disk.
   * @throws AskeeError `compute/stopped`, `compute/journal`
   */
  feed(campaign: Campaign, event: CoordinatorEvent, attachments: JournalAttachments = {}): Promise<void> {
    if (this.#stopped) return Promise.reject(new AskeeError('compute/stopped', 'the requester has stopped'))
    const done = Promise.withResolvers<void>()
    campaign.pending.push({ event, attachments, done })
    this.touch(campaign)
    return done.promise
  }

  /** Like `feed`, without waiting for the write and ignoring its errors. */
  post(campaign: Campaign, event: CoordinatorEvent, attachments: JournalAttachments = {}): void {
    this.feed(campaign, event, attachments).catch(() => undefined)
  }

  /** Schedules a step in which the campaign can assign leases. */
  touch(campaign: Campaign): void {
    this.#dirty.add(campaign)
    if (!this.#isWriting) this.#flushIn(this.#batchPeriod())
  }

  stop(): void {
    this.#stopped = true
    this.#cancel?.()
    for (const campaign of this.#dirty) {
      for (const { done } of campaign.pending) {
        done.reject(new AskeeError('compute/stopped', 'the requester has stopped'))
        done.promise.catch(() => undefined)
      }
    }
    this.#dirty.clear()
  }

  #flush(): void {
    this.#cancel = null
    const { journal, log } = this.#components
    const turn = new CooperativeYield(this.#components)
    const stepped: Stepped[] = []
    for (const campaign of this.#dirty) {
      if (turn.isOver && stepped.length > 0) break
      this.#dirty.delete(campaign)
      stepped.push(this.#step(campaign, turn))
    }
    // Campaigns with events left queue behind those that were not stepped yet.
    for (const { campaign } of stepped) if (campaign.pending.length > 0) this.#dirty.add(campaign)
    const entries = stepped.map(({ entry }) => entry).filter(({ records }) => records.length > 0)
    try {
      if (entries.length > 0) log.late(() => journal.append(entries))
    } catch (cause) {
      this.#undo(stepped, cause)
      this.#scheduleNext(SYNC_RETRY_DELAY)
      return
    }
    if (entries.length === 0) this.#acknowledge(stepped)
    else void this.#syncAndAcknowledge(stepped)
  }

  /** Each commit costs about a millisecond of CPU, so the events of large pools are collected for longer. */
  #batchPeriod(): Milliseconds {
    const nodes = Math.min(...this.#dirty.values().map(({ state }) => state.present.size), MAX_BATCHED_NODES)
    return Math.max(this.#period, nodes * BATCH_PERIOD_PER_NODE)
  }

  #flushIn(delay: Milliseconds): void {
    if (this.#cancel !== null || this.#stopped) return
    this.#cancel = this.#components.timers.after(delay, () => this.#flush())
  }

  /** Schedules the next flush if events are pending. More events can join the batch during `delay`. */
  #scheduleNext(delay: Milliseconds = 0): void {
    if (this.#dirty.size > 0) this.#flushIn(delay)
  }

  /** Syncs a committed transaction to disk, then runs its effects. A failed sync is retried: the commit cannot be undone. */
  async #syncAndAcknowledge(stepped: readonly Stepped[]): Promise<void> {
    const { log, timers } = this.#components
    const hasBacklog = this.#dirty.size > 0
    this.#isWriting = true
    for (let isOnDisk = false; !isOnDisk;) {
      try {
        await log.synced()
        isOnDisk = true
        this.writeError = undefined
      } catch (error) {
        // The database is closed, or is about to close and sync.
        if (this.#stopped) break
        this.#logWriteError(error)
        await timers.sleep(SYNC_RETRY_DELAY)
      }
    }
    this.#isWriting = false
    this.#scheduleNext(hasBacklog ? 0 : this.#batchPeriod())
    this.#acknowledge(stepped)
  }

  #acknowledge(stepped: readonly Stepped[]): void {
    this.#scheduleNext()
    for (const { campaign, effects, changes, pending, observations } of stepped) {
      this.#components.history?.record(campaign, observations)
      for (const { done } of pending) done.resolve()
      this.#carryOut(campaign, effects, changes)
    }
  }

  #logWriteError(cause: unknown): void {
    const isRepeated = String(cause) === String(this.writeError)
    this.writeError = cause
    if (!isRepeated)
      this.#components.logger.error({ error: String(cause) }, 'the journal could not be written')
  }

  #step(campaign: Campaign, turn: CooperativeYield): Stepped {
    const pending: PendingEvent[] = []
    const effects: CoordinatorEffect[] = []
    const changes = new Set<StateRecordKey>()
    const observations: Observation[] = []
    const entry = {
      outputs: [] as Uint8Array[],
      files: [] as Digest[],
      documents: [] as JournalEntry['documents'][number][],
      judgements: [] as JournalEntry['judgements'][number][],
    }
    let violation: object | undefined
    const apply = (event: CoordinatorEvent, attachments: JournalAttachments): void => {
      const result = applyCoordinatorEvent(campaign.state, event)
      campaign.latest = Math.max(campaign.latest, event.now)
      steps.publish({ event, result })
      if (result.violation !== undefined) violation ??= { violation: result.violation, event: event.type }
      if (!result.changed) return
      observeStep(event, result, observations)
      for (const key of result.changes) changes.add(key)
      entry.outputs.push(...(attachments.outputs ?? []))
      entry.files.push(...(attachments.files ?? []))
      entry.documents.push(...(attachments.documents ?? []))
      for (const effect of result.effects) {
        effects.push(effect)
        if (effect.type === 'judged') entry.judgements.push(effect)
      }
    }
    for (const next of campaign.pending) {
      if (turn.isOver && pending.length > 0) break
      pending.push(next)
      apply(next.event, next.attachments)
    }
    campaign.pending = campaign.pending.slice(pending.length)
    const { state, pacer } = campaign
    const now = this.#components.clock.now()
    const { latest } = campaign
    if (latest > now + CLOCK_TOLERANCE) {
      campaign.latest = now
      apply({ type: 'clock-set-back', now, span: latest - now }, {})
    }
    if (state.phase === 'running' && pacer.shouldAssign(state, pending.length, now))
      apply(this.#assignEvent(campaign), {})
    if (violation !== undefined && !state.isHeld) {
      this.#components.logger.error(
        { campaign: campaign.signed.id, ...violation },
        'an invariant is violated, so the job is held',
      )
      apply({ type: 'scheduled', now, isHeld: true }, {})
    }
    this.#slots.record(campaign, effects)
    reportLeasesToRouter(campaign.routes, effects, this.#components.clock.now())
    // A record that several events changed is written once.
    const records = serializeStateRecords(campaign.state, changes)
    return {
      campaign,
      effects,
      changes,
      observations,
      entry: { campaign: campaign.signed.id, records, ...entry },
      pending,
      latest,
    }
  }

  #assignEvent(campaign: Campaign): EventOf<'assign'> {
    const { state, pacer } = campaign
    const { clock, random, stopped, notices, own, disowned } = this.#components
    const isFilled = (node: NodeId): boolean => this.#slots.isFilled(campaign, node)
    const route = campaign.routes.next()
    return {
      type: 'assign',
      now: clock.now(),
      entropy: toHex(random.bytes(16)),
      rebalances: pacer.shouldRebalance(state, clock.now()),
      ...collectNodeFacts(this.#components, campaign),
      ...(stopped && { stopped }),
      ...(notices && { notices }),
      ...(own && { own }),
      ...(disowned && { disowned }),
      route: { worthOf: (node, load) => (isFilled(node) ? 0 : route.worthOf(node, load)) },
      busy: { has: (node) => this.#slots.areClaimed(campaign) || isFilled(node) },
    }
  }

  /** After a failed write, reloads the state from the journal and runs no effects. Its events are rejected or retried. */
  #undo(stepped: readonly Stepped[], cause: unknown): void {
    this.#logWriteError(cause)
    for (const { campaign, pending, latest } of stepped) {
      campaign.latest = latest
      campaign.state = this.#components.journal.state(campaign.signed.id)
      const error = new AskeeError('compute/journal', 'the journal could not be written', {}, { cause })
      const { retried = [], rejected = [] } = Object.groupBy(pending, ({ event }) =>
        isOneOff(event) ? 'retried' : 'rejected',
      )
      for (const { done } of rejected) done.reject(error)
      if (retried.length === 0) continue
      campaign.pending = [...retried, ...campaign.pending]
      this.#dirty.add(campaign)
    }
  }
}

/** Whether nothing would repeat the event. Workers repeat their messages, and timers their checks. */
function isOneOff(event: CoordinatorEvent): boolean {
  if (event.type === 'lost') return event.losses.some(({ reason }) => reason !== 'frozen')
  return ONE_OFF_EVENTS.has(event.type)
}

interface Stepped {
  readonly campaign: Campaign
  readonly effects: readonly CoordinatorEffect[]
  readonly changes: ReadonlySet<StateRecordKey>
  readonly observations: readonly Observation[]
  readonly entry: JournalEntry
  readonly pending: readonly PendingEvent[]
  /** The campaign's latest time, before the step may have set it back. */
  readonly latest: number
}
