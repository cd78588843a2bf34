import { encodeChunkIndex } from '@askee/compute-protocol/checkpoint-index'
import { type Digest, digestOf, encode, systemClock, utf8 } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { AgreedCheckpointService } from '../src/transfers/agreed-checkpoints.ts'
import { CoordinatorDriver, type Lease } from './support/coordinator-driver.ts'

const CAMPAIGN = digestOf(utf8('campaign'))

it('CMP-9 the requester rejects a checkpoint that names one of its private blocks as a chunk, even with f = 0', async () => {
  const driver = new CoordinatorDriver({ f: 0, count: 3 })
  for (const name of ['a', 'b', 'c']) driver.join(name)
  const [first, second, third] = driver.assign() as [Lease, Lease, Lease]
  const campaign = {
    signed: { id: CAMPAIGN, manifest: { v: 1 } },
    state: driver.state,
    abort: new AbortController(),
  }
  const [blocks, remote] = [createMemoryBlockStore(), createMemoryBlockStore()]
  let receive = (_request: unknown): unknown => undefined
  let outcome = Promise.withResolvers<string>()
  const components = {
    blocks,
    clock: systemClock,
    timers: { after: () => () => {} },
    mesh: {
      handle: (_protocol: unknown, _limits: unknown, handler: typeof receive) => {
        receive = handler
      },
      getBlock: async (digest: Digest) => (await blocks.get(digest)) ?? remote.get(digest),
    },
    logger: { debug: ({ error }: { error: string }) => outcome.resolve(error) },
    loop: { post: () => {}, feed: async () => outcome.resolve('stored') },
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
    return outcome.promise
  }

  const own = await blocks.put(utf8('private input'))
  expect(await report(first, utf8('private input'))).toMatch(/names a local block/)
  await remote.put(utf8('memory'))
  expect(await report(second, utf8('memory'))).toBe('stored')
  expect(await report(third, utf8('memory'))).toBe('stored')
  expect(await blocks.has(own)).toBe(true)
})
