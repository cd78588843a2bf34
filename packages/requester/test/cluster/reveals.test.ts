import { verifyReceipts } from '@askee/compute-protocol/documents'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { AskeeError, digestOf, type Fuel, type LeaseId, type Mesh, type NodeId } from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { buildRevealResponse } from '../../../worker/src/protocol/reveal.ts'
import type { CampaignSpec } from '../../src/api.ts'
import { DEFAULT_COORDINATOR_POLICY } from '../../src/coordinator/state/state.ts'
import { Cluster } from './support/cluster.ts'
import { honestTask, neverEndingTask } from './support/function-executor.ts'
import { createLargeOutputCampaign, LARGE_OUTPUT_BYTES } from './support/large-tasks.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** Runs a campaign with large outputs, and collects its lost leases. */
async function run(
  count: number,
  wrap: (mesh: Mesh) => Mesh,
  more: Partial<CampaignSpec> = {},
): Promise<string[]> {
  const requester = await cluster.requester(':memory:', {}, wrap)
  await cluster.volunteers(3)
  const lost: string[] = []
  requester.onEvent((event) => {
    if (event.type === 'lease-lost') lost.push(event.reason)
  })
  const report = await requester.wait(
    await requester.submit({ ...createLargeOutputCampaign(count), ...more }),
  )
  expect(report.state).toBe('finished')
  for (const task of report.tasks) {
    expect(task.state).toBe('accepted')
    expect(task.result?.output.byteLength).toBe(LARGE_OUTPUT_BYTES)
  }
  return lost
}

describe('large outputs', () => {
  it('CMP-9 are downloaded one at a time from each worker, without timing out the waiting ones', async () => {
    const running = new Map<NodeId, number>()
    let peak = 0
    const lost = await run(6, (mesh) =>
      overrideMethods(mesh, {
        getBlock: async (digest, options) => {
          const node = options?.providers?.[0] as NodeId
          running.set(node, (running.get(node) ?? 0) + 1)
          peak = Math.max(peak, running.get(node) ?? 0)
          await cluster.time
            .sleep(DEFAULT_COORDINATOR_POLICY.revealTimeout / 5, options?.signal)
            .finally(() => running.set(node, (running.get(node) ?? 0) - 1))
          return mesh.getBlock(digest, options)
        },
      }),
    )
    expect(peak).toBe(1)
    expect(lost).toEqual([])
  })

  it('RTE-3 are fetched from another worker with the same output when one is slow', async () => {
    let slow: NodeId | undefined
    let [begun, ended] = [0, 0]
    const lost = await run(
      4,
      (mesh) =>
        overrideMethods(mesh, {
          getBlock: async (digest, options) => {
            slow ??= options?.providers?.[0]
            if (options?.providers?.[0] !== slow) return mesh.getBlock(digest, options)
            begun++
            return new Promise((_, reject) =>
              options?.signal?.addEventListener('abort', () => {
                ended++
                reject(options.signal?.reason)
              }),
            )
          },
        }),
      { f: 1 },
    )
    expect(lost).toEqual([])
    expect(begun).toBeGreaterThan(0)
    expect(ended).toBe(begun)
  })

  it("NET-5 are retried without a penalty when the worker's bandwidth limit delays them", async () => {
    const refusals = new Map<string, number>()
    const limited = (name: string): void => {
      const times = refusals.get(name) ?? 0
      refusals.set(name, times + 1)
      if (times < 3) throw new AskeeError('mesh/rate-limited', 'the line is full')
    }
    const lost = await run(2, (mesh) =>
      overrideMethods(mesh, {
        getBlock: async (digest, options) => {
          limited('block')
          return mesh.getBlock(digest, options)
        },
        request: async (to, protocol, body, options) => {
          if (protocol === COMPUTE_PROTOCOL_IDS.reveal) limited('reveal')
          return mesh.request(to, protocol, body, options)
        },
      }),
    )
    expect([...refusals.values()].every((times) => times > 3)).toBe(true)
    expect(lost).toEqual([])
  })

  it('NET-5 fill a reveal response up to 16 MiB, a limit that only a single output may exceed', async () => {
    const { identity } = await cluster.volunteer()
    const held = (sizes: number[]): Parameters<typeof buildRevealResponse>[2] =>
      sizes.map((mib, task) => {
        const output = new Uint8Array(mib * 1024 * 1024)
        const common = { campaign: digestOf(output) as never, task, consent: '0'.repeat(32) }
        return {
          lease: { ...common, id: `${task}`.padStart(32, '0') as LeaseId } as never,
          data: {
            signed: { manifest: { module: digestOf(output), resources: {} } },
            input: digestOf(new Uint8Array()),
          } as never,
          result: {
            output: null,
            outputBytes: output.byteLength,
            outputDigest: digestOf(output),
            trap: null,
            fuel: 1n as Fuel,
            nonce: new Uint8Array(32),
            commitment: digestOf(output),
            isResumed: false,
            cpuTime: 0,
            release: () => {},
          },
        }
      })
    const named = (sizes: number[]): number => {
      const answer = buildRevealResponse(identity, digestOf(new Uint8Array()) as never, held(sizes))
      return verifyReceipts(answer.document as Uint8Array, identity.id).value.receipts.length
    }
    expect(named([6, 6, 6])).toBe(2)
    expect(named([16])).toBe(1)
    expect(named([16, 1])).toBe(1)
  })

  it("CMP-9 stay pinned in the worker's block store until they are settled", async () => {
    const requester = await cluster.requester()
    const blocks = createMemoryBlockStore(400_000)
    await cluster.volunteer(honestTask, { blocks })
    const other = await cluster.volunteer(neverEndingTask)
    await cluster.volunteer(neverEndingTask)
    const id = await requester.submit(createLargeOutputCampaign(2))
    const output = digestOf(new Uint8Array(LARGE_OUTPUT_BYTES).fill(1))
    await cluster.eventually(() => blocks.has(output)).toBe(true)
    for (let i = 0; i < 10; i++) await blocks.put(new Uint8Array(60_000).fill(i + 50))
    expect(await blocks.has(output)).toBe(true)
    expect(other.worker.status().completed).toBe(0)
    await requester.cancel(id, 'enough')
    await cluster
      .eventually(async () => {
        for (let i = 0; i < 10; i++) await blocks.put(new Uint8Array(60_000).fill(i + 50))
        return blocks.has(output)
      })
      .toBe(false)
  })

  it('NET-5 are downloaded concurrently only up to a byte budget', async () => {
    const budget = new Semaphore(100)
    let held = 0
    let peak = 0
    const sizes = [60, 60, 30, 500, 10, 10, 40, 100, 1]
    await Promise.all(
      sizes.map((bytes) =>
        budget.use(bytes, async () => {
          held += Math.min(bytes, 100)
          peak = Math.max(peak, held)
          await cluster.time.sleep(5)
          held -= Math.min(bytes, 100)
        }),
      ),
    )
    expect(peak).toBeLessThanOrEqual(100)
    expect(peak).toBeGreaterThan(60)
  })
})
