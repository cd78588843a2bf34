import { AdaptiveTimeout } from '@askee/compute-protocol/adaptive-timeout'
import {
  type Commitment,
  MAX_COMMITMENTS_PER_DOCUMENT,
  signCommitment,
} from '@askee/compute-protocol/documents'
import { baseManifestOf } from '@askee/compute-protocol/manifest'
import { type CommitmentMessage, leasesToDropSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, MAX_MESSAGE_BYTES } from '@askee/compute-protocol/names'
import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import {
  type CampaignId,
  type Digest,
  decode,
  encode,
  errorCode,
  getOrInsert,
  type LeaseId,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import type { CheckpointExchange } from '../checkpoints/checkpoint-exchange.ts'
import type { WorkerContext } from '../context.ts'
import type { WorkerEffect } from '../leases/events.ts'
import type { WorkerLease } from '../leases/state.ts'
import { BUSY_COMMIT_PERIOD } from '../timing.ts'

/** Maximum backoff, as a multiple of the retry delay. */
const MAX_BACKOFF = 32

/** Refusals that a retry cannot change. Any other, such as that of a stale session after a sleep, must not cost a result. */
const FINAL_REFUSALS = /^(?:compute\/(?:not-registered|unknown-campaign|campaign)$|codec\/|signature\/)/

type Context = WorkerContext & { readonly exchange: Pick<CheckpointExchange, 'reportLate'> }
type OutboxTarget = Pick<WorkerLease, 'requester' | 'campaign' | 'consent'>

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
  readonly #context: Context
  readonly target: OutboxTarget
  readonly #signal: AbortSignal
  readonly #timeout: AdaptiveTimeout
  #queue: OutboxNotice[] = []
  /** Leases whose queued or in-flight commitments were cancelled. */
  readonly #cancelled = new Set<LeaseId>()
  #running = false
  /** Number of consecutive failed attempts. */
  #tries = 0
  #endBackoff = (): void => {}

  constructor(context: Context, target: OutboxTarget) {
    this.#context = context
    this.target = target
    this.#signal = context.stopping()
    this.#timeout = new AdaptiveTimeout(context.clock, context.init.requestTimeout)
  }

  /** Retries a failed delivery now. */
  hurry(): void {
    this.#tries = 0
    this.#endBackoff()
  }

  /** Whether no notice is queued or in flight. */
  get idle(): boolean {
    return !this.#running
  }

  push(notice: OutboxNotice): void {
    // A result returns when its suspended consent is resumed.
    if (notice.type === 'commitment') this.#cancelled.delete(notice.lease)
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
    const { timers, bandwidth, leases, init } = this.#context
    const { requester, consent } = this.target
    const signal = this.#signal
    try {
      while (this.#queue.length > 0 && !signal.aborted) {
        const isBusy = leases.hasUncommitted(requester)
        await timers.sleep(
          isBusy ? Math.max(BUSY_COMMIT_PERIOD, init.commitPeriod) : init.commitPeriod,
          signal,
        )
        const count = Math.min(this.#queue.length, MAX_COMMITMENTS_PER_DOCUMENT)
        await bandwidth.take(consent, BATCH_BYTES + count * NOTICE_BYTES, 'message', { signal })
        const batch = this.#current(this.#queue.splice(0, count))
        if (this.#queue.length === 0) this.#cancelled.clear()
        if (batch.length === 0) continue
        if (await this.#deliver(batch)) {
          this.#tries = 0
          continue
        }
        // Notices that expired or were cancelled meanwhile are not resent.
        this.#queue.unshift(...this.#current(batch))
        const hurried = new Promise<void>((resolve) => {
          this.#endBackoff = resolve
        })
        await Promise.race([
          hurried,
          timers.sleep(init.retryDelay * Math.min(MAX_BACKOFF, 2 ** this.#tries++), signal),
        ])
      }
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      this.#running = false
      this.#cancelled.clear()
    }
  }

  /** Filters out expired, cancelled and repeated notices, and drops the leases of the expired ones. */
  #current(batch: readonly OutboxNotice[]): OutboxNotice[] {
    const now = this.#context.clock.now()
    const expired = batch.filter(({ until }) => now >= until).map(({ lease }) => lease)
    this.#context.leases.drop(this.target.requester, expired)
    return [...new Map(batch.map((notice) => [notice.lease, notice])).values()].filter(
      ({ type, lease, until }) => now < until && (type === 'failure' || !this.#cancelled.has(lease)),
    )
  }

  #commitmentTo(notices: readonly (OutboxNotice & { type: 'commitment' })[]): Commitment {
    const { campaign } = this.target
    const deadline = notices.every((notice) => notice.deadline !== null) ? notices[0]?.deadline : null
    if (deadline == null) {
      return { v: 1, campaign, commitments: notices.map(({ lease, hash }) => ({ lease, hash })) }
    }
    const commitments = notices.map(({ lease, input, hash }) => ({ lease, input, hash }))
    return { v: 2, campaign, deadline, commitments }
  }

  /** Sends a batch of notices to the requester. Returns false if it must be retried. */
  async #deliver(batch: readonly OutboxNotice[]): Promise<boolean> {
    const { mesh, identity, leases, exchange } = this.#context
    const { requester, campaign } = this.target
    const commitments = batch.filter((notice) => notice.type === 'commitment')
    const failed = batch
      .filter((notice) => notice.type === 'failure')
      .map(({ lease, code }) => ({ lease, code }))
    const document =
      commitments.length === 0 ? null : signCommitment(identity, this.#commitmentTo(commitments))
    const body: CommitmentMessage = { v: 1, campaign, document, failed }
    const options = { repeatable: true, signal: this.#signal }
    try {
      for (const { lease } of commitments) await exchange.reportLate(lease)
      const response = await this.#timeout.run((timeout) =>
        mesh.request(requester, COMPUTE_PROTOCOL_IDS.commit, encode(body), { ...options, timeout }),
      )
      leases.drop(requester, decode(response, leasesToDropSchema, MAX_MESSAGE_BYTES).drop)
    } catch (error) {
      if (errorCode(error) !== 'mesh/refused' || !FINAL_REFUSALS.test(refusalCodeOf(error))) return false
      const ids = batch.map(({ lease }) => lease)
      leases.drop(requester, ids)
    }
    return true
  }
}

/** One outbox for each campaign and consent with notices to send. */
export class OutboxRegistry {
  readonly #context: Context
  readonly #outboxes = new Map<string, Outbox>()

  constructor(context: Context) {
    this.#context = context
  }

  of({ campaign, requester, consent }: OutboxTarget): Outbox {
    const key = `${campaign}/${consent}`
    return getOrInsert(this.#outboxes, key, () => new Outbox(this.#context, { campaign, requester, consent }))
  }

  commit({ lease, until, ...target }: WorkerEffect & { type: 'commit' }): void {
    const data = this.#context.leaseData.get(lease)
    if (!data?.result) return
    const { input, result, signed } = data
    const { manifest } = baseManifestOf(signed)
    const deadline = result.isResumed ? null : manifest.deadline
    this.of(target).push({ type: 'commitment', lease, input, hash: result.commitment, deadline, until })
  }

  cancel(campaign: CampaignId, consent: string, lease: LeaseId): void {
    this.#outboxes.get(`${campaign}/${consent}`)?.cancel(lease)
  }

  /** Retries the failed deliveries to a requester that has reconnected. */
  hurry(requester: NodeId): void {
    for (const outbox of this.#outboxes.values()) if (outbox.target.requester === requester) outbox.hurry()
  }

  /** Removes the idle outboxes of campaigns that have no leases left. */
  prune(active: ReadonlySet<CampaignId>): void {
    for (const [key, { idle, target }] of this.#outboxes) {
      if (idle && !active.has(target.campaign)) this.#outboxes.delete(key)
    }
  }

  clear(): void {
    this.#outboxes.clear()
  }
}
