import { AskeeError, encode, type NodeId, silentLogger, utf8 } from '@askee/core'
import { createMemoryMeshNetwork, overrideMethods, VirtualTime } from '@askee/core/testing'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { afterEach, describe, expect, it } from 'vitest'
import {
  createProofExchange,
  createProofTopicRules,
  createTrustStore,
  PROOFS_TOPIC,
  type Proof,
  type ProofVerifiers,
} from '../src/index.ts'
import { PROOFS_PROTOCOL } from '../src/proofs/exchange.ts'
import { decodeAndVerifyProof, encodeProof } from '../src/proofs/proof.ts'
import { MAX_PROOFS } from '../src/proofs/proof-table.ts'

const DAY = 24 * 3_600_000
const LIAR = 'liar' as NodeId
/**
 * A fake proof kind, whose documents are a node id and a verdict. Real kinds are tested in their own
 * packages.
 */
const KINDS: ProofVerifiers = {
  confession: ([node, verdict]) => {
    if (Buffer.from(verdict ?? []).toString() !== 'guilty') throw new AskeeError('test/no-proof', 'nothing')
    return { node: Buffer.from(node ?? []).toString() as NodeId, at: time.now() }
  },
}
const confession = (node: string): Uint8Array[] => [utf8(node), utf8('guilty')]

let time = new VirtualTime()
const stops: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

function createStore() {
  time = new VirtualTime()
  const database = openDatabase(':memory:', TRUST_MIGRATIONS)
  stops.push(async () => void database.close())
  return createTrustStore({ database, clock: time, timers: time, logger: silentLogger })
}

describe('the proof exchange', () => {
  // Each node has its own time. The network's stands still.
  const still = new VirtualTime()
  const network = createMemoryMeshNetwork({ clock: still, timers: still })
  async function join(name: string) {
    const store = createStore()
    const parts = { book: store, kinds: KINDS }
    const mesh = network.node(name as NodeId, { topics: createProofTopicRules(parts) })
    const timers = time
    const exchange = createProofExchange({ ...parts, mesh, timers, logger: silentLogger })
    for (const part of [store, mesh, exchange]) {
      await part.start()
      stops.push(() => part.stop())
    }
    return { book: store, mesh, exchange, timers }
  }

  it('TRU-2 TRU-3 isolates a convicted node on every peer, with the same end time even on peers that join later', async () => {
    const [anna, bert] = [await join('anna'), await join('bert')]
    bert.book.observe(LIAR, 'right')
    await anna.exchange.publish('confession', confession(LIAR))
    await time.until(() => !bert.book.mayWork(LIAR))
    const carl = await join('carl')
    await time.until(() => !carl.book.mayWork(LIAR))
    const standings = [anna, bert, carl].map(({ book: store }) => store.find(LIAR).standing)
    expect(standings.map(({ zone, until }) => [zone, until])).toEqual(
      Array.from({ length: 3 }, () => ['isolated', standings[0]?.until]),
    )
    expect(carl.book.history(LIAR)).toMatchObject([{ cause: 'broken-commitment', zone: 'isolated' }])
  })

  it('TRU-3 retries fetching proofs from a peer that was still starting', async () => {
    const early = await join('early')
    const { timers } = early
    const store = createStore()
    const mesh = network.node('late' as NodeId, {
      topics: createProofTopicRules({ book: store, kinds: KINDS }),
    })
    await mesh.start()
    stops.push(() => mesh.stop())
    await timers.advance(1)
    const late = createProofExchange({ book: store, kinds: KINDS, mesh, timers: time, logger: silentLogger })
    store.isolate(decodeAndVerifyProof(encodeProof('confession', confession('traitor')), KINDS))
    await late.start()
    stops.push(() => late.stop())
    await timers.advance(5000)
    expect(early.book.mayWork('traitor' as NodeId)).toBe(false)
  })

  it('NET-7 asks only a sample of a crowd for older proofs', async () => {
    const crowd = Array.from({ length: 1000 }, (_, i) => `node ${i}` as NodeId)
    const asked: NodeId[] = []
    const store = createStore()
    const topics = createProofTopicRules({ book: store, kinds: KINDS })
    const mesh = overrideMethods(network.node('requester' as NodeId, { topics }), {
      peers: () => crowd,
      isConnected: () => true,
      async request(to) {
        asked.push(to)
        return encode({ proofs: [] })
      },
    })
    const ports = { clock: time, timers: time, logger: silentLogger }
    const exchange = createProofExchange({ ...ports, book: store, kinds: KINDS, mesh })
    await exchange.start()
    await exchange.stop()
    expect(asked).toHaveLength(32)
  })

  it('TRU-3 forwards only valid proofs, and each of them only once', async () => {
    const { book: store, exchange, mesh } = await join('dora')
    const rules = createProofTopicRules({ book: store, kinds: KINDS }).get(PROOFS_TOPIC)
    const verdict = (kind: string, documents: Uint8Array[]) =>
      rules?.validate({ from: mesh.self, body: encodeProof(kind, documents) })
    expect(verdict('confession', [utf8(LIAR), utf8('innocent')])).toBe('reject')
    expect(verdict('of-a-newer-version', confession(LIAR))).toBe('ignore')
    expect(verdict('confession', confession(LIAR))).toBe('accept')
    await exchange.publish('confession', [utf8(LIAR), utf8('innocent')])
    expect(store.mayWork(LIAR)).toBe(true)
    await exchange.publish('confession', confession(LIAR))
    expect(store.mayWork(LIAR)).toBe(false)
    expect(verdict('confession', confession(LIAR))).toBe('ignore')
  })
})

describe('a peer that returns a new proof for every request', () => {
  it('TRU-5 is asked for proofs only a limited number of times', async () => {
    const store = createStore()
    const network = createMemoryMeshNetwork({ clock: time, timers: time })
    const topics = createProofTopicRules({ book: store, kinds: KINDS })
    const [mesh, liar] = [network.node('anna' as NodeId, { topics }), network.node(LIAR, { topics })]
    const limits = {
      maxRequestBytes: 1e5,
      maxResponseBytes: 1e5,
      ratePerSecond: 1e5,
      burst: 1e5,
      concurrency: 1,
    }
    let asked = 0
    liar.handle(PROOFS_PROTOCOL, limits, async () =>
      encode({ proofs: [encodeProof('confession', confession(`made up ${asked++}`))] }),
    )
    const exchange = createProofExchange({
      book: store,
      kinds: KINDS,
      mesh,
      timers: time,
      logger: silentLogger,
    })
    for (const part of [liar, mesh, exchange]) {
      await part.start()
      stops.push(() => part.stop())
    }
    await time.until(() => asked >= Math.ceil(MAX_PROOFS / 16))
    await time.advance(DAY)
    expect(asked).toBe(Math.ceil(MAX_PROOFS / 16))
  })
})

describe('proofs in the trust store', () => {
  const proofOf = (node: string): Proof =>
    decodeAndVerifyProof(encodeProof('confession', confession(node)), KINDS)

  it('TRU-2 expire after four weeks and are not accepted again', async () => {
    const store = createStore()
    const proof = proofOf(LIAR)
    expect(store.isolate(proof)).toBe(true)
    await time.advance(28 * DAY - 1)
    expect(store.mayWork(LIAR)).toBe(false)
    await time.advance(1)
    expect([store.mayWork(LIAR), store.wants(proof), store.convicted()]).toEqual([true, false, []])
  })

  it('TRU-5 are accepted into a full table only if the convicted node has worked for this requester', () => {
    const store = createStore()
    store.observe(LIAR, 'finished')
    for (let i = 0; i < MAX_PROOFS; i++) expect(store.isolate(proofOf(`made up ${i}`))).toBe(true)
    expect(store.isolate(proofOf('one more'))).toBe(false)
    expect(store.isolate(proofOf(LIAR))).toBe(true)
    expect(store.convicted()).toHaveLength(MAX_PROOFS)
  })

  it('TRU-5 a proof that expires within a day is stored only if the convicted node has worked for this node', async () => {
    const store = createStore()
    await store.start()
    stops.push(() => store.stop())
    store.observe(LIAR, 'finished')
    const old = (node: string): Proof => ({ ...proofOf(node), at: time.now() - 27 * DAY })
    expect([store.isolate(old('made up')), store.isolate(old(LIAR))]).toEqual([false, true])
    expect(store.isolate(proofOf('made up'))).toBe(true)
    await time.advance(29 * DAY)
    expect(store.list().map(({ node }) => node)).toEqual([LIAR])
  })
})
