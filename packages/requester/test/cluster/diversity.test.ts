import { verifyManifest } from '@askee/compute-protocol/manifest'
import { CAMPAIGN_TOPIC } from '@askee/compute-protocol/topic'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { EngineName } from '../../src/api.ts'
import { Cluster, createCampaignSpec, expectFinished } from './support/cluster.ts'
import { createCheatingTask, honestTask, type TaskFunction } from './support/function-executor.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

async function volunteers(count: number, engine: EngineName, task: TaskFunction = honestTask): Promise<void> {
  for (let i = 0; i < count; i++) await cluster.volunteer(task, { engine })
}

const DIVERSE = { engines: 'diverse' } as const

describe('a campaign that asks for engine diversity', () => {
  it('CMP-3 accepts results that both engines agree on, and reports the votes per engine', async () => {
    const requester = await cluster.requester()
    await volunteers(3, 'wasmtime')
    await volunteers(2, 'v8')
    const report = await requester.wait(await requester.submit(createCampaignSpec(10, DIVERSE)))
    expect(report).toMatchObject({ engines: 'diverse', state: 'finished', accused: [] })
    for (const { state, engines } of report.tasks) {
      expect(state).toBe('accepted')
      expect(engines.wasmtime).toBeGreaterThanOrEqual(1)
      expect(engines.v8).toBeGreaterThanOrEqual(1)
    }
  })

  it('CMP-3 runs each task on the engine that the volunteer named in its offer', async () => {
    const requester = await cluster.requester()
    const asked = new Set<unknown>()
    const noting: TaskFunction = (request) => {
      asked.add(request.engine)
      return honestTask(request)
    }
    await volunteers(2, 'wasmtime', noting)
    await volunteers(1, 'v8', noting)
    await expectFinished(requester, await requester.submit(createCampaignSpec(2, DIVERSE)))
    expect([...asked]).toEqual(['described'])
    await expectFinished(requester, await requester.submit(createCampaignSpec(2)))
    expect([...asked]).toEqual(['described', undefined])
  })

  it('CMP-3 accepts no result and accuses no node when one engine is faulty', async () => {
    const requester = await cluster.requester()
    await volunteers(2, 'wasmtime', createCheatingTask(1))
    await volunteers(2, 'v8')
    const report = await requester.wait(await requester.submit(createCampaignSpec(2, DIVERSE)))
    expect(report.tasks).toMatchObject(
      [0, 1].map(() => ({ state: 'undecidable', reason: expect.stringContaining('the engines disagree') })),
    )
    expect(report).toMatchObject({ accused: [], credit: new Map() })
  })

  it('CMP-2 still waits for the other engine after a restart', async () => {
    const journal = 'journal.db'
    const first = await cluster.requester(journal)
    await volunteers(3, 'wasmtime')
    const offered = Promise.withResolvers<void>()
    first.onEvent(({ type }) => {
      if (type === 'offer') offered.resolve()
    })
    const id = await first.submit(createCampaignSpec(1, { ...DIVERSE, deadline: 120_000 }))
    await offered.promise
    await first.stop()
    await first.mesh.stop()
    const second = await cluster.requester(journal)
    expect(second.report(id)).toMatchObject({ engines: 'diverse', tasks: [{ result: null }] })
    await volunteers(1, 'v8')
    const { tasks } = await second.wait(id)
    expect(tasks).toMatchObject([{ state: 'accepted', engines: { v8: 1 } }])
  })

  it('CMP-1 is announced with a version 2 manifest, unlike a default campaign', async () => {
    const requester = await cluster.requester()
    const announced = new Map<string, unknown>()
    requester.mesh.subscribe(CAMPAIGN_TOPIC, ({ body }) => {
      const { id, manifest } = verifyManifest(body)
      announced.set(id, manifest)
    })
    const plain = await requester.submit(createCampaignSpec(1))
    const diverse = await requester.submit(createCampaignSpec(1, DIVERSE))
    await cluster.eventually(() => announced.size).toBe(2)
    expect(announced.get(plain)).toMatchObject({ v: 1 })
    expect(announced.get(plain)).not.toHaveProperty('engines')
    expect(announced.get(diverse)).toMatchObject({ v: 2, engines: 'diverse' })
    expect([requester.report(plain).engines, requester.report(diverse).engines]).toEqual(['any', 'diverse'])
  })
})
