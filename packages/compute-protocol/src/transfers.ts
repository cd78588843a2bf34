import { type CampaignId, type Clock, getOrInsert, type Milliseconds, type NodeId } from '@askee/core'

export type TransferKind = 'program' | 'input' | 'shared-data' | 'result' | 'checkpoint'

/**
 * What keeps a transfer from going faster.
 * - `line`: the network between the two computers, including other traffic to which the transfer yields
 * - `consent`: the consent's bandwidth limit
 * - `paused`: the volunteer has paused, or its rules allow no work now
 * - `queued`: the sender serves other computers first
 * - `stalled`: nothing has been transferred lately, as in an outage
 */
export type TransferLimit = 'line' | 'consent' | 'paused' | 'queued' | 'stalled'

export interface TransferSubject {
  readonly campaign: CampaignId
  /** The other computer. For shared data and programs that a volunteer downloads, it is the requester. */
  readonly peer: NodeId
  /** The direction as seen from this computer. */
  readonly direction: 'upload' | 'download'
  readonly kind: TransferKind
}

export interface TransferStatus extends TransferSubject {
  readonly bytes: number
  /** The size of the data, or 0 while it is unknown. */
  readonly totalBytes: number
  readonly bytesPerSecond: number
  readonly limit: TransferLimit
}

export interface TransferUpdate {
  /** The bytes that were transferred since the last update. */
  readonly added: number
  /** The bytes that the receiver has. Default: the previous number plus `added`. */
  readonly bytes?: number
  readonly totalBytes: number
  readonly limit: TransferLimit
}

type PauseCheck = (
  subject: TransferSubject,
  state: { readonly totalBytes: number; readonly idleTime: Milliseconds },
) => boolean

interface Entry {
  readonly subject: TransferSubject
  readonly startedAt: Milliseconds
  updatedAt: Milliseconds
  bytes: number
  totalBytes: number
  limit: TransferLimit
  /** The transferred bytes, each weighted by how recent it is. */
  recentBytes: number
}

/** The time constant of the rate's moving average. */
const RATE_PERIOD: Milliseconds = 4000
const STALLED_AFTER: Milliseconds = 20_000
/** A sender does not learn that a receiver has given up, so a transfer without updates is dropped after this time. */
const EXPIRY: Milliseconds = 60_000

/** The unfinished transfers of a worker or a requester, for display. */
export class TransferTracker {
  readonly #clock: Clock
  /** Ordered by the time of the last update. */
  readonly #entries = new Map<string, Entry>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** @param id distinguishes concurrent transfers with the same subject */
  update(subject: TransferSubject, id: string, { added, bytes, totalBytes, limit }: TransferUpdate): void {
    const now = this.#clock.monotonic()
    const key = keyOf(subject, id)
    const entry = getOrInsert(this.#entries, key, () => {
      return { subject, startedAt: now, updatedAt: now, bytes: 0, totalBytes, limit, recentBytes: 0 }
    })
    entry.recentBytes = entry.recentBytes * decay(now - entry.updatedAt) + added
    Object.assign(entry, { updatedAt: now, bytes: bytes ?? entry.bytes + added, totalBytes, limit })
    this.#entries.delete(key)
    if (totalBytes === 0 || entry.bytes < totalBytes) this.#entries.set(key, entry)
    this.#prune(now)
  }

  end(subject: TransferSubject, id: string): void {
    this.#entries.delete(keyOf(subject, id))
  }

  /**
   * The unfinished transfers, oldest first.
   * @param isPaused whether a pause has stopped a transfer, which then gets no update that says so
   */
  list(isPaused: PauseCheck = () => false): TransferStatus[] {
    const now = this.#clock.monotonic()
    this.#prune(now)
    return [...this.#entries.values()]
      .sort((a, b) => a.startedAt - b.startedAt)
      .map(({ subject, startedAt, updatedAt, bytes, totalBytes, limit, recentBytes }) => {
        if (isPaused(subject, { totalBytes, idleTime: now - updatedAt }))
          return { ...subject, bytes, totalBytes, bytesPerSecond: 0, limit: 'paused' }
        const span = RATE_PERIOD * (1 - decay(Math.max(1000, now - startedAt)))
        const bytesPerSecond = Math.round((1000 * recentBytes * decay(now - updatedAt)) / span)
        const isStalled = now - updatedAt > STALLED_AFTER && limit !== 'paused'
        return { ...subject, bytes, totalBytes, bytesPerSecond, limit: isStalled ? 'stalled' : limit }
      })
  }

  #prune(now: Milliseconds): void {
    for (const [key, { updatedAt }] of this.#entries) {
      if (now - updatedAt < EXPIRY) return
      this.#entries.delete(key)
    }
  }
}

function decay(elapsed: Milliseconds): number {
  return Math.exp(-elapsed / RATE_PERIOD)
}

function keyOf({ campaign, peer, direction, kind }: TransferSubject, id: string): string {
  return `${campaign}/${peer}/${direction}/${kind}/${id}`
}
