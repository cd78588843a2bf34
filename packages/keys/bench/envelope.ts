import {
  createCipheriv,
  createDecipheriv,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  sign,
  verify,
} from 'node:crypto'
import { systemClock, systemRandom } from '@askee/core'
import { benchmarkSize } from '@askee/core/testing'
import {
  computeKeyId,
  createEnvelopeOpener,
  createEnvelopeSealer,
  createIdentity,
  createPeerKeyCache,
} from '../src/index.ts'
import { parseEnvelope } from '../src/sealing/envelope.ts'
import { deriveSealingKeyPair } from '../src/sealing/suites.ts'

/** Envelope throughput in messages per CPU second. Each figure is the median of several rounds. */
export interface EnvelopeBenchmarkResult {
  readonly seal: number
  readonly open: number
  readonly sealDouble: number
  readonly openDouble: number
  /** Messages per CPU second with only the cryptographic primitives: no header, replay protection or parsing. */
  readonly rawSeal: number
  readonly rawOpen: number
}

const BODY_BYTES = 1024
const ROUNDS = benchmarkSize(5, 1)

/**
 * Measures sealing and opening envelopes.
 * @param messages the number of messages per round
 */
export async function benchmarkEnvelopes(messages = benchmarkSize(100, 4)): Promise<EnvelopeBenchmarkResult> {
  const [alice, bob] = [createIdentity(systemRandom), createIdentity(systemRandom)]
  const keys = new Map<string, Awaited<ReturnType<typeof deriveSealingKeyPair>>>()
  const recipients = new Map<string, { kid: string; publicKey: Uint8Array }>()
  for (const use of ['sealing', 'sealing-inner'] as const) {
    const key = await deriveSealingKeyPair(use, systemRandom.bytes(32))
    const kid = computeKeyId(use, key.publicKey)
    keys.set(kid, key)
    recipients.set(use, { kid, publicKey: key.publicKey })
  }
  const sealer = createEnvelopeSealer({
    identity: alice,
    clock: systemClock,
    random: systemRandom,
    recipientKey: (_, use) => recipients.get(use) as { kid: string; publicKey: Uint8Array },
  })
  const opener = createEnvelopeOpener({
    self: bob.id,
    clock: systemClock,
    peerKeys: createPeerKeyCache(systemClock),
    keyRing: {
      keyPair: async (_, kid) => (keys.get(kid) as Awaited<ReturnType<typeof deriveSealingKeyPair>>).pair,
    },
  })
  const message = { to: bob.id, conv: 'bench', typ: 'bench/1', body: systemRandom.bytes(BODY_BYTES) }
  const raw = rawParty(message.body)

  const results: EnvelopeBenchmarkResult[] = []
  // The first round is a warm-up.
  for (let round = 0; round <= ROUNDS; round++) {
    const single: Uint8Array[] = []
    const double: Uint8Array[] = []
    const seal = await rate(messages, async () => void single.push(await sealer.seal(message)))
    const sealDouble = await rate(
      messages,
      async () => void double.push(await sealer.seal(message, 'double')),
    )
    const rawSealed: RawEnvelope[] = []
    const rawSeal = await rate(messages, () => void rawSealed.push(raw.seal()))
    const open = await rate(messages, async (i) => void (await opener.open(single[i] as Uint8Array)))
    const openDouble = await rate(messages, async (i) => void (await opener.open(double[i] as Uint8Array)))
    const rawOpen = await rate(messages, (i) => raw.open(rawSealed[i] as RawEnvelope))
    if (round > 0) results.push({ seal, open, sealDouble, openDouble, rawSeal, rawOpen })
  }
  const median = (name: keyof EnvelopeBenchmarkResult): number =>
    results.map((one) => one[name]).sort((a, b) => a - b)[results.length >> 1] as number
  return {
    seal: median('seal'),
    open: median('open'),
    sealDouble: median('sealDouble'),
    openDouble: median('openDouble'),
    rawSeal: median('rawSeal'),
    rawOpen: median('rawOpen'),
  }
}

async function rate(count: number, one: (index: number) => void | Promise<void>): Promise<number> {
  // Use the CPU time of all threads, so that other programs do not affect the result.
  const begun = process.cpuUsage()
  for (let i = 0; i < count; i++) await one(i)
  const { user, system } = process.cpuUsage(begun)
  return (count * 1_000_000) / (user + system)
}

interface RawEnvelope {
  readonly ephemeral: KeyObject
  readonly ct: Buffer
  readonly tag: Buffer
  readonly signature: Buffer
}

/** The benchmark's baseline: X25519, HKDF-SHA256, AES-256-GCM and Ed25519 called directly through node:crypto. */
function rawParty(body: Uint8Array): { seal(): RawEnvelope; open(one: RawEnvelope): void } {
  const recipient = generateKeyPairSync('x25519')
  const signer = generateKeyPairSync('ed25519')
  const keyAndNonce = (secret: Buffer): [Buffer, Buffer] => {
    const bytes = Buffer.from(hkdfSync('sha256', secret, '', 'raw', 44))
    return [bytes.subarray(0, 32), bytes.subarray(32)]
  }
  return {
    seal() {
      const { publicKey, privateKey } = generateKeyPairSync('x25519')
      const [key, nonce] = keyAndNonce(diffieHellman({ privateKey, publicKey: recipient.publicKey }))
      const cipher = createCipheriv('aes-256-gcm', key, nonce)
      const ct = Buffer.concat([cipher.update(body), cipher.final()])
      return {
        ephemeral: publicKey,
        ct,
        tag: cipher.getAuthTag(),
        signature: sign(null, ct, signer.privateKey),
      }
    },
    open({ ephemeral, ct, tag, signature }) {
      if (!verify(null, ct, signer.publicKey, signature)) throw new Error('the signature does not hold')
      const secret = diffieHellman({ privateKey: recipient.privateKey, publicKey: ephemeral })
      const [key, nonce] = keyAndNonce(secret)
      const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: 16 })
      decipher.setAuthTag(tag)
      decipher.update(ct)
      decipher.final()
    },
  }
}

/** Counts how many of 1,000 tampered envelopes are accepted, which must be 0 for the benchmark to be valid. */
export async function countAcceptedForgeries(): Promise<number> {
  const [alice, bob] = [createIdentity(systemRandom), createIdentity(systemRandom)]
  const { pair, publicKey } = await deriveSealingKeyPair('sealing', systemRandom.bytes(32))
  const key = { kid: computeKeyId('sealing', publicKey), publicKey }
  const sealer = createEnvelopeSealer({
    identity: alice,
    clock: systemClock,
    random: systemRandom,
    recipientKey: () => key,
  })
  const opener = createEnvelopeOpener({
    self: bob.id,
    clock: systemClock,
    peerKeys: createPeerKeyCache(systemClock),
    keyRing: { keyPair: async () => pair },
  })
  const bytes = await sealer.seal({ to: bob.id, conv: 'bench', typ: 'bench/1', body: new Uint8Array(64) })
  parseEnvelope(bytes)
  let results = 0
  for (let i = 0; i < 1000; i++) {
    const altered = Uint8Array.from(bytes)
    const at = systemRandom.below(bytes.byteLength)
    altered[at] = (altered[at] as number) ^ (1 << systemRandom.below(8))
    await opener.open(altered).then(
      () => results++,
      () => undefined,
    )
  }
  return results
}
