import { BASELINE_MAX_INPUT_BYTES, MAX_INPUT_BYTES } from '@askee/compute-protocol/names'
import { type Digest, digestOf } from '@askee/core'
import { createMemoryBlockStore, seededRandom, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { afterEach, describe, expect, it } from 'vitest'
import { buildSignedManifest } from '../../src/campaigns/submit.ts'
import { storeInputs } from '../../src/transfers/inputs.ts'
import { Cluster, createCampaignSpec, describeModule } from './support/cluster.ts'

const time = new VirtualTime()
let cluster = new Cluster()
afterEach(async () => {
  await cluster.stop()
  cluster = new Cluster()
})

describe('inputs of a campaign', () => {
  it('CMP-9 may be given as digests of stored blocks', async () => {
    const requester = await cluster.requester()
    await cluster.volunteers(3)
    const [small, large] = [Uint8Array.of(1), new Uint8Array(30_000).fill(2)]
    const inputs = [await cluster.blocks.put(small), Uint8Array.of(3), await cluster.blocks.put(large)]
    const id = await requester.submit({
      ...createCampaignSpec(0),
      inputs,
      resources: { ...createCampaignSpec(0).resources, outputBytes: 40_000 },
    })
    const report = await requester.wait(id)
    expect(report.tasks.map(({ result }) => result?.output[0])).toEqual([2, 4, 3])
    const { tasks } = await requester.overview(id)
    const outputs = await Promise.all(
      tasks.map(({ result }) => result && requester.output(id, result.output)),
    )
    expect(outputs).toEqual(report.tasks.map(({ result }) => result?.output))
    expect(await requester.output(id, digestOf(large))).toBeUndefined()
  })

  it('CMP-9 leave nothing pinned when one of them is missing from the store', async () => {
    const blocks = createMemoryBlockStore(100_000)
    const mesh = await cluster.node(createIdentity(cluster.random), blocks)
    const held = await blocks.put(new Uint8Array(60_000))
    const gone = 'ab'.repeat(32) as Digest
    await expect(
      storeInputs({ blocks, mesh, clock: time, timers: time }, [held, gone]),
    ).rejects.toMatchObject({
      code: 'compute/unknown-input',
      message: expect.stringMatching(/^input 1 .*--storage-gb/),
    })
    await blocks.put(new Uint8Array(90_000))
    expect(await blocks.has(held)).toBe(false)
  })

  it('CMP-10 may be up to 16 MiB, or up to 256 MiB with the feature `large-inputs`', async () => {
    const components = { identity: createIdentity(cluster.random), random: seededRandom(2) }
    const manifestOf = (largest: number, deepStack = false) => {
      const inputs = { list: digestOf(new Uint8Array()), count: 1, largest }
      return buildSignedManifest(
        components,
        createCampaignSpec(1),
        inputs,
        describeModule(undefined, deepStack),
        0,
      ).manifest
    }
    expect(manifestOf(BASELINE_MAX_INPUT_BYTES).v).toBe(1)
    expect(manifestOf(BASELINE_MAX_INPUT_BYTES + 1)).toMatchObject({ v: 3, needs: ['large-inputs'] })
    expect(manifestOf(1, true)).toMatchObject({ v: 3, needs: ['deep-stack'] })
    const blocks = { ...createMemoryBlockStore(), sizeOf: async () => MAX_INPUT_BYTES + 1 }
    const mesh = await cluster.node(createIdentity(cluster.random), blocks)
    await expect(
      storeInputs({ blocks, mesh, clock: time, timers: time }, ['cd'.repeat(32) as Digest]),
    ).rejects.toMatchObject({
      code: 'compute/spec',
    })
  })
})
