import { verifyManifest } from '@askee/compute-protocol/manifest'
import type { Digest } from '@askee/core'
import { JOURNAL_MIGRATIONS } from '@askee/store'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CampaignReport, CampaignSpec } from '../../src/api.ts'
import { deriveManifestNonce } from '../../src/campaigns/submit.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { createCheatingTask, honestTask } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

const ADAPTIVE: Partial<CampaignSpec> = { assurance: 'adaptive', provisional: 1000 }

function expectRight({ tasks }: CampaignReport, { inputs }: CampaignSpec): void {
  const outputs = tasks.map(({ result }) => [...(result?.output ?? [])])
  expect(outputs).toEqual(inputs.map((input) => [...input].map((byte) => (byte + 1) & 0xff)))
}

function replicasOf({ tasks }: CampaignReport): number {
  return tasks.reduce((sum, { replicas }) => sum + replicas, 0) / tasks.length
}

describe('a requester with adaptive replication', () => {
  it('CMP-5 replicates fewer tasks as its volunteers earn trust, across restarts', async () => {
    const journal = 'journal.db'
    await cluster.volunteers(4)
    const spec = createCampaignSpec(60, ADAPTIVE)
    let requester = await cluster.requester(journal)
    const first = await requester.wait(await requester.submit(spec))
    expectRight(first, spec)
    const id = await requester.submit(spec)
    // Some results are still unreplicated when it stops.
    await cluster.eventually(() => requester.list()[0]?.provisional).toBeGreaterThan(2)
    const known = requester.report(id).tasks.filter(({ provisional }) => provisional)
    expect(known.map(({ result }) => result)).toEqual(known.map(() => null))
    await requester.stop()
    await requester.mesh.stop()
    requester = await cluster.requester(journal)
    const kept = requester
      .report(id)
      .tasks.filter(({ provisional, state }) => provisional || state === 'accepted')
    expect(kept.length).toBeGreaterThanOrEqual(known.length)
    const second = await requester.wait(id)
    expectRight(second, spec)
    expect(requester.list()[0]).toMatchObject({ accepted: 60, provisional: 0 })
    expect(replicasOf(first)).toBeLessThanOrEqual(2)
    expect(replicasOf(second)).toBeLessThan(1.5)
  })

  it('CMP-5 recomputes the unreplicated results of a node that is caught cheating', async () => {
    await cluster.volunteers(4)
    let answers = 0
    const lie = createCheatingTask(3)
    const turncoat = await cluster.volunteer(async (request) => {
      const isTrue = ++answers <= 40
      const answer = await honestTask(request)
      return isTrue ? answer : lie(request)
    })
    const requester = await cluster.requester()
    const spec = createCampaignSpec(300, ADAPTIVE)
    const report = await requester.wait(await requester.submit(spec))
    expectRight(report, spec)
    expect(new Set(report.accused.map(({ node }) => node))).toEqual(new Set([turncoat.id]))
  })

  it("CMP-5 derives the manifest's nonce from the spot-check secret without needing a newer manifest version", async () => {
    const journal = 'journal.db'
    const requester = await cluster.requester(journal)
    await requester.submit(createCampaignSpec(1, ADAPTIVE))
    await requester.stop()
    const database = cluster.openDatabase(journal, JOURNAL_MIGRATIONS)
    const row = database.prepare('SELECT manifest, config FROM campaigns').get()
    const { manifest, config } = row as { manifest: Uint8Array; config: string }
    database.close()
    const { v, nonce } = verifyManifest(Uint8Array.from(manifest)).manifest
    const { secret } = JSON.parse(config).adaptive as { secret: Digest }
    expect({ v, nonce }).toEqual({ v: 1, nonce: deriveManifestNonce(secret) })
  })
})
