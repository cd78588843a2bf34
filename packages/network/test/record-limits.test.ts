import { type NodeId, systemClock, systemRandom, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { Key } from 'interface-datastore'
import { afterEach, describe, expect, it } from 'vitest'
import { DHT_PUT_BURST, MAX_RECORDS_PER_OWNER, MAX_STORED_RECORDS } from '../src/defaults.ts'
import { ValidatingDhtDatastore } from '../src/records/guarded-datastore.ts'
import { RecordQuota } from '../src/records/record-quota.ts'
import { connectTo, createTestRecordKey, forgeRecord, sendRawPutValue, startHostileNode } from './hostile.ts'
import { createLoopbackNode, randomNodeId } from './nodes.ts'

const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

describe('record quota', () => {
  const self = randomNodeId()
  const take = (recordQuota: RecordQuota, owner: NodeId, name: string) => {
    try {
      return recordQuota.take(`${owner} ${name}`, owner, createTestRecordKey(owner, name))
    } catch {
      return 'refused'
    }
  }

  it('NET-2 an owner that floods keys evicts only its own records', () => {
    const recordQuota = new RecordQuota(self)
    const honest = Array.from(
      { length: MAX_STORED_RECORDS - MAX_RECORDS_PER_OWNER },
      (_, i) => `owner-${i}` as NodeId,
    )
    expect(new Set(honest.map((owner) => take(recordQuota, owner, 'r')))).toEqual(new Set([undefined]))
    const grinder = randomNodeId()
    const displaced: string[] = []
    for (let i = 0; i < 2000; i++) {
      const evicted = take(recordQuota, grinder, `${i}`)
      if (evicted !== undefined && evicted !== 'refused') displaced.push(evicted)
    }
    expect(displaced.length).toBeGreaterThan(20)
    expect(displaced.filter((entry) => !entry.startsWith(grinder))).toEqual([])
  })

  it('NET-2 counts neither released slots nor this node’s own records against the per-owner limit', () => {
    const recordQuota = new RecordQuota(self)
    const owner = randomNodeId()
    const taken = Array.from({ length: MAX_RECORDS_PER_OWNER }, (_, i) => take(recordQuota, owner, `${i}`))
    expect(new Set(taken)).toEqual(new Set([undefined]))
    recordQuota.release(`${owner} 0`)
    expect(take(recordQuota, owner, 'another')).toBeUndefined()
    expect(take(recordQuota, owner, 'one more')).toBeDefined()
    for (let i = 0; i < 2 * MAX_RECORDS_PER_OWNER; i++)
      expect(take(recordQuota, self, `${i}`)).toBeUndefined()
  })
})

describe('DHT message limits', () => {
  it('NET-5 blocks only the peer that floods the DHT with puts', async () => {
    const holder = createLoopbackNode()
    await holder.start()
    stops.push(() => holder.stop())
    const [flooder, friend] = [await startHostileNode(), await startHostileNode()]
    stops.push(
      () => flooder.stop(),
      () => friend.stop(),
    )
    for (const node of [flooder, friend]) await connectTo(node, holder.addresses()[0] as string)
    // libp2p would end the flood early by disconnecting a peer that opens many streams before it is ready.
    await eventually(() => holder.peers().length === 2)
    const owner = createIdentity(systemRandom)
    const put = (from: typeof flooder, sequence: number) =>
      sendRawPutValue(
        from,
        holder.self,
        createTestRecordKey(owner.id),
        forgeRecord(owner, { sequence }),
      ).catch(() => false)
    let accepted = 0
    const id = flooder.peerId.toString() as NodeId
    for (let i = 1; i < 3000 && !holder.isBlocked(id); i += 20) {
      const results = await Promise.all(Array.from({ length: 20 }, (_, k) => put(flooder, i + k)))
      accepted += results.filter(Boolean).length
    }
    await eventually(() => holder.isBlocked(id))
    expect(accepted).toBeGreaterThan(10)
    expect(accepted).toBeLessThan(2 * DHT_PUT_BURST)
    expect(await put(friend, 10_000)).toBe(true)
  })

  it('CMP-9 refuses DHT provider records', () => {
    const store = new ValidatingDhtDatastore(systemClock, randomNodeId())
    expect(() => store.put(new Key(`/dht/provider/abc/${randomNodeId()}`), utf8('x'))).toThrow(/announced/)
  })
})
