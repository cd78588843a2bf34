import { type Clock, confirmedTime, ListenerSet, type NodeId, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import { consentError } from '../errors.ts'
import type { RevocationNotifier } from '../gate.ts'
import type { ConsentClaims } from '../token/claims.ts'
import type { VerifiedConsent } from '../token/verify.ts'
import { type RevocationCertificate, verifyCertificate } from './certificate.ts'
import { createPresentedTokenStore, type PresentedToken } from './presented-tokens.ts'

/** How many issuers' epochs may be stored beyond the limit `epochsOfStrangers`, so that the oldest are deleted in batches. */
const SLACK = 256

/** Persistent store of the revocations that this node has received. */
export interface RevocationStore extends RevocationNotifier {
  /**
   * Verifies and stores a revocation certificate from any source.
   * @returns `new` if it was stored, `known` if it adds nothing, or `over` if it has expired
   * @throws AskeeError with a ConsentErrorCode if it is invalid
   */
  take(text: string): 'new' | 'known' | 'over'
  /** Records that a peer presented this token. Throws `consent/revoked` if the token or one of its ancestors is revoked. */
  check(consent: VerifiedConsent): void
}

/**
 * Capacity limits of the revocation store. Tokens that were presented to this node have a separate quota, so a flood of other
 * revocations cannot evict them.
 */
export interface RevocationStoreInit {
  /** How many of the newest revocations to keep for tokens that were never presented here, at 250 bytes each. Default 50,000. */
  readonly tokensOfStrangers?: number
  /** How many of the newest epochs to keep for issuers with no token presented here, at 150 bytes each. Default 20,000. */
  readonly epochsOfStrangers?: number
  /** Maximum nodes whose presented tokens are tracked. Default 32,768. */
  readonly nodes?: number
  /** Maximum presented tokens tracked per node. Default 64. */
  readonly tokensOfNode?: number
}

/** Creates the store on a database that was migrated with `CONSENT_MIGRATIONS`. Every lookup uses an index. */
export function createRevocationStore(
  { database, clock }: { readonly database: Database; readonly clock: Clock },
  init: RevocationStoreInit = {},
): RevocationStore {
  const { tokensOfStrangers = 50_000, epochsOfStrangers = 20_000, nodes = 32_768, tokensOfNode = 64 } = init
  const listeners = new ListenerSet<Parameters<Parameters<RevocationNotifier['onRevoked']>[0]>>()
  const presented = createPresentedTokenStore(database, clock, { nodes, tokensOfNode })
  const find = database.prepare('SELECT 1 FROM revocations WHERE issuer = ? AND token = ?').pluck()
  const insert = database.prepare('INSERT OR IGNORE INTO revocations (issuer, token, until) VALUES (?, ?, ?)')
  const trim = database.prepare(
    `DELETE FROM revocations WHERE sequence <= (SELECT max(sequence) FROM revocations) - ${tokensOfStrangers}`,
  )
  const epochOf = database.prepare('SELECT minimum FROM epochs WHERE issuer = ?').pluck()
  const upsertEpoch = database.prepare(
    `INSERT INTO epochs (issuer, minimum) VALUES (?, ?)
     ON CONFLICT (issuer) DO UPDATE SET minimum = excluded.minimum`,
  )
  const unknownIssuers = `FROM epochs WHERE NOT EXISTS (SELECT 1 FROM shown_links l WHERE l.issuer = epochs.issuer)`
  const countEpochs = database.prepare(`SELECT count(*) ${unknownIssuers}`).pluck()
  const trimEpochs = database.prepare(
    `DELETE FROM epochs WHERE rowid IN (SELECT rowid ${unknownIssuers} ORDER BY rowid LIMIT ?)`,
  )
  let epochCount = countEpochs.get() as number

  const isRevoked = ({ issuer, id, epoch }: ConsentClaims): boolean =>
    epoch < minimumOf(issuer) || find.get(issuer, id) !== undefined
  const minimumOf = (issuer: NodeId): number => (epochOf.get(issuer) as number | undefined) ?? 0

  const storeEpoch = (issuer: NodeId, minEpoch: number): boolean => {
    const before = minimumOf(issuer)
    if (minEpoch <= before) return false
    upsertEpoch.run(issuer, minEpoch)
    // Recount only occasionally, to keep the cost of each certificate low in a flood.
    if (before === 0 && ++epochCount > epochsOfStrangers + SLACK) {
      trimEpochs.run(Math.max(0, (countEpochs.get() as number) - epochsOfStrangers))
      epochCount = countEpochs.get() as number
    }
    return true
  }
  const storeTokens = (issuer: NodeId, tokens: readonly string[], until: Timestamp): boolean => {
    let isNew = false
    for (const token of tokens) if (insert.run(issuer, token, until).changes > 0) isNew = true
    // Evict by count, not by expiry: a clock that is ahead would drop revocations that are still needed.
    if (isNew) trim.run()
    return isNew
  }
  const store = database.transaction(
    (certificate: RevocationCertificate, affected: readonly PresentedToken[]) => {
      const { issuer, consents, minEpoch, until } = certificate
      const isNew =
        minEpoch === null ? storeTokens(issuer, consents ?? [], until) : storeEpoch(issuer, minEpoch)
      for (const token of affected) presented.revoke(token)
      return isNew || affected.length > 0
    },
  )

  return {
    take(text) {
      const certificate = verifyCertificate(text)
      if (confirmedTime(clock) >= certificate.until) return 'over'
      const { issuer, consents, minEpoch } = certificate
      // Only the issuer's own tokens: ids are public, and anyone can sign a certificate for any id.
      const affected =
        minEpoch === null
          ? (consents ?? []).flatMap((token) => presented.dependingOn(issuer, token))
          : presented.belowEpoch(issuer, minEpoch)
      try {
        return store(certificate, affected) ? 'new' : 'known'
      } finally {
        // Notify even if the write failed, so that work under these tokens stops.
        const tokens = affected.map(({ id, subject }) => ({ id, subject }))
        if (tokens.length > 0) listeners.emit({ tokens })
      }
    },
    check(consent) {
      const revoked = presented.isRevoked(consent) || [consent, ...consent.ancestors].some(isRevoked)
      try {
        presented.record(consent, revoked)
      } catch {
        // The result does not depend on this write, which fails on a full disk.
      }
      if (revoked) throw consentError('consent/revoked', `the consent ${consent.id} was revoked`)
    },
    onRevoked: listeners.add,
  }
}
