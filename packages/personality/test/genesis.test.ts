import { type NodeId, systemRandom } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  createGenesis,
  decodeGenesis,
  deriveQuirks,
  deriveSigningIdentity,
  deriveTraits,
  encodeGenesis,
  genesisHash,
  PERSONALITY_QUIRK_OPTIONS,
  PERSONALITY_TRAIT_NAMES,
  signAnnouncement,
  verifyAnnouncement,
} from '../src/index.ts'

const NOW = 1_790_000_000_000

describe('genesis', () => {
  it('PER-1 derives traits, signing key and hash deterministically from the seed', () => {
    const genesis = createGenesis(seededRandom(7), NOW)
    const again = decodeGenesis(encodeGenesis(genesis))
    expect(again).toEqual(genesis)
    expect(deriveTraits(again.seed)).toEqual(deriveTraits(genesis.seed))
    expect(Object.keys(deriveTraits(genesis.seed))).toEqual([...PERSONALITY_TRAIT_NAMES])
    expect(deriveSigningIdentity(again.seed).id).toBe(deriveSigningIdentity(genesis.seed).id)
    const other = createGenesis(seededRandom(8), NOW)
    expect(genesisHash(other.seed)).not.toBe(genesisHash(genesis.seed))
    expect(deriveSigningIdentity(other.seed).id).not.toBe(deriveSigningIdentity(genesis.seed).id)
  })

  it('PER-1 distributes traits uniformly across seeds', () => {
    const seeds = Array.from({ length: 400 }, () => createGenesis(systemRandom, NOW).seed)
    for (const name of PERSONALITY_TRAIT_NAMES) {
      const values = seeds.map((seed) => deriveTraits(seed)[name])
      // The mean of 400 draws deviates by 0.1 with a probability of 10^-11.
      expect(Math.abs(values.reduce((a, b) => a + b) / values.length - 0.5)).toBeLessThan(0.1)
      expect(values.every((value) => value >= 0 && value < 1)).toBe(true)
    }
    const drawn = new Set(seeds.map((seed) => deriveQuirks(seed).rhythm))
    expect(drawn).toEqual(new Set(PERSONALITY_QUIRK_OPTIONS.rhythm))
  })

  it('PER-1 signs an announcement that verifies only while it is unmodified', () => {
    const genesis = createGenesis(systemRandom, NOW)
    const bytes = signAnnouncement(genesis, 'here' as NodeId, null)
    expect(verifyAnnouncement(bytes)).toMatchObject({
      personality: deriveSigningIdentity(genesis.seed).id,
      node: 'here',
      since: NOW,
      birth: NOW,
      hash: genesisHash(genesis.seed),
    })
    const forged = Uint8Array.from(bytes)
    forged[bytes.byteLength - 1] = (forged[bytes.byteLength - 1] as number) ^ 1
    expect(() => verifyAnnouncement(forged)).toThrow()
  })
})
