import { type NodeId, silentLogger } from '@askee/core'
import { createMemoryMeshNetwork, seededRandom, VirtualTime } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  aggregateReports,
  createEmptyEvidence,
  createProofExchange,
  createProofTopicRules,
  createReportExchange,
  createReportTopicRules,
  createTrustStore,
  MAX_REPORTED_WEIGHT,
  type TrustStore,
  verifyConflictingReports,
} from '../src/index.ts'
import { encodeProof, MAX_PROOF_BYTES } from '../src/proofs/proof.ts'
import { REPORTS_TOPIC } from '../src/reports/exchange.ts'
import { MAX_REPORTED_NODES, signReport, verifyReport } from '../src/reports/report.ts'

const HOUR = 3_600_000
const random = seededRandom(3)
const NEWCOMER = createIdentity(random).id
const KINDS = { 'two-reports': verifyConflictingReports }

const time = new VirtualTime()
const stops: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

const saw = (good: number, bad = 0) => ({ ...createEmptyEvidence(time.now()), accuracy: { good, bad } })
const times = (count: number, act: () => void): void => {
  for (let i = 0; i < count; i++) act()
}

function createStore(): TrustStore {
  const database = openDatabase(':memory:', TRUST_MIGRATIONS)
  stops.push(async () => void database.close())
  return createTrustStore({ database, clock: time, timers: time, logger: silentLogger })
}

/** Makes each observer trusted, and stores its report about the newcomer. */
function addReports(store: TrustStore, observers: readonly Identity[], good: number, bad = 0): void {
  for (const observer of observers) {
    times(11, () => store.observe(observer.id, 'right'))
    store.reports.take(signReport(observer, time.now(), [{ node: NEWCOMER, evidence: saw(good, bad) }]))
  }
}

describe('reported evidence', () => {
  const observers = Array.from({ length: 5 }, () => createIdentity(random))

  it('TRU-3 is unaffected by a lying minority', async () => {
    const any = fc.record({ good: fc.nat(65_535), bad: fc.nat(65_535) })
    const report = (observer: string, accuracy: { good: number; bad: number }) => ({
      observer: observer as NodeId,
      at: time.now(),
      nodes: new Map([[NEWCOMER, { ...createEmptyEvidence(time.now()), accuracy }]]),
    })
    await fc.assert(
      fc.property(fc.array(any, { maxLength: 6 }), fc.nat(9), (lies, good) => {
        const honest = Array.from({ length: lies.length + 3 }, (_, i) =>
          report(`honest ${i}`, { good, bad: 0 }),
        )
        const liars = lies.map((lie, i) => report(`liar ${i}`, lie))
        const { accuracy } = aggregateReports(NEWCOMER, [...liars, ...honest], time.now())
        expect(accuracy).toEqual({ good: Math.min(MAX_REPORTED_WEIGHT, good), bad: 0 })
      }),
    )
  })

  it('TRU-3 lets a node without wrong results become trusted after six correct results instead of eleven', () => {
    const [alone, withReports, wronged] = [createStore(), createStore(), createStore()]
    addReports(withReports, observers, 20)
    addReports(wronged, observers, 20)
    const fault = { offence: 'wrong-result', task: 'c/1' as never, judges: ['J' as NodeId] } as const
    wronged.accuse(NEWCOMER, fault)
    const needed = (store: TrustStore): number => {
      let count = 0
      while (!store.trusted.has(NEWCOMER) && count < 12) {
        store.observe(NEWCOMER, 'right')
        count++
      }
      return count
    }
    expect([alone, withReports, wronged].map(needed)).toEqual([11, 6, 12])
  })

  it('TRU-1 TRU-5 counts only if it comes from trusted observers, and weighs less than direct observations', () => {
    const store = createStore()
    const before = store.reputation(NEWCOMER)
    const strangers = Array.from({ length: 50 }, () => createIdentity(random))
    for (const stranger of strangers) {
      store.reports.take(signReport(stranger, time.now(), [{ node: NEWCOMER, evidence: saw(60_000) }]))
    }
    expect(store.reputation(NEWCOMER)).toBe(before)
    addReports(store, observers, 60_000)
    const reported = store.reputation(NEWCOMER)
    expect(reported).toBeGreaterThan(before)
    expect(reported).toBeLessThan(store.reputation(observers[0]?.id as NodeId))
  })

  it('TRU-3 never lowers a reputation', () => {
    const store = createStore()
    times(11, () => store.observe(NEWCOMER, 'right'))
    const before = store.reputation(NEWCOMER)
    addReports(store, observers, 0, 60_000)
    expect(store.reports.snapshot().of(NEWCOMER).accuracy.bad).toBe(MAX_REPORTED_WEIGHT)
    expect(store.reputation(NEWCOMER)).toBe(before)
  })
})

describe('the report exchange', () => {
  const network = createMemoryMeshNetwork({ timers: time, clock: time })
  async function join() {
    const identity = createIdentity(random)
    const store = createStore()
    const parts = { book: store, kinds: KINDS }
    const mesh = network.node(identity.id, {
      topics: new Map([...createProofTopicRules(parts), ...createReportTopicRules(time)]),
    })
    const proofs = createProofExchange({ ...parts, mesh, timers: time, logger: silentLogger })
    const exchange = createReportExchange({
      ...{ mesh, identity, book: store, proofs },
      ...{ clock: time, timers: time, logger: silentLogger },
    })
    for (const part of [store, mesh, proofs, exchange]) {
      await part.start()
      stops.push(() => part.stop())
    }
    return { identity, book: store, mesh, exchange }
  }

  it('CON-1 TRU-3 publishes hourly reports that cover only nodes that currently consent to being reported on', async () => {
    const [publisher, listener] = [await join(), await join()]
    const [agreed, silent] = [createIdentity(random).id, createIdentity(random).id]
    const published: NodeId[][] = []
    listener.mesh.subscribe(REPORTS_TOPIC, ({ body }) => published.push([...verifyReport(body).nodes.keys()]))
    for (const node of [agreed, silent]) publisher.book.observe(node, 'right')
    publisher.exchange.publishIfDue()
    await time.advance(HOUR)
    expect(published).toEqual([])
    publisher.book.reports.agree(agreed, { consent: 'a', expires: time.now() + 10 * HOUR })
    publisher.exchange.publishIfDue()
    publisher.exchange.publishIfDue()
    await time.advance(1)
    expect(published).toEqual([[agreed]])
    await time.advance(HOUR)
    expect(published).toEqual([[agreed], [agreed]])
    publisher.book.reports.withdraw(agreed, 'a')
    await time.advance(2 * HOUR)
    expect(published).toHaveLength(2)
  })

  async function joinObserver() {
    const observer = await join()
    observer.book.reports.agree(NEWCOMER, { consent: 'a', expires: time.now() + 10 * HOUR })
    times(4, () => observer.book.observe(NEWCOMER, 'right'))
    return observer
  }

  async function follow(
    { book, exchange }: Awaited<ReturnType<typeof join>>,
    observer: NodeId,
  ): Promise<number> {
    book.setFollowed(new Set([observer]))
    exchange.fetch(observer)
    await time.advance(1000)
    return Math.round(book.reports.snapshot().of(NEWCOMER).accuracy.good)
  }

  it('TRU-6 gives a new follower the latest report, which counts at once, until the consent ends', async () => {
    const [observer, first, second, third] = [await joinObserver(), await join(), await join(), await join()]
    first.book.setFollowed(new Set([observer.identity.id]))
    const before = first.book.bestReputation(NEWCOMER)
    first.exchange.fetch(observer.identity.id)
    await time.advance(1000)
    expect(first.book.bestReputation(NEWCOMER)).toBeGreaterThan(before + 0.05)
    observer.book.observe(NEWCOMER, 'right')
    expect(await follow(second, observer.identity.id)).toBe(4)
    observer.book.reports.withdraw(NEWCOMER, 'a')
    expect(await follow(third, observer.identity.id)).toBe(0)
  })

  it('TRU-6 applies the gossiped report of an observer that cannot be asked, once it is followed', async () => {
    const [observer, follower] = [await joinObserver(), await join()]
    observer.exchange.publishIfDue()
    await time.advance(1000)
    await observer.exchange.stop()
    expect(follower.book.reports.snapshot().observers).toBe(0)
    expect(await follow(follower, observer.identity.id)).toBe(4)
  })

  it('TRU-6 does not equivocate when it serves and publishes a report in the same instant', async () => {
    const [observer, follower] = [await joinObserver(), await join()]
    const stamps: number[] = []
    follower.mesh.subscribe(REPORTS_TOPIC, ({ body }) => stamps.push(verifyReport(body).at))
    const now = time.now()
    vi.spyOn(time, 'now').mockReturnValue(now)
    onTestFinished(() => void vi.restoreAllMocks())
    await follow(follower, observer.identity.id)
    observer.exchange.publishIfDue()
    await time.advance(1000)
    expect(stamps).toEqual([now + 1])
  })

  it('TRU-2 TRU-3 isolates an observer that signs two different reports with one timestamp', async () => {
    const [anna, bert, carl] = [await join(), await join(), await join()]
    times(11, () => anna.book.observe(bert.identity.id, 'right'))
    const [first, second] = [1, 2].map((good) =>
      signReport(bert.identity, time.now(), [{ node: NEWCOMER, evidence: saw(good) }]),
    ) as [Uint8Array, Uint8Array]
    for (const report of [first, first, second]) await bert.mesh.publish(REPORTS_TOPIC, report)
    await time.advance(10)
    await time.until(() => !carl.book.mayWork(bert.identity.id))
    expect([anna, carl].map(({ book: store }) => store.standing(bert.identity.id).zone)).toEqual([
      'isolated',
      'isolated',
    ])
    for (const documents of [[first, first], [first], [first, signReport(anna.identity, time.now(), [])]]) {
      expect(() => verifyConflictingReports(documents)).toThrow()
    }
  })

  it('NET-3 fits two reports of maximum size into one proof', () => {
    const identity = createIdentity(random)
    const evidence = {
      ...createEmptyEvidence(0),
      ...Object.fromEntries(
        ['completion', 'accuracy', 'uptime', 'participation'].map((name) => [name, { good: 1e9, bad: 1e9 }]),
      ),
    }
    const nodes = Array.from({ length: MAX_REPORTED_NODES + 1 }, () => ({
      node: createIdentity(random).id,
      evidence,
    }))
    const reports = [nodes, nodes.toReversed()].map((seen) => signReport(identity, time.now(), seen))
    expect(verifyConflictingReports(reports).node).toBe(identity.id)
    expect(encodeProof('two-reports', reports).byteLength).toBeLessThan(MAX_PROOF_BYTES)
  })
})
