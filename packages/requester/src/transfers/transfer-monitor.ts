import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import {
  type TransferKind,
  type TransferStatus,
  type TransferSubject,
  TransferTracker,
  type TransferUpdate,
} from '@askee/compute-protocol/transfers'
import {
  type BlockProgress,
  type CampaignId,
  type Clock,
  type Digest,
  getOrInsert,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import { DAY, MINUTE, SECOND } from '@askee/core/units'
import type { Campaign } from '../campaigns/campaign.ts'
import type { CoordinatorLoop } from '../campaigns/loop.ts'
import { extendLease } from '../coordinator/liveness.ts'
import { startOf } from '../coordinator/state/votes.ts'
import type { History } from '../history/history.ts'

/** A node's leases are extended at most this often. */
const EXTENSION_PERIOD: Milliseconds = SECOND
/** A longer gap between two pieces is no part of a download. */
const MAX_GAP: Milliseconds = MINUTE
/** A paused volunteer may still finish its tasks, so its transfer counts as paused only after this time without a piece. */
const PAUSED_AFTER: Milliseconds = 2 * SECOND
/** Interval at which the coordinator is notified of a transfer. */
const NOTICE_PERIOD: Milliseconds = 30 * SECOND
/** A node can feign a transfer, so an older lease gains nothing by one. The largest shared data takes 38 hours at 1 Mbit/s. */
const MAX_LEASE_AGE: Milliseconds = 2 * DAY

type Subject = Omit<TransferSubject, 'campaign'>

/** Follows a requester's transfers for display, and keeps their time from counting against the volunteers. */
export class TransferMonitor {
  readonly #clock: Clock
  readonly #loop: CoordinatorLoop
  readonly #history: History | undefined
  readonly #tracker: TransferTracker
  readonly #nodes = new WeakMap<
    Campaign,
    Map<NodeId, { extendedAt: Milliseconds; notifiedAt: Milliseconds }>
  >()

  constructor(clock: Clock, loop: CoordinatorLoop, history?: History) {
    this.#history = history
    this.#clock = clock
    this.#loop = loop
    this.#tracker = new TransferTracker(clock)
  }

  /** The unfinished transfers of running campaigns. */
  list(find: (id: CampaignId) => Campaign | undefined): TransferStatus[] {
    const isPaused = ({ campaign, peer }: TransferSubject): boolean =>
      find(campaign)?.state.nodes[peer]?.paused === true
    const isActive = ({ campaign: id, peer }: TransferSubject): boolean => {
      const campaign = find(id)
      if (campaign?.state.phase !== 'running') return false
      const node = campaign.state.nodes[peer]
      if (node?.unconsented || node?.isExpelled) return false
      // A volunteer that has given up its tasks no longer downloads their data.
      const hasGivenUp = campaign.problems.has(peer) || (node?.present === false && !node.paused)
      return !hasGivenUp || campaign.state.leases.ofNode(peer).length > 0
    }
    return this.#tracker
      .list((subject, { idleTime }) => idleTime > PAUSED_AFTER && isPaused(subject))
      .filter(isActive)
  }

  update(campaign: Campaign, subject: Subject, id: string, update: TransferUpdate): void {
    this.#tracker.update({ ...subject, campaign: campaign.signed.id }, id, update)
    if (update.added > 0) this.#history?.recordTransfer(campaign, subject, id, update.added)
    const isActive =
      update.added > 0
        ? update.added < update.totalBytes
        : update.limit === 'queued' && subject.direction === 'upload'
    if (isActive) this.recordActivity(campaign, subject)
  }

  end(campaign: Campaign, subject: Subject, id: string): void {
    this.#tracker.end({ ...subject, campaign: campaign.signed.id }, id)
  }

  /** Records a piece that was sent to a volunteer. A campaign's program and its shared data are each identified by their kind. */
  onServing(
    campaign: Campaign,
    peer: NodeId,
    kind: TransferKind,
    digest: Digest,
    progress: BlockProgress,
  ): void {
    const { added, limit } = progress
    const image = kind === 'shared-data' ? sharedImageOf(campaign.signed.manifest) : undefined
    if (digest === image?.digest) return
    const id = image || kind === 'program' ? kind : digest
    this.update(
      campaign,
      { peer, direction: 'upload', kind },
      id,
      image ? { added, limit, totalBytes: image.bytes } : progress,
    )
  }

  /** Records that a volunteer transfers data, possibly with another volunteer. Leases that wait for data lose no time. */
  recordActivity(campaign: Campaign, { peer, direction }: Subject): void {
    const now = this.#clock.monotonic()
    const nodes = getOrInsert(this.#nodes, campaign, () => new Map())
    const node = getOrInsert(nodes, peer, () => ({ extendedAt: now, notifiedAt: Number.NEGATIVE_INFINITY }))
    const leases = () =>
      campaign.state.leases
        .ofNode(peer)
        .filter((lease) => this.#clock.now() - (lease.committedAt || startOf(lease)) < MAX_LEASE_AGE)
    if (now - node.notifiedAt >= NOTICE_PERIOD) {
      node.notifiedAt = now
      if (leases().length > 0)
        this.#loop.post(campaign, { type: 'downloaded', now: this.#clock.now(), node: peer })
    }
    const elapsed = now - node.extendedAt
    if (direction === 'download' || elapsed < EXTENSION_PERIOD) return
    node.extendedAt = now
    if (elapsed > MAX_GAP) return
    for (const { id, progress } of leases())
      if (progress === undefined) extendLease(campaign.liveness, id, elapsed)
  }
}
