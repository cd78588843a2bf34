import { Readable } from 'node:stream'
import { digestOf, type Fuel } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import type { ExecutionOutcome, Executor } from '@askee/sandbox'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Cluster } from './support/cluster.ts'
import { createFunctionExecutor, honestTask } from './support/function-executor.ts'
import { createLargeOutputCampaign, LARGE_OUTPUT_BYTES } from './support/large-tasks.ts'

const OUTPUT = new Uint8Array(LARGE_OUTPUT_BYTES).fill(5)
const SPEC = { ...createLargeOutputCampaign(1), f: 0 }

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** An executor that reserves `bytes` for each output, and returns `OUTPUT` as spooled. */
function createSpoolingExecutor(bytes = OUTPUT.byteLength) {
  const inner = createFunctionExecutor(honestTask)
  const close = vi.fn(async () => {})
  const refusal = Promise.withResolvers<unknown>()
  const spooled = {
    byteLength: bytes,
    digest: digestOf(OUTPUT),
    tail: OUTPUT.subarray(-64),
    read: () => Readable.from([OUTPUT]),
    close,
  }
  const executor: Executor = {
    ...inner,
    async execute(request) {
      const run = async (): Promise<ExecutionOutcome> => {
        try {
          await request.reserveOutput!(bytes)
          return {
            kind: 'completed',
            result: { output: new Uint8Array(), trap: null, fuel: 1n as Fuel },
            spooled,
          }
        } catch (outputError) {
          refusal.resolve(outputError)
          return { kind: 'killed', reason: 'no space', outputError }
        }
      }
      return { ...(await inner.execute(request)), outcome: run() }
    },
  }
  return { executor, close, refusal: refusal.promise }
}

it('NET-8 a volunteer delivers a spooled output, and frees it', async () => {
  const { executor, close } = createSpoolingExecutor()
  const requester = await cluster.requester(':memory:')
  await cluster.volunteer(honestTask, { executor })
  const { tasks } = await requester.wait(await requester.submit(SPEC))
  expect(digestOf(tasks[0]!.result!.output)).toBe(digestOf(OUTPUT))
  expect(close).toHaveBeenCalledOnce()
})

it('CON-2 an output beyond the consent’s storage is refused before it is written', async () => {
  const { executor, refusal } = createSpoolingExecutor(1e12)
  const requester = await cluster.requester(':memory:')
  await cluster.volunteer(honestTask, { executor })
  await requester.submit(SPEC)
  expect(await refusal).toMatchObject({ code: 'consent/storage' })
})

it('NET-8 the referee stores a spooled output, and frees it', async () => {
  const { executor: checkExecutor, close } = createSpoolingExecutor()
  const requester = await cluster.requester(':memory:', { checkExecutor, results: createMemoryBlockStore() })
  await cluster.volunteer(() => Promise.reject(new Error('crash')))
  const { tasks } = await requester.wait(await requester.submit(SPEC))
  expect(digestOf(tasks[0]!.result!.output)).toBe(digestOf(OUTPUT))
  expect(close).toHaveBeenCalledOnce()
})
