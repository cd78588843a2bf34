import type { Clock } from './ports/clock.ts'
import type { Mesh, SignedRecord } from './ports/mesh.ts'

export interface RecordPublicationOptions {
  /** Number of nodes that must acknowledge the record. */
  readonly quorum: number
  readonly signal?: AbortSignal
  /** Whether the record that is already in the DHT is good enough, so that nothing is published. Default: always publish. */
  readonly suffices?: (current: SignedRecord) => boolean
}

type RecordMesh = Pick<Mesh, 'self' | 'getRecord' | 'putRecord'>
type RecordDraft = Omit<SignedRecord, 'owner' | 'sequence'>

/**
 * Publishes this node's DHT records. Each new version gets a higher sequence number than the version that is in the DHT. The
 * clock alone cannot supply that number: a version written while the clock was ahead would hide all later versions.
 */
export class RecordPublisher {
  readonly #mesh: RecordMesh
  readonly #clock: Clock
  /** The most recent write of each record. Writes are serialized, because concurrent ones would get the same sequence number. */
  readonly #queues = new Map<string, Promise<void>>()

  constructor(components: { readonly mesh: RecordMesh; readonly clock: Clock }) {
    this.#mesh = components.mesh
    this.#clock = components.clock
  }

  /**
   * Publishes the next version of a record. If the current version cannot be read, the new one is still published, with a
   * sequence number taken from the clock. The read error is then thrown, so that the caller retries.
   * @throws any error of the mesh
   */
  async putNext(draft: RecordDraft, options: RecordPublicationOptions): Promise<void> {
    const queueKey = `${draft.namespace}/${draft.name}`
    const turn = (this.#queues.get(queueKey) ?? Promise.resolve()).then(() => this.#put(draft, options))
    const over = turn.catch(() => undefined)
    this.#queues.set(queueKey, over)
    try {
      await turn
    } finally {
      if (this.#queues.get(queueKey) === over) this.#queues.delete(queueKey)
    }
  }

  async #put(draft: RecordDraft, { quorum, signal, suffices }: RecordPublicationOptions): Promise<void> {
    const key = { namespace: draft.namespace, owner: this.#mesh.self, name: draft.name }
    const within = signal === undefined ? {} : { signal }
    const [lookup] = await Promise.allSettled([this.#mesh.getRecord(key, within)])
    signal?.throwIfAborted()
    const current = lookup.status === 'fulfilled' ? lookup.value : undefined
    if (current !== undefined && suffices?.(current)) return
    const sequence = Math.max(this.#clock.now(), (current?.sequence ?? -1) + 1)
    await this.#mesh.putRecord({ ...draft, sequence }, { quorum, ...within })
    if (lookup.status === 'rejected') throw lookup.reason
  }
}
