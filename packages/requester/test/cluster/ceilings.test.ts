import { extendManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import type { Fuel } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { ModuleBuilder } from '@askee/wasm/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CampaignSpec } from '../../src/api.ts'
import { buildSignedManifest } from '../../src/campaigns/submit.ts'
import { Cluster, createCampaignSpec, describeModule, TEST_PERMISSIONS } from './support/cluster.ts'
import { honestTask, neverEndingTask, type TaskFunction } from './support/function-executor.ts'
import { SteppingExecutor } from './support/stepping-executor.ts'

const MIB = 1024 * 1024
const HOUR = 3_600_000
const DAY = 24 * HOUR
const RESOURCES = {
  fuel: 1_000_000n as Fuel,
  memoryBytes: 2048 * MIB,
  outputBytes: 16 * MIB,
  wallTime: 8 * HOUR,
}
const LIMITS = {
  resources: RESOURCES,
  limits: 'ceilings',
  deadlineFrom: 'progress',
  deadline: 7 * DAY,
} as const

function campaign(count: number, spec: Partial<CampaignSpec> = {}): CampaignSpec {
  return createCampaignSpec(count, { ...LIMITS, f: 0, ...spec })
}

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

describe('resource limits as ceilings', () => {
  it('CON-2 a volunteer with lower limits than the campaign runs the tasks that fit within its limits', async () => {
    const requester = await cluster.requester()
    const limits: unknown[] = []
    const task: TaskFunction = (request) => {
      limits.push(request.limits)
      return honestTask(request)
    }
    await cluster.volunteer(task, {
      permissions: { ...TEST_PERMISSIONS, resources: { ...TEST_PERMISSIONS.resources, storageGbMax: 0.005 } },
    })
    const { tasks } = await requester.wait(await requester.submit(campaign(1)))
    expect(tasks[0]?.state).toBe('accepted')
    expect(limits).toMatchObject([{ wallTime: HOUR, processBytes: 256 * MIB }])
  })

  it("CMP-4 a task that exceeds one volunteer's time limit moves to a volunteer with a higher limit", async () => {
    const requester = await cluster.requester()
    const small = new SteppingExecutor(40)
    const permissions = { ...TEST_PERMISSIONS, tasks: { ...TEST_PERMISSIONS.tasks, maxDurationHours: 0.005 } }
    await cluster.volunteer(undefined, { executor: small, permissions })
    const id = await requester.submit(campaign(1))
    await cluster
      .eventually(() => requester.list()[0])
      .toMatchObject({
        failure: { cause: 'volunteer-time', cpuTimeMs: 19_000, volunteers: 1 },
        volunteers: { ready: 1, limited: 1 },
      })
    await cluster.volunteer(undefined, { executor: new SteppingExecutor(40) })
    const { tasks } = await requester.wait(id)
    expect(tasks[0]).toMatchObject({ state: 'accepted', replicas: 2 })
    expect(small.starts).toEqual([0])
  })

  it('CMP-4 a guarded module gets its full memory, although the wrapped manifest states less', async () => {
    const builder = new ModuleBuilder().memory(1, 32_768).exportMemory()
    const run = builder.func([], [], [], [])
    const module = builder.exportFunction('run', run).exportFunction('memory_guard_32768', run).bytes()
    const requester = await cluster.requester()
    const memory: number[] = []
    await cluster.volunteer((request) => {
      memory.push(request.limits.memoryBytes)
      return honestTask(request)
    })
    const baseline = { memoryBytes: 256 * MIB, wallTime: HOUR }
    await requester.wait(await requester.submit(campaign(1, { module, baseline })))
    expect(memory).toEqual([2048 * MIB])
  })

  it('CMP-4 a queued task moves from a busy volunteer to an idle one', async () => {
    const requester = await cluster.requester()
    const { worker } = await cluster.volunteer(neverEndingTask)
    await requester.submit(campaign(2))
    await cluster.eventually(() => worker.status().leases.length).toBeGreaterThan(0)
    await cluster.volunteer()
    await cluster.eventually(() => requester.list()[0]?.accepted).toBe(1)
  })

  it('GOV-5 a volunteer that was paused before the campaign started is reported as paused', async () => {
    const requester = await cluster.requester()
    const { worker } = await cluster.volunteer()
    worker.admit('nothing')
    const id = await requester.submit(campaign(1))
    await cluster
      .eventually(() => requester.list()[0]?.volunteers)
      .toMatchObject({ ready: 0, gone: 1, paused: 1 })
    worker.admit('all')
    expect((await requester.wait(id)).volunteers.paused).toBeUndefined()
  })
})

describe('a manifest extension', () => {
  const sign = (spec: CampaignSpec) => {
    const components = { identity: cluster.requesterIdentity, random: cluster.random }
    return buildSignedManifest(
      components,
      spec,
      { list: '0'.repeat(64) as never, count: 1, largest: 1 },
      describeModule(spec.module),
      0,
    )
  }

  it('CMP-1 sets a 90-day deadline and contains an 8-hour manifest', () => {
    const { id, manifest, base } = verifyManifest(sign(campaign(1, { kind: 'data-processing' })).bytes)
    expect(manifest).toMatchObject({ deadline: 90 * DAY, ceilings: true })
    expect(verifyManifest(base?.bytes as Uint8Array)).toMatchObject({
      id,
      manifest: { v: 1, deadline: 8 * HOUR },
    })
  })

  it('CMP-1 is omitted when the terms of the campaign fit into a plain manifest', () => {
    expect(sign(createCampaignSpec(1)).base).toBeUndefined()
  })

  it('CMP-1 is rejected unless the requester signed it', () => {
    const terms = { deadline: DAY, wallTime: HOUR, ceilings: true }
    expect(() => extendManifest(createIdentity(cluster.random), sign(createCampaignSpec(1)), terms)).toThrow(
      /signed it/,
    )
  })
})
