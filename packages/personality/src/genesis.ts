import { createHash, hkdfSync } from 'node:crypto'
import { decode, encode, type Random, type Timestamp } from '@askee/core'
import { type Identity, identityFromSeed } from '@askee/keys'
import { z } from 'zod'

export const SEED_BYTES = 32
const MAX_BYTES = 1024

/** The names of a personality's traits. Each trait is uniformly distributed from 0 to 1 and never changes. */
export const PERSONALITY_TRAIT_NAMES = [
  'precision',
  'paranoia',
  'patience',
  'formality',
  'creativity',
] as const
export type PersonalityTraits = { readonly [Name in (typeof PERSONALITY_TRAIT_NAMES)[number]]: number }

/** The possible habits of a personality, which has one value from each list. */
export const PERSONALITY_QUIRK_OPTIONS = {
  rhythm: ['even', 'long-short', 'short-long', 'in-bursts'],
  padding: ['tight', 'round', 'generous', 'changing'],
  figures: ['rounded', 'exact'],
} as const
export type PersonalityQuirks = {
  readonly [Name in keyof typeof PERSONALITY_QUIRK_OPTIONS]: (typeof PERSONALITY_QUIRK_OPTIONS)[Name][number]
}

/** The locations that a user can set for a personality. They are deliberately coarse. */
export const CONTINENTS = [
  'Africa',
  'Antarctica',
  'Asia',
  'Europe',
  'North America',
  'Oceania',
  'South America',
] as const
export type Continent = (typeof CONTINENTS)[number]

/** The persistent part of a personality, from which everything else is derived. */
export interface PersonalityGenesis {
  /** Secret: anyone who has it can act as this personality. */
  readonly seed: Uint8Array
  /** Creation time. Null after a restore, until a fragment or partner supplies it. */
  readonly birth: Timestamp | null
  /** When the personality moved to this node. */
  readonly since: Timestamp
  /** The personality's continent. It is set only by the user, never detected. */
  readonly place: Continent | null
}

const genesisSchema = z.strictObject({
  v: z.literal(1),
  seed: z
    .instanceof(Uint8Array)
    .refine((seed) => seed.byteLength === SEED_BYTES, `expected ${SEED_BYTES} bytes`),
  birth: z.number().int().nullable(),
  since: z.number().int(),
  place: z.enum(CONTINENTS).nullable(),
})

/** Creates a personality from a random seed. The personality therefore cannot be derived from anything public about the node. */
export function createGenesis(random: Random, now: Timestamp): PersonalityGenesis {
  return { seed: random.bytes(SEED_BYTES), birth: now, since: now, place: null }
}

export function encodeGenesis(genesis: PersonalityGenesis): Uint8Array {
  return encode({ v: 1, ...genesis })
}

/** @throws AskeeError `codec/*` */
export function decodeGenesis(bytes: Uint8Array): PersonalityGenesis {
  const { v: _, ...genesis } = decode(bytes, genesisSchema, MAX_BYTES)
  return genesis
}

/** Derives a 32-byte key for one purpose with HKDF-SHA256 (RFC 5869). The key reveals nothing about the seed. */
export function deriveKey(seed: Uint8Array, use: string): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', seed, new Uint8Array(0), `askee/personality/1/${use}`, 32))
}

/** The personality's signing key, the same on every node. Its id identifies the personality. */
export function deriveSigningIdentity(seed: Uint8Array): Identity {
  return identityFromSeed(deriveKey(seed, 'voice'))
}

export function deriveTraits(seed: Uint8Array): PersonalityTraits {
  return Object.fromEntries(
    PERSONALITY_TRAIT_NAMES.map((name) => [name, draw(seed, `trait/${name}`)]),
  ) as PersonalityTraits
}

export function deriveQuirks(seed: Uint8Array): PersonalityQuirks {
  const chosen = Object.entries(PERSONALITY_QUIRK_OPTIONS).map(([name, kinds]) => [
    name,
    // The index is in range because a draw is below 1.
    kinds[Math.floor(draw(seed, `quirk/${name}`) * kinds.length)],
  ])
  return Object.fromEntries(chosen) as PersonalityQuirks
}

/** Hashes the traits and habits. The hash is safe to publish: the traits have 160 bits of entropy, too many to guess. */
export function genesisHash(seed: Uint8Array): string {
  const content = encode({ v: 1, traits: deriveTraits(seed), quirks: deriveQuirks(seed) })
  return createHash('sha256').update(content).digest('hex')
}

/** Derives a uniform number in [0, 1) from the seed, for one purpose. */
function draw(seed: Uint8Array, use: string): number {
  return Buffer.from(deriveKey(seed, use)).readUInt32BE() / 0x1_0000_0000
}
