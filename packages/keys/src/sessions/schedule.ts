import {
  createPublicKey,
  createSecretKey,
  diffieHellman,
  generateKeyPairSync,
  hash,
  hkdfSync,
  type KeyObject,
} from 'node:crypto'
import { AskeeError, concat, encode, fromHex, type NodeId } from '@askee/core'
import { p256PointToJwk } from '../p256.ts'
import type { EncryptionLayers } from '../sealing/sealer.ts'
import type { FrameDirection } from './frame.ts'

/** An AEAD key and the IV that is XORed with the sequence number to form each nonce (RFC 8446, 5.3). */
export interface LayerKey {
  readonly cipher: 'aes-256-gcm' | 'chacha20-poly1305'
  /** The key as a KeyObject, because importing its bytes for each message costs three times as much as encrypting. */
  readonly key: KeyObject
  readonly iv: Uint8Array
}

/** The session keys for one direction, one per encryption layer, outermost first. */
export type OneWaySessionKeys = readonly LayerKey[]

/** The inputs to key derivation on which both sides must agree. */
export interface SessionKeyDerivationContext {
  readonly sid: string
  readonly conv: string
  readonly layers: EncryptionLayers
  readonly initiator: NodeId
  readonly responder: NodeId
  /** The ID of the initiator's public encryption key. The responder used that key to encrypt its handshake message. */
  readonly initiatorKid: string
  readonly responderKid: string
  /** SHA-256 over the digests of both handshake envelopes. */
  readonly handshake: Uint8Array
}

/** One side's ephemeral keys for one session, which give forward secrecy. */
export interface EphemeralKeys {
  readonly publicKey: Uint8Array
  /** The P-256 public key for the second encryption layer, or null if the session has only one layer. */
  readonly innerKey: Uint8Array | null
  readonly privateKey: KeyObject
  readonly innerPrivate: KeyObject | null
}

/** The peer's ephemeral public keys and random secret, from its handshake message. */
export interface PeerKeyShare {
  readonly share: Uint8Array
  readonly innerShare: Uint8Array | null
  readonly secret: Uint8Array
}

const X25519_SPKI = fromHex('302a300506032b656e032100')
const DOMAIN = 'askee/session/1'
const SECRET_DOMAIN = 'askee/session-secret/1'
const KEY_BYTES = 32
const IV_BYTES = 12

export function createEphemeralKeys(layers: EncryptionLayers): EphemeralKeys {
  const outer = generateKeyPairSync('x25519')
  const spki = outer.publicKey.export({ format: 'der', type: 'spki' })
  const publicKey = Uint8Array.from(spki.subarray(X25519_SPKI.byteLength))
  if (layers === 'single') {
    return { publicKey, innerKey: null, privateKey: outer.privateKey, innerPrivate: null }
  }
  const inner = generateKeyPairSync('ec', { namedCurve: 'prime256v1' })
  const { x, y } = inner.publicKey.export({ format: 'jwk' })
  const innerKey = concat(
    Uint8Array.of(4),
    Buffer.from(x as string, 'base64url'),
    Buffer.from(y as string, 'base64url'),
  )
  return { publicKey, innerKey, privateKey: outer.privateKey, innerPrivate: inner.privateKey }
}

export function hashHandshake(hello: Uint8Array, accept: Uint8Array): Uint8Array {
  return hash('sha256', concat(sha256Digest(hello), sha256Digest(accept)), 'buffer')
}

export function sha256Digest(bytes: Uint8Array): Uint8Array {
  return hash('sha256', bytes, 'buffer')
}

/**
 * Derives the session keys for both directions with HKDF-SHA-256. The input is the ephemeral Diffie-Hellman secret and both
 * handshake secrets. HKDF's `salt` is the handshake digest, and its `info` is the session context. The second encryption layer
 * uses a different curve and cipher than the first.
 * @param secrets the initiator's handshake secret, then the responder's
 * @throws AskeeError `session/share` if one of the peer's public keys is not a point on its curve
 */
export function deriveSessionKeys(
  context: SessionKeyDerivationContext,
  own: EphemeralKeys,
  theirs: PeerKeyShare,
  secrets: readonly [Uint8Array, Uint8Array],
): Readonly<Record<FrameDirection, OneWaySessionKeys>> {
  const agreed: { cipher: LayerKey['cipher']; dh: Uint8Array }[] = [
    { cipher: 'aes-256-gcm', dh: agree(own.privateKey, () => x25519Key(theirs.share)) },
  ]
  if (context.layers === 'double') {
    const { innerPrivate } = own
    const { innerShare } = theirs
    if (innerPrivate === null || innerShare === null) {
      throw new AskeeError('session/share', 'two layers need shares of both curves')
    }
    agreed.push({ cipher: 'chacha20-poly1305', dh: agree(innerPrivate, () => p256Key(innerShare)) })
  }
  const { handshake, ...names } = context
  const keysOf = (direction: FrameDirection): OneWaySessionKeys =>
    agreed.map(({ cipher, dh }) => {
      const info = encode({ domain: DOMAIN, ...names, direction, cipher })
      const ikm = concat(dh, ...secrets)
      const bytes = new Uint8Array(hkdfSync('sha256', ikm, handshake, info, KEY_BYTES + IV_BYTES))
      return { cipher, key: createSecretKey(bytes.subarray(0, KEY_BYTES)), iv: bytes.subarray(KEY_BYTES) }
    })
  return { 0: keysOf(0), 1: keysOf(1) }
}

/** Derives a shared secret from the session keys for purposes other than encryption, like a TLS exporter. */
export function deriveExporterSecret(keys: Readonly<Record<FrameDirection, OneWaySessionKeys>>): Uint8Array {
  const known = [...keys[0], ...keys[1]].map(({ key }) => key.export())
  return new Uint8Array(hkdfSync('sha256', concat(...known), '', SECRET_DOMAIN, KEY_BYTES))
}

function agree(privateKey: KeyObject, publicKey: () => KeyObject): Uint8Array {
  try {
    return diffieHellman({ privateKey, publicKey: publicKey() })
  } catch (cause) {
    throw new AskeeError('session/share', 'the share is not a point on its curve', {}, { cause })
  }
}

function x25519Key(share: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.concat([X25519_SPKI, share]), format: 'der', type: 'spki' })
}

function p256Key(share: Uint8Array): KeyObject {
  if (share[0] !== 0x04) throw new RangeError('expected an uncompressed point')
  return createPublicKey({ key: p256PointToJwk(share), format: 'jwk' })
}
