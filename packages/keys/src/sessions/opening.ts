import {
  AskeeError,
  bytesEqual,
  type Clock,
  errorCode,
  type Mesh,
  type NodeId,
  type ProtocolName,
  type Random,
} from '@askee/core'
import type { KeyExchange } from '../hierarchy/exchange.ts'
import type { KeyRing } from '../hierarchy/key-ring.ts'
import type { PeerClocks } from '../hierarchy/peer-clocks.ts'
import type { PeerKeyCache } from '../hierarchy/peer-keys.ts'
import { KEY_GRACE_PERIOD } from '../hierarchy/uses.ts'
import type { Identity } from '../identity.ts'
import type { SecureMessaging } from '../paranoid/paranoid.ts'
import { parseEnvelope } from '../sealing/envelope.ts'
import { encryptErrorReply, parseErrorReply } from '../sealing/error-reply.ts'
import { type OpenedMessage, withSender } from '../sealing/opener.ts'
import type { EncryptionLayers, EnvelopeSealer } from '../sealing/sealer.ts'
import type { EncodingSelector } from './encoding.ts'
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
import { Session, type SessionAgeLimits, type SessionInit } from './session.ts'

/** The protocol of the session handshake, which is one signed envelope in each direction. */
export const SESSION_HANDSHAKE_PROTOCOL: ProtocolName = '/askee/session/open/1'
export const MAX_HANDSHAKE_BYTES = 4096

/** Handshake attempts: the first, plus one each if this node's key changed, the peer's key changed or it is in paranoid mode. */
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
  /** Receives whether the timestamp of a peer's handshake was acceptable. */
  readonly peerClocks?: Pick<PeerClocks, 'record'>
  readonly ages: SessionAgeLimits
  /** Returns how many messages of a conversation may arrive out of order, or undefined for an unknown conversation. */
  readonly windowOf: (conv: string) => number | undefined
  /** Chooses the message encoding of each session. Default: the plain encoding. */
  readonly formOf?: EncodingSelector | undefined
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

/** The peer's rejection of a handshake. The message is the peer's error code. */
class Refusal extends Error {
  readonly code = this.message
}

/**
 * Opens a session with a peer, retrying with refetched keys or with two encryption layers if needed.
 * @throws AskeeError `session/refused` with the peer's code in its details, and errors of the envelope layer and the mesh
 */
export async function openSession(
  components: HandshakeComponents,
  peer: NodeId,
  conv: string,
  options: { readonly timeout: number; readonly signal?: AbortSignal },
): Promise<Session> {
  let attempt: Attempt = { layers: 'single', keys: 'known' }
  /** The parameters for a retry, or undefined if retrying would not help. */
  const retryAfter = async (error: unknown): Promise<Attempt | undefined> => {
    if (error instanceof Refusal) {
      if (error.code === 'paranoid/single-layer' && attempt.layers === 'single') {
        return { ...attempt, layers: 'double' }
      }
      if (!isKeyGone(error.code)) return undefined
      await components.exchange.fetch(peer, options.signal)
      return attempt
    }
    const code = errorCode(error)
    if (code === 'session/key-changed') return attempt
    // The peer encrypted its response to a key that this node no longer has.
    return isKeyGone(code) && attempt.keys === 'known' ? { ...attempt, keys: 'ask' } : undefined
  }
  for (let i = 1; ; i++) {
    try {
      return await tryOpening(components, peer, conv, attempt, options)
    } catch (error) {
      const next = i < MAX_ATTEMPTS ? await retryAfter(error) : undefined
      if (next === undefined) throw error instanceof Refusal ? refused(peer, error.code) : error
      attempt = next
    }
  }
}

function isKeyGone(code: string | undefined): boolean {
  return code === 'keys/key-revoked' || code === 'keys/key-expired' || code === 'keys/unknown-key'
}

function refused(peer: NodeId, code: string): AskeeError {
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
  const message = { to: peer, conv: `${conv}${OPEN}`, typ: HELLO_MESSAGE_TYPE, body }
  const hello = await messaging.seal(message, wanted)
  const answer = await mesh.request(peer, SESSION_HANDSHAKE_PROTOCOL, hello, {
    ...options,
    maxResponseBytes: MAX_HANDSHAKE_BYTES,
    // A duplicate is harmless, because the peer accepts a session ID only once.
    repeatable: true,
  })
  const opened = await messaging.open(answer, 'by-exchange')
  // A rejection arrives in the conversation of the rejected message.
  if (opened.from !== peer || (opened.conv !== `${conv}${ACCEPT}` && opened.conv !== message.conv)) {
    throw new AskeeError('session/accept', `expected an answer of ${peer} in ${conv}`)
  }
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
    components.peerClocks?.record(from, false)
    return await answer(components, opened, received, store).catch((error: unknown) => {
      throw withSender(error, opened)
    })
  } catch (error) {
    const code = errorCode(error)
    if (code === 'envelope/stale' || code === 'envelope/future') components.peerClocks?.record(from, true)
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
    throw new AskeeError('session/conversation', `${opened.conv} is not a conversation of this computer`)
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

/** Builds the session from a completed handshake. `secret` is the peer's handshake secret. */
function buildSession(
  components: HandshakeComponents,
  context: SessionKeyDerivationContext,
  role: SessionInit['role'],
  keys: SessionInit['keys'],
  secret: Uint8Array,
): Session {
  const { identity, clock, keyRing, peerKeys, windowOf, ages } = components
  const { conv, layers, sid } = context
  const [peer, ownKid, peerKid] =
    role === 'initiator'
      ? [context.responder, context.initiatorKid, context.responderKid]
      : [context.initiator, context.responderKid, context.initiatorKid]
  const ownKey = keyRing.keys().find(({ kid }) => kid === ownKid)
  const peerKey = peerKeys.current(peer, 'sealing')
  if (ownKey === undefined || peerKey.kid !== peerKid) {
    throw new AskeeError('session/key-changed', 'a key changed while the session was opened; open it again')
  }
  const keysLast = Math.min(ownKey.expires, peerKey.expires) - clock.now()
  const renewAfter = Math.min(keysLast, ages.renewAfter)
  const lifetime = Math.min(keysLast + KEY_GRACE_PERIOD, ages.lifetime)
  const window = windowOf(conv) ?? 0
  const isMutual = hasEncodingMarker(secret, sid)
  const form = components.formOf?.({ peer, conv, role, layers, secret: deriveExporterSecret(keys), isMutual })
  const init = { context, role, keys, window, renewAfter, lifetime, peerSequence: peerKey.sequence, form }
  return new Session(init, identity, clock)
}
