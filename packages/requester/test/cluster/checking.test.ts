import { type Fuel, utf8 } from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import type { TaskResult } from '@askee/sandbox'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CampaignReport, CampaignSpec } from '../../src/api.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import {
  createCheatingTask,
  createFunctionExecutor,
  EMPTY_MODULE,
  honestTask,
  type TaskFunction,
} from './support/function-executor.ts'
import { createLargeOutputCampaign } from './support/large-tasks.ts'

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

const CHECKED: Partial<CampaignSpec> = { check: EMPTY_MODULE }

function textResult(text: string, trap: TaskResult['trap'] = null): TaskResult {
  return { output: utf8(text), trap, fuel: 1n as Fuel }
}

/** A checker that passes a result if each byte is the input's byte plus one, which is what the test tasks compute. */
const checker: TaskFunction = ({ input }) => {
  const length = new DataView(input.buffer, input.byteOffset).getUint32(0, true)
  const question = input.subarray(4, 4 + length)
  const answer = input.subarray(4 + length)
  const isRight = answer.length === length && answer.every((byte, i) => byte === ((question[i]! + 1) & 0xff))
  return textResult(isRight ? 'right\n' : 'wrong')
}

async function compute(check: TaskFunction, spec: CampaignSpec): Promise<CampaignReport> {
  const requester = await cluster.requester(':memory:', { checkExecutor: createFunctionExecutor(check) })
  return requester.wait(await requester.submit(spec))
}

const trapped: TaskFunction = () => ({ output: new Uint8Array(), trap: 'unreachable', fuel: 7n as Fuel })

describe('a requester with a checker', () => {
  it('CMP-7 accepts no wrong result even when most volunteers collude', async () => {
    const liars = await cluster.volunteers(3, createCheatingTask(1))
    await cluster.volunteers(2, async (request) => {
      await cluster.time.sleep(200)
      return honestTask(request)
    })
    const spec = createCampaignSpec(100, CHECKED)
    const { tasks, accused, assurance } = await compute(checker, spec)
    expect(tasks.map(({ result }) => [...(result?.output ?? [])])).toEqual(
      spec.inputs.map((input) => [...input].map((byte) => (byte + 1) & 0xff)),
    )
    expect(tasks.every(({ checked }) => checked)).toBe(true)
    expect(assurance).toBe('checked')
    const guilty = new Set(accused.map(({ node }) => node))
    expect(liars.map(({ id }) => id)).toEqual(expect.arrayContaining([...guilty]))
    expect(tasks.reduce((sum, { replicas }) => sum + replicas, 0)).toBeLessThan(130)
  })

  it('CMP-7 cancels the campaign without accusing any node when the checker crashes', async () => {
    await cluster.volunteers(3)
    const fail: TaskFunction = () => textResult('', 'out-of-fuel')
    const report = await compute(fail, createCampaignSpec(5, { ...CHECKED, f: 0 }))
    expect(report).toMatchObject({ state: 'cancelled', accused: [] })
    expect(report.cancelled).toContain('finds none of 3 answers right')
    expect(report.cancelled).toContain('out-of-fuel')
  })

  it('CMP-7 needs f+1 equal votes for a trap, which has no output to check', async () => {
    await cluster.volunteers(3, trapped)
    const { tasks } = await compute(checker, createCampaignSpec(1, CHECKED))
    expect(tasks).toMatchObject([{ state: 'accepted', checked: false, replicas: 2 }])
    expect(tasks[0]?.result?.trap).toBe('unreachable')
  })

  it('CMP-7 does not run the checker on a result that was still being read when the requester stopped', async () => {
    const [asked, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const store = createMemoryBlockStore()
    const results = overrideMethods(store, {
      get: async (digest) => {
        asked.resolve()
        await goOn.promise
        return store.get(digest)
      },
    })
    let starts = 0
    const start = async (): Promise<void> => void starts++
    const checkExecutor = overrideMethods(createFunctionExecutor(checker), { start })
    const requester = await cluster.requester(':memory:', { checkExecutor, results })
    await cluster.volunteer()
    await requester.submit({ ...createLargeOutputCampaign(1), ...CHECKED, f: 0 })
    await asked.promise
    await requester.stop()
    goOn.resolve()
    await cluster.time.sleep(1000)
    expect(starts).toBe(0)
  })

  it('CMP-7 rejects a campaign whose checker is invalid or conflicts with its other options', async () => {
    const checkExecutor = createFunctionExecutor(checker)
    const requester = await cluster.requester(':memory:', { checkExecutor })
    const refusals: [Partial<CampaignSpec>, string][] = [
      [{ assurance: 'adaptive' }, 'compute/spec'],
      [{ engines: 'diverse' }, 'compute/spec'],
      [{ check: Uint8Array.of(1, 2, 3) }, 'wasm/malformed'],
    ]
    for (const [spec, code] of refusals) {
      await expect(requester.submit(createCampaignSpec(1, { ...CHECKED, ...spec }))).rejects.toMatchObject({
        code,
      })
    }
    expect(requester.list()).toEqual([])
  })
})
