import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { leasesToDropSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { type CampaignId, decode, digestOf, encode, type Fuel, type Mesh } from '@askee/core'
import { overrideMethods, VirtualTime } from '@askee/core/testing'
import { createBlockStore, JOURNAL_MIGRATIONS } from '@askee/store'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { createJournal } from '../../src/journal/journal.ts'
import { Cluster, createCampaignSpec, expectFinished, type Volunteer } from './support/cluster.ts'
import { createCheatingTask, EMPTY_MODULE } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

describe('a restarted requester', () => {
  it('CMP-2 finishes its campaign without losing a result or accepting one twice', async () => {
    const journal = 'journal.db'
    await cluster.volunteers(4)
    const accepted = new Map<string, number>()
    const spec = createCampaignSpec(40)
    let requester = await cluster.requester(journal)
    let id: Awaited<ReturnType<typeof requester.submit>> | undefined
    for (let life = 0; life < 4; life++) {
      requester.onEvent((event) => {
        if (event.type === 'accepted') accepted.set(event.task, (accepted.get(event.task) ?? 0) + 1)
      })
      id ??= await requester.submit(spec)
      const target = (life + 1) * 8
      await cluster.eventually(() => accepted.size).toBeGreaterThanOrEqual(target)
      // A requester that stops during a journal sync emits no events for the results in that batch.
      for (const [index, { state }] of requester.report(id).tasks.entries()) {
        const task = `${id}/${index}`
        if (state === 'accepted' && !accepted.has(task)) accepted.set(task, 1)
      }
      const before = accepted.size
      await requester.stop()
      await requester.mesh.stop()
      requester = await cluster.requester(journal)
      const kept = requester.report(id).tasks.filter(({ state }) => state === 'accepted')
      expect(kept.length).toBeGreaterThanOrEqual(before)
    }
    requester.onEvent((event) => {
      if (event.type === 'accepted') accepted.set(event.task, (accepted.get(event.task) ?? 0) + 1)
    })
    const report = await requester.wait(id!)
    expect(report.state).toBe('finished')
    report.tasks.forEach((task, index) => {
      expect([...task.result!.output]).toEqual([...spec.inputs[index]!].map((b) => (b + 1) & 0xff))
    })
    for (const times of accepted.values()) expect(times).toBe(1)
    let credited = 0n as Fuel
    for (const fuel of report.credit.values()) credited = (credited + fuel) as Fuel
    expect(credited).toBeLessThanOrEqual(40n * 4n * 4n)
    expect(credited).toBeGreaterThanOrEqual(40n * 2n * 4n)
  })

  it('CMP-4 does not blame workers for leases that were journaled but never sent', async () => {
    const journal = 'journal.db'
    await cluster.volunteers(3)
    const deaf = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request: (to, protocol, body, options) =>
          protocol === COMPUTE_PROTOCOL_IDS.assign
            ? new Promise(() => {})
            : mesh.request(to, protocol, body, options),
      })
    let requester = await cluster.requester(journal, {}, deaf)
    let assigned = 0
    requester.onEvent(({ type }) => {
      if (type === 'assigned') assigned++
    })
    const id = await requester.submit(createCampaignSpec(1))
    await cluster.eventually(() => assigned).toBe(3)
    await requester.stop()
    await requester.mesh.stop()
    requester = await cluster.requester(journal)
    const lost = new Set<string>()
    requester.onEvent((event) => {
      if (event.type === 'lease-lost') lost.add(event.reason)
    })
    expect((await requester.wait(id)).tasks[0]?.state).toBe('accepted')
    // A worker without leases sends no heartbeats, so it may first count as away, which is blameless too.
    lost.delete('interrupted')
    expect(lost).toEqual(new Set(['undelivered']))
  })

  it("CMP-2 keeps a finished campaign's report and evidence, and its nodes' reputations", async () => {
    const journal = 'journal.db'
    await cluster.volunteers(4)
    const liar = await cluster.volunteer(createCheatingTask(3))
    let requester = await cluster.requester(journal)
    const id = await requester.submit(createCampaignSpec(12))
    const report = await requester.wait(id)
    const database = cluster.openDatabase(journal, JOURNAL_MIGRATIONS)
    await cluster.eventually(() => database.prepare('SELECT tidy FROM campaigns').pluck().get()).toBe(1)
    await requester.stop()
    await requester.mesh.stop()
    expect(database.prepare('SELECT agreed FROM conduct WHERE node = ?').get(liar.id)).toEqual({ agreed: 0 })
    database.close()
    requester = await cluster.requester(journal)
    expect(requester.report(id)).toEqual(report)
    expect((await requester.wait(id)).accused[0]?.evidence.length).toBe(4)
  })

  it('CMP-10 uses only nodes that proved reliable in earlier campaigns when a minimum reputation is set', async () => {
    const requester = await cluster.requester('journal.db')
    const known = await cluster.volunteers(3)
    await expectFinished(requester, await requester.submit(createCampaignSpec(30)))
    const newcomers = await cluster.volunteers(3)
    const assigned = new Set<string>()
    requester.onEvent((event) => {
      if (event.type === 'assigned') assigned.add(event.node)
    })
    const report = await requester.wait(await requester.submit(createCampaignSpec(5, { minReputation: 0.8 })))
    expect(report.state).toBe('finished')
    expect(assigned).toEqual(new Set(known.map(({ id }) => id)))
    for (const { worker } of newcomers) expect(worker.status().completed).toBe(0)
  })
})

describe('submitting a campaign', () => {
  it('CMP-9 pins its module and all inputs until it ends, or fails without pinning any', async () => {
    const maxBytes = 2_000_000
    const directory = await mkdtemp(join(tmpdir(), 'askee-compute-'))
    onTestFinished(() => rm(directory, { recursive: true, maxRetries: 10 }))
    const blocks = await createBlockStore({ clock: new VirtualTime() }, { directory, maxBytes })
    cluster = new Cluster({ blocks })
    const requester = await cluster.requester()
    const inputs = (count: number): Uint8Array[] =>
      Array.from({ length: count }, (_, i) => cluster.random.bytes(200_000 + i))
    const code = await requester
      .submit(createCampaignSpec(0, { inputs: inputs(12) }))
      .catch((error) => error.code)
    expect(code).toBe('blocks/full')
    expect(requester.list()).toEqual([])
    // The rejected campaign left nothing pinned.
    const own = inputs(9)
    const id = await requester.submit(createCampaignSpec(0, { inputs: own }))
    const digests = [digestOf(EMPTY_MODULE), ...own.map((input) => digestOf(input))]
    const held = async (): Promise<number> =>
      (await Promise.all(digests.map((digest) => blocks.has(digest)))).filter(Boolean).length
    expect(await held()).toBe(10)
    await expect(blocks.put(cluster.random.bytes(300_000))).rejects.toMatchObject({ code: 'blocks/full' })
    expect(await held()).toBe(10)
    await requester.cancel(id, 'enough')
    await blocks.put(cluster.random.bytes(1_900_000))
    expect(await held()).toBeLessThan(3)
  })

  it('CMP-1 rejects out-of-range options and invalid modules before anything is sent', async () => {
    const requester = await cluster.requester()
    const code = (spec: Parameters<typeof createCampaignSpec>[1]): Promise<string> =>
      requester.submit(createCampaignSpec(1, spec)).then(
        () => 'submitted',
        (error: { code: string }) => error.code,
      )
    const hour = 3_600_000
    expect(await code({ f: 11 })).toBe('compute/spec')
    expect(await code({ inputs: [] })).toBe('compute/spec')
    expect(await code({ purpose: '' })).toBe('compute/spec')
    expect(await code({ minReputation: 1.1 })).toBe('compute/spec')
    expect(await code({ kind: 'data-processing', deadline: 90 * 24 * hour + 1 })).toBe('compute/spec')
    const resources = { ...createCampaignSpec(1).resources, wallTime: 8 * hour + 1 }
    expect(await code({ kind: 'data-processing', deadline: 24 * hour, resources })).toBe('compute/spec')
    expect(await code({ module: Uint8Array.of(1, 2, 3) })).toMatch(/^wasm\//)
    expect(requester.list()).toEqual([])
    expect(await code({ kind: 'scientific-compute', deadline: 90 * 24 * hour })).toBe('submitted')
  })
})

describe('a finished campaign', () => {
  it('NET-5 ignores late messages after its temporary data has been deleted', async () => {
    const journal = 'journal.db'
    const requester = await cluster.requester(journal)
    const [volunteer] = await cluster.volunteers(3)
    const id = await requester.submit(createCampaignSpec(2))
    const { tasks } = await requester.wait(id)
    const database = cluster.openDatabase(journal, JOURNAL_MIGRATIONS)
    const query = (sql: string): unknown[] => database.prepare(sql).pluck().all()
    await cluster.eventually(() => query('SELECT tidy FROM campaigns')).toEqual([1])
    const outputs = tasks.map(({ result }) => digestOf(result?.output as Uint8Array))
    const inputs = createCampaignSpec(2).inputs.map(digestOf)
    const kept = [...outputs, ...inputs, digestOf(Buffer.from(inputs.join(''), 'hex'))]
    expect(query('SELECT digest FROM blobs ORDER BY digest')).toEqual([...new Set(kept)].sort())
    expect(query("SELECT digest FROM documents WHERE kind = 'commitment'")).toEqual([])
    const records = query('SELECT value FROM records')
    const lease = 'ab'.repeat(16)
    const body = encode({ v: 1, campaign: id, document: null, failed: [{ lease, code: 'fault/engine' }] })
    const to = cluster.requesterIdentity.id
    const answer = await (volunteer as Volunteer).mesh.request(to, COMPUTE_PROTOCOL_IDS.commit, body)
    expect(decode(answer, leasesToDropSchema, 1000).drop).toEqual([lease])
    await cluster.time.sleep(1000)
    expect(query('SELECT value FROM records')).toEqual(records)
    database.close()
  })

  it('STO-2 is cleaned up at the next start if the agent was killed before the cleanup', async () => {
    const journal = 'journal.db'
    const id = 'ca'.repeat(32) as CampaignId
    const requester = await cluster.requester(journal)
    await cluster.volunteers(3)
    const finished = await requester.submit(createCampaignSpec(2))
    const report = await requester.wait(finished)
    const database = cluster.openDatabase(journal, JOURNAL_MIGRATIONS)
    const tidy = () => database.prepare('SELECT tidy FROM campaigns').pluck().all()
    await cluster.eventually(tidy).toEqual([1])
    await requester.stop()
    database.exec('UPDATE campaigns SET tidy = 0')
    const put = database.prepare('INSERT INTO blobs (campaign, digest, bytes) VALUES (?, ?, ?)')
    put.run(finished, 'an input', Buffer.from('input'))
    // The agent is killed after the first of two transactions that write a campaign.
    const blobs = Array.from(
      { length: 501 },
      (_, i) => [digestOf(Uint8Array.of(i, i >> 8)), Buffer.from('input')] as const,
    )
    createJournal(database)
      .create({ id, manifest: new Uint8Array(), submitted: 0 }, {} as never, blobs)
      .next()
    expect(database.prepare('SELECT count(*) FROM blobs WHERE campaign = ?').pluck().get(id)).toBe(500)
    await requester.start()
    await cluster.eventually(tidy).toEqual([1])
    expect(database.prepare("SELECT digest FROM blobs WHERE bytes = CAST('input' AS BLOB)").all()).toEqual([])
    expect(requester.report(finished)).toEqual(report)
    database.close()
  })
})
