/** Records of what a real requester has stored. */
import { createReadStream } from 'node:fs'
import { type CampaignId, digestOf } from '@askee/core'
import type { Requester } from '@askee/requester'
import { JOURNAL_MIGRATIONS } from '@askee/store'
import { afterEach, beforeEach, expect, it } from 'vitest'
import {
  Cluster,
  createCampaignSpec,
  TEST_PERMISSIONS,
} from '../../requester/test/cluster/support/cluster.ts'
import {
  createCheatingTask,
  createFunctionExecutor,
  honestTask,
  neverEndingTask,
} from '../../requester/test/cluster/support/function-executor.ts'
import {
  STEP_CPU_TIME_MS,
  STEP_FUEL,
  SteppingExecutor,
} from '../../requester/test/cluster/support/stepping-executor.ts'
import { saveRecord, verifyRecord, writeRecord } from '../src/index.ts'
import { Bench, type Files, linesOf, PORTS, reseal, unpack, withLines } from './support.ts'

let cluster: Cluster
let bench: Bench
beforeEach(() => {
  cluster = new Cluster()
  bench = new Bench()
})
afterEach(() => Promise.all([cluster.stop(), bench.stop()]))

const SPEC = { job: { format: 'task' } } as const

/** Virtual time stands still meanwhile, since the record is read from real files. */
function write(
  requester: Requester,
  id: CampaignId,
  of = requester.attributions.of.bind(requester.attributions),
): Promise<Files> {
  const source = {
    evidence: (one: CampaignId) => requester.evidence(one),
    taskNames: (one: CampaignId) => requester.taskNames(one),
    attributions: { of, setName: () => 0 },
  }
  const components = {
    ...PORTS,
    requester: source,
    identity: cluster.requesterIdentity,
    version: '1.0.0',
    home: '/',
  }
  const job = {
    id,
    title: 'a job',
    campaigns: requester
      .list()
      .filter((one) => (one.job?.id ?? one.id) === id)
      .reverse(),
  }
  return cluster.time.hold(writeRecord(components, job).then(unpack))
}

const verify = (files: Files, executor = createFunctionExecutor(honestTask)) =>
  cluster.time.hold(bench.pack(files).then((path) => verifyRecord(path, { sample: 'all' }, { executor })))

/** All text of a record, with its signed documents decoded. */
function textOf(files: Files): string {
  const documents = linesOf(files).flatMap((line) =>
    line.type === 'receipts' ? Buffer.from(line.document, 'base64') : [],
  )
  return [...files.values(), ...documents].join('\n')
}

it('CMP-24 shows a volunteer only as far as it allows, and never one whose result was rejected', async () => {
  const requester = await cluster.requester()
  const [open, named] = await cluster.volunteers(2)
  const liar = await cluster.volunteer(createCheatingTask(1))
  const id = await requester.submit(createCampaignSpec(1, SPEC))
  await requester.wait(id)
  await cluster.time.sleep(5000)
  const files = await write(requester, id, (node) => ({
    name: node === named?.id ? 'Ada' : null,
    mayShowId: node !== named?.id,
  }))
  const text = textOf(files)
  expect([open, named, liar].map((one) => text.includes(one?.id ?? ''))).toEqual([true, false, false])
  expect(text).toContain('We thank <bdi>Ada</bdi> and 1 other volunteer ')
  expect(await verify(files)).toMatchObject({
    verdict: 'verified',
    receipts: { verified: 1, withheld: 1, keys: 1 },
  })
})

it('CMP-24 covers all parts of a job, with replaced and cancelled tasks, after a restart', async () => {
  const requester = await cluster.requester('journal.db')
  await cluster.volunteers(3, (request) => (request.input[0] === 9 ? neverEndingTask : honestTask)(request))
  const id = await requester.submit({ ...createCampaignSpec(2, SPEC), taskNames: ['a', 'b'] })
  await requester.wait(id)
  const inputs = [Uint8Array.of(5), Uint8Array.of(9)]
  const second = await requester.submit({
    ...createCampaignSpec(0, { inputs, job: { ...SPEC.job, id } }),
    taskNames: ['b', 'c'],
  })
  await cluster.eventually(() => requester.task(second, 0).state).toBe('accepted')
  await expect(write(requester, id)).rejects.toMatchObject({
    code: 'compute/running',
    message: expect.stringContaining('askee results'),
  })
  await requester.cancel(second, 'see /home/ada/notes')
  await cluster.time.sleep(5000)
  await requester.stop()
  await requester.start()
  const files = await write(requester, id)
  expect(files.get('results/b.out')).toEqual(Buffer.from([6]))
  expect(textOf(files)).not.toContain('/home/ada')
  expect(await verify(files)).toMatchObject({
    verdict: 'verified',
    tasks: 3,
    results: 2,
    replaced: 1,
    replays: { equal: 2 },
  })
})

it("CMP-24 says when the researcher's computer or one volunteer alone decided", async () => {
  const requester = await cluster.requester(':memory:', { checkExecutor: createFunctionExecutor(honestTask) })
  await cluster.volunteer()
  const tableOf = async (f: number): Promise<string> => {
    const id = await requester.submit(
      createCampaignSpec(f === 0 ? 40 : 1, { ...SPEC, f, assurance: f === 0 ? 'strict' : 'audited' }),
    )
    await requester.wait(id)
    const files = await write(requester, id)
    expect((await verify(files)).verdict).toBe('verified')
    return String(files.get('results.csv'))
  }
  expect(await tableOf(0)).toContain('one volunteer alone')
  await cluster.volunteer(createCheatingTask(1))
  expect(await tableOf(1)).toContain("the researcher's computer")
})

it("CMP-24 replays a task that continued from another's checkpoint, and its signer cannot hide that", async () => {
  const STEPS = 20
  const requester = await cluster.requester()
  const volunteer = (allowed: number) =>
    cluster.volunteer(undefined, {
      executor: new SteppingExecutor(STEPS, { allowed }),
      init: { checkpointFuel: 10n * STEP_FUEL },
      permissions: {
        ...TEST_PERMISSIONS,
        resources: { ...TEST_PERMISSIONS.resources, bandwidthMbpsMax: 100_000 },
      },
    })
  const first = await volunteer(11)
  const spec = createCampaignSpec(1, { ...SPEC, f: 0 })
  const id = await requester.submit({
    ...spec,
    resources: { ...spec.resources, wallTime: 100 * STEP_CPU_TIME_MS },
  })
  await cluster.eventually(() => requester.task(id, 0).progress?.checkpoint).toBeTruthy()
  await first.mesh.stop()
  await first.worker.stop()
  await volunteer(STEPS)
  await requester.wait(id)
  const files = await write(requester, id)
  expect(String(files.get('results.csv'))).toContain('partly from a shared checkpoint')
  expect(await verify(files, new SteppingExecutor(STEPS))).toMatchObject({
    verdict: 'verified',
    receipts: { verified: 1 },
    replays: { equal: 1 },
  })
  const lines = linesOf(files).map((line) =>
    line.type === 'task' ? { ...line, result: { ...line.result, isResumed: undefined } } : line,
  )
  expect((await verify(reseal(withLines(files, lines), cluster.requesterIdentity))).differences).toEqual([
    { task: '0', problem: expect.stringContaining("another's checkpoint") },
  ])
})

it('CMP-24 names by digest the inputs that a released version deleted, and does not call such a job verified', async () => {
  const requester = await cluster.requester('journal.db')
  await cluster.volunteers(3)
  const spec = createCampaignSpec(2, SPEC)
  const id = await requester.submit(spec)
  await requester.wait(id)
  await cluster.time.sleep(5000)
  const database = cluster.openDatabase('journal.db', JOURNAL_MIGRATIONS)
  const inputs = spec.inputs.map(digestOf)
  const list = digestOf(Buffer.from(inputs.join(''), 'hex'))
  for (const digest of [...inputs, list]) database.prepare('DELETE FROM blobs WHERE digest = ?').run(digest)
  database.close()
  const files = await write(requester, id)
  expect(await verify(files)).toMatchObject({
    verdict: 'incomplete',
    incomplete: 2,
    replays: { missingData: 2 },
  })
  const save = async () =>
    saveRecord(createReadStream(await bench.pack(files)), `${bench.folder}/saved.zip`, { home: '/' })
  expect((await cluster.time.hold(save())).warnings).toEqual([
    expect.stringContaining('no longer has all data of 2 tasks'),
  ])
  await cluster.blocks.remove(list)
  await expect(write(requester, id)).rejects.toMatchObject({ code: 'record/unavailable' })
})
