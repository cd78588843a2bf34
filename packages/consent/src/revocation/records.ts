import {
  type Clock,
  type Mesh,
  type Milliseconds,
  type NodeId,
  RecordPublisher,
  type SignedRecord,
  type Timestamp,
  utf8,
} from '@askee/core'
import { verifyCertificate } from './certificate.ts'
import { decodeLatin1 } from './topic.ts'

const REVOCATION_NAMESPACE = 'consent-revocation'
const STATUS_NAMESPACE = 'consent-status'
/** How many nodes must store a DHT record before it counts as published. */
const QUORUM = 1
/** Name of the DHT record that revokes all of an owner's tokens. Other records are named by token id. */
export const EPOCH_REVOCATION_RECORD_NAME = 'all'
/** A status list record is valid for a day, and is republished before it expires. */
const LIST_RECORD_MS: Milliseconds = 24 * 3_600_000
const RERECORD_LIST_MS: Milliseconds = LIST_RECORD_MS / 2

const NO_LIST = { text: '', at: Number.NEGATIVE_INFINITY }

/** Writes and reads the DHT records of revocations and status lists. */
export class RevocationDhtRecords {
  readonly #mesh: Mesh
  readonly #clock: Clock
  readonly #own: RecordPublisher
  /** The last published status list. Its time is monotonic, so that setting the wall clock back does not delay republishing. */
  #list = NO_LIST

  constructor({ mesh, clock }: { readonly mesh: Mesh; readonly clock: Clock }) {
    this.#mesh = mesh
    this.#clock = clock
    this.#own = new RecordPublisher({ mesh, clock })
  }

  /**
   * Returns the unverified certificates in the DHT that revoke this token, or all tokens of its node.
   * @throws the mesh's error if a read failed and nothing was found
   */
  async find(token: string, subject: NodeId, signal: AbortSignal): Promise<readonly string[]> {
    const names = [token, EPOCH_REVOCATION_RECORD_NAME]
    const reads = await Promise.allSettled(names.map((name) => this.read(name, subject, signal)))
    const failed = reads.find((read) => read.status === 'rejected')
    const found = reads.flatMap((read) => (read.status === 'fulfilled' ? read.value : []))
    if (failed !== undefined && found.length === 0) throw failed.reason
    return found
  }

  async read(name: string, owner: NodeId, signal: AbortSignal): Promise<readonly string[]> {
    const record = await this.#mesh.getRecord({ namespace: REVOCATION_NAMESPACE, owner, name }, { signal })
    return record === undefined ? [] : [decodeLatin1(record.value)]
  }

  async readList(owner: NodeId, signal: AbortSignal): Promise<string | undefined> {
    const record = await this.#mesh.getRecord(
      { namespace: STATUS_NAMESPACE, owner, name: 'list' },
      { signal },
    )
    return record === undefined ? undefined : decodeLatin1(record.value)
  }

  /**
   * Publishes a revocation certificate in one DHT record for each of `tokens`, because a verifier knows only one token of a
   * renewal chain. If `tokens` is empty, the certificate goes into the record `EPOCH_REVOCATION_RECORD_NAME`.
   * @throws the first error, after all records were tried
   */
  async put(
    certificate: string,
    tokens: readonly string[],
    expires: Timestamp,
    signal: AbortSignal,
  ): Promise<void> {
    const value = utf8(certificate)
    const errors: unknown[] = []
    // A delayed certificate must not replace one with a higher epoch.
    const more = tokens.length === 0 ? { suffices: hasHigherEpochThan(certificate) } : {}
    for (const name of tokens.length === 0 ? [EPOCH_REVOCATION_RECORD_NAME] : tokens) {
      const draft = { namespace: REVOCATION_NAMESPACE, name, value, expires }
      await this.#own
        .putNext(draft, { quorum: QUORUM, signal, ...more })
        .catch((error: unknown) => errors.push(error))
    }
    if (errors.length > 0) throw errors[0]
  }

  /** Whether it is time to publish the status list again, even if it has not changed, so that its DHT record does not expire. */
  isListDue(): boolean {
    return this.#clock.monotonic() - this.#list.at >= RERECORD_LIST_MS
  }

  /** Publishes the status list, unless the same one was published recently. The mesh keeps it available until it expires. */
  async putList(text: string, signal: AbortSignal): Promise<void> {
    if (text === this.#list.text && !this.isListDue()) return
    this.#list = { text, at: this.#clock.monotonic() }
    const expires = this.#clock.now() + LIST_RECORD_MS
    try {
      const draft = { namespace: STATUS_NAMESPACE, name: 'list', value: utf8(text), expires }
      await this.#own.putNext(draft, { quorum: QUORUM, signal })
    } catch (error) {
      // The next round tries again.
      this.#list = NO_LIST
      throw error
    }
  }
}

/** Returns a predicate for whether a DHT record holds a valid certificate with a higher epoch than `certificate`. */
function hasHigherEpochThan(certificate: string): (stored: SignedRecord) => boolean {
  return ({ value }) => {
    try {
      const stored = verifyCertificate(decodeLatin1(value))
      const own = verifyCertificate(certificate)
      if (stored.minEpoch === null || own.minEpoch === null) return false
      return stored.issuer === own.issuer && stored.minEpoch > own.minEpoch
    } catch {
      return false
    }
  }
}
