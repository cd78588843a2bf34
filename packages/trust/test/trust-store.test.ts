import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type NodeId, silentLogger, type TaskId } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { type Database, openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createTrustStore, type TrustStore } from '../src/index.ts'

const DAY = 24 * 3_600_000
const [ANNA, BERT] = ['12D3KooWAnna' as NodeId, '12D3KooWBert' as NodeId]
const WRONG = { offence: 'wrong-result', task: 'c0ffee/4' as TaskId, judges: ['C', 'D'] as NodeId[] } as const

let directory: string
let time: VirtualTime
const databases: Database[] = []
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'askee-trust-'))
  time = new VirtualTime()
})
afterEach(() => {
  for (const database of databases.splice(0)) database.close()
  rmSync(directory, { recursive: true, force: true })
})

/** Opens the same database each time. Reopening without `stop` simulates a crash. */
async function open(): Promise<TrustStore> {
  const database = openDatabase(join(directory, 'trust.db'), TRUST_MIGRATIONS)
  databases.push(database)
  const store = createTrustStore({ database, clock: time, timers: time, logger: silentLogger })
  await store.start()
  return store
}

describe('the trust store', () => {
  it('TRU-2 records each zone change with its cause', async () => {
    const store = await open()
    for (let i = 0; i < 11; i++) store.observe(ANNA, 'right')
    store.accuse(ANNA, WRONG)
    expect(store.mayWork(ANNA)).toBe(false)
    await time.advance(7 * DAY)
    expect(store.mayWork(ANNA)).toBe(true)
    expect(store.history(ANNA).map(({ zone, cause }) => `${cause}: ${zone}`)).toEqual([
      'first-seen: monitored',
      'right-results: trusted',
      'wrong-result: quarantined',
      'time: monitored',
    ])
    expect(store.history(ANNA)[2]).toMatchObject({ task: WRONG.task, against: 2 })
    for (let i = 0; i < 14; i++) store.observe(ANNA, 'right')
    expect(store.find('Anna').standing.zone).toBe('trusted')
  })

  it('TRU-2 persists misbehavior at once, and other observations within a second', async () => {
    const crashed = await open()
    crashed.observe(BERT, 'right')
    await time.advance(1000)
    crashed.accuse(ANNA, WRONG)
    const store = await open()
    expect(store.mayWork(ANNA)).toBe(false)
    expect(store.find('Bert').counts).toEqual({ right: 1 })
  })

  it('TRU-5 releases a quarantined node when its accuser is found faulty', async () => {
    const store = await open()
    const liar = 'L' as NodeId
    store.accuse(ANNA, { ...WRONG, judges: [liar] })
    expect(store.mayWork(ANNA)).toBe(false)
    store.accuse(liar, { ...WRONG, judges: [BERT] })
    expect([ANNA, liar].map((node) => store.mayWork(node))).toEqual([true, false])
    expect(store.history(ANNA).at(-1)).toMatchObject({ cause: 'pardoned', zone: 'monitored' })
  })

  it('CMP-5 stops trusting an outvoted node even if that node is not quarantined', async () => {
    const store = await open()
    for (let i = 0; i < 11; i++) store.observe(ANNA, 'right')
    store.accuse(BERT, { ...WRONG, judges: ['C' as NodeId] })
    store.accuse(ANNA, { ...WRONG, judges: ['C' as NodeId] })
    expect([store.mayWork(ANNA), store.trusted.has(ANNA)]).toEqual([true, false])
  })

  it('TRU-5 never quarantines more nodes than there are accusers', async () => {
    const store = await open()
    const judges = ['L1', 'L2'] as NodeId[]
    const honest = Array.from({ length: 10 }, (_, i) => `honest ${i}` as NodeId)
    const stopped = () => honest.filter((node) => !store.mayWork(node))
    for (const node of honest) store.accuse(node, { ...WRONG, judges })
    expect(stopped()).toHaveLength(2)
    await time.advance(7 * DAY)
    expect(stopped()).toHaveLength(0)
    for (const node of honest) store.accuse(node, { ...WRONG, judges })
    expect(stopped()).toHaveLength(2)
  })

  it('TRU-2 restores the set of trusted nodes after a restart', async () => {
    const store = await open()
    for (let i = 0; i < 11; i++) store.observe(ANNA, 'right')
    expect([...store.trusted]).toEqual([ANNA])
    await store.stop()
    expect([...(await open()).trusted]).toEqual([ANNA])
  })

  it('TRU-2 MON-3 RTE-3 quarantines a suspected impostor until an hour after the last alarm', async () => {
    const store = await open()
    const notified: NodeId[] = []
    store.onStopped((node) => notified.push(node))
    for (let i = 0; i < 11; i++) store.observe(ANNA, 'right')
    for (let i = 0; i < 50; i++) {
      store.suspect(ANNA)
      expect(notified).toEqual([ANNA])
      await time.advance(60_000)
    }
    expect([store.mayWork(ANNA), store.stopped.has(ANNA), store.trusted.has(ANNA)]).toEqual([
      false,
      true,
      false,
    ])
    await time.advance(58 * 60_000)
    expect(store.mayWork(ANNA)).toBe(false)
    await time.advance(60_000)
    // All of its results were right, so it is trusted again.
    expect([store.mayWork(ANNA), store.stopped.has(ANNA)]).toEqual([true, false])
    expect(store.find('Anna').standing.zone).toBe('trusted')
    expect(store.history(ANNA).map(({ cause }) => cause)).toEqual([
      'first-seen',
      'right-results',
      'unlike-itself',
      'time',
    ])
  })

  it('TRU-2 distinguishes decayed trust from an expired quarantine', async () => {
    const store = await open()
    for (let i = 0; i < 11; i++) store.observe(ANNA, 'right')
    store.accuse(BERT, WRONG)
    await time.advance(60 * DAY)
    const changes = [ANNA, BERT].map((node) => store.history(node).at(-1))
    expect(changes.map((change) => [change?.cause, change?.isExpiry])).toEqual([
      ['time', undefined],
      ['time', true],
    ])
  })

  it('TRU-2 MON-3 ignores an impostor alarm about an unknown node or about a node in a longer quarantine', async () => {
    const store = await open()
    store.accuse(ANNA, WRONG)
    const { until } = store.find('Anna').standing
    store.suspect(ANNA)
    store.suspect(BERT)
    expect(store.find('Anna').standing.until).toBe(until)
    expect(store.list().map(({ node }) => node)).toEqual([ANNA])
  })

  it('TRU-2 MON-3 lifts the quarantine when an impostor alarm is dismissed, unless the node also returned wrong results', async () => {
    const store = await open()
    for (let i = 0; i < 11; i++) store.observe(ANNA, 'right')
    store.accuse(BERT, WRONG)
    for (const node of [ANNA, BERT]) {
      store.suspect(node)
      store.acquit(node)
    }
    expect([ANNA, BERT].map((node) => store.mayWork(node))).toEqual([true, false])
    expect(store.trusted.has(ANNA)).toBe(true)
    expect(store.history(ANNA).at(-1)).toMatchObject({ cause: 'accepted', zone: 'trusted' })
  })

  it('TRU-2 does not throw when it is given an observation during shutdown', async () => {
    const store = await open()
    await store.stop()
    store.observe(ANNA, 'right')
    for (const database of databases) database.close()
    await time.advance(DAY)
    expect(store.familiar.has(ANNA)).toBe(false)
  })

  it('TRU-2 deletes nodes that were not seen for 90 days', async () => {
    const store = await open()
    store.observe(ANNA, 'right')
    await time.advance(50 * DAY)
    store.observe(BERT, 'right')
    await time.advance(50 * DAY)
    expect(store.list().map(({ node }) => node)).toEqual([BERT])
    expect(store.history(ANNA)).toEqual([])
  })

  it('TRU-2 finds a node by any unique part of its id', async () => {
    const store = await open()
    store.observe(ANNA, 'right')
    store.observe(BERT, 'right')
    expect(store.find('Bert').node).toBe(BERT)
    expect(() => store.find('12D3')).toThrow(expect.objectContaining({ code: 'trust/ambiguous-node' }))
    expect(() => store.find('Carl')).toThrow(expect.objectContaining({ code: 'trust/unknown-node' }))
  })
})

it('DSK-4 estimates when the short and the ended consents of an earlier release began', () => {
  const day = 86_400_000
  const database = openDatabase(':memory:', TRUST_MIGRATIONS.slice(0, 5))
  const insert = database.prepare("INSERT INTO volunteers VALUES (?, 1, 'token', ?, 0, ?, ?)")
  insert.run('long', 90 * day, day, day)
  insert.run('revoked', 5 * day, day, 5 * day)
  insert.run('short', 2 * day, day, day)
  database.exec(TRUST_MIGRATIONS[5]?.sql ?? '')
  const begins = database.prepare('SELECT consent_begins FROM volunteers ORDER BY node').pluck().all()
  expect(begins).toEqual([0, 5 * day, day])
  database.close()
})
