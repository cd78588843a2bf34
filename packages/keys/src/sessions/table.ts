import { AskeeError, type Milliseconds, type NodeId } from '@askee/core'
import type { Session, SessionAgeLimits } from './session.ts'

export interface SessionLimits extends SessionAgeLimits {
  /** Maximum number of sessions that one peer may open. Beyond it, that peer's oldest session is evicted. */
  readonly acceptedPerPeer: number
  /** Maximum number of sessions in total. */
  readonly sessions: number
  /** Maximum number of sessions that unknown peers opened. Beyond it, the oldest of them is evicted. */
  readonly unknown: number
  /** A session that was idle this long may be evicted when the table is full. */
  readonly spareAfter: Milliseconds
  /** A session that was idle this long ends. */
  readonly idleAfter: Milliseconds
}

export const SESSION_LIMITS: SessionLimits = {
  acceptedPerPeer: 8,
  // A requester has up to four sessions with each volunteer: one per conversation and direction.
  sessions: 65_536,
  unknown: 2048,
  spareAfter: 60_000,
  idleAfter: 600_000,
  renewAfter: 3_600_000,
  lifetime: 7_200_000,
}

/** The fraction of the table that peers' sessions may fill. The rest is reserved for sessions that this node opens. */
const ACCEPTED_SHARE = 3 / 4

/**
 * The open sessions. Unknown peers have a small quota of their own, because an attacker can create any number of identities.
 * Their oldest session gives way to any new one, so a flood cannot keep out a volunteer, which is known after one round trip.
 */
export class SessionTable {
  readonly #limits: SessionLimits
  readonly #isKnown: (peer: NodeId) => boolean
  readonly #onRemoved: ((session: Session) => void) | undefined
  readonly #bySid = new Map<string, Session>()
  readonly #accepted = new Map<NodeId, Session[]>()
  #acceptedCount = 0
  /** The accepted sessions whose peer was unknown when they were opened, oldest first. */
  readonly #unknown = new Set<Session>()
  /** The newest session that this node opened, by peer and conversation. It is used for sending. */
  readonly #current = new Map<string, Session>()

  /** @param isKnown whether this node has a relationship with a peer */
  constructor(
    limits: SessionLimits,
    isKnown: (peer: NodeId) => boolean = () => false,
    onRemoved?: (session: Session) => void,
  ) {
    this.#onRemoved = onRemoved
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
      const isKnown = this.#isKnown(session.peer)
      if (!isKnown && this.#unknown.size >= this.#limits.unknown) this.#evictUnknown()
      this.#ensureCapacity(session)
      this.#accepted.set(session.peer, [...(this.#accepted.get(session.peer) ?? []), session])
      this.#acceptedCount++
      if (!isKnown) this.#unknown.add(session)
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
      this.#acceptedCount--
      this.#unknown.delete(session)
      const rest = (this.#accepted.get(peer) ?? []).filter((one) => one !== session)
      if (rest.length === 0) this.#accepted.delete(peer)
      else this.#accepted.set(peer, rest)
    }
    const name = nameOf(peer, context.conv)
    if (this.#current.get(name) === session) this.#current.delete(name)
    this.#onRemoved?.(session)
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

  /** Evicts the oldest session of a peer that is still unknown. Returns false if there is none. */
  #evictUnknown(): boolean {
    for (const session of this.#unknown) {
      this.#unknown.delete(session)
      if (this.#isKnown(session.peer)) continue
      this.remove(session, 'too-many')
      return true
    }
    return false
  }

  /**
   * Frees a slot if the table is full. Of the sessions of known peers and of this node, only an idle one is evicted: never for an
   * unknown peer, and this node's own only for another of its own.
   */
  #ensureCapacity({ role, peer }: Session): void {
    const { sessions, spareAfter } = this.#limits
    const isOwn = role === 'initiator'
    const isFull = this.size >= sessions || (!isOwn && this.#acceptedCount >= sessions * ACCEPTED_SHARE)
    if (!isFull || this.#evictUnknown()) return
    const isSpare = (session: Session): boolean =>
      (isOwn || session.role === 'responder') && (session.ended !== undefined || session.idle >= spareAfter)
    const spare = isOwn || this.#isKnown(peer) ? this.#bySid.values().find(isSpare) : undefined
    if (spare === undefined) {
      throw new AskeeError('session/limit', 'too many conversations at once; try again in some minutes')
    }
    this.remove(spare, 'too-many')
  }
}

function nameOf(peer: NodeId, conv: string): string {
  return `${peer} ${conv}`
}
