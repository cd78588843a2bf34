import { randomBytes } from 'node:crypto'
import { readWholeInput } from '@askee/compute-protocol/stored-input'
import { AskeeError, concat, digestOf, type Fuel, utf8 } from '@askee/core'
import { createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { type Executor, joinParts, MIN_SPOOLED_BYTES } from '@askee/sandbox'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Cluster, createCampaignSpec, TEST_PERMISSIONS } from './support/cluster.ts'
import { createFunctionExecutor, EMPTY_MODULE } from './support/function-executor.ts'
import { SteppingExecutor } from './support/stepping-executor.ts'

const LARGE = new Uint8Array(randomBytes(MIN_SPOOLED_BYTES + 5))
const DIGEST = digestOf(LARGE)
const SPEC = createCampaignSpec(0, { inputs: [LARGE], f: 0 })
const OUTPUT = utf8('right')

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

async function startVolunteer(executor: Executor, storageGbMax = 1) {
  const resources = { ...TEST_PERMISSIONS.resources, bandwidthMbpsMax: 100_000, storageGbMax }
  const blocks = createMemoryBlockStore()
  const permissions = { ...TEST_PERMISSIONS, resources }
  return { ...(await cluster.volunteer(undefined, { executor, blocks, permissions })), blocks }
}

/** An executor that records each input's digest and where it came from. */
function createRecorder(acceptsSpooledInput = true) {
  const inputs: string[] = []
  const inner = createFunctionExecutor(async ({ input, spooledInput }) => {
    inputs.push(
      `${spooledInput ? 'disk' : 'memory'} ${digestOf(await readWholeInput(spooledInput ?? input))}`,
    )
    return { output: OUTPUT, trap: null, fuel: 1n as Fuel }
  })
  return { ...inner, acceptsSpooledInput, inputs }
}

describe('a large input', () => {
  it('NET-8 is downloaded once, streamed to each task, and then unpinned', async () => {
    const [requester, executor] = [await cluster.requester(), createRecorder()]
    const { blocks } = await startVolunteer(executor)
    const [get, put] = [vi.spyOn(blocks, 'get'), vi.spyOn(blocks, 'put')]
    for (const _ of [1, 2]) await requester.wait(await requester.submit(SPEC))
    expect(executor.inputs).toEqual([`disk ${DIGEST}`, `disk ${DIGEST}`])
    expect(get).not.toHaveBeenCalledWith(DIGEST)
    expect(put.mock.calls.filter(([, digest]) => digest === DIGEST)).toHaveLength(1)
    expect(await blocks.remove(DIGEST)).toBe('removed')
  })

  it.each([
    ['the executor needs that', false, 1],
    ['it nearly fills the consent’s storage', true, 0.02],
  ])('NET-8 is passed in memory if %s', async (_, accepts, storageGbMax) => {
    const [requester, executor] = [await cluster.requester(), createRecorder(accepts)]
    await startVolunteer(executor, storageGbMax)
    await requester.wait(await requester.submit(SPEC))
    expect(executor.inputs).toEqual([`memory ${DIGEST}`])
  })

  it('NET-8 is refused if its provider first stated a smaller size', async () => {
    const requester = await cluster.requester()
    const { mesh } = await startVolunteer(createRecorder())
    const getBlock = mesh.getBlock.bind(mesh)
    const download = vi.spyOn(mesh, 'downloadBlock')
    let attempts = 0
    vi.spyOn(mesh, 'getBlock').mockImplementation(async (digest, options) => {
      if (digest !== DIGEST) return getBlock(digest, options)
      await options?.admit?.(MIN_SPOOLED_BYTES / 2)
      attempts++
      throw new AskeeError('mesh/too-large', 'a later piece states a larger size')
    })
    await requester.submit(SPEC)
    await cluster.eventually(() => attempts + download.mock.calls.length).toBeGreaterThan(1)
    expect(download).not.toHaveBeenCalled()
  })

  it('NET-8 is streamed to the checker, with the answer', async () => {
    const checkExecutor = createRecorder()
    const requester = await cluster.requester(':memory:', { checkExecutor })
    await startVolunteer(createRecorder())
    await requester.wait(await requester.submit({ ...SPEC, check: EMPTY_MODULE }))
    const length = new Uint8Array(Uint32Array.of(LARGE.byteLength).buffer)
    expect(checkExecutor.inputs).toEqual([`disk ${digestOf(concat(length, LARGE, OUTPUT))}`])
  })

  it('NET-8 is streamed to the referee', async () => {
    const checkExecutor = createRecorder()
    const requester = await cluster.requester(':memory:', { checkExecutor })
    await startVolunteer(createFunctionExecutor(() => Promise.reject(new Error('crash'))))
    await requester.wait(await requester.submit(SPEC))
    expect(checkExecutor.inputs).toEqual([`disk ${DIGEST}`])
  })
})

describe('a large checkpoint of another volunteer', () => {
  it.each([
    ['is streamed from the disk', 1, false, [`disk ${DIGEST}`]],
    ['is passed in memory if it does not fit on the disk', 0.01, false, [`memory ${DIGEST}`]],
    ['is tried only once if the sandbox refuses it', 1, true, [`disk ${DIGEST}`, 'start']],
  ])('NET-8 %s', async (_, storageGbMax, isRefused, expected) => {
    const requester = await cluster.requester()
    const stepping = new SteppingExecutor(5, { allowed: 1 })
    const first = await startVolunteer(
      overrideMethods<Executor>(stepping, {
        async execute(request) {
          const task = await stepping.execute(request)
          return { ...task, outcome: task.outcome.then((outcome) => ({ ...outcome, checkpoint: LARGE })) }
        },
      }),
    )
    const id = await requester.submit(createCampaignSpec(1, { f: 0 }))
    await cluster.eventually(() => stepping.step).toBe(1)
    await first.worker.stop().then(() => first.mesh.stop())
    const starts: string[] = []
    const inner = createRecorder()
    const execute: Executor['execute'] = async (request) => {
      const { resumeFrom, resumeFromSpool: spooled } = request
      const bytes = spooled ? await joinParts(spooled.read(), spooled.byteLength) : resumeFrom
      starts.push(bytes ? `${spooled ? 'disk' : 'memory'} ${digestOf(bytes)}` : 'start')
      const task = await inner.execute(request)
      const refusal = { kind: 'fault', code: 'fault/bad-checkpoint', message: 'refused' } as const
      return isRefused && starts.length === 1 ? { ...task, outcome: Promise.resolve(refusal) } : task
    }
    const { blocks } = await startVolunteer({ ...inner, execute }, storageGbMax)
    await requester.wait(id)
    expect(starts).toEqual(expected)
    await cluster.eventually(() => blocks.size()).toBeLessThan(4096)
  })
})
