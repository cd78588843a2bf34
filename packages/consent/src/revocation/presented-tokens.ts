import type { Clock, Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { RevokedToken } from '../gate.ts'
import type { VerifiedConsent } from '../token/verify.ts'

/** A node that presents no token for this long may be evicted. */
const IDLE_MS: Milliseconds = 24 * 3_600_000
/** The stored time at which a token was last presented is updated at most once in this interval. */
const TOUCH_MS: Milliseconds = 3_600_000

export interface PresentedToken extends RevokedToken {
  readonly number: number
}

/**
 * Stores the verified tokens that peers presented to this node, so that their revocations can be reported. Each peer
 * has its own quota and can evict only its own tokens. A new peer never evicts a peer that was active within a day.
 */
interface PresentedTokenStore {
  /** Whether this previously presented token is known to be revoked. */
  isRevoked(consent: VerifiedConsent): boolean
  /** Records a verified token. @throws if the write fails */
  record(consent: VerifiedConsent, isRevoked: boolean): void
  /** Returns the unrevoked tokens that are, or derive from, the given token. */
  dependingOn(issuer: NodeId, token: string): readonly PresentedToken[]
  /** Returns the unrevoked tokens that this issuer signed with an epoch lower than `epoch`, and those derived from them. */
  belowEpoch(issuer: NodeId, epoch: number): readonly PresentedToken[]
  revoke(token: PresentedToken): void
}

/** @param limits maximum number of nodes, and of valid or revoked tokens for each node. A token takes about 400 bytes. */
export function createPresentedTokenStore(
  database: Database,
  clock: Clock,
  limits: { readonly nodes: number; readonly tokensOfNode: number },
): PresentedTokenStore {
  const prepare = (sql: string) => database.prepare(sql)
  const find = prepare('SELECT number, last, revoked FROM shown_tokens WHERE issuer = ? AND token = ?')
  const touch = prepare('UPDATE shown_tokens SET last = ? WHERE number = ?')
  const insert = prepare(
    'INSERT INTO shown_tokens (issuer, token, subject, until, last, revoked) VALUES (?, ?, ?, ?, ?, ?)',
  )
  const insertLink = prepare('INSERT INTO shown_links (issuer, token, number, epoch) VALUES (?, ?, ?, ?)')
  const countTokens = prepare('SELECT count(*) FROM shown_tokens WHERE subject = ?').pluck()
  const countNodes = prepare('SELECT count(DISTINCT subject) FROM shown_tokens').pluck()
  const dropOldest = prepare(`DELETE FROM shown_tokens WHERE number =
    (SELECT number FROM shown_tokens WHERE subject = ? ORDER BY until > ?, revoked, last LIMIT 1)`)
  const dropIdle = prepare(`DELETE FROM shown_tokens WHERE subject IN
    (SELECT subject FROM shown_tokens GROUP BY subject HAVING max(last) < ? OR max(until) <= ?)`)
  const tokens =
    'SELECT DISTINCT t.number, t.token AS id, t.subject FROM shown_links l JOIN shown_tokens t USING (number)'
  const ofToken = prepare(`${tokens} WHERE l.issuer = ? AND l.token = ? AND t.revoked = 0`)
  const belowEpoch = prepare(`${tokens} WHERE l.issuer = ? AND l.epoch < ? AND t.revoked = 0`)
  const revoke = prepare('UPDATE shown_tokens SET revoked = 1 WHERE number = ?')

  /** The number of nodes with a stored token. It is recounted only at the limit, because counting reads the whole table. */
  let nodes = countNodes.get() as number
  const hasCapacity = (now: Timestamp): boolean => {
    if (nodes < limits.nodes) return true
    dropIdle.run(now - IDLE_MS, now)
    nodes = countNodes.get() as number
    return nodes < limits.nodes
  }
  const rowOf = ({ issuer, id }: VerifiedConsent) =>
    find.get(issuer, id) as { number: number; last: number; revoked: number } | undefined
  const admit = database.transaction((consent: VerifiedConsent, isRevoked: boolean) => {
    const now = clock.now()
    const { issuer, id, subject, expires, ancestors } = consent
    const count = countTokens.get(subject) as number
    if (count === 0 && !hasCapacity(now)) return
    if (count >= limits.tokensOfNode) dropOldest.run(subject, now)
    const { lastInsertRowid } = insert.run(issuer, id, subject, expires, now, isRevoked ? 1 : 0)
    for (const link of [consent, ...ancestors])
      insertLink.run(link.issuer, link.id, lastInsertRowid, link.epoch)
    if (count === 0) nodes++
  })

  return {
    isRevoked: (consent) => rowOf(consent)?.revoked === 1,
    record(consent, isRevoked) {
      const known = rowOf(consent)
      const now = clock.now()
      if (known === undefined) admit(consent, isRevoked)
      // Absolute difference, so that a timestamp from a wrong clock is corrected in either direction.
      else if (Math.abs(now - known.last) >= TOUCH_MS) touch.run(now, known.number)
    },
    dependingOn: (issuer, token) => ofToken.all(issuer, token) as PresentedToken[],
    belowEpoch: (issuer, epoch) => belowEpoch.all(issuer, epoch) as PresentedToken[],
    revoke: ({ number }) => revoke.run(number),
  }
}
