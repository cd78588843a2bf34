import { ListenerSet, type NodeId, silentLogger, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { fragmentDhtKey, signFragment, verifyFragment } from '../../src/fragments/document.ts'
import { createFragmentPublisher } from '../../src/fragments/index.ts'
import { FRAGMENT_LOOKUP_PROTOCOL } from '../../src/fragments/protocol.ts'
import { createHolderNetwork, type TestHolder } from './nodes.ts'

const MINUTE = 60_000
const traits = { patience: 0.25 }
const schema = z.strictObject({ traits: z.strictObject({ patience: z.number() }) })

/** Makes a holder return these bytes for every lookup. */
async function respondWith(one: TestHolder, bytes: () => Uint8Array): Promise<void> {
  await one.holder.stop()
  const limits = {
    maxRequestBytes: 32,
    maxResponseBytes: 99_999,
    ratePerSecond: 99,
    burst: 99,
    concurrency: 9,
  }
  one.mesh.handle(FRAGMENT_LOOKUP_PROTOCOL, limits, async () => bytes())
}

describe('the fragment publisher', () => {
  it('PER-2 keeps a `core` fragment stored on the five closest nodes for as long as the publisher runs', async () => {
    const { time, own, holding, all } = await createHolderNetwork(12)
    const fragments = await own('owner', { core: () => ({ traits }) })
    await fragments.start()
    await time.advance(10)
    const first = holding()
    expect(first).toHaveLength(5)
    expect(fragments.placements()[0]?.holders.toSorted()).toEqual(first)
    await time.advance(300 * MINUTE)
    expect(holding()).toEqual(first)
    await fragments.stop()
    await time.advance(61 * MINUTE)
    expect(holding()).toEqual([])
    expect([...all.values()].every(({ holder }) => holder.holds().bytes === 0)).toBe(true)
  })

  it('TRU-6 replaces a holder that is quarantined', async () => {
    const { time, node, owner, holding } = await createHolderNetwork(12)
    const quarantined = new Set<NodeId>()
    const listeners = new ListenerSet<[NodeId]>()
    const excluded = { has: (peer: NodeId) => quarantined.has(peer), onAdded: listeners.add }
    const fragments = createFragmentPublisher({
      ...{ clock: time, timers: time, random: systemRandom, logger: silentLogger },
      mesh: Object.assign(await node('owner'), { excluded }),
      owner,
      secret: systemRandom.bytes(32),
      fields: { core: () => ({ traits }) },
    })
    await fragments.start()
    await time.advance(10)
    const liar = holding()[0] as NodeId
    quarantined.add(liar)
    listeners.emit(liar)
    await time.advance(5000)
    expect(fragments.placements()[0]?.holders).toHaveLength(5)
    expect(fragments.placements()[0]?.holders).not.toContain(liar)
    await fragments.stop()
  })

  it('PER-2 retries later if reading the content fails', async () => {
    const { time, own, holding } = await createHolderNetwork(5)
    let isBroken = true
    const core = () => {
      if (isBroken) throw new Error('the disk does not answer')
      return { traits }
    }
    const fragments = await own('owner', { core })
    await fragments.start()
    await time.advance(10)
    expect(holding()).toEqual([])
    isBroken = false
    await time.advance(30 * MINUTE)
    expect(holding()).toHaveLength(5)
    await fragments.stop()
  })

  it('PER-2 publishes to known nodes first, then to closer nodes found by a DHT lookup', async () => {
    const { time, own, owner, node, holding } = await createHolderNetwork(12)
    const onlooker = await node('onlooker')
    const byDistance = await onlooker.closestPeers(fragmentDhtKey(owner.id, 'core'), 12)
    // Stop it: it stores no fragments, and would be among the closest nodes in a third of the runs.
    await onlooker.stop()
    const [close, far] = [byDistance.slice(0, 5), byDistance.slice(-5)]
    const fragments = await own('owner', { core: () => ({ traits }) }, far)
    await fragments.start()
    await time.advance(10)
    expect(holding()).toEqual([...close, ...far].sort())
    expect(fragments.placements()[0]?.holders).toEqual(close)
    const search = (await own('elsewhere', {}, byDistance.slice(5, 7))).find('core', schema)
    await time.advance(10)
    expect(await search).toEqual({ traits })
  })

  it('PER-2 finds its fragment after moving to a new node, even if three of the five holders are offline or dishonest', async () => {
    const { time, own, owner, network, node, all } = await createHolderNetwork(5)
    const fragments = await own('owner', { core: () => ({ traits }) })
    await fragments.start()
    await time.advance(10)
    await fragments.stop()
    const elsewhere = await own('elsewhere', {})
    const [dead, forger, mute] = [...all.values()] as [TestHolder, TestHolder, TestHolder]
    await dead.mesh.stop()
    // A validly signed and newer fragment, but of another owner.
    const thief = createIdentity(systemRandom)
    const forged = { node: 'thief' as NodeId, kind: 'core', at: time.now() + 1000, fields: {} } as const
    await respondWith(forger, () => signFragment(thief, forged))
    await respondWith(mute, () => new Uint8Array(0))
    const search = elsewhere.find('core', schema)
    await time.advance(4000)
    expect(await search).toEqual({ traits })

    // With no holder reachable, the result is undefined and not an error.
    network.partition(['elsewhere' as NodeId, (await node('stranger')).self])
    const nothing = elsewhere.find('core', schema)
    await time.advance(4000)
    expect(await nothing).toBeUndefined()
    expect(fragmentDhtKey(owner.id, 'core')).not.toEqual(fragmentDhtKey(thief.id, 'core'))
  })

  it('PER-2 returns the newest version despite stale and forged responses', async () => {
    const { time, own, all, node, owner } = await createHolderNetwork(3)
    let tally = 1
    const fragments = await own('owner', { relationships: () => ({ tally }) })
    await fragments.start()
    await time.advance(10)
    const [stuck, forger] = [...all.values()] as [TestHolder, TestHolder]
    const reader = await node('reader')
    const older = await reader.request(
      stuck.mesh.self,
      FRAGMENT_LOOKUP_PROTOCOL,
      fragmentDhtKey(owner.id, 'relationships'),
    )
    expect(verifyFragment(older).kind).toBe('relationships')
    await respondWith(stuck, () => older)
    tally = 2
    await time.advance(3 * MINUTE)
    const later = {
      node: 'thief' as NodeId,
      kind: 'relationships',
      at: time.now() + 1000,
      fields: {},
    } as const
    await respondWith(forger, () => signFragment(createIdentity(systemRandom), later))
    const search = (await own('elsewhere', {})).find('relationships', z.strictObject({ tally: z.number() }))
    await time.advance(400)
    expect(await search).toEqual({ tally: 2 })
  })

  it('PER-2 replaces a disconnected holder without waiting for the next refresh', async () => {
    const { time, own, holding, all } = await createHolderNetwork(8)
    const fragments = await own('owner', { core: () => ({ traits }) })
    await fragments.start()
    await time.advance(10)
    const [lost] = holding() as [NodeId]
    await all.get(lost)?.mesh.stop()
    await time.advance(3000)
    const now = fragments.placements()[0]?.holders ?? []
    expect(now).toHaveLength(5)
    expect(now).not.toContain(lost)
  })

  it('PER-2 adds holders as nodes join, skipping nodes that decline or do not support fragments', async () => {
    const { time, own, holding, add, node, all } = await createHolderNetwork(3)
    const old = await node('old')
    const [unwilling] = [...all.values()] as [TestHolder]
    unwilling.agrees = false
    const fragments = await own('owner', { core: () => ({ traits }) })
    await fragments.start()
    await time.advance(10)
    expect(holding()).toHaveLength(2)
    for (const name of ['late-1', 'late-2', 'late-3']) await add(name)
    await time.advance(3000)
    expect(holding()).toHaveLength(5)
    expect(fragments.placements()[0]?.holders).not.toContain(old.self)
  })

  it('NET-7 republishes only a few times while the connections to its holders come and go', async () => {
    const { time, own, holding, all } = await createHolderNetwork(8)
    let published = 0
    const fragments = await own('owner', { core: () => ({ traits, version: ++published }) })
    await fragments.start()
    await time.advance(10)
    for (let round = 0; round < 100; round++) {
      const { mesh } = all.get(fragments.placements()[0]?.holders[0] as NodeId) as TestHolder
      await mesh.stop()
      await mesh.start()
      await time.advance(10_000)
    }
    expect(published).toBeLessThan(6)
    expect(holding()).toHaveLength(5)
  })

  it('PER-2 stays idle while there is no content', async () => {
    const { time, own, holding } = await createHolderNetwork(3)
    let isActive = false
    let asked = 0
    const behavior = () => {
      asked += 1
      return isActive ? { tally: 1 } : null
    }
    const fragments = await own('owner', { behavior })
    await fragments.start()
    await time.advance(60 * MINUTE)
    expect([asked, holding()]).toEqual([1, []])
    isActive = true
    fragments.changed('behavior')
    await time.advance(20_000)
    expect(holding()).toHaveLength(2)
    isActive = false
    await time.advance(MINUTE)
    expect(holding()).toEqual([])
  })

  it('PER-3 encrypts each field with its own key, so that swapped fields are rejected', async () => {
    const { time, own, owner, node, all } = await createHolderNetwork(1)
    const fragments = await own('owner', { core: () => ({ traits, quirks: traits }) })
    await fragments.start()
    await time.advance(10)
    await fragments.stop()
    const [one] = [...all.values()] as [TestHolder]
    const reader = await node('reader')
    const held = verifyFragment(
      await reader.request(one.mesh.self, FRAGMENT_LOOKUP_PROTOCOL, fragmentDhtKey(owner.id, 'core')),
    )
    expect(Buffer.from(held.bytes).includes('patience')).toBe(false)
    const { traits: a, quirks: b } = held.fields as Record<string, Uint8Array>
    const swapped = { traits: b as Uint8Array, quirks: a as Uint8Array }
    await respondWith(one, () => signFragment(owner, { ...held, fields: swapped }))
    const elsewhere = await own('elsewhere', {})
    await expect(elsewhere.find('core', z.unknown())).rejects.toMatchObject({ code: 'store/damaged' })
  })
})
