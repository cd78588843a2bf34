import { createConsentInventory } from '@askee/consent'
import { testRegistry } from '@askee/consent/testing'
import { type Digest, digestOf, type GetBlockOptions, utf8 } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { LARGE_MODULE_BYTES } from '@askee/wasm'
import { expect, it } from 'vitest'
import { ConsentCheckedDownloads } from '../src/execution/gated-downloads.ts'

it('M-35 completes a large module only from a block of nearly its size that the same consent has stored', async () => {
  const blocks = createMemoryBlockStore()
  const holdings = createConsentInventory(testRegistry('volunteer' as never).database)
  const stored = await blocks.put(new Uint8Array(LARGE_MODULE_BYTES))
  holdings.note('first', stored)
  const module = digestOf(utf8('module'))
  const findSimilar = async (consent: string, digest: Digest, bytes: number): Promise<Digest | undefined> => {
    let found: Digest | undefined
    const getBlock = async (_digest: Digest, options: GetBlockOptions): Promise<Uint8Array> => {
      found = await options.findSimilar?.(bytes)
      return new Uint8Array()
    }
    const downloads = new ConsentCheckedDownloads(
      { blocks, holdings, mesh: { getBlock }, consents: { limitsOf: () => ({ requester: 'lab' }) } } as never,
      { check() {}, release() {}, eraseIfEnded() {} } as never,
    )
    const permit = { consent, manifest: { module, requester: 'lab', resources: {} } }
    await downloads.fetch(permit as never, digest, { maxBytes: bytes, signal: new AbortController().signal })
    return found
  }
  expect(await findSimilar('first', module, LARGE_MODULE_BYTES + 3)).toBe(stored)
  expect(await findSimilar('first', module, LARGE_MODULE_BYTES + 1000)).toBeUndefined()
  expect(await findSimilar('second', module, LARGE_MODULE_BYTES + 3)).toBeUndefined()
  expect(await findSimilar('first', digestOf(utf8('input')), LARGE_MODULE_BYTES + 3)).toBeUndefined()
})
