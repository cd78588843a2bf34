import {
  AskeeError,
  bytesEqual,
  type Clock,
  errorCode,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolName,
  type Random,
} from '@askee/core'
import type { KeyExchange } from '../hierarchy/exchange.ts'
import type { KeyRing } from '../hierarchy/key-ring.ts'
import type { PeerKeyCache } from '../hierarchy/peer-keys.ts'
import { KEY_GRACE_PERIOD } from '../hierarchy/uses.ts'
import type { Identity } from '../identity.ts'
import type { SecureMessaging } from '../paranoid/paranoid.ts'
import { parseEnvelope } from '../sealing/envelope.ts'
import { encryptErrorReply, parseErrorReply } from '../sealing/error-reply.ts'
import type { OpenedMessage } from '../sealing/opener.ts'
import type { EncryptionLayers, EnvelopeSealer } from '../sealing/sealer.ts'
import { type EncodingSelector, PLAIN_ENCODING } from './encoding.ts'
import {
  ACCEPTANCE_MESSAGE_TYPE,
  createHandshakeSecrets,
  createSessionId,
  encodeAcceptanceMessage,
  encodeHelloMessage,
  type HandshakeSecrets,
  HELLO_MESSAGE_TYPE,
  type HelloMessage,
  hasEncodingMarker,
  parseAcceptanceMessage,
  parseHelloMessage,
  withEncodingMarker,
} from './handshake.ts'
import {
  deriveExporterSecret,
  deriveSessionKeys,
  hashHandshake,
  type SessionKeyDerivationContext,
} from './schedule.ts'
import { Session, type SessionInit } from './session.ts'

/** The protocol of the session handshake, which is one signed envelope in each direction. */
export const SESSION_HANDSHAKE_PROTOCOL: ProtocolName = '/askee/session/open/1'
export const MAX_HANDSHAKE_BYTES = 4096

/**
 * Maximum number of handshake attempts. After the first attempt there is one retry for each of three causes: this node's key
 * changed, the peer's key changed, or the peer is in paranoid mode.
 */
const MAX_ATTEMPTS = 4

export interface HandshakeComponents {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly clock: Clock
  readonly random: Random
  /** Returns the service that seals and opens envelopes according to the node's mode, normal or paranoid. */
  readonly conversations: () => SecureMessaging
  /** Signs and encrypts error replies, bypassing the restrictions of paranoid mode. */
  readonly sealer: EnvelopeSealer
  readonly keyRing: Pick<KeyRing, 'keys'>
  readonly peerKeys: Pick<PeerKeyCache, 'current'>
  readonly exchange: Pick<KeyExchange, 'fetch'>
  readonly ages: SessionAgeLimits
  /**
   * Returns how many messages of a conversation may arrive out of order, or undefined for a conversation unknown to this node.
   */
  readonly windowOf: (conv: string) => number | undefined
  /** Chooses the message encoding of each session. Default: the plain encoding. */
  readonly formOf?: EncodingSelector | undefined
}

/** Age limits of a session, which limit how much traffic stolen session keys can decrypt. */
export interface SessionAgeLimits {
  /** The age at which a replacement session is opened. The old session stays in use until the new one is ready. */
  readonly renewAfter: Milliseconds
  /** The age at which a session ends, even without a replacement. */
  readonly lifetime: Milliseconds
}

/**
 * The suffix that a handshake's first message adds to the conversation name. The response uses the suffix `ACCEPT` instead. The
 * two must differ, because message order is enforced per conversation and both nodes may open a session at the same time.
 */
const OPEN = '/open'
const ACCEPT = '/accept'

interface Attempt {
  readonly layers: EncryptionLayers
  readonly keys: HelloMessage['keys']
}

/** The peer's rejection of a handshake, with its error code. */
class Refusal extends Error {
  readonly code: string
  constructor(code: string) {
    super(code)
    this.code = code
  }
}

/**
 * Opens a session with a peer, retrying with refetched keys or with two encryption layers if needed.
 * @throws AskeeError `session/refused` with the peer's code in its details, and errors of the envelope layer and the
 *   mesh
 */
export async function openSession(
  components: HandshakeComponents,
  peer: NodeId,
  conv: string,
  options: { readonly timeout: number; readonly signal?: AbortSignal },
): Promise<Session> {
  let attempt: Attempt = { layers: 'single', keys: 'known' }
  for (let i = 1; ; i++) {
    try {
      return await tryOpening(components, peer, conv, attempt, options)
    } catch (error) {
      const next =
        i < MAX_ATTEMPTS ? await retryParameters(components, peer, attempt, error, options.signal) : undefined
      if (next === undefined) throw withCode(error, peer)
      attempt = next
    }
  }
}

/** The parameters for a retry, or undefined if retrying would not help. */
async function retryParameters(
  { exchange }: HandshakeComponents,
  peer: NodeId,
  attempt: Attempt,
  error: unknown,
  signal: AbortSignal | undefined,
): Promise<Attempt | undefined> {
  const isKeyGone = (code: string | undefined): boolean =>
    code === 'keys/key-revoked' || code === 'keys/key-expired' || code === 'keys/unknown-key'
  if (error instanceof Refusal) {
    if (error.code === 'paranoid/single-layer' && attempt.layers === 'single') {
      return { ...attempt, layers: 'double' }
    }
    if (!isKeyGone(error.code)) return undefined
    await exchange.fetch(peer, signal)
    return attempt
  }
  const code = errorCode(error)
  if (code === 'session/key-changed') return attempt
  // The peer encrypted its response to a key that this node no longer has.
  return isKeyGone(code) && attempt.keys === 'known' ? { ...attempt, keys: 'ask' } : undefined
}

function withCode(error: unknown, peer: NodeId): unknown {
  if (!(error instanceof Refusal)) return error
  const { code } = error
  return new AskeeError('session/refused', `${peer} opened no session: ${code}`, { code })
}

async function tryOpening(
  components: HandshakeComponents,
  peer: NodeId,
  conv: string,
  { layers, keys }: Attempt,
  options: { readonly timeout: number; readonly signal?: AbortSignal },
): Promise<Session> {
  const { mesh, identity, random } = components
  const messaging = components.conversations()
  const wanted: EncryptionLayers = messaging.mode() === 'paranoid' ? 'double' : layers
  const sid = createSessionId(random)
  const own = createOwnSecrets(components, wanted, sid)
  const body = encodeHelloMessage(sid, own, keys)
  const hello = await messaging.seal(
    { to: peer, conv: `${conv}${OPEN}`, typ: HELLO_MESSAGE_TYPE, body },
    wanted,
  )
  const answer = await mesh.request(peer, SESSION_HANDSHAKE_PROTOCOL, hello, {
    ...options,
    maxResponseBytes: MAX_HANDSHAKE_BYTES,
    // A duplicate is harmless, because the peer accepts a session ID only once.
    repeatable: true,
  })
  const opened = await messaging.open(answer, 'by-exchange')
  assertFrom(opened, peer, conv)
  const { mid, toKid } = parseEnvelope(hello).header
  const refusal = parseErrorReply(opened)
  if (refusal !== undefined) {
    if (!bytesEqual(refusal.mid, mid)) throw new AskeeError('session/accept', 'it refuses another hello')
    throw new Refusal(refusal.code)
  }
  const accept = parseAcceptanceMessage(opened, sid, hello)
  if (opened.layers !== wanted) throw new AskeeError('session/accept', `expected it in ${wanted} layers`)
  const context: SessionKeyDerivationContext = {
    sid,
    conv,
    layers: wanted,
    initiator: identity.id,
    responder: peer,
    initiatorKid: opened.header.toKid,
    responderKid: toKid,
    handshake: hashHandshake(hello, answer),
  }
  const derived = deriveSessionKeys(context, own.share, accept, [own.secret, accept.secret])
  return buildSession(components, context, 'initiator', derived, accept.secret)
}

/**
 * Responds to a peer's handshake message. The response is an acceptance or an encrypted rejection.
 * @param store called to store the new session; it may throw to reject the session
 * @throws AskeeError if the handshake message cannot be authenticated. The peer then receives only the error code
 */
export async function acceptSession(
  components: HandshakeComponents,
  from: NodeId,
  received: Uint8Array,
  store: (session: Session) => void,
): Promise<Uint8Array> {
  const messaging = components.conversations()
  try {
    const opened = await messaging.open(received, 'by-exchange')
    if (opened.from !== from) {
      throw new AskeeError('session/wrong-peer', `a hello from ${opened.from} was sent by ${from}`)
    }
    try {
      return await answer(components, opened, received, store)
    } catch (error) {
      throw error instanceof AskeeError ? withSender(error, opened) : error
    }
  } catch (error) {
    const reply = await encryptErrorReply(components.sealer, error)
    if (reply === undefined) throw error
    return reply
  }
}

async function answer(
  components: HandshakeComponents,
  opened: OpenedMessage,
  hello: Uint8Array,
  store: (session: Session) => void,
): Promise<Uint8Array> {
  const { identity, exchange } = components
  const { sid, keys, ...theirs } = parseHelloMessage(opened)
  const conv = opened.conv.slice(0, -OPEN.length)
  if (!opened.conv.endsWith(OPEN) || components.windowOf(conv) === undefined) {
    throw new AskeeError('session/conversation', `${opened.conv} is not a conversation of this node`)
  }
  if (keys === 'ask') await exchange.fetch(opened.from)
  const own = createOwnSecrets(components, opened.layers, sid)
  const body = encodeAcceptanceMessage(sid, own, hello)
  const message = { to: opened.from, conv: `${conv}${ACCEPT}`, typ: ACCEPTANCE_MESSAGE_TYPE, body }
  const accept = await components.conversations().seal(message, opened.layers)
  const context: SessionKeyDerivationContext = {
    sid,
    conv,
    layers: opened.layers,
    initiator: opened.from,
    responder: identity.id,
    initiatorKid: parseEnvelope(accept).header.toKid,
    responderKid: opened.header.toKid,
    handshake: hashHandshake(hello, accept),
  }
  const derived = deriveSessionKeys(context, own.share, theirs, [theirs.secret, own.secret])
  store(buildSession(components, context, 'responder', derived, theirs.secret))
  return accept
}

function createOwnSecrets(
  { formOf, random }: HandshakeComponents,
  layers: EncryptionLayers,
  sid: string,
): HandshakeSecrets {
  const opening = createHandshakeSecrets(layers, random)
  return formOf === undefined ? opening : withEncodingMarker(opening, sid)
}

/**
 * Builds the session from a completed handshake.
 * @param secret the peer's handshake secret
 */
function buildSession(
  components: HandshakeComponents,
  context: SessionKeyDerivationContext,
  role: SessionInit['role'],
  keys: SessionInit['keys'],
  secret: Uint8Array,
): Session {
  const { identity, clock, keyRing, peerKeys, windowOf, ages } = components
  const isInitiator = role === 'initiator'
  const ownKid = isInitiator ? context.initiatorKid : context.responderKid
  const peerKid = isInitiator ? context.responderKid : context.initiatorKid
  const own = keyRing.keys().find(({ kid }) => kid === ownKid)
  const peer = peerKeys.current(isInitiator ? context.responder : context.initiator, 'sealing')
  if (own === undefined || peer.kid !== peerKid) {
    throw new AskeeError('session/key-changed', 'a key changed while the session was opened; open it again')
  }
  const keysLast = Math.min(own.expires, peer.expires) - clock.now()
  const renewAfter = Math.min(keysLast, ages.renewAfter)
  const lifetime = Math.min(keysLast + KEY_GRACE_PERIOD, ages.lifetime)
  const window = windowOf(context.conv) ?? 0
  const { conv, layers, sid } = context
  const form = components.formOf?.({
    peer: isInitiator ? context.responder : context.initiator,
    conv,
    role,
    layers,
    secret: deriveExporterSecret(keys),
    isMutual: hasEncodingMarker(secret, sid),
  })
  const init = {
    context,
    role,
    keys,
    window,
    renewAfter,
    lifetime,
    peerSequence: peer.sequence,
    form: form ?? PLAIN_ENCODING,
  }
  return new Session(init, identity, clock)
}

function assertFrom({ from, conv }: OpenedMessage, peer: NodeId, expected: string): void {
  // A rejection arrives in the conversation of the rejected message.
  if (from === peer && (conv === `${expected}${ACCEPT}` || conv === `${expected}${OPEN}`)) return
  throw new AskeeError('session/accept', `expected an answer of ${peer} in ${expected}`)
}

/** Adds the sender of a rejected message to the error's details, so that an encrypted error reply can be sent to that sender. */
function withSender(error: AskeeError, { from, mid, conv, typ }: OpenedMessage): AskeeError {
  return new AskeeError(
    error.code,
    error.message,
    { ...error.details, sender: { from, mid, conv, typ } },
    { cause: error },
  )
}
