import { type Milliseconds, toHex } from '@askee/core'
import { signCertificate, verifyCertificate } from '../revocation/certificate.ts'
import { MAX_CONSENT_LIFETIME_MS } from '../terms.ts'
import type { ConsentTables } from './records.ts'
import type { ConsentRegistryComponents } from './registry.ts'

/**
 * A restored database may have forgotten the latest epoch, so the new epoch is the Unix time divided by this interval. Epochs
 * otherwise rise by one at a time, so that value is higher unless the owner raised the epoch more than once per interval.
 */
const EPOCH_MS: Milliseconds = 4000
/**
 * Upper limit on the epoch that is computed from the clock after a database restore. The limit is half the largest valid
 * epoch, so that the owner can still raise the epoch if the clock was far ahead. A correct clock reaches the limit in 2106.
 * After that year, the computed epoch may be lower than one used before the restore.
 */
const MAX_JUMP = 2 ** 30

/** Runs inside the transaction that stores a new epoch. */
type OnStore = (epoch: number) => void

/** The owner's epoch. Raising it revokes all of the owner's tokens, including those unknown to this database. */
export interface RevocationEpoch {
  current(): number
  /** Returns the revocation certificate of the last epoch increase, or null if there was none. */
  lastCertificate(): string | null
  /** Signs and stores the next epoch's certificate, so that all consents can be revoked even if the owner's key is lost. */
  presignCertificate(): void
  /** Raises the epoch in memory, and returns the certificate that revokes all tokens below it. */
  raise(onStore: OnStore): string
  /** Adopts `epoch` in memory if it is higher than the current one. Peers can know a higher epoch than a restored database. */
  learn(epoch: number, certificate: string, onStore: OnStore): void
  /** Stores the epoch from `raise` or `learn`, if one is pending. @throws if the write fails */
  settle(): void
  /** Stores an epoch above any that was used before a database restore. No token is revoked. @throws if the write fails */
  jump(onStore: () => void): void
}

export function createRevocationEpoch(
  components: ConsentRegistryComponents,
  records: ConsentTables,
): RevocationEpoch {
  const { clock, random, volunteer } = components
  let pending: { epoch: number; certificate: string; onStore: OnStore } | null = null
  const current = (): number => pending?.epoch ?? records.epoch().epoch

  /** Whether a pre-signed certificate stays valid for longer than any token that it would revoke. */
  function isUsable(certificate: string): boolean {
    return verifyCertificate(certificate).until >= clock.now() + MAX_CONSENT_LIFETIME_MS
  }

  function sign(minEpoch: number): string {
    const now = clock.now()
    // Twice the maximum lifetime: it is signed at a grant, and may be used as late as that grant's expiry.
    const until = now + 2 * MAX_CONSENT_LIFETIME_MS
    return signCertificate(volunteer, { id: toHex(random.bytes(16)), now, until, minEpoch })
  }

  function settle(): void {
    if (pending === null) return
    const { epoch, certificate, onStore } = pending
    records.atomically(() => {
      records.saveEpoch({ epoch, next: null, last: certificate })
      onStore(epoch)
    })
    pending = null
  }

  return {
    current,
    settle,
    lastCertificate: () => pending?.certificate ?? records.epoch().last,
    presignCertificate() {
      settle()
      const { epoch, next, last } = records.epoch()
      if (next === null || !isUsable(next)) records.saveEpoch({ epoch, next: sign(epoch + 1), last })
    },
    raise(onStore) {
      if (pending !== null) return pending.certificate
      const { epoch, next } = records.epoch()
      const certificate = next !== null && isUsable(next) ? next : sign(epoch + 1)
      pending = { epoch: epoch + 1, certificate, onStore }
      return certificate
    },
    learn(epoch, certificate, onStore) {
      if (epoch > current()) pending = { epoch, certificate, onStore }
    },
    jump(onStore) {
      settle()
      const { epoch, last } = records.epoch()
      const jumped = Math.min(MAX_JUMP, Math.floor(clock.now() / EPOCH_MS))
      records.atomically(() => {
        records.saveEpoch({ epoch: Math.max(epoch + 1, jumped), next: null, last })
        onStore()
      })
    },
  }
}
