/**
 * Measures how much more CPU time it takes to verify a consent token fully than to verify only its Ed25519 signature. A full
 * verification also checks the token's form, parties, validity period and known revocations. The benchmark also measures a
 * token with two ancestors, which has three signatures.
 * Run it with `node packages/consent/bench/tokens.ts`.
 */
import { createPublicKey, type KeyObject, verify } from 'node:crypto'
import { systemClock, systemRandom } from '@askee/core'
import { benchmarkSize } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { CONSENT_MIGRATIONS, openDatabase } from '@askee/store'
import { createRevocationStore, createTokenVerifier, grantConsent } from '../src/index.ts'
import { deriveNarrowerToken } from '../src/testing/index.ts'

/** Verifications per second of CPU time, as medians of interleaved rounds. */
export interface TokenVerificationRates {
  readonly token: number
  readonly attenuated: number
  /** Rate of verifying only the signature. */
  readonly raw: number
}

const ROUNDS = benchmarkSize(5, 1)
const ATTENUATIONS = 2
/** The DER prefix that precedes the 32 key bytes in an Ed25519 SubjectPublicKeyInfo (RFC 8410). */
const SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex')
const STATUS = { list: 'askee://bench', index: 1 }

/** Measures token verification rates. @param tokens number of tokens verified in each round */
export async function benchTokenVerification(
  tokens = benchmarkSize(500, 10),
): Promise<TokenVerificationRates> {
  const [volunteer, node, requester] = [0, 1, 2].map(() => createIdentity(systemRandom)) as [
    ReturnType<typeof createIdentity>,
    ReturnType<typeof createIdentity>,
    ReturnType<typeof createIdentity>,
  ]
  const now = systemClock.now()
  const { token } = grantConsent(volunteer, {
    id: id(0),
    now,
    subject: node.id,
    audience: requester.id,
    terms: {
      permissions: {
        resources: { cpuPercentMax: 50, ramMbMax: 64, storageGbMax: 1, bandwidthMbpsMax: 10 },
        tasks: { kinds: ['scientific-compute', 'data-processing'], minReputation: 0, maxDurationHours: 1 },
        monitoring: { userActivityYield: true, resourceMonitoring: true, auditLogging: true },
      },
      purposes: ['counting primes'],
      data: ['task', 'machine'],
      lifetime: 3_600_000,
      maxRenewals: 3,
    },
    textDigest: 'ab'.repeat(32),
    manifest: 'cd'.repeat(32),
    epoch: 0,
    status: STATUS,
  })
  let attenuated = token
  for (let i = 1; i <= ATTENUATIONS; i++) {
    attenuated = deriveNarrowerToken(node, attenuated, { id: id(i), now, choices: {}, status: STATUS }).token
  }
  const database = openDatabase(':memory:', CONSENT_MIGRATIONS)
  const revocations = createRevocationStore({ database, clock: systemClock })
  const verifyToken = createTokenVerifier({ clock: systemClock, revocations })
  const expected = { subject: node.id, audience: requester.id }
  const rawOnce = bareVerification(token, volunteer.publicKey)

  const taken: TokenVerificationRates[] = []
  // The first round warms up and does not count.
  for (let round = 0; round <= ROUNDS; round++) {
    const figures = {
      token: await rate(tokens, async () => void (await verifyToken(token, expected))),
      attenuated: await rate(tokens, async () => void (await verifyToken(attenuated, expected))),
      raw: await rate(tokens, rawOnce),
    }
    if (round > 0) taken.push(figures)
  }
  database.close()
  const median = (name: keyof TokenVerificationRates): number =>
    taken.map((one) => one[name]).sort((a, b) => a - b)[taken.length >> 1] as number
  return { token: median('token'), attenuated: median('attenuated'), raw: median('raw') }
}

function id(number: number): string {
  return number.toString(16).padStart(32, '0')
}

/** Returns a function that verifies only the signature of a compact JWS. */
function bareVerification(token: string, publicKey: Uint8Array): () => void {
  const [header, payload, signature = ''] = token.split('.')
  const signed = Buffer.from(`${header}.${payload}`)
  const bytes = Buffer.from(signature, 'base64url')
  const key: KeyObject = createPublicKey({
    key: Buffer.concat([SPKI_PREFIX, publicKey]),
    format: 'der',
    type: 'spki',
  })
  return () => {
    if (!verify(null, signed, key, bytes)) throw new Error('the signature does not hold')
  }
}

async function rate(count: number, one: () => void | Promise<void>): Promise<number> {
  // Processor time of all threads, so that other programs on the machine do not count.
  const begun = process.cpuUsage()
  for (let i = 0; i < count; i++) await one()
  const { user, system } = process.cpuUsage(begun)
  return (count * 1_000_000) / (user + system)
}

if (import.meta.main) {
  for (const [what, value] of Object.entries(await benchTokenVerification())) {
    process.stdout.write(
      `${what.padEnd(12)} ${value.toFixed(0).padStart(8)} verified a second of processor time\n`,
    )
  }
}
