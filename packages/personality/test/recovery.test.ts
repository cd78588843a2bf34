import { type AuditEvent, type NodeId, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  assessRecovery,
  createGenesis,
  createPartnerGreeter,
  type PartnerInteractionReport,
  type PersonalityGenesis,
  signAnnouncement,
} from '../src/index.ts'
import { createTestRelationshipStore, toNodeId } from './support.ts'

const recollection = (interactions: number, isProven = true): PartnerInteractionReport => ({
  partner: toNodeId('somebody'),
  interactions,
  isProven,
})

describe('recovery from a loss', () => {
  it('PER-6 rates the outcome as new, restored or hybrid by the number of proven interactions', () => {
    expect(assessRecovery([]).outcome).toBe('new')
    expect(assessRecovery([recollection(9)]).outcome).toBe('new')
    expect(assessRecovery([recollection(6), recollection(4)])).toMatchObject({
      outcome: 'restored',
      observations: 10,
    })
    expect(assessRecovery([recollection(16), recollection(4, false)])).toMatchObject({ outcome: 'hybrid' })
    // An inflated count is capped at 100 interactions.
    expect(
      assessRecovery([recollection(1e9, false), ...Array.from({ length: 9 }, () => recollection(60))])
        .outcome,
    ).toBe('restored')
  })

  it('PER-6 CON-8 a partner shares its record of a restored personality only if the partner trusts that personality', async () => {
    const time = new VirtualTime(1_790_000_000_000)
    const network = createMemoryMeshNetwork({ clock: time, timers: time })
    const events: AuditEvent[] = []
    const agent = async (name: string, genesis: PersonalityGenesis) => {
      const mesh = network.node(toNodeId(name), { topics: new Map() })
      await mesh.start()
      const { relationships } = createTestRelationshipStore(time)
      const announcement = (to: NodeId) => signAnnouncement(genesis, mesh.self, to)
      const audit = { append: async (event: AuditEvent) => ({ index: events.push(event), leaf: '' }) }
      const behaviorFor = (node: NodeId) => (node === 'friend' ? { interactions: 3, patience: 0.5 } : null)
      const answering = { mayAnswer: () => true, behaviorFor }
      const parts = { mesh, relationships, announcement, audit, clock: time, ...answering }
      const greeter = createPartnerGreeter(parts)
      await greeter.start()
      return { node: mesh.self, relationships, greeter, mesh }
    }
    const genesis = createGenesis(systemRandom, time.now())
    const lost = await agent('lost', genesis)
    const friend = await agent('friend', createGenesis(systemRandom, time.now()))
    const wary = await agent('wary', createGenesis(systemRandom, time.now()))
    for (let i = 0; i < 12; i += 1) friend.relationships.observe(lost.node, 'right')
    wary.relationships.observe(lost.node, 'wrong')
    for (const partner of [friend, wary]) await partner.greeter.greet(lost.node)
    await lost.mesh.stop()

    await time.advance(60_000)
    const again = await agent('again', { ...genesis, birth: null, since: time.now() })
    const since = genesis.birth
    expect(await again.greeter.greet(friend.node)).toEqual({
      known: { partner: friend.node, since, interactions: 12, isProven: true, birth: genesis.birth },
      behavior: null,
    })
    expect(events).toEqual([])
    // A requester receives the behavior summary. The friend's record is withheld until it is trusted again.
    expect((await friend.greeter.greet(again.node)).behavior).toEqual({ interactions: 3, patience: 0.5 })
    expect(friend.relationships.get(again.node)?.counts).toEqual({ right: 12, returned: 1 })
    expect(friend.relationships.get(lost.node)).toBeUndefined()
    expect(again.relationships.get(friend.node)).toMatchObject({ since: genesis.birth, counts: {} })

    expect(events.splice(0)).toMatchObject([{ subject: friend.node, outcome: 'refused' }])
    for (let i = 0; i < 3; i += 1) expect((await again.greeter.greet(wary.node)).known).toBeNull()
    expect(events).toMatchObject([{ action: 'personality.asked', subject: again.node, outcome: 'refused' }])

    // Another seed is not recognized, and an announcement received after the move proves nothing.
    const outsider = await agent('stranger', createGenesis(systemRandom, time.now()))
    expect((await outsider.greeter.greet(friend.node)).known).toBeNull()
    expect((await again.greeter.greet(friend.node)).known?.isProven).toBe(false)
  })
})
