import { extendManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import { MEMORY_GUARD_TRAP } from '@askee/compute-protocol/memory-guard'
import { offerWithFeaturesSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { CAMPAIGN_TOPIC_V2 } from '@askee/compute-protocol/topic'
import { decode, encode, type Fuel, type Mesh } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { ModuleBuilder } from '@askee/wasm/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CampaignSpec } from '../../requester/src/api.ts'
import { buildSignedManifest } from '../../requester/src/campaigns/submit.ts'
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

function guardedModule(): Uint8Array {
  const builder = new ModuleBuilder().memory(1, 32_768).exportMemory()
  const run = builder.func([], [], [], [])
  return builder.exportFunction('run', run).exportFunction('memory_guard_32768', run).bytes()
}

/** Wraps a mesh so that the requester sees a node without the feature `long-tasks`. */
function older(mesh: Mesh): Mesh {
  return overrideMethods(mesh, {
    subscribe: (topic, listener) =>
      topic === CAMPAIGN_TOPIC_V2 ? () => {} : mesh.subscribe(topic, listener),
    request: (to, protocol, body, options) => {
      if (protocol !== COMPUTE_PROTOCOL_IDS.featuredOffer) return mesh.request(to, protocol, body, options)
      const offer = decode(body, offerWithFeaturesSchema, MIB)
      return mesh.request(to, protocol, encode({ ...offer, features: [] }), options)
    },
  })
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

  it('CMP-4 a task that traps for lack of memory on a volunteer with an older version is reassigned', async () => {
    const requester = await cluster.requester()
    const cramped: TaskFunction = (request) =>
      request.input[0] === 0
        ? honestTask(request)
        : { output: new Uint8Array(), trap: MEMORY_GUARD_TRAP, fuel: 1n as Fuel }
    await cluster.volunteer(cramped, { wrapMesh: older })
    const baseline = { memoryBytes: 256 * MIB, wallTime: HOUR }
    const id = await requester.submit(campaign(2, { module: guardedModule(), baseline }))
    await cluster
      .eventually(() => requester.list()[0])
      .toMatchObject({ accepted: 1, failure: { cause: 'volunteer-memory' } })
    const memory: number[] = []
    await cluster.volunteer((request) => {
      memory.push(request.limits.memoryBytes)
      return honestTask(request)
    })
    const { tasks, accused } = await requester.wait(id)
    expect([tasks.map(({ result }) => result?.trap), accused, memory]).toEqual([
      [null, null],
      [],
      [2048 * MIB],
    ])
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

  it('CMP-1 sets a 90-day deadline and contains an 8-hour manifest for older nodes', () => {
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
