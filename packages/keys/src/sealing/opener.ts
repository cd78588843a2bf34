import { AskeeError, type Clock, type NodeId } from '@askee/core'
import { computeKeyId } from '../hierarchy/documents.ts'
import type { KeyRing } from '../hierarchy/key-ring.ts'
import type { PeerKeyCache } from '../hierarchy/peer-keys.ts'
import { publicKeyFromNodeId } from '../node-id.ts'
import { verifySignature } from '../verify.ts'
import {
  assertRecent,
  type EnvelopeHeader,
  envelopeSigningInput,
  MAX_ENVELOPE_LIFETIME,
  type ParsedEnvelope,
  parseEnvelope,
} from './envelope.ts'
import { DOUBLE_ENCRYPTED_MESSAGE_TYPE, decryptInnerLayer } from './layers.ts'
import { ReplayGuard, type ReplayGuardLimits } from './replay-guard.ts'
import type { EncryptionLayers } from './sealer.ts'
import { HPKE_SUITES } from './suites.ts'

export type EnvelopeErrorCode =
  | 'envelope/wrong-recipient'
  | 'envelope/signature'
  | 'envelope/sender-key'
  | 'envelope/stale'
  | 'envelope/future'
  | 'envelope/expired'
  | 'envelope/lifetime'
  | 'envelope/before-start'
  | 'envelope/replay'
  | 'envelope/reordered'
  | 'envelope/replay-memory'
  | 'envelope/unreadable'
  | 'envelope/body-size'
  | 'envelope/conversation'

/** The authenticated sender of an envelope, with what is needed to address a reply. */
export interface AuthenticatedSender {
  readonly from: NodeId
  readonly mid: Uint8Array
  readonly conv: string
  readonly typ: string
}

export interface OpenedMessage extends AuthenticatedSender {
  readonly body: Uint8Array
  readonly layers: EncryptionLayers
  readonly header: EnvelopeHeader
}

export interface EnvelopeOpenerComponents {
  readonly self: NodeId
  readonly clock: Clock
  readonly keyRing: Pick<KeyRing, 'keyPair'>
  readonly peerKeys: Pick<PeerKeyCache, 'assertIdentity'>
}

/**
 * How an envelope is protected against replay.
 * - `by-clock` checks the envelope's timestamp and the replay cache.
 * - `by-exchange` skips the replay cache, which an attacker could fill. Use it for messages that a challenge already protects,
 *   such as those of a session handshake.
 */
export type ReplayProtectionMode = 'by-clock' | 'by-exchange'

export interface EnvelopeOpener {
  /**
   * Verifies and decrypts an envelope, rejecting replays. Nothing is decrypted before the sender is authenticated.
   * @throws AskeeError with an EnvelopeErrorCode, `codec/*`, `keys/unknown-key`, `keys/key-expired`,
   * `keys/key-revoked` or `keys/identity-revoked`. If the signature was valid, `details.sender` is an
   * AuthenticatedSender
   */
  open(received: Uint8Array, freshness?: ReplayProtectionMode): Promise<OpenedMessage>
}

export function createEnvelopeOpener(
  components: EnvelopeOpenerComponents,
  limits: Partial<ReplayGuardLimits> = {},
): EnvelopeOpener {
  const { clock, keyRing } = components
  const guard = new ReplayGuard(clock.now(), limits)
  return {
    async open(received, freshness = 'by-clock') {
      const envelope = parseEnvelope(received)
      verifySender(envelope, components)
      const { header, hdr } = envelope
      const { from, mid, conv, typ } = header
      try {
        const now = clock.now()
        checkTime(header, now)
        if (freshness === 'by-clock') guard.claim(header, now)
        const outer = await openOuter(envelope, keyRing)
        if (typ !== DOUBLE_ENCRYPTED_MESSAGE_TYPE)
          return { from, mid, conv, typ, body: outer, layers: 'single', header }
        const inner = await decryptInnerLayer(outer, hdr, (kid) => keyRing.keyPair('sealing-inner', kid))
        return { from, mid, conv, typ: inner.typ, body: inner.body, layers: 'double', header }
      } catch (error) {
        throw withSender(error, header)
      }
    },
  }
}

/** Adds the sender of a rejected message to an AskeeError's details, so that an encrypted error reply can be sent. */
export function withSender(error: unknown, { from, mid, conv, typ }: AuthenticatedSender): unknown {
  if (!(error instanceof AskeeError)) return error
  const sender = { from, mid, conv, typ }
  return new AskeeError(error.code, error.message, { ...error.details, sender }, { cause: error })
}

function verifySender(envelope: ParsedEnvelope, { self, peerKeys }: EnvelopeOpenerComponents): void {
  const { header, sig } = envelope
  if (header.to !== self) {
    throw new AskeeError('envelope/wrong-recipient', `it is for ${header.to}, this is ${self}`)
  }
  const publicKey = publicKeyFromNodeId(header.from)
  if (!verifySignature(publicKey, envelopeSigningInput(envelope), sig)) {
    throw new AskeeError('envelope/signature', `the signature of ${header.from} does not cover this envelope`)
  }
  if (header.fromKid !== computeKeyId('signing', publicKey)) {
    throw new AskeeError('envelope/sender-key', `${header.fromKid} is not the key of ${header.from}`)
  }
  peerKeys.assertIdentity(header.from)
}

function checkTime({ ts, exp }: EnvelopeHeader, now: number): void {
  if (exp < ts || exp - ts > MAX_ENVELOPE_LIFETIME) {
    throw new AskeeError(
      'envelope/lifetime',
      `expected a lifetime of 0 to ${MAX_ENVELOPE_LIFETIME} ms, received ${exp - ts}`,
    )
  }
  assertRecent('envelope', ts, now)
  if (exp < now) throw new AskeeError('envelope/expired', `it expired ${now - exp} ms ago; send it again`)
}

async function openOuter(envelope: ParsedEnvelope, keyRing: Pick<KeyRing, 'keyPair'>): Promise<Uint8Array> {
  const { header, hdr, enc, ct } = envelope
  const pair = await keyRing.keyPair('sealing', header.toKid)
  try {
    return await HPKE_SUITES.sealing.Open(pair, enc, ct, { aad: hdr })
  } catch (cause) {
    throw new AskeeError('envelope/unreadable', 'the body cannot be decrypted', {}, { cause })
  }
}
