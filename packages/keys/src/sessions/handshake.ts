import { AskeeError, bytesEqual, decode, encode, type Random, sha256 } from '@askee/core'
import { exactBytes, hexId } from '@askee/core/schemas'
import { z } from 'zod'
import type { OpenedMessage } from '../sealing/opener.ts'
import type { EncryptionLayers } from '../sealing/sealer.ts'
import { SESSION_ID_BYTES } from './frame.ts'
import { createEphemeralKeys, type EphemeralKeys } from './schedule.ts'

/** The message type of the envelope that opens a session. The peer responds with `ACCEPTANCE_MESSAGE_TYPE`. */
export const HELLO_MESSAGE_TYPE = 'session-hello/1'
export const ACCEPTANCE_MESSAGE_TYPE = 'session-accept/1'

const SECRET_BYTES = 32
/**
 * Length of the marker that ends a handshake secret when the sender supports negotiated message encodings. Any other sender
 * has a fully random secret, which matches the marker with probability 2^-64.
 */
const MARKER_BYTES = 8
const MARKER_DOMAIN = 'askee/session-forms/1\0'
const MAX_BYTES = 512

const offer = {
  v: z.literal(1),
  sid: hexId,
  share: exactBytes(32),
  innerShare: exactBytes(65).nullable(),
  secret: exactBytes(SECRET_BYTES),
}
const helloSchema = z.strictObject({
  ...offer,
  /** `ask` means that the responder must fetch the initiator's public keys again, because the responder's copy is outdated. */
  keys: z.enum(['known', 'ask']),
})
const acceptSchema = z.strictObject({ ...offer, hello: exactBytes(32) })

export type HelloMessage = z.output<typeof helloSchema>
export type HandshakeAcceptanceMessage = z.output<typeof acceptSchema>

/** One side's ephemeral keys and secret for a handshake. */
export interface HandshakeSecrets {
  readonly share: EphemeralKeys
  readonly secret: Uint8Array
}

export function createHandshakeSecrets(layers: EncryptionLayers, random: Random): HandshakeSecrets {
  return { share: createEphemeralKeys(layers), secret: random.bytes(SECRET_BYTES) }
}

/**
 * Replaces the end of a handshake secret with a marker that signals support for negotiated message encodings. The secret keeps
 * 192 random bits, and the marker looks random to a peer without that support.
 * TLS 1.3 hides its downgrade marker in a similar way (RFC 8446, 4.1.3).
 */
export function withEncodingMarker(secrets: HandshakeSecrets, sid: string): HandshakeSecrets {
  const secret = Uint8Array.from(secrets.secret)
  secret.set(encodingMarker(secret, sid), SECRET_BYTES - MARKER_BYTES)
  return { ...secrets, secret }
}

/** Whether a peer's handshake secret signals support for negotiated message encodings. */
export function hasEncodingMarker(secret: Uint8Array, sid: string): boolean {
  return bytesEqual(secret.subarray(SECRET_BYTES - MARKER_BYTES), encodingMarker(secret, sid))
}

function encodingMarker(secret: Uint8Array, sid: string): Uint8Array {
  const random = secret.subarray(0, SECRET_BYTES - MARKER_BYTES)
  return sha256(`${MARKER_DOMAIN}${sid}`, random).subarray(0, MARKER_BYTES)
}

export function createSessionId(random: Random): string {
  return Buffer.from(random.bytes(SESSION_ID_BYTES)).toString('hex')
}

function offerOf(sid: string, { share, secret }: HandshakeSecrets): z.output<z.ZodObject<typeof offer>> {
  return { v: 1, sid, share: share.publicKey, innerShare: share.innerKey, secret }
}

export function encodeHelloMessage(
  sid: string,
  own: HandshakeSecrets,
  keys: HelloMessage['keys'],
): Uint8Array {
  return encode({ ...offerOf(sid, own), keys })
}

export function encodeAcceptanceMessage(sid: string, own: HandshakeSecrets, hello: Uint8Array): Uint8Array {
  return encode({ ...offerOf(sid, own), hello: sha256(hello) })
}

/** @throws AskeeError `session/hello`, `codec/*` */
export function parseHelloMessage(opened: OpenedMessage): HelloMessage {
  if (opened.typ !== HELLO_MESSAGE_TYPE) {
    throw new AskeeError('session/hello', `expected ${HELLO_MESSAGE_TYPE}, received ${opened.typ}`)
  }
  return decode(opened.body, helloSchema, MAX_BYTES)
}

/**
 * Parses the responder's handshake message and checks that it matches the hello that was sent.
 * @throws AskeeError `session/accept`, `codec/*`
 */
export function parseAcceptanceMessage(
  opened: OpenedMessage,
  sid: string,
  hello: Uint8Array,
): HandshakeAcceptanceMessage {
  if (opened.typ !== ACCEPTANCE_MESSAGE_TYPE) {
    throw new AskeeError('session/accept', `expected ${ACCEPTANCE_MESSAGE_TYPE}, received ${opened.typ}`)
  }
  const accept = decode(opened.body, acceptSchema, MAX_BYTES)
  if (accept.sid !== sid || !bytesEqual(accept.hello, sha256(hello))) {
    throw new AskeeError('session/accept', 'it answers another hello')
  }
  return accept
}
