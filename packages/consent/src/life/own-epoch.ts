import type { Clock, Milliseconds, Random } from '@askee/core'
import { toHex } from '@askee/core'
import type { Identity } from '@askee/keys'
import { signCertificate, verifyCertificate } from '../revocation/certificate.ts'
import { MAX_CONSENT_LIFETIME_MS } from '../terms.ts'
import type { ConsentTables } from './records.ts'

/**
 * After a database restore, the new epoch is the current Unix time in units of this interval. This number exceeds every
 * earlier epoch, unless the owner has raised the epoch more than once per interval on average.
 */
const EPOCH_MS: Milliseconds = 4000
/**
 * Upper limit on the epoch that is computed from the clock after a database restore. The limit is half the largest valid
 * epoch, so that the owner can still raise the epoch if the clock was far ahead. A correct clock reaches the limit in 2106.
 * After that year, the computed epoch may be lower than one used before the restore.
 */
const MAX_JUMP = 2 ** 30

/** A certificate that revokes all tokens below its epoch. */
export interface EpochRevocation {
  readonly epoch: number
  readonly certificate: string
}

/** The owner's epoch. Raising it revokes all of the owner's tokens, including those unknown to this database. */
export class RevocationEpoch {
  readonly #components: { readonly clock: Clock; readonly random: Random; readonly volunteer: Identity }
  readonly #records: ConsentTables
  /** A raised epoch that is not stored yet. */
  #unwritten: (EpochRevocation & { readonly record: (epoch: number) => void }) | null = null

  constructor(
    components: { readonly clock: Clock; readonly random: Random; readonly volunteer: Identity },
    records: ConsentTables,
  ) {
    this.#components = components
    this.#records = records
  }

  /** The revocation certificate of the last epoch increase, or null if there was none. */
  get told(): string | null {
    return this.#unwritten?.certificate ?? this.#records.epoch().told
  }

  get current(): number {
    return this.#unwritten?.epoch ?? this.#records.epoch().epoch
  }

  /**
   * Signs and stores the revocation certificate for the next epoch in advance, so that all consents can be revoked even if
   * the owner's key is lost.
   */
  keepCertificate(): void {
    this.settle()
    const { epoch, certificate, told } = this.#records.epoch()
    if (certificate !== null && this.#lasts(certificate)) return
    this.#records.saveEpoch({ epoch, certificate: this.#certificate(epoch + 1), told })
  }

  /**
   * Raises the epoch in memory; `settle` stores it.
   * @param record runs inside the transaction that stores the new epoch
   */
  raise(record: (epoch: number) => void): EpochRevocation {
    if (this.#unwritten === null) {
      const { epoch, certificate } = this.#records.epoch()
      const raised = epoch + 1
      const usable =
        certificate !== null && this.#lasts(certificate) ? certificate : this.#certificate(raised)
      this.#unwritten = { epoch: raised, certificate: usable, record }
    }
    return this.#unwritten
  }

  /** Stores a raised epoch, if one is pending. @throws if the write fails */
  settle(): void {
    const unwritten = this.#unwritten
    if (unwritten === null) return
    this.#records.atomically(() => {
      this.#records.saveEpoch({ epoch: unwritten.epoch, certificate: null, told: unwritten.certificate })
      unwritten.record(unwritten.epoch)
    })
    this.#unwritten = null
  }

  /**
   * Skips ahead to an epoch above any that was used before the database was restored. New grants get that epoch, and no token
   * is revoked.
   * @param record runs inside the transaction that stores the new epoch
   * @throws if the write fails
   */
  jump(record: () => void): void {
    this.settle()
    const { epoch, told } = this.#records.epoch()
    const jumped = Math.min(MAX_JUMP, Math.floor(this.#components.clock.now() / EPOCH_MS))
    this.#records.atomically(() => {
      this.#records.saveEpoch({ epoch: Math.max(epoch + 1, jumped), certificate: null, told })
      record()
    })
  }

  /**
   * Adopts `epoch` if it is higher than the current one, which happens after the database is restored from a backup. The
   * change stays in memory until `settle` stores it.
   * @param record runs inside the transaction that stores the new epoch
   */
  learn(epoch: number, certificate: string, record: (epoch: number) => void): void {
    if (epoch > this.current) this.#unwritten = { epoch, certificate, record }
  }

  /** Whether a pre-signed certificate stays valid for longer than any token that it would revoke. */
  #lasts(certificate: string): boolean {
    return verifyCertificate(certificate).until >= this.#components.clock.now() + MAX_CONSENT_LIFETIME_MS
  }

  #certificate(minEpoch: number): string {
    const { clock, random, volunteer } = this.#components
    const now = clock.now()
    return signCertificate(volunteer, {
      id: toHex(random.bytes(16)),
      now,
      // Twice the maximum lifetime: it is signed at a grant, and may be used as late as that grant's expiry.
      until: now + 2 * MAX_CONSENT_LIFETIME_MS,
      minEpoch,
    })
  }
}
