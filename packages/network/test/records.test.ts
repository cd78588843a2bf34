import {
  bytesEqual,
  concat,
  MAX_RECORD_BYTES,
  type NodeId,
  RecordPublisher,
  silentLogger,
  systemClock,
  systemRandom,
  utf8,
} from '@askee/core'
import { eventually, seededRandom, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { Record as DhtRecord } from '@libp2p/kad-dht'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it } from 'vitest'
import { MAX_REPUBLISH_INTERVAL_MS, MIN_REPUBLISH_INTERVAL_MS } from '../src/defaults.ts'
import { decodeRecord, encodeRecord, toDhtKey } from '../src/records/codec.ts'
import { toRecordDatastoreKey, ValidatingDhtDatastore } from '../src/records/guarded-datastore.ts'
import { RecordMaintenance } from '../src/records/maintenance.ts'
import { createRecordValidators } from '../src/records/validator.ts'
import {
  connectTo,
  createTestRecordKey,
  disablePutConfirmations,
  FreezableDatastore,
  forgeRecord,
  type HostileNode,
  sendRawPutValue,
  startHostileNode,
} from './hostile.ts'
import { connectAllPairs, createLoopbackNode, startConnectedNodes } from './nodes.ts'

const HOUR_MS = 3_600_000
const stops: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

async function start(count: number) {
  const nodes = await startConnectedNodes(count)
  stops.push(async () => void (await Promise.all(nodes.map((node) => node.stop()))))
  return nodes
}

async function startHostile(datastore?: FreezableDatastore): Promise<HostileNode> {
  const hostile = await startHostileNode(datastore)
  stops.push(async () => hostile.stop())
  return hostile
}

function draft(sequence: number, text = `version ${sequence}`) {
  return { namespace: 'test', name: 'r', value: utf8(text), sequence, expires: Date.now() + HOUR_MS }
}

describe('records against hostile peers', () => {
  it('NET-2 does not replace a record with an older one that is replayed by PUT_VALUE', async () => {
    const identity = createIdentity(systemRandom)
    const owner = createLoopbackNode({}, { identity })
    const holder = createLoopbackNode()
    await Promise.all([owner.start(), holder.start()])
    stops.push(
      () => owner.stop(),
      () => holder.stop(),
    )
    await connectAllPairs([owner, holder])
    await owner.putRecord(draft(2), { quorum: 1 })
    const hostile = await startHostile()
    await connectTo(hostile, holder.addresses()[0] as string)
    const old = encodeRecord(identity, draft(1)).bytes
    expect(await sendRawPutValue(hostile, holder.self, createTestRecordKey(owner.self), old)).toBe(false)
    await owner.stop()
    const found = await holder.getRecord({ namespace: 'test', owner: owner.self, name: 'r' })
    expect(found?.sequence).toBe(2)
    // Only the age made the replay fail: a newer record from the same peer is accepted.
    const next = encodeRecord(identity, draft(3)).bytes
    expect(await sendRawPutValue(hostile, holder.self, createTestRecordKey(owner.self), next)).toBe(true)
  })

  it('NET-2 CON-5 lets an owner replace its record whose sequence number is a future time, even if only some nodes store that record', async () => {
    const identity = createIdentity(systemRandom)
    const [first, again] = [createLoopbackNode({}, { identity }), createLoopbackNode({}, { identity })]
    const [old, late] = [createLoopbackNode(), createLoopbackNode()]
    const all = [first, again, old, late]
    stops.push(async () => void (await Promise.all(all.map((node) => node.stop()))))
    await Promise.all([first, old].map((node) => node.start()))
    await connectAllPairs([first, old])
    await first.putRecord(draft(Date.now() + 48 * HOUR_MS, 'old'), { quorum: 1 })
    await first.stop()
    // The owner has lost its copy, and one node never saw the old record and acknowledges any put.
    await Promise.all([again, late].map((node) => node.start()))
    await connectAllPairs([again, old, late])
    const { sequence: _, ...next } = draft(0, 'new')
    await new RecordPublisher({ mesh: again, clock: systemClock }).putNext(next, { quorum: 1 })
    for (const node of [old, late]) {
      const found = await node.getRecord({ namespace: 'test', owner: again.self, name: 'r' })
      expect(found?.value).toEqual(utf8('new'))
    }
  })

  it('NET-2 refuses records that are wrongly signed, oversized, expired or under another key', async () => {
    const [holder] = await start(1)
    const hostile = await startHostile()
    await connectTo(hostile, holder!.addresses()[0] as string)
    const owner = createIdentity(systemRandom)
    const stranger = createIdentity(systemRandom)
    const good = forgeRecord(owner, {})
    const put = (key: Uint8Array, value: Uint8Array) => sendRawPutValue(hostile, holder!.self, key, value)
    const flipped = Uint8Array.from(good)
    flipped[flipped.length - 1] = (flipped[flipped.length - 1] as number) ^ 1
    expect(await put(createTestRecordKey(owner.id), flipped)).toBe(false)
    expect(await put(createTestRecordKey(owner.id), forgeRecord(stranger, {}))).toBe(false)
    expect(await put(createTestRecordKey(owner.id, 'other'), good)).toBe(false)
    expect(await put(createTestRecordKey(owner.id), forgeRecord(owner, {}, 'askee/receipt/1'))).toBe(false)
    expect(await put(createTestRecordKey(owner.id), forgeRecord(owner, { expires: Date.now() - 1 }))).toBe(
      false,
    )
    expect(
      await put(
        createTestRecordKey(owner.id),
        forgeRecord(owner, { value: new Uint8Array(MAX_RECORD_BYTES - 100) }),
      ),
    ).toBe(false)
    expect(await put(createTestRecordKey(owner.id), forgeRecord(owner, { extra: 1 }))).toBe(false)
    expect(await put(utf8(`/other/test/${owner.id}/r`), good)).toBe(false)
    expect(await put(concat(utf8('/pk/'), utf8(owner.id)), owner.publicKey)).toBe(false)
    expect(await put(createTestRecordKey(owner.id), good)).toBe(true)
  })

  it('NET-2 finds the newest record even if a peer holds an old one and refuses to update it', async () => {
    const identity = createIdentity(systemRandom)
    const owner = createLoopbackNode({}, { identity })
    const others = [createLoopbackNode(), createLoopbackNode()]
    await Promise.all([owner, ...others].map((node) => node.start()))
    stops.push(async () => void (await Promise.all([owner, ...others].map((node) => node.stop()))))
    const datastore = new FreezableDatastore()
    const hostile = await startHostile(datastore)
    await connectAllPairs([owner, ...others])
    for (const node of [owner, ...others]) await connectTo(hostile, node.addresses()[0] as string)
    for (const node of others) {
      await eventually(async () => (await node.closestPeers(utf8('x'), 9)).length === 3)
    }
    storeAndFreeze(datastore, createTestRecordKey(owner.self), encodeRecord(identity, draft(1)).bytes)
    expect(await owner.putRecord(draft(2), { quorum: 2 })).toEqual({ acknowledged: 2 })
    for (const node of others) {
      const found = await node.getRecord({ namespace: 'test', owner: owner.self, name: 'r' })
      expect(found?.sequence).toBe(2)
    }
  })

  it('NET-2 counts a peer toward a write’s quorum only if it confirms by sending the record back', async () => {
    const [owner] = await start(1)
    const refusing = new FreezableDatastore()
    refusing.frozen = true
    const hostiles = [await startHostile(refusing), await startHostile()]
    disablePutConfirmations(hostiles[1] as HostileNode)
    for (const hostile of hostiles) await connectTo(hostile, owner!.addresses()[0] as string)
    await eventually(async () => (await owner!.closestPeers(utf8('x'), 9)).length === 2)
    await expect(owner!.putRecord(draft(1), { quorum: 1 })).rejects.toMatchObject({
      code: 'mesh/no-quorum',
      details: { acknowledged: 0 },
    })
  })
})

/** Stores an old record on the hostile node and freezes its datastore. */
function storeAndFreeze(datastore: FreezableDatastore, key: Uint8Array, value: Uint8Array): void {
  datastore.put(toRecordDatastoreKey(key), new DhtRecord(key, value, new Date()).serialize())
  datastore.frozen = true
}

describe('record encoding', () => {
  const identity = createIdentity(systemRandom)

  it('NET-2 decodes a record only if none of its bytes was changed', async () => {
    await fc.assert(
      fc.property(
        fc.record({
          namespace: fc.stringMatching(/^[a-z0-9-]{1,32}$/),
          name: fc.stringMatching(/^[!-~]{1,128}$/),
          value: fc.uint8Array({ maxLength: 200 }),
          sequence: fc.nat(),
          expires: fc.integer({ min: 1001, max: 1e12 }),
        }),
        fc.nat(),
        fc.integer({ min: 1, max: 255 }),
        (draft, position, flip) => {
          const { record, bytes } = encodeRecord(identity, draft)
          const key = toDhtKey(record)
          expect(decodeRecord(key, bytes, 1000).record).toEqual({ ...draft, owner: identity.id })
          const changed = Uint8Array.from(bytes)
          changed[position % bytes.length] = (changed[position % bytes.length] as number) ^ flip
          expect(() => decodeRecord(key, changed, 1000)).toThrow()
        },
      ),
      { numRuns: 100 },
    )
  })

  it('NET-2 selects the newest valid record, whatever the order of the candidates', async () => {
    const time = new VirtualTime(1000)
    const { selectors } = createRecordValidators(time)
    const key = createTestRecordKey(identity.id)
    const records = [1, 2, 2, 3].map((sequence, i) =>
      forgeRecord(identity, { sequence, value: utf8(`${i}`), expires: 2000 }),
    )
    const expired = forgeRecord(identity, { sequence: 9, expires: 999 })
    const foreign = forgeRecord(createIdentity(systemRandom), { sequence: 9, expires: 2000 })
    await fc.assert(
      fc.property(fc.shuffledSubarray([...records, expired, foreign], { minLength: 1 }), async (values) => {
        const chosen = values[await selectors.askee!(key, values)] as Uint8Array
        const best = [...records].reverse().find((record) => values.includes(record))
        if (best !== undefined && values.includes(records[3]!)) expect(chosen).toBe(records[3])
        if (best !== undefined) expect([expired, foreign]).not.toContain(chosen)
      }),
      { numRuns: 60 },
    )
  })
})

describe('the datastore behind the DHT', () => {
  const time = new VirtualTime()
  const identity = createIdentity(systemRandom)
  const wrap = (value: Uint8Array, name = 'r', owner: NodeId = identity.id) =>
    new DhtRecord(createTestRecordKey(owner, name), value, new Date(time.now())).serialize()
  const record = (sequence: number, name = 'r') =>
    forgeRecord(identity, { sequence, name, expires: time.now() + HOUR_MS })

  it('NET-2 keeps the highest sequence number after any order of puts', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat({ max: 20 }), { minLength: 1, maxLength: 20 }), (sequences) => {
        const store = new ValidatingDhtDatastore(time, identity.id)
        const key = toRecordDatastoreKey(createTestRecordKey(identity.id))
        for (const sequence of sequences) {
          try {
            store.put(key, wrap(record(sequence)))
          } catch (error) {
            expect(error).toMatchObject({ code: 'mesh/stale-record' })
          }
        }
        const held = DhtRecord.deserialize(store.get(key))
        expect(decodeRecord(held.key, held.value, time.now()).record.sequence).toBe(Math.max(...sequences))
      }),
      { numRuns: 40 },
    )
  })

  it('NET-2 lets an unexpired record replace an expired one with a higher sequence number', async () => {
    const store = new ValidatingDhtDatastore(time, identity.id)
    const key = toRecordDatastoreKey(createTestRecordKey(identity.id))
    store.put(key, wrap(forgeRecord(identity, { sequence: 5, expires: time.now() + 10 })))
    await time.advance(20)
    store.put(key, wrap(record(4)))
    expect(bytesEqual(DhtRecord.deserialize(store.get(key)).value, record(4))).toBe(true)
  })

  it('NET-2 removes records that have expired or were not republished for 48 hours', async () => {
    const store = new ValidatingDhtDatastore(time, identity.id)
    const names = ['short', 'forgotten', 'renewed']
    const keys = names.map((name) => toRecordDatastoreKey(createTestRecordKey(identity.id, name)))
    const put = (i: number, hours: number) =>
      store.put(
        keys[i]!,
        wrap(forgeRecord(identity, { name: names[i], expires: time.now() + hours * HOUR_MS }), names[i]),
      )
    put(0, 1)
    put(1, 1000)
    put(2, 1000)
    const maintenance = maintenanceOf(store, async () => {})
    await maintenance.run()
    expect(keys.map((key) => store.has(key))).toEqual([true, true, true])
    await time.advance(2 * HOUR_MS)
    await maintenance.run()
    expect(keys.map((key) => store.has(key))).toEqual([false, true, true])
    put(2, 1000)
    await time.advance(47 * HOUR_MS)
    await maintenance.run()
    expect(keys.map((key) => store.has(key))).toEqual([false, false, true])
  })

  it('NET-2 republishes own records every 12 to 22 hours until they expire', async () => {
    const puts: number[] = []
    const start = time.now()
    const maintenance = maintenanceOf(new ValidatingDhtDatastore(time, identity.id), async () => {
      puts.push(time.now() - start)
    })
    const lasting = forgeRecord(identity, { expires: start + 50 * HOUR_MS })
    maintenance.remember(createTestRecordKey(identity.id), lasting)
    maintenance.start()
    await time.advance(100 * HOUR_MS)
    maintenance.stop()
    expect(puts.length).toBeGreaterThanOrEqual(2)
    for (const [i, at] of puts.entries()) {
      const gap = at - (puts[i - 1] ?? 0)
      expect(gap).toBeGreaterThanOrEqual(MIN_REPUBLISH_INTERVAL_MS)
      expect(gap).toBeLessThanOrEqual(MAX_REPUBLISH_INTERVAL_MS + HOUR_MS)
    }
    expect(Math.max(...puts)).toBeLessThan(50 * HOUR_MS)
    expect(maintenance.own()).toEqual([])
  })

  function maintenanceOf(datastore: ValidatingDhtDatastore, put: () => Promise<void>): RecordMaintenance {
    return new RecordMaintenance({
      datastore,
      clock: time,
      timers: time,
      random: seededRandom(1),
      logger: silentLogger,
      put,
    })
  }
})
