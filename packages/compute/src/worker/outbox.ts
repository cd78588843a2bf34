import {
  type CampaignId,
  type Clock,
  type Digest,
  decode,
  encode,
  errorCode,
  type LeaseId,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Timers,
  type Timestamp,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import { type Commitment, MAX_COMMITMENTS_PER_DOCUMENT, signCommitment } from '../protocol/documents.ts'
import { type commitmentMessageSchema, leasesToDropSchema } from '../protocol/messages.ts'
import { COMPUTE_PROTOCOL_IDS, MAX_BATCH_ENTRIES, MAX_MESSAGE_BYTES } from '../protocol/names.ts'

export interface OutboxComponents {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly clock: Clock
  readonly timers: Timers
}

export interface OutboxInit {
  readonly commitPeriod: Milliseconds
  readonly retryDelay: Milliseconds
  readonly requestTimeout: Milliseconds
}

/** Maximum backoff, as a multiple of the retry delay. */
const MAX_BACKOFF = 32

/**
 * Interval between batches while more tasks are in progress. Larger batches save messages, signatures and transactions,
 * and the delay is harmless while the worker has other leases to run.
 */
const BUSY_PERIOD: Milliseconds = 50

/** The recipient of an outbox, and the conditions for sending to it. */
export interface OutboxTarget {
  readonly requester: NodeId
  readonly campaign: CampaignId
  /** Whether the requester accepts commitments that third parties can verify (feature `provable-commitments`). */
  readonly acceptsProvable: () => boolean
  /** Whether more of the requester's tasks are waiting or under way here. */
  readonly hasMore: () => boolean
  /** Resolves when the bandwidth limit allows sending `bytes`. */
  readonly pace: (bytes: number) => Promise<void>
}

/** Approximate upper bounds on the size of a batch and of each notice, including the response. */
const BATCH_BYTES = 512
const NOTICE_BYTES = 160

export type OutboxNotice = (
  | {
      readonly type: 'commitment'
      readonly lease: LeaseId
      readonly input: Digest
      readonly hash: Digest
      /**
       * The campaign's deadline. Null if the result may depend on another node's checkpoint, because such a result must not be
       * usable as evidence against this node.
       */
      readonly deadline: Timestamp | null
    }
  | { readonly type: 'failure'; readonly lease: LeaseId; readonly code: string }
) & {
  /** When the lease ends and the notice becomes obsolete. */
  readonly until: Timestamp
}

/**
 * Commitments and failure reports for one campaign's requester. They are sent in batches, with exponential backoff,
 * until they are acknowledged or cancelled or their lease ends.
 */
export class Outbox {
  readonly #components: OutboxComponents
  readonly #init: OutboxInit
  readonly #requester: NodeId
  readonly #campaign: CampaignId
  readonly #hasMore: OutboxTarget['hasMore']
  readonly #pace: OutboxTarget['pace']
  readonly #acceptsProvable: OutboxTarget['acceptsProvable']
  readonly #onDrop: (leases: readonly LeaseId[]) => void
  readonly #signal: AbortSignal
  #queue: OutboxNotice[] = []
  /** Leases whose queued or in-flight commitments were cancelled. */
  readonly #cancelled = new Set<LeaseId>()
  #running = false
  /** Number of consecutive failed attempts. */
  #tries = 0

  constructor(
    components: OutboxComponents,
    init: OutboxInit,
    target: OutboxTarget,
    onDrop: (leases: readonly LeaseId[]) => void,
    signal: AbortSignal,
  ) {
    this.#components = components
    this.#init = init
    this.#requester = target.requester
    this.#campaign = target.campaign
    this.#hasMore = target.hasMore
    this.#pace = target.pace
    this.#acceptsProvable = target.acceptsProvable
    this.#onDrop = onDrop
    this.#signal = signal
  }

  /** Whether no notice is queued or in flight. */
  get idle(): boolean {
    return !this.#running
  }

  push(notice: OutboxNotice): void {
    this.#queue.push(notice)
    if (this.#running) return
    this.#running = true
    void this.#drain()
  }

  /** Cancels the commitment of a lease that is no longer held. */
  cancel(lease: LeaseId): void {
    // Applied when the next batch is built, because most leases end long after their commitment was sent.
    if (this.#running) this.#cancelled.add(lease)
  }

  async #drain(): Promise<void> {
    try {
      while (this.#queue.length > 0 && !this.#signal.aborted) {
        const { commitPeriod } = this.#init
        const period = this.#hasMore() ? Math.max(BUSY_PERIOD, commitPeriod) : commitPeriod
        await this.#components.timers.sleep(period, this.#signal)
        const maxCount = this.#acceptsProvable() ? MAX_COMMITMENTS_PER_DOCUMENT : MAX_BATCH_ENTRIES
        const count = Math.min(this.#queue.length, maxCount)
        await this.#pace(BATCH_BYTES + count * NOTICE_BYTES)
        const batch = this.#current(this.#queue.splice(0, count))
        if (this.#queue.length === 0) this.#cancelled.clear()
        if (batch.length === 0) continue
        if (await this.#deliver(batch)) {
          this.#tries = 0
          continue
        }
        // Notices that expired or were cancelled meanwhile are not resent.
        this.#queue.unshift(...this.#current(batch))
        const wait = Math.min(MAX_BACKOFF, 2 ** this.#tries++)
        await this.#components.timers.sleep(this.#init.retryDelay * wait, this.#signal)
      }
    } catch (error) {
      if (!this.#signal.aborted) throw error
    } finally {
      this.#running = false
      this.#cancelled.clear()
    }
  }

  /** Filters out expired and cancelled notices, and drops the leases of the expired ones. */
  #current(batch: readonly OutboxNotice[]): OutboxNotice[] {
    const now = this.#components.clock.now()
    const over = batch.filter(({ until }) => now >= until)
    if (over.length > 0) this.#onDrop(over.map(({ lease }) => lease))
    return batch.filter(
      ({ type, lease, until }) => now < until && (type === 'failure' || !this.#cancelled.has(lease)),
    )
  }

  #commitmentTo(notices: readonly (OutboxNotice & { type: 'commitment' })[]): Commitment {
    const campaign = this.#campaign
    const deadline = notices.some((notice) => notice.deadline === null)
      ? null
      : (notices[0]?.deadline ?? null)
    // A batch built before the requester's features were known may be too large for version 2.
    if (deadline === null || !this.#acceptsProvable() || notices.length > MAX_COMMITMENTS_PER_DOCUMENT) {
      return { v: 1, campaign, commitments: notices.map(({ lease, hash }) => ({ lease, hash })) }
    }
    const commitments = notices.map(({ lease, input, hash }) => ({ lease, input, hash }))
    return { v: 2, campaign, deadline, commitments }
  }

  /** Sends a batch of notices to the requester. Returns false if it must be retried. */
  async #deliver(batch: readonly OutboxNotice[]): Promise<boolean> {
    const { mesh, identity } = this.#components
    const commitments = batch.filter((notice) => notice.type === 'commitment')
    const failed = batch
      .filter((notice) => notice.type === 'failure')
      .map(({ lease, code }) => ({ lease, code }))
    const campaign = this.#campaign
    const document =
      commitments.length === 0 ? null : signCommitment(identity, this.#commitmentTo(commitments))
    const body = { v: 1, campaign, document, failed } satisfies ReturnType<
      typeof commitmentMessageSchema.parse
    >
    try {
      const answer = await mesh.request(this.#requester, COMPUTE_PROTOCOL_IDS.commit, encode(body), {
        repeatable: true,
        signal: this.#signal,
        timeout: this.#init.requestTimeout,
      })
      this.#onDrop(decode(answer, leasesToDropSchema, MAX_MESSAGE_BYTES).drop)
      return true
    } catch (error) {
      if (errorCode(error) !== 'mesh/refused') return false
      const { code } = (error as { details: { code?: unknown } }).details
      if (code === 'compute/journal' || code === 'compute/stopped') return false
      // A retry cannot succeed: the requester does not know the campaign or this node.
      this.#onDrop(batch.map(({ lease }) => lease))
      return true
    }
  }
}
