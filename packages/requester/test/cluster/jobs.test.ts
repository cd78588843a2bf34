import { verifyManifest } from '@askee/compute-protocol/manifest'
import type { CampaignId, Fuel } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { type Database, JOURNAL_MIGRATIONS, migrateDatabase } from '@askee/store'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { JobCatalog } from '../../src/campaigns/catalog.ts'
import type { CampaignRequest, Requester } from '../../src/index.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import type { TaskFunction } from './support/function-executor.ts'

const JOURNAL = 'journal.db'
const DROP_ORPHANS =
  'DROP TRIGGER campaign_created; DROP TRIGGER campaign_deleted; DROP TABLE orphans; DROP TABLE calls; DROP TABLE call_keys; DROP TABLE task_rows; DROP TABLE rejections;'
let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** Exits with the input's first byte. An odd code comes with an output that is stored as a file. */
const exitingTask: TaskFunction = ({ input: [code = 0] }) => {
  const output = new Uint8Array(code % 2 === 1 ? 300_000 : 9)
  output.set([0, 4, 0, 0, 0, code], output.length - 9)
  return { output, trap: null, fuel: 1n as Fuel }
}

function request(codes: Record<string, number>, more: Partial<CampaignRequest> = {}): CampaignRequest {
  const spec = createCampaignSpec(1, {
    f: 0,
    inputs: Object.values(codes).map((code) => Uint8Array.of(code)),
  })
  return {
    ...spec,
    resources: { ...spec.resources, outputBytes: 1e6 },
    taskNames: Object.keys(codes),
    ...more,
  }
}

const summaryOf = (requester: Requester, id: CampaignId) => requester.list().find((one) => one.id === id)

function withJournal<T>(use: (database: Database) => T): T {
  const database = cluster.openDatabase(JOURNAL, JOURNAL_MIGRATIONS)
  try {
    return use(database)
  } finally {
    database.close()
  }
}

async function finishCampaign() {
  await cluster.volunteer(exitingTask)
  const results = createMemoryBlockStore()
  const start = () => cluster.requester(JOURNAL, { results })
  const requester = await start()
  const id = await requester.submit(request({ a: 0, b: 1, c: 2 }, { idempotencyKey: 'key' }))
  await cluster.time.until(() => summaryOf(requester, id)?.ended !== undefined)
  return { requester, id, results, start }
}

it('CMP-18 a later campaign has the name, owner, priority and hold of its job, also after a restart', async () => {
  const requester = await cluster.requester(JOURNAL)
  const id = await requester.submit(request({ a: 0 }, { job: { name: 'survey', owner: 'first' } }))
  await requester.schedule(id, { held: true, priority: -5 })
  const later = await requester.submit(request({ b: 0 }, { job: { id, owner: 'second' } }))
  await requester.stop()
  await requester.mesh.stop()
  expect(summaryOf(await cluster.requester(JOURNAL), later)).toMatchObject({
    held: true,
    stalled: 'held',
    priority: -5,
    job: { name: 'survey', owner: 'first' },
  })
})

it('CMP-18 counts exit codes as failures, unless they are accepted or their tasks are replaced', async () => {
  const { requester, id } = await finishCampaign()
  expect(summaryOf(requester, id)?.outcomes).toEqual({ tasks: 3, succeeded: 1, failed: 2, outputs: 3 })
  await requester.annotate(id, { job: { okExit: [2] } })
  await requester.submit(request({ b: 0 }, { job: { id } }))
  expect(summaryOf(requester, id)?.outcomes).toEqual({ tasks: 2, succeeded: 2, failed: 0, outputs: 2 })
})

it('CMP-18 counts the failures of all campaigns of a job towards its limit', async () => {
  const { requester, id } = await finishCampaign()
  const job = { id, maxFailures: 3 }
  const waiting = await requester.submit(request({ d: 0 }, { job, purpose: 'no volunteer' }))
  expect(summaryOf(requester, waiting)?.stalled).toBe('no-volunteers')
  await requester.submit(request({ e: 4 }, { job }))
  expect((await requester.wait(waiting)).cancelled).toBe('stopped after 3 failed tasks')
})

it('WSM-12 counts a rejected result as a failure, also towards the limit, until that is withdrawn', async () => {
  const { requester, id } = await finishCampaign()
  const job = { id, maxFailures: 3 }
  const waiting = await requester.submit(request({ d: 0 }, { job, purpose: 'no volunteer' }))
  await requester.annotate(id, {
    job: { maxFailures: 3 },
    rejections: [{ task: 0, call: 1, reason: 'lacked a file' }],
  })
  expect(requester.task(id, 0).rejections).toEqual([{ call: 1, reason: 'lacked a file' }])
  expect((await requester.wait(waiting)).cancelled).toBe('stopped after 3 failed tasks')
  await requester.annotate(id, { rejections: [{ task: 0, call: 1, reason: null }] })
  expect(summaryOf(requester, id)?.outcomes).toMatchObject({ succeeded: 1, failed: 2 })
})

it('STO-2 CMP-18 finds the failures in a journal without a job catalog', async () => {
  const { requester, id, start } = await finishCampaign()
  await requester.stop()
  await requester.mesh.stop()
  const columns = ['labels', 'ended', 'fetched', 'summary'].map(
    (name) => `ALTER TABLE campaigns DROP COLUMN ${name};`,
  )
  withJournal((database) =>
    database.exec(
      `${DROP_ORPHANS} ${columns.join('')} DROP TABLE task_names; DROP TABLE exit_codes; DROP TABLE admission; DROP TABLE attributions; PRAGMA user_version = 7`,
    ),
  )
  withJournal((database) => migrateDatabase(database, JOURNAL, JOURNAL_MIGRATIONS))
  const upgraded = await start()
  await cluster.time.until(() => summaryOf(upgraded, id)?.outcomes?.failed === 2)
  expect(summaryOf(upgraded, id)?.outcomes?.succeeded).toBe(1)
})

async function stopWhenTidy(requester: Awaited<ReturnType<Cluster['requester']>>): Promise<void> {
  const countUntidy = (database: Database) =>
    database.prepare('SELECT count(*) FROM campaigns WHERE NOT tidy').pluck().get()
  await cluster.time.until(() => withJournal(countUntidy) === 0)
  await requester.stop()
  await requester.mesh.stop()
}

it('CMP-18 a start reads only the summary of an ended campaign', async () => {
  const { requester, id, start } = await finishCampaign()
  await requester.annotate(id, { fetched: true, job: { name: 'survey', okExit: [2] } })
  const listed = requester.list()
  await stopWhenTidy(requester)
  withJournal((database) =>
    database.exec("UPDATE records SET value = 'unreadable'; UPDATE campaigns SET manifest = x'00'"),
  )
  expect((await start()).list()).toEqual(listed)
})

it('CMP-18 derives a summary again if the agent stopped right after a change to its campaign', async () => {
  const { requester, id, start } = await finishCampaign()
  await stopWhenTidy(requester)
  withJournal((database) => new JobCatalog(database).annotate(id, { job: { okExit: [1, 2] } }))
  expect(summaryOf(await start(), id)?.outcomes).toMatchObject({ succeeded: 3, failed: 0 })
  expect(
    withJournal((database) => database.prepare('SELECT count(summary) FROM campaigns').pluck().get()),
  ).toBe(1)
})

it('CMP-18 lists only the running campaigns, or the jobs of given ids and keys', async () => {
  const { requester, id } = await finishCampaign()
  const other = await requester.submit(request({ a: 0 }))
  const later = await requester.submit(request({ d: 0 }, { job: { id } }))
  await cluster.time.until(() => requester.list().every(({ ended }) => ended !== undefined))
  const held = await requester.submit(request({ e: 0 }, { job: { id }, held: true }))
  const idsOf = (only: 'running' | string[]) => requester.list(only).map((one) => one.id)
  expect(idsOf('running')).toEqual([held])
  for (const name of [id, later, held, 'key']) expect(idsOf([name])).toEqual([held, later, id])
  expect([idsOf([other, 'unknown']), idsOf([])]).toEqual([[other], []])
  await requester.delete([id], true)
  expect([idsOf([held]), idsOf(['key'])]).toEqual([[held, later], []])
})

it('OPS-4 deletes only what has ended and was fetched, and frees its files and its key', async () => {
  const { requester, id, results } = await finishCampaign()
  const running = await requester.submit(request({ a: 0 }, { held: true }))
  await expect(requester.delete([id])).rejects.toMatchObject({ code: 'compute/unfetched' })
  await expect(requester.delete([id, running], true)).rejects.toMatchObject({ code: 'compute/running' })
  for (const one of [id, running]) await requester.annotate(one, { fetched: true })
  await requester.delete([id])
  expect([requester.list().map((one) => [one.id, one.fetched]), results.size()]).toEqual([
    [[running, undefined]],
    0,
  ])
  expect(await requester.submit(request({ a: 0 }, { idempotencyKey: 'key' }))).not.toBe(id)
})

it("OPS-4 deletes the referee's metered copies of programs with a job", async () => {
  await cluster.volunteer(exitingTask)
  const block = await cluster.blocks.put(Uint8Array.of(1, 2, 3))
  const writeIndex = vi.fn()
  const meteredModules = {
    readIndex: () => [{ key: 'a', block }],
    writeIndex,
    findLocal: async () => undefined,
  }
  const requester = await cluster.requester(JOURNAL, { meteredModules })
  const id = await requester.submit(request({ a: 0 }))
  await cluster.time.until(() => summaryOf(requester, id)?.ended !== undefined)
  await requester.delete([id], true)
  expect(await cluster.blocks.has(block)).toBe(false)
  expect(writeIndex).toHaveBeenCalledWith([])
})

it('OPS-4 keeps unfetched results although their tasks were replaced', async () => {
  const { requester, id } = await finishCampaign()
  await requester.submit(request({ a: 0, b: 0, c: 0 }, { job: { id }, held: true }))
  await expect(requester.delete([id])).rejects.toMatchObject({ code: 'compute/unfetched' })
})

it('STO-2 OPS-4 completes a deletion that a crash interrupted before an update', async () => {
  const { requester, start } = await finishCampaign()
  await stopWhenTidy(requester)
  withJournal((database) => {
    database.exec(`${DROP_ORPHANS} DELETE FROM campaigns; PRAGMA user_version = 12`)
    migrateDatabase(database, JOURNAL, JOURNAL_MIGRATIONS)
  })
  await (await start()).stop()
  const select = 'SELECT campaign FROM records UNION SELECT id FROM orphans'
  expect(withJournal((database) => database.prepare(select).all())).toEqual([])
})

it('OPS-4 completes a deletion that a crash interrupted', async () => {
  const { requester, results, start } = await finishCampaign()
  await requester.stop()
  await requester.mesh.stop()
  withJournal((database) => database.exec('DELETE FROM campaigns; DELETE FROM files'))
  await (await start()).stop()
  const rows = ['blobs', 'documents', 'records', 'task_names', 'exit_codes'].map(
    (table) => `SELECT campaign FROM ${table}`,
  )
  expect([withJournal((database) => database.prepare(rows.join(' UNION ')).all()), results.size()]).toEqual([
    [],
    0,
  ])
})

it('CMP-24 finds the newest campaigns with a call, also in a copy and after a restart, until they are deleted', async () => {
  const requester = await cluster.requester(JOURNAL)
  const ids: CampaignId[] = []
  for (let i = 0; i < 17; i++) {
    const calls = { run: `run ${i}`, keys: ['common', `own ${i}`], description: `calls ${i}` }
    ids.push(await requester.submit(request({ a: 0 }, { calls })))
  }
  const [first] = ids as [CampaignId]
  await requester.cancel(first, 'no longer needed')
  const copy = await requester.copy(first)
  await requester.stop()
  await requester.mesh.stop()
  const restarted = await cluster.requester(JOURNAL)
  const find = (key: string) => restarted.calls.find([key]).map(({ campaign }) => campaign)
  expect([find('common'), find('own 0')]).toEqual([
    [...ids.slice(2), copy],
    [first, copy],
  ])
  await restarted.delete([first], true)
  expect([find('own 0'), restarted.calls.describe(first), restarted.calls.describe(copy)]).toEqual([
    [copy],
    undefined,
    'calls 0',
  ])
  expect(withJournal((db) => db.prepare('SELECT 1 FROM call_keys WHERE campaign = ?').all(first))).toEqual([])
})

it.each(['original', 'copy'] as const)(
  'CMP-24 a copy is a job of its own, and deleting the %s leaves the other whole, also after a restart',
  async (deleted) => {
    const { requester, id, start } = await finishCampaign()
    await requester.annotate(id, { job: { name: 'survey', series: id } })
    const [before, report] = [summaryOf(requester, id), await requester.wait(id)]
    const copy = await requester.copy(id)
    await requester.annotate(copy, { taskNames: [null, 'x', 'y'] })
    expect(summaryOf(requester, id)).toEqual(before)
    expect(summaryOf(requester, copy)?.job).toEqual({ name: 'survey' })
    expect(summaryOf(requester, copy)?.outcomes).toEqual({ tasks: 2, succeeded: 0, failed: 2, outputs: 2 })
    expect([report.credit.size, (await requester.overview(copy)).credit.size]).toEqual([1, 0])

    const [gone, kept] = deleted === 'original' ? [id, copy] : [copy, id]
    await requester.delete([gone], true)
    const { module } = verifyManifest(requester.evidence(kept).manifest).manifest
    expect(await requester.evidence(kept).open(module)).toBeDefined()
    await requester.stop()
    await requester.mesh.stop()
    const restarted = await start()
    const { tasks, confidence } = await restarted.wait(kept)
    expect(tasks.map(({ result }) => result)).toEqual(report.tasks.map(({ result }) => result))
    expect(confidence).toEqual(report.confidence)
    expect([...restarted.evidence(kept).receipts()]).not.toEqual([])
    expect(restarted.list().map((one) => one.id)).toEqual([kept])
  },
)

it('CMP-24 a schema that would take a copy for its original refuses a journal with one', async () => {
  const { requester, id } = await finishCampaign()
  await requester.copy(id)
  await requester.stop()
  const open = () =>
    withJournal((database) => migrateDatabase(database, JOURNAL, JOURNAL_MIGRATIONS.slice(0, 10)))
  expect(open).toThrow('update Askee')
})

it('CMP-24 a copy of a running campaign has ended, and passes neither hold nor priority to its job', async () => {
  const { requester, id } = await finishCampaign()
  const running = await requester.submit(request({ d: 0 }, { held: true, priority: 5 }))
  const copy = await requester.copy(running, id)
  expect(summaryOf(requester, copy)).toMatchObject({ state: 'finished', undecided: 1, job: { id } })
  expect(summaryOf(requester, running)).toMatchObject({ state: 'running', held: true, undecided: 0 })
  const later = summaryOf(requester, await requester.submit(request({ e: 0 }, { job: { id } })))
  expect([later?.held, later?.priority]).toEqual([undefined, undefined])
})
