import { setImmediate } from 'node:timers/promises'
import { encodeChunkIndex } from '@askee/compute-protocol/checkpoint-index'
import { AskeeError, type Digest, digestOf, encode, utf8 } from '@askee/core'
import { createMemoryBlockStore, VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { AgreedCheckpointService } from '../src/transfers/agreed-checkpoints.ts'
import { CoordinatorDriver, type Lease } from './support/coordinator-driver.ts'

const CAMPAIGN = digestOf(utf8('campaign'))

/** Opens the service for a job with f = 0 and three leases. `report` returns how the download of a checkpoint has ended. */
function openService() {
  const driver = new CoordinatorDriver({ f: 0, count: 3 })
  for (const name of ['a', 'b', 'c']) driver.join(name)
  const leases = driver.assign() as [Lease, Lease, Lease]
  const campaign = {
    signed: { id: CAMPAIGN, manifest: { v: 1 } },
    state: driver.state,
    abort: new AbortController(),
  }
  const [blocks, remote] = [createMemoryBlockStore(), createMemoryBlockStore()]
  let receive = (_request: unknown): unknown => undefined
  let outcome = Promise.withResolvers<string>()
  const failures: string[] = []
  const components = {
    blocks,
    clock: new VirtualTime(),
    timers: { after: () => () => {} },
    mesh: {
      handle: (_protocol: unknown, _limits: unknown, handler: typeof receive) => {
        receive = handler
      },
      getBlock: async (digest: Digest) => {
        const bytes = (await blocks.get(digest)) ?? (await remote.get(digest))
        if (bytes === undefined) throw new AskeeError('mesh/not-found', 'the block is not here')
        return bytes
      },
    },
    logger: { debug: ({ error }: { error: string }) => outcome.resolve(error) },
    loop: {
      post: (_campaign: unknown, { code }: { code?: string }) => code && failures.push(code),
      feed: async () => outcome.resolve('stored'),
    },
    transfers: { end: () => {} },
    find: () => campaign,
    isRegistered: () => true,
  }
  new AgreedCheckpointService({ ...components, init: { checkpointBytes: 1024 } } as never).open()
  const report = async ({ lease, node }: Lease, chunk: Uint8Array): Promise<string> => {
    outcome = Promise.withResolvers()
    const index = await remote.put(encodeChunkIndex([{ digest: digestOf(chunk), bytes: chunk.byteLength }]))
    const progress = { cpuTime: 1, fuel: 1n }
    const body = encode({ v: 1, campaign: CAMPAIGN, lease, ...progress, checkpoint: { index, ...progress } })
    await receive({ from: node, body })
    // The download's clean-up follows its outcome.
    return outcome.promise.finally(setImmediate)
  }
  return { leases, blocks, remote, failures, report }
}

it('CMP-9 the requester rejects a checkpoint that names one of its private blocks as a chunk, even with f = 0', async () => {
  const { leases, blocks, remote, report } = openService()
  const [first, second, third] = leases
  const own = await blocks.put(utf8('private input'))
  expect(await report(first, utf8('private input'))).toMatch(/names a local block/)
  await remote.put(utf8('memory'))
  expect(await report(second, utf8('memory'))).toBe('stored')
  expect(await report(third, utf8('memory'))).toBe('stored')
  expect(await blocks.has(own)).toBe(true)
})

it('WSM-5 the requester reports a missing checkpoint only from the second time, because a finished task deletes its own', async () => {
  const { leases, failures, report } = openService()
  for (const lease of leases) expect(await report(lease, utf8('deleted'))).toMatch(/not here/)
  expect(failures).toEqual([])
  await report(leases[0], utf8('deleted too'))
  expect(failures).toEqual(['mesh/not-found'])
})
