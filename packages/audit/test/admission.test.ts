import { type NodeId, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it } from 'vitest'
import { signCheckpoint } from '../src/index.ts'
import { EMPTY_TREE_ROOT_HASH } from '../src/merkle.ts'
import { signLogStartRecord } from '../src/own/log-start-record.ts'
import {
  decideWitnessAdmission,
  EVICTION_PROTECTION_AGE_MS,
  type WitnessedNode,
} from '../src/witness/admission.ts'
import { sendConsistencyClaim, TestNetwork } from './support/network.ts'

let network = new TestNetwork()
afterEach(async () => {
  await network.stop()
  network = new TestNetwork()
})

const id = (text: string) => text as NodeId

describe('a witness at capacity', () => {
  it('AUD-1 evicts no consented, connected or long-witnessed node when many new identities ask for cosignatures', async () => {
    const HOUR = 3_600_000
    // An attacker can join with a new id, return with an old one to age it, or wait.
    const step = fc.oneof(
      fc.record({ kind: fc.constant('new' as const), stays: fc.boolean() }),
      fc.record({ kind: fc.constant('again' as const), which: fc.nat(30) }),
      fc.record({ kind: fc.constant('wait' as const), hours: fc.integer({ min: 1, max: 30 }) }),
    )
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
        const limit = 12
        let now = 1_000 * HOUR
        const honest: WitnessedNode[] = [
          { node: id('consented'), first: now, last: now },
          { node: id('connected'), first: now, last: now },
          { node: id('old'), first: now - EVICTION_PROTECTION_AGE_MS, last: now },
        ]
        let entries = [...honest]
        const present = new Set([id('connected')])
        const isProtected = (node: NodeId) => node === id('consented') || present.has(node)
        let made = 0
        for (const action of steps) {
          if (action.kind === 'wait') now += action.hours * HOUR
          if (action.kind === 'again') {
            const at = action.which % entries.length
            entries = entries.map((entry, i) => (i === at ? { ...entry, last: now } : entry))
          }
          if (action.kind === 'new') {
            const node = id(`attacker-${made++}`)
            // The number of connections is limited, unlike the number of ids.
            if (action.stays && present.size < 5) present.add(node)
            const admission = decideWitnessAdmission(entries, 'stranger', limit, isProtected)
            if (admission.state === 'admitted') {
              entries = entries.filter((entry) => entry.node !== admission.evict)
              entries.push({ node, first: now, last: now })
            }
          }
          expect(entries.length).toBeLessThanOrEqual(limit)
          for (const { node } of honest) expect(entries.map((entry) => entry.node)).toContain(node)
        }
        // A consented node is still admitted, unless all slots are protected.
        if (entries.some(({ node }) => !isProtected(node))) {
          expect(decideWitnessAdmission(entries, 'consented', limit, isProtected).state).toBe('admitted')
        }
      }),
      { numRuns: 200 },
    )
  })

  it('AUD-1 evicts the most briefly witnessed node, or in a tie the one that has been silent longest', () => {
    const entries: WitnessedNode[] = [
      { node: id('a'), first: 0, last: 5 },
      { node: id('b'), first: 10, last: 12 },
      { node: id('c'), first: 3, last: 5 },
    ]
    expect(decideWitnessAdmission(entries, 'stranger', 3, () => false)).toEqual({
      state: 'admitted',
      evict: id('c'),
    })
    expect(decideWitnessAdmission(entries, 'stranger', 4, () => false)).toEqual({
      state: 'admitted',
      evict: null,
    })
    expect(decideWitnessAdmission(entries, 'stranger', 3, () => true)).toEqual({ state: 'refused' })
    const old = entries.map((entry) => ({ ...entry, last: entry.first + EVICTION_PROTECTION_AGE_MS }))
    expect(decideWitnessAdmission(old, 'stranger', 3, () => false)).toEqual({ state: 'refused' })
    expect(decideWitnessAdmission(old, 'consented', 3, () => false)).toMatchObject({ state: 'admitted' })
  })

  /** Requests a cosignature as a new node, then disconnects that node. */
  async function requestOnce(to: NodeId, identity = createIdentity(systemRandom)): Promise<boolean> {
    const mesh = await network.node(identity)
    const log = '12'.repeat(16)
    const note = signCheckpoint(identity, { log, size: 0, root: EMPTY_TREE_ROOT_HASH, extensions: [] })
    const begun = { node: identity.id, log, at: 0, reason: 'x', former: [] }
    const { bytes: beginning } = signLogStartRecord(identity, begun)
    const asked = sendConsistencyClaim(mesh, identity, to, {
      note,
      from: 0,
      root: EMPTY_TREE_ROOT_HASH,
      proof: [],
      beginning,
    })
    const answered = await asked.then(
      () => true,
      (error: { details?: { code?: string } }) => {
        expect(error.details?.code).toBe('audit/witness-full')
        return false
      },
    )
    await mesh.stop()
    return answered
  }

  it('AUD-1 does not evict a consented node when too many other peers ask for cosignatures', async () => {
    const friend = createIdentity(systemRandom)
    const newcomers = { burst: 8, perSecond: 0 }
    const { id: to, witness } = await network.addWitness({ maxNodes: 4, newcomers }, [friend.id])
    expect(await requestOnce(to, friend)).toBe(true)
    const taken: boolean[] = []
    for (let i = 0; i < 12; i++) taken.push(await requestOnce(to))
    // The rate limit admits eight, of which only as many remain as there are slots.
    expect(taken.filter(Boolean)).toHaveLength(8)
    expect(witness.watched()).toBe(4)
    expect(witness.kept(friend.id)).toHaveLength(1)
  })
})
