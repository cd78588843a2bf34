import { BASELINE_MAX_OUTPUT_BYTES, MAX_REVEAL_OUTPUT_BYTES } from '@askee/compute-protocol/names'
import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { SLOWEST_BYTES_PER_MS } from '@askee/compute-protocol/task-limits'
import { AskeeError, digestOf, type LeaseId, type Milliseconds, type NodeId } from '@askee/core'
import { HOUR } from '@askee/core/units'
import type { Campaign, JournalAttachments } from './campaign.ts'
import type { RequesterContext } from './context.ts'
import type { RevealedResult } from './coordinator/events.ts'
import { allowanceOf, isInContact } from './coordinator/liveness.ts'
import { BlockDownloadRacer } from './download-race.ts'
import { retryDelayOf } from './init.ts'
import { parseRevealResponse, type RevealResponse } from './reveal-response.ts'

/** Sends a reveal request to the worker and returns its response. */
type RequestReveal = (campaign: Campaign, node: NodeId, leases: readonly LeaseId[]) => Promise<Uint8Array>

/** The leases whose large outputs were not fetched, and the error that stopped the downloads, or null. */
type Unfetched = { leases: LeaseId[]; error: unknown }

/** Maximum bytes of large outputs being downloaded at once, across all workers. */
const FETCH_BUDGET_BYTES = 64 * 1024 * 1024
/** Outputs above 16 MiB share this separate budget of bytes being downloaded. An output that exceeds it is downloaded alone. */
const HUGE_FETCH_BUDGET_BYTES = 256 * 1024 * 1024
const SPACE_POLL_PERIOD: Milliseconds = 2000

/**
 * Requests reveals and downloads the outputs. Each worker's large outputs are fetched and journaled one at a time,
 * within a byte budget that all workers share. The reveal timeout does not run during a download.
 */
export class RevealCollector {
  readonly #ctx: RequesterContext
  readonly #ask: RequestReveal
  readonly #budget = new Semaphore(FETCH_BUDGET_BYTES)
  readonly #hugeBudget = new Semaphore(HUGE_FETCH_BUDGET_BYTES)
  /** Races downloads of the same output, so that a slow worker cannot delay an output that another worker also has. */
  readonly #downloads = new BlockDownloadRacer()

  constructor(ctx: RequesterContext, ask: RequestReveal) {
    this.#ctx = ctx
    this.#ask = ask
  }

  /** Collects a worker's results for these leases. Never rejects: unrevealed leases are reported as lost. */
  async reveal(campaign: Campaign, node: NodeId, batch: readonly LeaseId[]): Promise<void> {
    const { mesh, clock, timers, init } = this.#ctx
    let left = batch
    // This node's own stalls do not count against the worker.
    const activeTime = (): Milliseconds => clock.monotonic() - campaign.liveness.suspended
    let since = activeTime()
    let failures = 0
    while (left.length > 0 && !campaign.abort.signal.aborted) {
      if (this.#lacksSpace(campaign)) {
        await this.#waitForSpace(campaign, node)
        since = activeTime()
        continue
      }
      try {
        const round = parseRevealResponse(campaign, node, left, await this.#ask(campaign, node, left))
        this.#lose(campaign, node, round.lost)
        const { reveals, outputs } = round.inline
        if (reveals.length > 0) this.#feed(campaign, node, round, reveals, { outputs }).catch(() => undefined)
        const missing = await this.#fetchAll(campaign, node, round)
        const before = left.length
        left = [...round.left, ...missing.leases]
        if (left.length < before) [since, failures] = [activeTime(), 0]
        else if (missing.error !== null) throw missing.error
        // A worker that reveals nothing would otherwise be asked forever.
        else if (before > 0) throw new AskeeError('compute/withheld', 'the worker revealed nothing')
      } catch (error) {
        const code = refusalCodeOf(error)
        // This node is shutting down, which is not the worker's fault.
        if (code === 'mesh/stopped' || code === 'compute/stopped') return
        const isTransient = code === 'compute/busy' || code === 'compute/journal' || isTransportError(code)
        if (isTransient) {
          // The pause precedes the decision, so that a stall of this node has been measured by then.
          await timers.sleep(retryDelayOf(init, failures++), campaign.abort.signal).catch(() => undefined)
          const reconnection = campaign.reconnecting.wait(node)
          await reconnection
          // A full local disk is not the worker's fault.
          if (code === 'compute/journal' || (reconnection && mesh.isConnected(node))) since = activeTime()
          if (activeTime() - since < this.#retryPeriodOf(campaign, node)) continue
        }
        const reason = this.#reasonOf(campaign, node, code)
        const lost = left.map((lease) => ({ lease, reason }))
        return this.#lose(campaign, node, lost)
      }
    }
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

  /** Downloads the large outputs of one response. */
  async #fetchAll(campaign: Campaign, node: NodeId, round: RevealResponse): Promise<Unfetched> {
    const missing: Unfetched = { leases: [], error: null }
    if (round.large.length === 0) return missing
    // While a download is running, none of this worker's reveals counts as withheld.
    const stop = this.#suspendRevealTimeout(campaign, node)
    let budget = MAX_REVEAL_OUTPUT_BYTES
    for (const reveal of round.large) {
      try {
        if (budget <= 0 || missing.error !== null || campaign.abort.signal.aborted)
          missing.leases.push(reveal.lease)
        else budget -= await this.#fetch(campaign, node, round, reveal)
      } catch (error) {
        missing.leases.push(reveal.lease)
        missing.error = error
      }
    }
    stop()
    return missing
  }

  /** Fetches and journals one output, and returns its size. */
  #fetch(campaign: Campaign, node: NodeId, round: RevealResponse, reveal: RevealedResult): Promise<number> {
    const { mesh, timers, outputs } = this.#ctx
    const maxBytes = campaign.signed.manifest.resources.outputBytes
    return this.#budget.use(Math.min(maxBytes, BASELINE_MAX_OUTPUT_BYTES), async () => {
      const done = Promise.withResolvers<void>()
      const admit = (bytes: number, signal: AbortSignal): Promise<void> =>
        new Promise((admitted, reject) => {
          if (bytes <= BASELINE_MAX_OUTPUT_BYTES) return admitted()
          const hold = (): Promise<void> => {
            admitted()
            return done.promise
          }
          this.#hugeBudget.use(bytes, hold, signal).catch(reject)
        })
      const late = new AbortController()
      const allowed = campaign.state.config.policy.revealTimeout + maxBytes / SLOWEST_BYTES_PER_MS
      const cancel = timers.after(allowed, () =>
        late.abort(new AskeeError('mesh/timeout', `the output did not arrive within ${allowed} ms`)),
      )
      try {
        const signal = AbortSignal.any([campaign.abort.signal, late.signal])
        const { output } = reveal.vote
        const bytes =
          (await outputs.read(campaign.signed.id, output)) ??
          (await this.#downloads.first(`${campaign.signed.id} ${output}`, signal, (over) =>
            mesh.getBlock(output, {
              providers: [node],
              maxBytes,
              signal: over,
              keep: false,
              admit: (bytes) => admit(bytes, over),
            }),
          ))
        if ((await outputs.sizeOf(campaign.signed.id, output)) === undefined)
          outputs.assertSpace(campaign.signed.id, bytes.byteLength)
        const stored = await outputs.keep(campaign.signed.id, bytes, output)
        // The download time does not count against later reveals.
        await this.#feed(campaign, node, round, [reveal], stored.attachments).finally(stored.release)
        return bytes.byteLength
      } finally {
        cancel()
        done.resolve()
      }
    })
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
