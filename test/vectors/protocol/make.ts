/**
 * Generates `vectors.json` from fixed keys with the product's own code: `node test/vectors/protocol/make.ts`. Encrypting an
 * envelope uses a random key, so the session's two envelopes are copied from the existing file unless `--new-envelopes` is given.
 */
import { createPrivateKey, createPublicKey } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { type Digest, digestOf, encode, type Fuel, type LeaseId, type NodeId, utf8 } from '@askee/core'
import { computeKeyId, createEnvelopeSealer, identityFromSeed } from '@askee/keys'
import { deriveInitialRatchetKey, MarkerKeyRatchet } from '../../../packages/behavior/src/markers/ratchet.ts'
import { encodeMessageSections } from '../../../packages/behavior/src/markers/sections.ts'
import { deriveMessageStyle } from '../../../packages/behavior/src/markers/style.ts'
import {
  signCommitment,
  signReceipts,
  signSettlement,
} from '../../../packages/compute-protocol/src/documents.ts'
import { signManifest } from '../../../packages/compute-protocol/src/manifest.ts'
import {
  computeResultCommitment,
  digestOfResultClaim,
} from '../../../packages/compute-protocol/src/result.ts'
import { deriveSealingKeyPair } from '../../../packages/keys/src/sealing/suites.ts'
import { decryptAllLayers, encryptAllLayers } from '../../../packages/keys/src/sessions/cipher.ts'
import { encodeFrameContent } from '../../../packages/keys/src/sessions/content.ts'
import { encodeFrameHeader, joinHeaderAndCiphertext } from '../../../packages/keys/src/sessions/frame.ts'
import {
  encodeAcceptanceMessage,
  encodeHelloMessage,
  type HandshakeSecrets,
  withEncodingMarker,
} from '../../../packages/keys/src/sessions/handshake.ts'
import {
  deriveSessionKeys,
  type EphemeralKeys,
  hashHandshake,
} from '../../../packages/keys/src/sessions/schedule.ts'
import {
  encodePieceRequest,
  encodePieceResponse,
} from '../../../packages/network/src/blocks/piece-protocol.ts'
import { gossipMessageId } from '../../../packages/network/src/gossip-service.ts'
import { encodeRecord, toDhtKey } from '../../../packages/network/src/records/codec.ts'
import {
  encodeFrameHead,
  encodeRefusal,
  encodeRequestHead,
  FRAME_KINDS,
} from '../../../packages/network/src/requests/frames.ts'

export const VECTORS_FILE_PATH = fileURLToPath(new URL('./vectors.json', import.meta.url))
const NOW = 1_800_000_000_000
const CONVERSATION = 'compute'
const SID = '5a'.repeat(16)

const fill = (byte: number, length = 32): Uint8Array => new Uint8Array(length).fill(byte)
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const join = (...parts: Uint8Array[]): string => hex(Buffer.concat(parts))

const REQUESTER = identityFromSeed(fill(1))
const WORKER = identityFromSeed(fill(2))
const SEALING = { requester: fill(3), worker: fill(4) }

export interface SessionEnvelopeVectors {
  readonly hello: string
  readonly accept: string
}

/** Creates the worker's opening hello and the requester's reply. */
async function makeEnvelopes(): Promise<SessionEnvelopeVectors> {
  const keyOf = async (node: NodeId) => {
    const seed = node === WORKER.id ? SEALING.worker : SEALING.requester
    const { publicKey } = await deriveSealingKeyPair('sealing', seed)
    return { kid: computeKeyId('sealing', publicKey), publicKey }
  }
  const parts = {
    clock: { now: () => NOW, monotonic: () => 0 },
    random: { bytes: (n: number) => fill(9, n), below: () => 0 },
    recipientKey: keyOf,
  }
  const send = (identity: typeof WORKER, to: NodeId, end: string, typ: string, body: Uint8Array) =>
    createEnvelopeSealer({ ...parts, identity }).seal({ to, conv: `${CONVERSATION}/${end}`, typ, body })
  const hello = await send(
    WORKER,
    REQUESTER.id,
    'open',
    'session-hello/1',
    encodeHelloMessage(SID, OPENINGS[0], 'known'),
  )
  const answer = encodeAcceptanceMessage(SID, OPENINGS[1], hello)
  const accept = await send(REQUESTER, WORKER.id, 'accept', 'session-accept/1', answer)
  return { hello: hex(hello), accept: hex(accept) }
}

/** An X25519 key share with a known private key, for test vectors only. */
function shareOf(seed: Uint8Array): EphemeralKeys {
  const key = Buffer.concat([Buffer.from('302e020100300506032b656e04220420', 'hex'), seed])
  const privateKey = createPrivateKey({ key, format: 'der', type: 'pkcs8' })
  const spki = createPublicKey(privateKey).export({ format: 'der', type: 'spki' })
  return { publicKey: Uint8Array.from(spki.subarray(-32)), innerKey: null, privateKey, innerPrivate: null }
}
const OPENINGS: readonly [HandshakeSecrets, HandshakeSecrets] = [
  { share: shareOf(fill(5)), secret: fill(6) },
  { share: shareOf(fill(7)), secret: fill(8) },
]

async function session({ hello, accept }: SessionEnvelopeVectors) {
  const kid = async (seed: Uint8Array) =>
    computeKeyId('sealing', (await deriveSealingKeyPair('sealing', seed)).publicKey)
  const context = {
    sid: SID,
    conv: CONVERSATION,
    layers: 'single',
    initiator: WORKER.id,
    responder: REQUESTER.id,
    initiatorKid: await kid(SEALING.worker),
    responderKid: await kid(SEALING.requester),
    handshake: hashHandshake(Buffer.from(hello, 'hex'), Buffer.from(accept, 'hex')),
  } as const
  const [own, theirs] = OPENINGS
  const their = { share: theirs.share.publicKey, innerShare: null, secret: theirs.secret }
  const keys = deriveSessionKeys(context, own.share, their, [own.secret, theirs.secret])
  const body = encode({ v: 1, campaigns: [] })
  const type = '/askee/compute/heartbeat/1'
  const content = encodeFrameContent({ typ: type, checkpoint: undefined, body })
  const seq = 2 ** 33 + 5
  const fields = {
    kind: 1,
    direction: 0,
    checkpoint: false,
    sid: SID,
    seq,
    re: 0,
    ts: NOW,
    life: 10_000,
    acked: 0,
  } as const
  const header = encodeFrameHeader(fields, content.byteLength + 16)
  const sealed = encryptAllLayers(keys[0], seq, header, content)
  // Check that the other side can decrypt it.
  decryptAllLayers(keys[0], seq, header, Buffer.concat(sealed))
  return {
    initiatorSealingSeed: hex(SEALING.worker),
    responderSealingSeed: hex(SEALING.requester),
    initiatorShareSeed: hex(fill(5)),
    hello,
    accept,
    conversation: CONVERSATION,
    message: hex(joinHeaderAndCiphertext(header, sealed)),
    seq,
    type,
    body: hex(body),
  }
}

function documents() {
  const input = digestOf(utf8('an input'))
  const module = digestOf(utf8('a module'))
  const claim = {
    module,
    input,
    output: digestOf(utf8('an output')),
    trap: null,
    fuel: 12_345_678_901_234_567n as Fuel,
  }
  const lease = '0f'.repeat(16) as LeaseId
  const nonce = fill(10)
  const digest = digestOfResultClaim(claim)
  const commitment = computeResultCommitment(digest, nonce, WORKER.id, lease)
  const common = {
    requester: REQUESTER.id,
    purpose: 'counting primes',
    kind: 'scientific-compute',
    module,
    inputs: digestOf(Buffer.from(input, 'hex')),
    count: 1,
    resources: { fuel: 1_000_000n as Fuel, memoryBytes: 1_048_576, outputBytes: 4096, wallTime: 60_000 },
    f: 1,
    created: NOW,
    deadline: NOW + 3_600_000,
    minReputation: 0.5,
    nonce: fill(11, 16),
  } as const
  const manifest = signManifest(REQUESTER, { v: 1, ...common })
  const needing = signManifest(REQUESTER, { v: 3, ...common, engines: 'any', needs: ['large-inputs'] })
  const campaign = manifest.id
  const consent = '0c'.repeat(16)
  const { module: _, ...claimed } = claim
  const receipts = signReceipts(WORKER, {
    v: 1,
    campaign,
    node: WORKER.id,
    consent,
    module,
    receipts: [{ task: 0, lease, ...claimed, nonce }],
  })
  const settlements = [
    { lease, outcome: 'accepted', credit: claim.fuel, receipt: digestOf(receipts) as Digest } as const,
  ]
  const signed = (domain: string, signer: NodeId, bytes: Uint8Array) => ({
    domain,
    signer,
    bytes: hex(bytes),
  })
  return {
    claim: {
      ...claim,
      fuel: String(claim.fuel),
      digest,
      nonce: hex(nonce),
      node: WORKER.id,
      lease,
      commitment,
    },
    campaign,
    signed: [
      signed('askee/campaign/1', REQUESTER.id, manifest.bytes),
      signed('askee/campaign/1', REQUESTER.id, needing.bytes),
      signed(
        'askee/commitment/1',
        WORKER.id,
        signCommitment(WORKER, { v: 1, campaign, commitments: [{ lease, hash: commitment }] }),
      ),
      signed('askee/receipts/1', WORKER.id, receipts),
      signed('askee/settlement/1', REQUESTER.id, signSettlement(REQUESTER, { v: 1, campaign, settlements })),
    ],
  }
}

function frames() {
  const body = utf8('a body')
  const protocol = '/askee/block/3'
  const head = encodeRequestHead(protocol, 10_000, 1_048_585)
  const none = new Uint8Array(0)
  return {
    request: {
      bytes: join(encodeFrameHead(FRAME_KINDS.request, 7, head, body.byteLength), body),
      id: 7,
      protocol,
      deadline: 10_000,
      largestAnswer: 1_048_585,
      body: hex(body),
    },
    answer: {
      bytes: join(encodeFrameHead(FRAME_KINDS.answer, 7, none, body.byteLength), body),
      id: 7,
      body: hex(body),
    },
    refusal: {
      bytes: hex(encodeFrameHead(FRAME_KINDS.refusal, 7, encodeRefusal('handler', 'consent/purpose'), 0)),
      id: 7,
      origin: 1,
      code: 'consent/purpose',
    },
    cancel: { bytes: hex(encodeFrameHead(FRAME_KINDS.cancel, 7, none, 0)), id: 7 },
  }
}

function mesh() {
  const block = utf8('a block')
  const digest = digestOf(block)
  const draft = {
    namespace: 'consent-status',
    name: 'list',
    value: fill(12, 5),
    sequence: 3,
    expires: NOW + 3_600_000,
  }
  const gossip = { topic: '/askee/topic/campaigns/1', seqno: fill(13, 8), data: utf8('a message') }
  const from = Buffer.concat([Buffer.from('002408011220', 'hex'), WORKER.publicKey])
  return {
    block: {
      digest,
      offset: 0,
      length: 4096,
      flags: 1,
      request: hex(
        encodePieceRequest({
          digest,
          offset: 0,
          length: 4096,
          mayCompress: true,
          maySlice: false,
          isThrottled: false,
        }),
      ),
      answer: hex(
        encodePieceResponse({
          total: block.byteLength,
          sentAt: 5,
          isCompressed: false,
          isSlice: false,
          isThrottled: false,
          data: block,
        }),
      ),
    },
    record: {
      owner: WORKER.id,
      namespace: draft.namespace,
      name: draft.name,
      key: hex(toDhtKey({ ...draft, owner: WORKER.id })),
      bytes: hex(encodeRecord(WORKER, draft).bytes),
    },
    gossip: {
      topic: gossip.topic,
      from: WORKER.id,
      seqno: hex(gossip.seqno),
      data: hex(gossip.data),
      id: hex(gossipMessageId(gossip.topic, from, gossip.seqno, gossip.data)),
    },
  }
}

/**
 * Builds the test vector for impostor detection: a message from the session's initiator, and the secrets that authenticate it.
 */
function behavior() {
  const [sessionSecret, pairSecret] = [fill(14), fill(15)]
  const place = { kind: 1, seq: 300, ts: NOW, checkpoint: false } as const
  const drawn = new MarkerKeyRatchet(
    deriveInitialRatchetKey(sessionSecret, pairSecret, 'initiator'),
    1024,
  ).at(place.seq)
  const style = deriveMessageStyle(drawn as Uint8Array, 'normal')
  const manner = { paranoia: 0, patience: 0, formality: 0 }
  const [type, body] = ['/askee/compute/heartbeat/1', utf8('a body')]
  const content = { typ: type, checkpoint: undefined, body }
  return {
    sid: SID,
    announcingSecret: hex(withEncodingMarker(OPENINGS[0], SID).secret),
    sessionSecret: hex(sessionSecret),
    pairSecret: hex(pairSecret),
    seq: place.seq,
    ts: NOW,
    sections: hex(
      encodeMessageSections({ content, mode: 'normal', control: fill(16, 8) }, NOW, style, manner),
    ),
    type,
    body: hex(body),
    told: hex(fill(16, 8)),
  }
}

/** Builds the contents of `vectors.json`. */
export async function buildProtocolVectors(envelopes: SessionEnvelopeVectors) {
  const nodes = [REQUESTER, WORKER].map(({ id, publicKey, exportSeed }) => ({
    seed: hex(exportSeed()),
    publicKey: hex(publicKey),
    id,
  }))
  return {
    nodes,
    frames: frames(),
    ...mesh(),
    ...documents(),
    session: await session(envelopes),
    behavior: behavior(),
  }
}

export const formatVectorsJson = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const keep = existsSync(VECTORS_FILE_PATH) && !process.argv.includes('--new-envelopes')
  const envelopes = keep ? JSON.parse(readFileSync(VECTORS_FILE_PATH, 'utf8')).session : await makeEnvelopes()
  writeFileSync(VECTORS_FILE_PATH, formatVectorsJson(await buildProtocolVectors(envelopes)))
}
