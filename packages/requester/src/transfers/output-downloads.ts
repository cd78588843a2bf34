import { Semaphore } from '@askee/compute-protocol/semaphore'
import {
  AskeeError,
  type BlockProgress,
  type Digest,
  errorCode,
  getOrInsert,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import type { Campaign, JournalAttachments } from '../campaigns/campaign.ts'
import type { RequesterContext } from '../context.ts'
import { activeTimeOf } from '../coordinator/liveness.ts'
import type { LeaseRecord } from '../coordinator/state/state.ts'
import { startOf } from '../coordinator/state/votes.ts'
import { BlockDownloadRacer } from './download-race.ts'

/**
 * How long an upload may take before its task gets a backup: `grace`, plus the time of the computation up to `maxComputing`, plus
 * the time that the received bytes would take at 128 kbit/s up to `maxEarned`. Each earlier backup of the task doubles it.
 */
const PATIENCE = { grace: 3 * MINUTE, maxComputing: HOUR, bytesPerMs: 16, maxEarned: 3 * HOUR }
/** A differing result of a decided task delays the end of its job, and earns less time. */
const MAX_EARNED_AFTER_DECISION: Milliseconds = 10 * MINUTE
/** With more uploads than this, the requester's own line may be the limit, and the expected rate is shared among them. */
const MAX_INDEPENDENT_UPLOADS = 8

/** The outputs that one node is to upload for one campaign. They travel one at a time, so that the first is complete early. */
interface Lane {
  readonly turn: Semaphore
  readonly uploads: Map<LeaseRecord, { readonly digest: Digest; readonly ended: AbortController }>
  /** The bytes received since the last review. */
  received: number
  readonly stopReviews: () => void
}

/** Downloads large outputs. A download has no time limit, but one that advances too slowly gives its task a backup. */
export class OutputDownloads {
  readonly #ctx: RequesterContext
  readonly #lanes = new Map<string, Lane>()
  /** When each lease's upload first began, and the time that it has earned since. */
  readonly #accounts = new WeakMap<LeaseRecord, { readonly since: Milliseconds; earned: Milliseconds }>()
  /** Races downloads of the same output, so that a slow worker cannot delay an output that another worker also has. */
  readonly #racer = new BlockDownloadRacer<LeaseRecord>()

  constructor(ctx: RequesterContext) {
    this.#ctx = ctx
  }

  /**
   * Stores a lease's output, and calls `journal` with it. Does nothing if that is already under way.
   * @param onData called whenever data arrives
   * @throws AskeeError `mesh/*`, `compute/journal`, or `compute/dropped` if the lease has ended
   */
  async collect(
    campaign: Campaign,
    lease: LeaseRecord,
    digest: Digest,
    journal: (attachments: JournalAttachments) => Promise<void>,
    onData: () => void,
  ): Promise<void> {
    const { mesh, outputs, transfers } = this.#ctx
    const { id, manifest } = campaign.signed
    const key = `${id}/${lease.node}`
    const lane = getOrInsert(this.#lanes, key, () => this.#createLane(campaign, lease.node))
    if (lane.uploads.has(lease)) return
    const ended = new AbortController()
    lane.uploads.set(lease, { digest, ended })
    this.#accountOf(campaign, lease)
    const subject = { peer: lease.node, direction: 'download', kind: 'result' } as const
    const onProgress = (progress: BlockProgress): void => {
      lane.received += progress.added
      if (progress.added > 0) onData()
      transfers.update(campaign, subject, lease.id, progress)
    }
    const options = { providers: [lease.node], maxBytes: manifest.resources.outputBytes, onProgress }
    const download = (signal: AbortSignal) =>
      outputs.download(mesh, id, lease.id, digest, { ...options, signal })
    const store = async (signal: AbortSignal): Promise<LeaseRecord> => {
      const isStored = await outputs.has(id, digest)
      const { attachments, release } = await (isStored
        ? download(signal)
        : lane.turn.use(1, () => download(signal), signal))
      await journal(attachments).finally(release)
      return lease
    }
    try {
      const signal = AbortSignal.any([campaign.abort.signal, ended.signal])
      let own: Promise<unknown> | undefined
      const winner = await this.#racer.first(`${id}/${digest}`, signal, (over) => (own = store(over)))
      if (winner !== lease) await own?.catch(() => store(signal))
    } catch (error) {
      // A full local disk is not the worker's delay. Other attempts may each end before the periodic review.
      if (errorCode(error) === 'compute/journal') this.#accounts.delete(lease)
      else if (!campaign.abort.signal.aborted) this.#review(campaign, lease.node, lane)
      throw error
    } finally {
      transfers.end(campaign, subject, lease.id)
      lane.uploads.delete(lease)
      if (lane.uploads.size === 0 && this.#lanes.delete(key)) lane.stopReviews()
      if (!isAwaited(campaign, lease)) await outputs.discardPartial(lease.id)
    }
  }

  #accountOf(
    { liveness }: Campaign,
    lease: LeaseRecord,
  ): { readonly since: Milliseconds; earned: Milliseconds } {
    return getOrInsert(this.#accounts, lease, () => ({
      since: activeTimeOf(liveness, this.#ctx.clock.monotonic()),
      earned: 0,
    }))
  }

  #createLane(campaign: Campaign, node: NodeId): Lane {
    const period = Math.max(1, Math.floor(campaign.state.config.policy.revealTimeout / 6))
    const stopReviews = this.#ctx.timers.every(period, () => this.#review(campaign, node, lane))
    const lane: Lane = { turn: new Semaphore(1), uploads: new Map(), received: 0, stopReviews }
    return lane
  }

  /** Restarts the node's reveal timeouts, reports its overdue uploads, and ends those that are no longer needed. */
  #review(campaign: Campaign, node: NodeId, lane: Lane): void {
    const { loop, clock } = this.#ctx
    const earned =
      (lane.received / PATIENCE.bytesPerMs) * Math.max(1, this.#lanes.size / MAX_INDEPENDENT_UPLOADS)
    lane.received = 0
    const overdue = [...lane.uploads].flatMap(([lease, { digest, ended }]) => {
      if (!isAwaited(campaign, lease)) ended.abort(new AskeeError('compute/dropped', 'the lease has ended'))
      const account = this.#accountOf(campaign, lease)
      const spent = activeTimeOf(campaign.liveness, clock.monotonic()) - account.since
      // A fast start does not pay for a later stall.
      account.earned = Math.min(PATIENCE.maxEarned, spent, account.earned + earned)
      const task = campaign.state.tasks[lease.task]
      if (task?.status === 'accepted' && task.outcome.vote.output === digest) {
        // The referee has stored the same output, which the next attempt finds.
        ended.abort(new AskeeError('compute/busy', 'the output is already stored'))
        return []
      }
      if (task?.status !== 'open')
        return spent > PATIENCE.grace + Math.min(MAX_EARNED_AFTER_DECISION, account.earned) ? [lease.id] : []
      const backups = task.leases.filter((id) => campaign.state.leases.get(id)?.isReplaced).length
      const computing = Math.min(PATIENCE.maxComputing, lease.committedAt - startOf(lease))
      return spent > (PATIENCE.grace + computing + account.earned) * 2 ** backups ? [lease.id] : []
    })
    loop.post(campaign, { type: 'progressed', now: clock.now(), node, overdue })
  }
}

function isAwaited({ state }: Campaign, { id }: LeaseRecord): boolean {
  const stage = state.leases.get(id)?.stage
  return stage === 'asked' || stage === 'committed'
}
