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

/** Upper bound for the bytes that a session message adds to its body: header, tags, type, and a checkpoint with its digests. */
export const FRAME_OVERHEAD_BYTES = 10_240

export const OPEN_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_HANDSHAKE_BYTES,
  maxResponseBytes: MAX_HANDSHAKE_BYTES,
  // Each handshake costs four public-key operations. One per hour and conversation is typical, with a burst after a restart.
  ratePerSecond: 1,
  burst: 20,
  concurrency: 4,
}
export const CHECKPOINT_LIMITS: ProtocolLimits = {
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
  /** Whether this node has a relationship with the peer, whose sessions then take priority. Must be fast. Default: false. */
  readonly isKnown?: (peer: NodeId) => boolean
  readonly observer?: SessionObserver
}

export interface SessionObserver {
  /** Called when a session opens and with each request in it. Must be fast. */
  readonly onUsed: (session: Session) => void
  /** Called once for each session, after its end. */
  readonly onClosed: (session: Session) => void
}

export interface SessionServiceInit {
  readonly conversations: readonly ConversationRules[]
  readonly limits?: Partial<SessionLimits>
}

/** Opens, accepts, renews and ends a node's sessions. */
export interface SessionService extends Startable {
  /**
   * Returns the session for sending to a peer, and opens one if needed. During a renewal, the old session is returned.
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
  const { mesh, clock, timers, keyRing, peerKeys, logger, observer } = components
  const windows = new Map(init.conversations.map(({ conv, window }) => [conv, window]))
  const limits = { ...SESSION_LIMITS, ...init.limits }
  const handshake: HandshakeComponents = {
    ...components,
    windowOf: (conv) => windows.get(conv),
    ages: limits,
  }
  const table = new SessionTable(limits, components.isKnown, observer?.onClosed)
  /** Handshakes in progress, at most one per peer and conversation. */
  const pending = new Map<string, Promise<Session>>()
  /** The earliest time of the next attempt to renew a session. */
  const renewAt = new WeakMap<Session, Milliseconds>()
  const cancels: (() => void)[] = []
  let stopped = new AbortController()

  function find(sid: string, from: NodeId): Session {
    const session = table.find(sid)
    if (session === undefined) {
      throw new AskeeError('session/unknown', 'there is no such session here; open it again')
    }
    observer?.onUsed(session)
    if (session.peer === from) return session
    throw new AskeeError('session/wrong-peer', `the session is with ${session.peer}, not with ${from}`)
  }

  /** Stores a new session. Throws if paranoid mode began during the handshake and the session has only one encryption layer. */
  function add(session: Session): Session {
    if (components.conversations().mode() === 'paranoid' && session.layers === 'single') {
      throw new AskeeError('paranoid/single-layer', 'this computer accepts only messages with two layers')
    }
    table.add(session)
    observer?.onUsed(session)
    return session
  }

  function open(peer: NodeId, conv: string): Promise<Session> {
    const name = `${peer} ${conv}`
    const opening =
      pending.get(name) ??
      openSession(handshake, peer, conv, { timeout: OPEN_TIMEOUT, signal: stopped.signal })
        .then(add)
        .finally(() => pending.delete(name))
    pending.set(name, opening)
    return opening
  }

  function inBackground({ peer, context }: Session, work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      logger.debug({ peer, conv: context.conv, error: errorText(error) }, 'a session was not served')
    })
  }

  function sweep(): void {
    for (const { peer, context, ended: why } of table.sweep()) {
      // These reasons suggest stolen session keys.
      if (!why?.startsWith('session/')) continue
      logger.warn(
        { peer, conv: context.conv, why },
        'a session ended with messages that the peer did not sign',
      )
    }
    for (const session of table.all()) {
      if (session.role === 'initiator' && session.wantsFlush) inBackground(session, flush(session))
    }
  }

  async function flush(session: Session): Promise<void> {
    const { bytes } = session.seal(FRAME_KINDS.flush, SESSION_CHECKPOINT_PROTOCOL, new Uint8Array(0))
    const options = { maxResponseBytes: FRAME_OVERHEAD_BYTES, signal: stopped.signal }
    const answer = parseFrame(await mesh.request(session.peer, SESSION_CHECKPOINT_PROTOCOL, bytes, options))
    session.accept(answer, session.decrypt(answer), FLUSHED)
  }

  return {
    get size() {
      return table.size
    },
    async start() {
      stopped = new AbortController()
      cancels.push(
        mesh.handle(SESSION_HANDSHAKE_PROTOCOL, OPEN_LIMITS, ({ from, body }) =>
          acceptSession(handshake, from, body, add),
        ),
        mesh.handle(SESSION_CHECKPOINT_PROTOCOL, CHECKPOINT_LIMITS, async ({ from, body }) => {
          const frame = parseFrame(body)
          const session = find(frame.sid, from)
          const { seq } = session.accept(frame, session.decrypt(frame), FLUSH)
          return session.seal(FRAME_KINDS.flushed, SESSION_CHECKPOINT_PROTOCOL, new Uint8Array(0), seq).bytes
        }),
        timers.every(SWEEP_PERIOD, sweep),
        keyRing.onDead((use, kid) => {
          table.endWhere((session) =>
            dependsOn(session, use, session.ownKid === kid) ? 'own-key' : undefined,
          )
        }),
        peerKeys.onVoid((node, use, sequence) => {
          table.endWhere((session) => {
            const isHit = session.peer === node && dependsOn(session, use, session.peerSequence <= sequence)
            return isHit ? 'peer-key' : undefined
          })
        }),
      )
    },
    async stop() {
      for (const cancel of cancels.splice(0)) cancel()
      stopped.abort(new AskeeError('session/ended', 'the agent is stopping'))
      table.endWhere(() => 'stopped')
    },
    async to(peer, conv, signal) {
      const current = table.current(peer, conv)
      if (current === undefined || current.ended !== undefined) {
        signal?.throwIfAborted()
        return unlessAborted(open(peer, conv), signal)
      }
      if (current.wantsRenewal && clock.monotonic() >= (renewAt.get(current) ?? 0)) {
        renewAt.set(current, clock.monotonic() + RENEW_RETRY)
        inBackground(current, open(peer, conv))
      }
      observer?.onUsed(current)
      return current
    },
    find,
    forget: (session, why) => table.remove(session, why),
    endAll: (why) => void table.endWhere(() => why),
  }
}

/** Whether a session needs a retired or revoked key of purpose `use`. A `sealing` key counts only if the handshake used it. */
function dependsOn({ layers }: Session, use: KeyUse, isHandshakeKey: boolean): boolean {
  if (use === 'sealing') return isHandshakeKey
  return use === 'signing' || (use === 'sealing-inner' && layers === 'double')
}

async function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return promise
  const aborted = Promise.withResolvers<never>()
  const onAbort = (): void => aborted.reject(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  try {
    return await Promise.race([promise, aborted.promise])
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}
