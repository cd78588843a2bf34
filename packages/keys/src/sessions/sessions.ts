import {
  AskeeError,
  errorText,
  type Logger,
  type Milliseconds,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
  type Timers,
} from '@askee/core'
import type { KeyRing } from '../hierarchy/key-ring.ts'
import type { PeerKeyCache } from '../hierarchy/peer-keys.ts'
import type { KeyUse } from '../hierarchy/uses.ts'
import { FRAME_KINDS, parseFrame } from './frame.ts'
import {
  acceptSession,
  type HandshakeComponents,
  MAX_HANDSHAKE_BYTES,
  openSession,
  SESSION_HANDSHAKE_PROTOCOL,
} from './opening.ts'
import type { Session } from './session.ts'
import { SESSION_LIMITS, type SessionLimits, SessionTable } from './table.ts'

/** The protocol for exchanging session checkpoints when there are no ordinary messages to carry them. */
export const SESSION_CHECKPOINT_PROTOCOL: ProtocolName = '/askee/session/checkpoint/1'

/**
 * Upper bound for the bytes that a session message adds to its body: header, tags, type, and a checkpoint with its message
 * digests.
 */
export const FRAME_OVERHEAD_BYTES = 10_240

const OPEN_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_HANDSHAKE_BYTES,
  maxResponseBytes: MAX_HANDSHAKE_BYTES,
  // Each handshake costs four public-key operations. One per hour and conversation is typical, with a burst after a
  // restart.
  ratePerSecond: 1,
  burst: 20,
  concurrency: 4,
}
const CHECKPOINT_LIMITS: ProtocolLimits = {
  maxRequestBytes: FRAME_OVERHEAD_BYTES,
  maxResponseBytes: FRAME_OVERHEAD_BYTES,
  ratePerSecond: 1,
  burst: 20,
  concurrency: 4,
}
const SWEEP_PERIOD: Milliseconds = 10_000
/** Minimum interval between attempts to renew a session. */
const RENEW_RETRY: Milliseconds = 60_000
const FLUSH = { typ: SESSION_CHECKPOINT_PROTOCOL, kinds: [FRAME_KINDS.flush] }
const FLUSHED = { typ: SESSION_CHECKPOINT_PROTOCOL, kinds: [FRAME_KINDS.flushed] }
/** Timeout of a handshake round trip. Callers have their own deadlines. */
const OPEN_TIMEOUT: Milliseconds = 30_000

export interface ConversationRules {
  /** The conversation's name: 1 to 50 characters of a–z, 0–9, dot, slash and hyphen. */
  readonly conv: string
  /** How many messages may arrive out of order; 0 enforces strict order. */
  readonly window: number
}

export interface SessionServiceComponents
  extends Omit<HandshakeComponents, 'windowOf' | 'ages' | 'keyRing' | 'peerKeys'> {
  readonly keyRing: Pick<KeyRing, 'keys' | 'onDead'>
  readonly peerKeys: Pick<PeerKeyCache, 'current' | 'onVoid'>
  readonly timers: Timers
  readonly logger: Logger
  /**
   * Whether this node has a relationship with the peer. Sessions of such peers take priority over those of unknown peers. The
   * function must be fast. By default no peer is known.
   */
  readonly isKnown?: (peer: NodeId) => boolean
}

export interface SessionServiceInit {
  readonly conversations: readonly ConversationRules[]
  readonly limits?: Partial<SessionLimits>
}

/** Opens, accepts, renews and ends a node's sessions. */
export interface SessionService extends Startable {
  /**
   * Returns the session for sending to a peer, and opens one if needed. While a session is being renewed, the old one is
   * returned.
   * @throws AskeeError `session/refused`, and errors of the envelope layer and the mesh
   */
  to(peer: NodeId, conv: string, signal?: AbortSignal): Promise<Session>
  /**
   * Looks up the session that a received message belongs to.
   * @throws AskeeError `session/unknown`, `session/wrong-peer`
   */
  find(sid: string, from: NodeId): Session
  /** Removes a session that the peer no longer has. */
  forget(session: Session, why: string): void
  /** Ends all sessions, for example when the node's mode changes. */
  endAll(why: string): void
  readonly size: number
}

export function createSessionService(
  components: SessionServiceComponents,
  init: SessionServiceInit,
): SessionService {
  return new SessionManager(components, init)
}

class SessionManager implements SessionService {
  readonly #components: SessionServiceComponents
  readonly #handshake: HandshakeComponents
  readonly #table: SessionTable
  /** Handshakes in progress, at most one per peer and conversation. */
  readonly #pending = new Map<string, Promise<Session>>()
  readonly #renewAfter = new WeakMap<Session, Milliseconds>()
  readonly #cancels: (() => void)[] = []
  #stopped = new AbortController()

  constructor(components: SessionServiceComponents, init: SessionServiceInit) {
    this.#components = components
    const windows = new Map(init.conversations.map(({ conv, window }) => [conv, window]))
    const limits = { ...SESSION_LIMITS, ...init.limits }
    this.#handshake = { ...components, windowOf: (conv) => windows.get(conv), ages: limits }
    this.#table = new SessionTable(limits, components.isKnown)
  }

  get size(): number {
    return this.#table.size
  }

  async start(): Promise<void> {
    const { mesh, timers, keyRing, peerKeys } = this.#components
    this.#stopped = new AbortController()
    this.#cancels.push(
      mesh.handle(SESSION_HANDSHAKE_PROTOCOL, OPEN_LIMITS, ({ from, body }) =>
        acceptSession(this.#handshake, from, body, (session) => this.#add(session)),
      ),
      mesh.handle(SESSION_CHECKPOINT_PROTOCOL, CHECKPOINT_LIMITS, async ({ from, body }) =>
        this.#flushed(from, body),
      ),
      timers.every(SWEEP_PERIOD, () => this.#sweep()),
      keyRing.onDead((use, kid) => {
        this.#table.endWhere((session) => {
          const isHit =
            use === 'sealing' ? session.ownKid === kid : use === 'signing' || isInner(use, session)
          return isHit ? 'own-key' : undefined
        })
      }),
      peerKeys.onVoid((node, use, sequence) => {
        this.#table.endWhere((session) => {
          if (session.peer !== node) return undefined
          const isHit =
            use === 'sealing' ? session.peerSequence <= sequence : use === 'signing' || isInner(use, session)
          return isHit ? 'peer-key' : undefined
        })
      }),
    )
  }

  async stop(): Promise<void> {
    for (const cancel of this.#cancels.splice(0)) cancel()
    this.#stopped.abort(new AskeeError('session/ended', 'the node is stopping'))
    this.endAll('stopped')
  }

  async to(peer: NodeId, conv: string, signal?: AbortSignal): Promise<Session> {
    const current = this.#table.current(peer, conv)
    if (current !== undefined && current.ended === undefined) {
      this.#renew(current)
      return current
    }
    return unlessAborted(this.#open(peer, conv), signal)
  }

  find(sid: string, from: NodeId): Session {
    const session = this.#table.find(sid)
    if (session === undefined) {
      throw new AskeeError('session/unknown', 'there is no such session here; open it again')
    }
    if (session.peer !== from) {
      throw new AskeeError('session/wrong-peer', `the session is with ${session.peer}, not with ${from}`)
    }
    return session
  }

  forget(session: Session, why: string): void {
    this.#table.remove(session, why)
  }

  endAll(why: string): void {
    this.#table.endWhere(() => why)
  }

  /** Renews a session in the background if it is due, with a delay between failed attempts. */
  #renew(session: Session): void {
    const { clock } = this.#components
    const { peer, context } = session
    if (!session.wantsRenewal || clock.monotonic() < (this.#renewAfter.get(session) ?? 0)) return
    this.#renewAfter.set(session, clock.monotonic() + RENEW_RETRY)
    this.#open(peer, context.conv).catch((error: unknown) => this.#log(error, peer, context.conv))
  }

  #open(peer: NodeId, conv: string): Promise<Session> {
    const name = `${peer} ${conv}`
    const pending = this.#pending.get(name)
    if (pending !== undefined) return pending
    const options = { timeout: OPEN_TIMEOUT, signal: this.#stopped.signal }
    const opening = openSession(this.#handshake, peer, conv, options)
      .then((session) => {
        this.#add(session)
        return session
      })
      .finally(() => this.#pending.delete(name))
    this.#pending.set(name, opening)
    return opening
  }

  /** Stores a new session. Throws if paranoid mode began during the handshake and the session has only one encryption layer. */
  #add(session: Session): void {
    if (this.#components.conversations().mode() === 'paranoid' && session.layers === 'single') {
      throw new AskeeError('paranoid/single-layer', 'this node accepts only messages with two layers')
    }
    this.#table.add(session)
  }

  #sweep(): void {
    for (const session of this.#table.sweep()) this.#warn(session)
    for (const session of this.#table.all()) {
      if (session.role !== 'initiator' || !session.wantsFlush) continue
      this.#flush(session).catch((error: unknown) => this.#log(error, session.peer, session.context.conv))
    }
  }

  async #flush(session: Session): Promise<void> {
    const { mesh } = this.#components
    const { bytes } = session.seal(FRAME_KINDS.flush, SESSION_CHECKPOINT_PROTOCOL, new Uint8Array(0))
    const answer = parseFrame(
      await mesh.request(session.peer, SESSION_CHECKPOINT_PROTOCOL, bytes, {
        maxResponseBytes: FRAME_OVERHEAD_BYTES,
        signal: this.#stopped.signal,
      }),
    )
    session.accept(answer, session.decrypt(answer), FLUSHED)
  }

  #flushed(from: NodeId, body: Uint8Array): Uint8Array {
    const frame = parseFrame(body)
    const session = this.find(frame.sid, from)
    const { seq } = session.accept(frame, session.decrypt(frame), FLUSH)
    return session.seal(FRAME_KINDS.flushed, SESSION_CHECKPOINT_PROTOCOL, new Uint8Array(0), seq).bytes
  }

  /** Warns if a session ended in a way that suggests stolen session keys. */
  #warn({ peer, context, ended }: Session): void {
    if (ended?.startsWith('session/') !== true) return
    this.#components.logger.warn(
      { peer, conv: context.conv, why: ended },
      'a session ended with messages that the peer did not sign',
    )
  }

  #log(error: unknown, peer: NodeId, conv: string): void {
    this.#components.logger.debug({ peer, conv, error: errorText(error) }, 'a session was not served')
  }
}

/** Whether the session has a second encryption layer and `use` names the keys of that layer (`sealing-inner`). */
function isInner(use: KeyUse, { layers }: Session): boolean {
  return use === 'sealing-inner' && layers === 'double'
}

async function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise
  signal.throwIfAborted()
  const aborted = Promise.withResolvers<never>()
  const onAbort = (): void => aborted.reject(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    return await Promise.race([promise, aborted.promise])
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}
