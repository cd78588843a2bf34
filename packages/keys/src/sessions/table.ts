import { AskeeError, type Milliseconds, type NodeId } from '@askee/core'
import type { Session, SessionAgeLimits } from './session.ts'

export interface SessionLimits extends SessionAgeLimits {
  /** Maximum number of sessions that one peer may open. Beyond it, that peer's oldest session is evicted. */
  readonly acceptedPerPeer: number
  /** Maximum number of sessions in total. */
  readonly sessions: number
  /** A session that was idle this long may be evicted when the table is full. */
  readonly spareAfter: Milliseconds
  /** A session that was idle this long ends. */
  readonly idleAfter: Milliseconds
}

export const SESSION_LIMITS: SessionLimits = {
  acceptedPerPeer: 8,
  sessions: 4096,
  spareAfter: 60_000,
  idleAfter: 600_000,
  renewAfter: 3_600_000,
  lifetime: 7_200_000,
}

/**
 * The priority of a session depends on who opened it. From lowest to highest: an unknown peer, a known peer, this node. Each
 * priority has its own quota, because an attacker can create any number of identities.
 */
const RANKS = { stranger: 0, known: 1, own: 2 } as const
type Rank = (typeof RANKS)[keyof typeof RANKS]
/** For each priority, the fraction of the table that sessions of that priority or lower may fill. */
const SHARES: Readonly<Record<Rank, number>> = { 0: 1 / 4, 1: 3 / 4, 2: 1 }

export class SessionTable {
  readonly #limits: SessionLimits
  readonly #isKnown: (peer: NodeId) => boolean
  readonly #bySid = new Map<string, Session>()
  readonly #accepted = new Map<NodeId, Session[]>()
  /** The newest session that this node opened, by peer and conversation. It is used for sending. */
  readonly #current = new Map<string, Session>()

  /** @param isKnown whether this node has a relationship with a peer; called for every session when slots are scarce */
  constructor(limits: SessionLimits, isKnown: (peer: NodeId) => boolean = () => false) {
    this.#limits = limits
    this.#isKnown = isKnown
  }

  get size(): number {
    return this.#bySid.size
  }

  /** Adds a session, evicting another if necessary. Throws `session/limit` or `session/hello`. */
  add(session: Session): void {
    const { sid, conv } = session.context
    if (this.#bySid.has(sid)) throw new AskeeError('session/hello', 'this session already exists')
    if (session.role === 'responder') {
      const own = this.#accepted.get(session.peer) ?? []
      if (own.length >= this.#limits.acceptedPerPeer) this.remove(own[0] as Session, 'too-many')
      this.#ensureCapacity(session)
      this.#accepted.set(session.peer, [...(this.#accepted.get(session.peer) ?? []), session])
    } else {
      this.#ensureCapacity(session)
      // The previous session stays for messages in flight.
      this.#current.set(nameOf(session.peer, conv), session)
    }
    this.#bySid.set(sid, session)
  }

  find(sid: string): Session | undefined {
    return this.#bySid.get(sid)
  }

  current(peer: NodeId, conv: string): Session | undefined {
    return this.#current.get(nameOf(peer, conv))
  }

  all(): readonly Session[] {
    return [...this.#bySid.values()]
  }

  remove(session: Session, why: string): void {
    session.end(why)
    const { peer, context } = session
    if (!this.#bySid.delete(context.sid)) return
    if (session.role === 'responder') {
      const rest = (this.#accepted.get(peer) ?? []).filter((one) => one !== session)
      if (rest.length === 0) this.#accepted.delete(peer)
      else this.#accepted.set(peer, rest)
    }
    const name = nameOf(peer, context.conv)
    if (this.#current.get(name) === session) this.#current.delete(name)
  }

  /** Ends the sessions for which `why` returns a reason, and returns them. */
  endWhere(why: (session: Session) => string | undefined): readonly Session[] {
    return this.all().filter((session) => {
      const reason = why(session)
      if (reason !== undefined) this.remove(session, reason)
      return reason !== undefined
    })
  }

  /** Removes and returns the sessions that have ended, are idle, or whose peer is overdue with a checkpoint. */
  sweep(): readonly Session[] {
    const { idleAfter } = this.#limits
    return this.endWhere((session) => {
      if (session.ended !== undefined) return session.ended
      if (session.isUnsigned) return 'session/unsigned'
      return session.idle >= idleAfter ? 'idle' : undefined
    })
  }

  /** Frees a slot for a new session in the quota of its own priority and in the quotas of all higher priorities. */
  #ensureCapacity(newcomer: Session): void {
    const rank = this.#rankOf(newcomer)
    for (const shared of Object.values(RANKS)) if (shared >= rank) this.#evictWithin(shared, rank)
  }

  /**
   * Evicts one session to make room for a new session of priority `rank`, if the quota for priorities up to `shared` is full. An
   * idle session may be evicted if its priority is at most `rank`. An active session may be evicted only if an unknown peer
   * opened it and `rank` is higher. Without these rules, an attacker with many identities could end all sessions.
   */
  #evictWithin(shared: Rank, rank: Rank): void {
    const slots = Math.max(1, Math.floor(this.#limits.sessions * SHARES[shared]))
    if (this.size < slots) return
    const among = this.all().filter((session) => this.#rankOf(session) <= shared)
    if (among.length < slots) return
    const spare = among.filter((session) => {
      const sessionRank = this.#rankOf(session)
      const isBelow = sessionRank === RANKS.stranger && rank > RANKS.stranger
      const isUnused = session.ended !== undefined || session.idle >= this.#limits.spareAfter
      return isBelow || (sessionRank <= rank && isUnused)
    })
    const [first] = spare.toSorted((a, b) => this.#rankOf(a) - this.#rankOf(b) || b.idle - a.idle)
    if (first === undefined) {
      throw new AskeeError('session/limit', 'too many conversations at once; try again in some minutes')
    }
    this.remove(first, 'too-many')
  }

  #rankOf({ role, peer }: Session): Rank {
    if (role === 'initiator') return RANKS.own
    return this.#isKnown(peer) ? RANKS.known : RANKS.stranger
  }
}

function nameOf(peer: NodeId, conv: string): string {
  return `${peer} ${conv}`
}
