import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { type BlockStore, digestOf } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { createBlockStore, JOURNAL_MIGRATIONS } from '@askee/store'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Cluster, expectFinished } from './support/cluster.ts'
import { honestTask, type TaskFunction } from './support/function-executor.ts'
import { createLargeOutputCampaign, LARGE_OUTPUT_BYTES } from './support/large-tasks.ts'

const journal = 'journal.db'

let cluster: Cluster
let directory: string
beforeEach(() => {
  cluster = new Cluster()
  directory = mkdtempSync(join(tmpdir(), 'askee-outputs-'))
})
afterEach(async () => {
  await cluster.stop()
  await rm(directory, { recursive: true, maxRetries: 10 })
})

const files = (): Promise<BlockStore> =>
  createBlockStore(
    { clock: cluster.time },
    { directory: join(directory, 'results'), maxBytes: Number.POSITIVE_INFINITY },
  )

/** Bytes of all outputs and inputs in the journal. */
function journaled(): number {
  const database = cluster.openDatabase(journal, JOURNAL_MIGRATIONS)
  try {
    return database.prepare('SELECT coalesce(sum(length(bytes)), 0) FROM blobs').pluck().get() as number
  } finally {
    database.close()
  }
}

describe('large outputs', () => {
  it('STO-2 CMP-9 are stored as separate files and survive a restart', async () => {
    await cluster.volunteers(3)
    let requester = await cluster.requester(journal, { results: await files() })
    const id = await requester.submit(createLargeOutputCampaign(4))
    const { tasks } = await requester.wait(id)
    expect(tasks.map(({ result }) => result?.output[0])).toEqual([1, 2, 3, 4])
    await requester.stop()
    await requester.mesh.stop()
    expect(journaled()).toBeLessThan(LARGE_OUTPUT_BYTES)
    const results = await files()
    const stray = await results.put(new Uint8Array(100))
    requester = await cluster.requester(journal, { results })
    expect((await requester.wait(id)).tasks).toEqual(tasks)
    const digest = digestOf(tasks[0]!.result!.output)
    expect(await requester.outputSize(id, digest)).toBe(LARGE_OUTPUT_BYTES)
    // A file that a crash left without a journal entry.
    expect(await results.has(stray)).toBe(false)
    expect(() => requester.report(id)).toThrow(expect.objectContaining({ code: 'compute/large-results' }))
  })

  it('CMP-2 are deleted at the end of their campaign if they were outvoted', async () => {
    const results = await files()
    const requester = await cluster.requester(journal, { results })
    await cluster.volunteers(3)
    await expectFinished(requester, await requester.submit(createLargeOutputCampaign(1)))
    const own: TaskFunction = async (request) => ({
      ...(await honestTask(request)),
      output: new Uint8Array(LARGE_OUTPUT_BYTES).fill(99),
    })
    await cluster.volunteer(own)
    await cluster.volunteer(own)
    const accused: string[] = []
    requester.onEvent((event) => {
      if (event.type === 'accused') accused.push(event.accusation.offence)
    })
    await expectFinished(requester, await requester.submit({ ...createLargeOutputCampaign(6), f: 2 }))
    expect(accused).toContain('wrong-result')
    await cluster.eventually(() => Math.floor(results.size() / results.diskBytes(LARGE_OUTPUT_BYTES))).toBe(6)
  })

  it("STO-2 are retried while the requester's disk is full, without blaming the workers", async () => {
    const store = await files()
    let refusals = 0
    const results = overrideMethods(store, {
      put: (bytes) => (refusals++ < 3 ? Promise.reject(new Error('ENOSPC')) : store.put(bytes)),
    })
    const requester = await cluster.requester(journal, { results })
    await cluster.volunteers(3)
    const lost: string[] = []
    requester.onEvent((event) => {
      if (event.type === 'lease-lost') lost.push(event.reason)
    })
    const { state, tasks } = await requester.wait(await requester.submit(createLargeOutputCampaign(2)))
    expect([state, tasks.map(({ result }) => result?.output.byteLength)]).toEqual([
      'finished',
      [LARGE_OUTPUT_BYTES, LARGE_OUTPUT_BYTES],
    ])
    expect(refusals).toBeGreaterThan(3)
    expect(lost).toEqual([])
  })
})

describe('an older journal with large outputs stored inline', () => {
  it('STO-2 opens with all its outputs', async () => {
    // The fixture has inline outputs: a finished campaign of three tasks, and one with five of eight tasks decided.
    const path = join(directory, journal)
    writeFileSync(path, gunzipSync(readFileSync(new URL('fixtures/records-journal.db.gz', import.meta.url))))
    const requester = await cluster.requester(path, { results: await files() })
    const expected = (i: number): Uint8Array => new Uint8Array(i % 2 === 0 ? 100_000 : 100).fill(i + 1)
    const [running, finished] = requester.list()
    expect([running?.accepted, finished?.accepted]).toEqual([5, 3])
    for (const campaign of [running!, finished!]) {
      const { tasks } = await requester.overview(campaign.id)
      for (const [i, { result }] of tasks.entries()) {
        if (result === null) continue
        expect(await requester.output(campaign.id, result.output)).toEqual(expected(i))
        expect(await requester.outputSize(campaign.id, result.output)).toBe(expected(i).byteLength)
      }
    }
  })
})
