import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { type Fuel, utf8 } from '@askee/core'
import { JOURNAL_MIGRATIONS, openDatabase } from '@askee/store'
import { expect, it, onTestFinished } from 'vitest'
import { type CoordinatorState, DEFAULT_COORDINATOR_POLICY } from '../../src/coordinator/state/state.ts'
import { createJournal } from '../../src/journal/journal.ts'
import { Cluster } from './support/cluster.ts'
import {
  createFunctionExecutor,
  EMPTY_MODULE,
  honestTask,
  type TaskFunction,
} from './support/function-executor.ts'

/**
 * Each release wrote its fixture with its own `Cluster`: two finished campaigns, then one of 11 tasks for each way of verifying.
 * One of five volunteers lied, and the last three tasks were still running when the requester stopped.
 */
const RELEASES = [
  { commit: 'a6873c7', stoppedAt: 1_798_346_189_699, running: ['strict 8+0'] },
  { commit: 'e031970', stoppedAt: 1_798_346_181_613, running: ['checked 8+0', 'adaptive 1+7', 'strict 8+0'] },
  {
    commit: '5ffb351b',
    stoppedAt: 1_798_346_171_976,
    running: ['strict 8+0', 'audited 8+0', 'checked 8+0', 'adaptive 3+5', 'strict 8+0'],
  },
]

/** The referee gets a task's three bytes. The checker gets their length, the input and the answer. */
const refereeOrChecker: TaskFunction = (request) => {
  const { input } = request
  if (input.length === 3) return honestTask(request)
  return { output: utf8(input[7] === input[4]! + 1 ? 'right' : 'wrong'), trap: null, fuel: 1n as Fuel }
}

function temporaryJournal(): string {
  const directory = mkdtempSync(join(tmpdir(), 'askee-journal-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return join(directory, 'journal.db')
}

it.each(RELEASES)(
  'STO-2 CMP-2 finishes the running campaigns in a journal of $commit',
  async ({ commit, stoppedAt, running }) => {
    const path = temporaryJournal()
    writeFileSync(
      path,
      gunzipSync(readFileSync(new URL(`fixtures/journal-${commit}.db.gz`, import.meta.url))),
    )
    const cluster = new Cluster({ start: stoppedAt })
    onTestFinished(() => cluster.stop())
    await cluster.blocks.put(EMPTY_MODULE)
    const requester = await cluster.requester(path, {
      checkExecutor: createFunctionExecutor(refereeOrChecker),
    })
    const campaigns = requester.list()
    const resumed = campaigns
      .filter(({ state }) => state === 'running')
      .map(({ id, accepted, provisional }) => `${requester.report(id).assurance} ${accepted}+${provisional}`)
    expect(resumed).toEqual(running)
    expect(campaigns).toHaveLength(running.length + 2)
    await cluster.volunteers(5)
    for (const { id } of campaigns) {
      const { state, tasks } = await requester.wait(id)
      expect(state).toBe('finished')
      expect(tasks.map(({ result }) => result && [...result.output])).toEqual(
        tasks.map((_, i) => [i + 1, 1, 8]),
      )
    }
  },
)

/** Writes a campaign to a journal of version 5, and returns its state after the migrations. */
function migrate(config: object, records: Readonly<Record<string, object>>): CoordinatorState {
  const path = temporaryJournal()
  const old = openDatabase(path, JOURNAL_MIGRATIONS.slice(0, 5))
  old.transaction(() => {
    old
      .prepare("INSERT INTO campaigns (id, manifest, config, submitted) VALUES ('c', x'00', ?, 0)")
      .run(JSON.stringify({ f: 1, count: 1, ...config }))
    const insert = old.prepare("INSERT INTO records VALUES ('c', ?, ?)")
    for (const [key, value] of Object.entries(records)) insert.run(key, JSON.stringify(value))
  })()
  old.close()
  const database = openDatabase(path, JOURNAL_MIGRATIONS)
  onTestFinished(() => void database.close())
  return createJournal(database).state('c' as never)
}

it('STO-2 UPD-2 migrates an attested campaign so that volunteers of its own release still qualify', () => {
  const { failureGrace } = DEFAULT_COORDINATOR_POLICY
  expect(migrate({ claims: true, policy: {} }, {}).config).toMatchObject({
    minVersion: '0.1.0',
    policy: { failureGrace },
  })
})

it('STO-2 CMP-3 reopens the tasks that a node may have resumed from an unconfirmed checkpoint', () => {
  const checkpoint = { checkpoint: 'digest', bytes: 1, spent: 1 }
  const open = { outcome: null, wanted: 1, replicas: 1 }
  const { tasks, leases, nodes, retry } = migrate(
    { f: 0, count: 3, policy: DEFAULT_COORDINATOR_POLICY },
    {
      campaign: { phase: 'running', nextFresh: 3 },
      'node/a': { id: 'a', inFlight: 2 },
      'lease/x': { id: 'x', task: 0, node: 'a', stage: 'live' },
      'lease/y': { id: 'y', task: 1, node: 'a', stage: 'live' },
      'task/0': { ...open, leases: ['x'], single: 'x', checkpoint },
      'task/1': { ...open, leases: ['y'] },
      'task/2': { outcome: { kind: 'accepted' }, leases: [], witnesses: [{ node: 'a' }], checkpoint },
    },
  )
  expect([[...retry], [...leases.values()].map(({ id }) => id)]).toEqual([[0], ['y']])
  expect(nodes).toEqual({ a: { id: 'a', inFlight: 1 } })
  expect(tasks).toMatchObject([
    { status: 'open', leases: [], replication: { kind: 'quorum' } },
    { leases: ['y'] },
    { status: 'accepted', witnesses: [{ isResumed: true }] },
  ])
  expect(tasks[0]?.checkpoints).toEqual({ agreed: null, resumers: [] })
})

it('STO-2 removes the leases of nodes that ran an extended campaign with less memory', () => {
  const { config, leases, nodes } = migrate(
    { base: { deadline: 7, hasLessMemory: true } },
    {
      'node/a': { inFlight: 0 },
      'node/b': { inFlight: 0, features: ['long-tasks'] },
      'lease/x': { id: 'x', task: 0, node: 'a', stage: 'committed' },
      'lease/y': { id: 'y', task: 0, node: 'b', stage: 'committed' },
      'task/0': { outcome: null, leases: ['x', 'y'] },
    },
  )
  expect([...leases.values()].map(({ id }) => id)).toEqual(['y'])
  expect(nodes).toEqual({ a: { inFlight: 0 }, b: { inFlight: 0, features: ['long-tasks'] } })
  expect(config).not.toHaveProperty('base')
})

it('STO-2 migrates the disputes, audits and checkpoints of more tasks than fit into one page', () => {
  const task = {
    outcome: null,
    leases: [],
    dispute: ['a', 'b'],
    lastReplica: 'released',
    audit: 'volunteer',
    agreedCheckpoint: { fuel: '9' },
    losses: 2,
  }
  const indices = Array.from({ length: 1100 }, (_, index) => index)
  const { tasks } = migrate(
    { count: indices.length },
    Object.fromEntries(indices.map((i) => [`task/${i}`, task])),
  )
  expect(tasks).toMatchObject(
    indices.map((index) => ({
      index,
      status: 'open',
      dispute: { kind: 'running', leases: ['a', 'b'] },
      replication: { kind: 'released' },
      review: { audit: 'volunteer', isCorrected: false },
      checkpoints: { agreed: { fuel: '9' }, resumers: [] },
      attempts: { losses: 2 },
    })),
  )
})
