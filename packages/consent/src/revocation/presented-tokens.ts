import type { Clock, Milliseconds, NodeId } from '@askee/core'
import type { Database } from '@askee/store'
import type { RevokedToken } from '../gate.ts'
import type { ConsentClaims } from '../token/claims.ts'
import type { VerifiedConsent } from '../token/verify.ts'

/** Capacity limits for the tokens presented to this node. Each token takes about 400 bytes. */
export interface PresentedTokenLimits {
  /** Maximum number of nodes tracked. */
  readonly nodes: number
  /** Maximum number of tokens for each node, valid or revoked. */
  readonly tokensOfNode: number
}

/** A node that presents no token for this long may be evicted. */
const IDLE_MS: Milliseconds = 24 * 3_600_000
/** Minimum interval between updates of a token's last use. */
const TOUCH_MS: Milliseconds = 3_600_000

export type TokenChainLink = Pick<ConsentClaims, 'issuer' | 'id' | 'epoch'>

/** Returns a token, its parent, and so on up to the token that the volunteer granted. */
export function getTokenChain(consent: VerifiedConsent): readonly TokenChainLink[] {
  return [consent, ...consent.ancestors]
}

/**
 * Stores the verified tokens that peers presented to this node, so that their revocations can be reported. Each peer
 * has its own quota and can evict only its own tokens. A new peer never evicts a peer that was active within a day.
 */
export class PresentedTokenStore {
  readonly #clock: Clock
  readonly #limits: PresentedTokenLimits
  readonly #find
  readonly #touch
  readonly #insert
  readonly #insertLink
  readonly #countOf
  readonly #nodes
  readonly #dropOldest
  readonly #dropIdle
  readonly #ofToken
  readonly #belowEpoch
  readonly #revoke
  readonly #admit: (consent: VerifiedConsent, revoked: 0 | 1) => void

  /** @param database migrated with `CONSENT_MIGRATIONS` */
  constructor(database: Database, clock: Clock, limits: PresentedTokenLimits) {
    this.#clock = clock
    this.#limits = limits
    const prepare = (sql: string) => database.prepare(sql)
    this.#find = prepare('SELECT number, last, revoked FROM shown_tokens WHERE issuer = ? AND token = ?')
    this.#touch = prepare('UPDATE shown_tokens SET last = ? WHERE number = ?')
    this.#insert = prepare(
      'INSERT INTO shown_tokens (issuer, token, subject, until, last, revoked) VALUES (?, ?, ?, ?, ?, ?)',
    )
    this.#insertLink = prepare('INSERT INTO shown_links (issuer, token, number, epoch) VALUES (?, ?, ?, ?)')
    this.#countOf = prepare('SELECT count(*) FROM shown_tokens WHERE subject = ?').pluck()
    this.#nodes = prepare('SELECT count(DISTINCT subject) FROM shown_tokens').pluck()
    this.#dropOldest = prepare(
      `DELETE FROM shown_tokens WHERE number =
         (SELECT number FROM shown_tokens WHERE subject = ? ORDER BY until > ?, revoked, last LIMIT 1)`,
    )
    this.#dropIdle = prepare(
      `DELETE FROM shown_tokens WHERE subject IN
         (SELECT subject FROM shown_tokens GROUP BY subject HAVING max(last) < ? OR max(until) <= ?)`,
    )
    const tokens =
      'SELECT DISTINCT t.number, t.token AS id, t.subject FROM shown_links l JOIN shown_tokens t USING (number)'
    this.#ofToken = prepare(`${tokens} WHERE l.issuer = ? AND l.token = ? AND t.revoked = 0`)
    this.#belowEpoch = prepare(`${tokens} WHERE l.issuer = ? AND l.epoch < ? AND t.revoked = 0`)
    this.#revoke = prepare('UPDATE shown_tokens SET revoked = 1 WHERE number = ?')
    this.#admit = database.transaction((consent: VerifiedConsent, revoked: 0 | 1) => {
      const now = this.#clock.now()
      const { issuer, id, subject, expires } = consent
      const count = this.#countOf.get(subject) as number
      if (count === 0 && !this.#hasCapacity(now)) return
      if (count >= this.#limits.tokensOfNode) this.#dropOldest.run(subject, now)
      const { lastInsertRowid } = this.#insert.run(issuer, id, subject, expires, now, revoked)
      for (const link of getTokenChain(consent)) {
        this.#insertLink.run(link.issuer, link.id, lastInsertRowid, link.epoch)
      }
    })
  }

  /** Whether this previously presented token is known to be revoked. */
  isRevoked({ issuer, id }: Pick<TokenChainLink, 'issuer' | 'id'>): boolean {
    return (this.#find.get(issuer, id) as { revoked: number } | undefined)?.revoked === 1
  }

  /** Records a verified token. @throws if the write fails */
  note(consent: VerifiedConsent, state: 'good' | 'revoked'): void {
    const known = this.#find.get(consent.issuer, consent.id) as { number: number; last: number } | undefined
    const now = this.#clock.now()
    if (known === undefined) this.#admit(consent, state === 'revoked' ? 1 : 0)
    // Absolute difference, so that a timestamp from a wrong clock is corrected in either direction.
    else if (Math.abs(now - known.last) >= TOUCH_MS) this.#touch.run(now, known.number)
  }

  /** Returns the unrevoked tokens that are, or derive from, the given token. */
  dependingOn(issuer: NodeId, token: string): readonly PresentedToken[] {
    return this.#ofToken.all(issuer, token) as PresentedToken[]
  }

  /** Returns the unrevoked tokens that this issuer signed with an epoch lower than `epoch`, and the tokens derived from them. */
  belowEpoch(issuer: NodeId, epoch: number): readonly PresentedToken[] {
    return this.#belowEpoch.all(issuer, epoch) as PresentedToken[]
  }

  revoke(tokens: readonly PresentedToken[]): void {
    for (const { number } of tokens) this.#revoke.run(number)
  }

  #hasCapacity(now: number): boolean {
    if ((this.#nodes.get() as number) < this.#limits.nodes) return true
    return this.#dropIdle.run(now - IDLE_MS, now).changes > 0
  }
}

export interface PresentedToken extends RevokedToken {
  readonly number: number
}
