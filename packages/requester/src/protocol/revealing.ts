import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import {
  AskeeError,
  digestOf,
  errorText,
  getOrInsert,
  type LeaseId,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import { HOUR } from '@askee/core/units'
import type { Campaign, JournalAttachments } from '../campaigns/campaign.ts'
import type { RequesterContext } from '../context.ts'
import { activeTimeOf, allowanceOf, isInContact } from '../coordinator/liveness.ts'
import type { RevealedResult } from '../coordinator/state/events.ts'
import type { LeaseRecord } from '../coordinator/state/state.ts'
import { retryDelayOf } from '../init.ts'
import { OutputDownloads } from '../transfers/output-downloads.ts'
import { parseRevealResponse, type RevealResponse } from './reveal-response.ts'

/** Sends a reveal request to the worker and returns its response. */
type RequestReveal = (campaign: Campaign, node: NodeId, leases: readonly LeaseId[]) => Promise<Uint8Array>

/** The failures since a worker last delivered anything. */
interface Attempts {
  since: Milliseconds
  failures: number
}

const SPACE_POLL_PERIOD: Milliseconds = 2000

/** Requests reveals, and has large outputs downloaded in the background, so that small results do not wait for them. */
export class RevealCollector {
  readonly #ctx: RequesterContext
  readonly #ask: RequestReveal
  readonly #askAgain: (campaign: Campaign, lease: LeaseRecord) => void
  readonly #downloads: OutputDownloads
  readonly #downloadAttempts = new WeakMap<LeaseRecord, Attempts>()

  /** @param askAgain queues another reveal of a lease whose download has failed. The response shows what became of the result. */
  constructor(
    ctx: RequesterContext,
    ask: RequestReveal,
    askAgain = (campaign: Campaign, { node, id }: LeaseRecord): void =>
      void this.reveal(campaign, node, [id]),
  ) {
    this.#ctx = ctx
    this.#ask = ask
    this.#askAgain = askAgain
    this.#downloads = new OutputDownloads(ctx)
  }

  /** Collects a worker's results for these leases. Never rejects: unrevealed leases are reported as lost. */
  async reveal(campaign: Campaign, node: NodeId, batch: readonly LeaseId[]): Promise<void> {
    let left = batch
    let attempts = this.#noAttempts(campaign)
    while (left.length > 0 && !campaign.abort.signal.aborted) {
      if (this.#lacksSpace(campaign)) {
        await this.#waitForSpace(campaign, node)
        attempts = this.#noAttempts(campaign)
        continue
      }
      try {
        const round = parseRevealResponse(campaign, node, left, await this.#ask(campaign, node, left))
        this.#lose(campaign, node, round.lost)
        const { reveals, outputs } = round.inline
        if (reveals.length > 0) this.#feed(campaign, node, round, reveals, { outputs }).catch(() => undefined)
        for (const reveal of round.large) void this.#download(campaign, round, reveal)
        // A worker that reveals nothing would otherwise be asked forever.
        if (round.left.size === left.length)
          throw new AskeeError('compute/withheld', 'the worker revealed nothing')
        left = [...round.left]
        attempts = this.#noAttempts(campaign)
      } catch (error) {
        if (!(await this.#recover(campaign, node, left, error, attempts))) return
      }
    }
  }

  /** Downloads and journals a large output. Never rejects. */
  async #download(campaign: Campaign, round: RevealResponse, reveal: RevealedResult): Promise<void> {
    const lease = campaign.state.leases.get(reveal.lease) as LeaseRecord
    const { id, node } = lease
    const journal = (output: JournalAttachments) => this.#feed(campaign, node, round, [reveal], output)
    try {
      await this.#downloads.collect(campaign, lease, reveal.vote.output, journal, () =>
        this.#downloadAttempts.delete(lease),
      )
    } catch (error) {
      if (campaign.abort.signal.aborted || campaign.state.leases.get(id)?.stage !== 'asked') return
      this.#ctx.logger.info(
        { node, lease: id, error: errorText(error) },
        'the download of a result was interrupted',
      )
      const attempts = getOrInsert(this.#downloadAttempts, lease, () => this.#noAttempts(campaign))
      if (await this.#recover(campaign, node, [id], error, attempts)) this.#askAgain(campaign, lease)
      else this.#downloadAttempts.delete(lease)
    }
  }

  /** Handles a failure. Returns true after a pause if the caller should try again, and otherwise reports the leases as lost. */
  async #recover(
    campaign: Campaign,
    node: NodeId,
    leases: readonly LeaseId[],
    error: unknown,
    attempts: Attempts,
  ): Promise<boolean> {
    const { mesh, timers, init, loop, clock } = this.#ctx
    const code = refusalCodeOf(error)
    // This node is shutting down, which is not the worker's fault.
    if (code === 'mesh/stopped' || code === 'compute/stopped') return false
    if (code === 'compute/busy' || code === 'compute/journal' || isTransportError(code)) {
      // The pause precedes the decision, so that a stall of this node has been measured by then.
      await timers
        .sleep(retryDelayOf(init, attempts.failures++), campaign.abort.signal)
        .catch(() => undefined)
      const reconnection = campaign.reconnecting.wait(node)
      await reconnection
      // A full local disk is not the worker's fault.
      if (code === 'compute/journal') loop.post(campaign, { type: 'progressed', now: clock.now(), node })
      if (code === 'compute/journal' || (reconnection && mesh.isConnected(node)))
        attempts.since = this.#activeTime(campaign)
      if (this.#activeTime(campaign) - attempts.since < this.#retryPeriodOf(campaign, node)) return true
    }
    const reason = this.#reasonOf(campaign, node, code)
    this.#lose(
      campaign,
      node,
      leases.map((lease) => ({ lease, reason })),
    )
    return false
  }

  #noAttempts(campaign: Campaign): Attempts {
    return { since: this.#activeTime(campaign), failures: 0 }
  }

  #activeTime({ liveness }: Campaign): Milliseconds {
    return activeTimeOf(liveness, this.#ctx.clock.monotonic())
  }

  #lacksSpace({ signed, state, abort }: Campaign): boolean {
    return (
      !abort.signal.aborted &&
      state.phase === 'running' &&
      this.#ctx.outputs.shortage(signed.id) !== undefined
    )
  }

  /** Leaves the results with their worker until they can be stored, so that none is downloaded or computed in vain. */
  async #waitForSpace(campaign: Campaign, node: NodeId): Promise<void> {
    const stop = this.#suspendRevealTimeout(campaign, node)
    const { loop, clock, timers } = this.#ctx
    // A campaign with results to collect must not expire for lack of progress.
    const stopExtending = timers.every(HOUR, () =>
      loop.post(campaign, { type: 'downloaded', now: clock.now() }),
    )
    while (this.#lacksSpace(campaign))
      await timers.sleep(SPACE_POLL_PERIOD, campaign.abort.signal).catch(() => undefined)
    stopExtending()
    stop()
  }

  /** Keeps restarting the node's reveal timeout until the returned function is called. */
  #suspendRevealTimeout(campaign: Campaign, node: NodeId): () => void {
    const { loop, clock, timers } = this.#ctx
    const progress = (): void => loop.post(campaign, { type: 'progressed', now: clock.now(), node })
    const stop = timers.every(
      Math.max(1, Math.floor(campaign.state.config.policy.revealTimeout / 3)),
      progress,
    )
    progress()
    return stop
  }

  /** How long a worker's reveals are retried. */
  #retryPeriodOf(campaign: Campaign, node: NodeId): Milliseconds {
    const { revealTimeout } = campaign.state.config.policy
    const period = this.#isReachable(campaign, node) ? revealTimeout : this.#ctx.init.retryFor
    return period + (this.#ctx.mesh.isConnected(node) ? allowanceOf(campaign.liveness, node) : 0)
  }

  #reasonOf(campaign: Campaign, node: NodeId, code: string): string {
    if (code === 'compute/busy') return 'mesh/rate-limited'
    if (code === 'compute/no-lease') return 'unknown-to-worker'
    if (code.startsWith('compute/')) return 'withheld'
    if (!isTransportError(code)) return code
    if (!this.#isReachable(campaign, node)) return 'mesh/unreachable'
    return code === 'mesh/not-found' || code === 'mesh/too-large' ? 'output-missing' : 'withheld'
  }

  /** Whether the worker is reachable. A sleeping machine may appear connected for a while, but sends no heartbeats. */
  #isReachable({ liveness }: Campaign, node: NodeId): boolean {
    const { mesh, clock } = this.#ctx
    return mesh.isConnected(node) && isInContact(liveness, node, clock.monotonic())
  }

  #feed(
    campaign: Campaign,
    node: NodeId,
    { document: bytes }: RevealResponse,
    reveals: RevealedResult[],
    output: JournalAttachments,
  ): Promise<void> {
    const { loop, clock } = this.#ctx
    const document = digestOf(bytes)
    const attachments = { ...output, documents: [{ kind: 'receipts', bytes }] } as const
    return loop.feed(campaign, { type: 'revealed', now: clock.now(), node, document, reveals }, attachments)
  }

  #lose(campaign: Campaign, node: NodeId, lost: readonly { lease: LeaseId; reason: string }[]): void {
    if (lost.length === 0 || campaign.abort.signal.aborted) return
    const losses = lost.map(({ lease, reason }) => ({ lease, node, reason }))
    this.#ctx.loop.post(campaign, { type: 'lost', now: this.#ctx.clock.now(), losses })
  }
}

function isTransportError(code: string): boolean {
  return code.startsWith('mesh/') || code.startsWith('session/')
}
