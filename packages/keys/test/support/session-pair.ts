import { type Clock, systemRandom as random } from '@askee/core'
import { computeKeyId, createIdentity, type Identity } from '../../src/index.ts'
import type { EncryptionLayers } from '../../src/sealing/sealer.ts'
import { type MessageEncoding, PLAIN_ENCODING } from '../../src/sessions/encoding.ts'
import type { FrameDirection } from '../../src/sessions/frame.ts'
import { createHandshakeSecrets, createSessionId } from '../../src/sessions/handshake.ts'
import {
  deriveSessionKeys,
  hashHandshake,
  type OneWaySessionKeys,
  type PeerKeyShare,
  type SessionKeyDerivationContext,
} from '../../src/sessions/schedule.ts'
import { Session } from '../../src/sessions/session.ts'

const HOUR = 3_600_000

export interface SessionPair {
  readonly alice: Identity
  readonly bob: Identity
  /** Alice's side, the initiator. */
  readonly a: Session
  /** Bob's side, the responder. */
  readonly b: Session
  /** The session keys. */
  readonly keys: Readonly<Record<FrameDirection, OneWaySessionKeys>>
}

/** Both sides of an open session, created without a handshake. */
export function createSessionPair(
  clock: Clock,
  options: {
    layers?: EncryptionLayers
    window?: number
    conv?: string
    alice?: Identity
    bob?: Identity
    forms?: readonly [MessageEncoding, MessageEncoding]
  } = {},
): SessionPair {
  const { layers = 'single', window = 0, conv = 'talk', forms = [PLAIN_ENCODING, PLAIN_ENCODING] } = options
  const [alice, bob] = [options.alice ?? createIdentity(random), options.bob ?? createIdentity(random)]
  const [own, theirs] = [createHandshakeSecrets(layers, random), createHandshakeSecrets(layers, random)]
  const context: SessionKeyDerivationContext = {
    sid: createSessionId(random),
    conv,
    layers,
    initiator: alice.id,
    responder: bob.id,
    initiatorKid: computeKeyId('sealing', alice.publicKey),
    responderKid: computeKeyId('sealing', bob.publicKey),
    handshake: hashHandshake(random.bytes(100), random.bytes(100)),
  }
  const publicShare = ({ share, secret }: typeof own): PeerKeyShare => ({
    share: share.publicKey,
    innerShare: share.innerKey,
    secret,
  })
  const secrets = [own.secret, theirs.secret] as const
  const times = { renewAfter: HOUR, lifetime: 2 * HOUR, peerSequence: 1, window }
  const keysOfAlice = deriveSessionKeys(context, own.share, publicShare(theirs), secrets)
  const keysOfBob = deriveSessionKeys(context, theirs.share, publicShare(own), secrets)
  return {
    alice,
    bob,
    keys: keysOfAlice,
    a: new Session({ context, role: 'initiator', keys: keysOfAlice, ...times, form: forms[0] }, alice, clock),
    b: new Session({ context, role: 'responder', keys: keysOfBob, ...times, form: forms[1] }, bob, clock),
  }
}
