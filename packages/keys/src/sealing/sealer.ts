import { AskeeError, BoundedMap, type Clock, encode, type NodeId, type Random } from '@askee/core'
import { computeKeyId } from '../hierarchy/documents.ts'
import type { EncryptionKeyUse } from '../hierarchy/uses.ts'
import type { Identity } from '../identity.ts'
import {
  type EnvelopeHeader,
  encodeHeader,
  envelopeSigningInput,
  MAX_BODY_BYTES,
  MAX_CLOCK_SKEW,
  MESSAGE_ID_BYTES,
  NONCE_BYTES,
} from './envelope.ts'
import { DOUBLE_ENCRYPTED_MESSAGE_TYPE, encryptInnerLayer, type RecipientKey } from './layers.ts'
import { HPKE_SUITES, type SealingPublicKey } from './suites.ts'

export interface EnvelopeSealerComponents {
  readonly identity: Identity
  readonly clock: Clock
  readonly random: Random
  /** Looks up the recipient's current key, such as `KeyExchange.current` or `PeerKeyCache.current`. */
  readonly recipientKey: (node: NodeId, use: EncryptionKeyUse) => RecipientKey | Promise<RecipientKey>
}

export interface OutgoingPlaintextMessage {
  readonly to: NodeId
  /** The conversation name: 1 to 64 characters of a–z, 0–9, dot, slash and hyphen. */
  readonly conv: string
  /** The type of the body, with the same syntax as `conv`. */
  readonly typ: string
  /** The plaintext, of at most 1 MiB. */
  readonly body: Uint8Array
}

/** The number of independent encryption layers: two in paranoid mode. */
export type EncryptionLayers = 'single' | 'double'

export interface EnvelopeSealer {
  /**
   * Signs and encrypts a message. Only its recipient can open it, once and within five minutes.
   * @throws AskeeError `envelope/body-size`, `envelope/conversation`, and what `recipientKey` throws
   */
  seal(message: OutgoingPlaintextMessage, layers?: EncryptionLayers): Promise<Uint8Array>
}

/** How many conversations' last sequence numbers are cached. An evicted conversation takes its next number from the clock. */
const MAX_CONVERSATIONS = 4096
/** Size of the cache of parsed public keys. */
const MAX_KEYS = 256

/** Sequence numbers start from the current time, so they keep increasing across restarts without being stored. */
export function createEnvelopeSealer(components: EnvelopeSealerComponents): EnvelopeSealer {
  const { identity, clock, random, recipientKey } = components
  const fromKid = computeKeyId('signing', identity.publicKey)
  const sequences = new BoundedMap<string, number>(MAX_CONVERSATIONS)
  const keys = new BoundedMap<string, SealingPublicKey>(MAX_KEYS)

  const nextSequence = (to: NodeId, conv: string): number => {
    const name = `${to} ${conv}`
    const seq = Math.max((sequences.get(name) ?? 0) + 1, clock.now())
    sequences.set(name, seq)
    return seq
  }
  const parsed = async ({ kid, publicKey }: RecipientKey): Promise<SealingPublicKey> => {
    const cached = keys.get(kid)
    if (cached !== undefined) return cached
    const key = await HPKE_SUITES.sealing.DeserializePublicKey(publicKey)
    keys.set(kid, key)
    return key
  }

  return {
    async seal({ to, conv, typ, body }, layers = 'single') {
      if (body.byteLength > MAX_BODY_BYTES) {
        throw new AskeeError(
          'envelope/body-size',
          `expected at most ${MAX_BODY_BYTES} bytes, received ${body.byteLength}; send a block instead`,
        )
      }
      const [outer, inner] = await Promise.all([
        recipientKey(to, 'sealing'),
        layers === 'double' ? recipientKey(to, 'sealing-inner') : undefined,
      ])
      const ts = clock.now()
      const header: EnvelopeHeader = {
        v: 1,
        typ: inner === undefined ? typ : DOUBLE_ENCRYPTED_MESSAGE_TYPE,
        mid: random.bytes(MESSAGE_ID_BYTES),
        from: identity.id,
        fromKid,
        to,
        toKid: outer.kid,
        ts,
        exp: ts + MAX_CLOCK_SKEW,
        nonce: random.bytes(NONCE_BYTES),
        seq: nextSequence(to, conv),
        conv,
      }
      const hdr = encodeHeader(header)
      const plain = inner === undefined ? body : await encryptInnerLayer(inner, { typ, body }, hdr)
      const key = await parsed(outer)
      const { encapsulatedSecret: enc, ciphertext: ct } = await HPKE_SUITES.sealing.Seal(key, plain, {
        aad: hdr,
      })
      return encode({ hdr, enc, ct, sig: identity.sign(envelopeSigningInput({ hdr, enc, ct })) })
    },
  }
}
