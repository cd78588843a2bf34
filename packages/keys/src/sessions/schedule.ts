import { createSecretKey, diffieHellman, hkdfSync, type KeyObject } from 'node:crypto'
import { AskeeError, concat, encode, type NodeId, sha256 } from '@askee/core'
import type { AeadCipher } from '#aead'
import { type Curve, p256, x25519 } from '../curves.ts'
import { orFail } from '../errors.ts'
import type { EncryptionLayers } from '../sealing/sealer.ts'
import type { FrameDirection } from './frame.ts'

/** An AEAD key and the IV that is XORed with the sequence number to form each nonce (RFC 8446, 5.3). */
export interface LayerKey {
  readonly cipher: AeadCipher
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

const DOMAIN = 'askee/session/1'
const SECRET_DOMAIN = 'askee/session-secret/1'
const KEY_BYTES = 32
const IV_BYTES = 12

export function createEphemeralKeys(layers: EncryptionLayers): EphemeralKeys {
  const outer = x25519.generate()
  const inner = layers === 'single' ? null : p256.generate()
  return {
    publicKey: x25519.serialize(outer.publicKey),
    innerKey: inner && p256.serialize(inner.publicKey),
    privateKey: outer.privateKey,
    innerPrivate: inner?.privateKey ?? null,
  }
}

export function hashHandshake(hello: Uint8Array, accept: Uint8Array): Uint8Array {
  return sha256(sha256(hello), sha256(accept))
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
  const agreed = [agree('aes-256-gcm', x25519, own.privateKey, theirs.share)]
  if (context.layers === 'double') {
    if (own.innerPrivate === null || theirs.innerShare === null) {
      throw new AskeeError('session/share', 'two layers need shares of both curves')
    }
    agreed.push(agree('chacha20-poly1305', p256, own.innerPrivate, theirs.innerShare))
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

/** Computes the Diffie-Hellman secret of the layer that uses `cipher`. */
function agree(cipher: AeadCipher, curve: Curve, privateKey: KeyObject, share: Uint8Array) {
  return orFail('session/share', 'the share is not a point on its curve', () => ({
    cipher,
    dh: diffieHellman({ privateKey, publicKey: curve.parse(share) }),
  }))
}
