import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'

const request = { ...createCampaignSpec(2), idempotencyKey: '1' }

async function start() {
  const cluster = new Cluster()
  const directory = mkdtempSync(join(tmpdir(), 'askee-idempotency-'))
  onTestFinished(() => cluster.stop().then(() => rmSync(directory, { recursive: true })))
  return cluster.requester(join(directory, 'journal.db'))
}

it('CMP-2 concurrent requests with one idempotency key create one campaign', async () => {
  const requester = await start()
  const [first, second] = await Promise.all([requester.submit(request), requester.submit(request)])
  expect(second).toBe(first)
  expect(requester.list()).toMatchObject([{ id: first, idempotencyKey: '1' }])
})

it('CMP-2 an idempotency key outlasts restarts and the end of its campaign', async () => {
  const requester = await start()
  const id = await requester.submit(request)
  for (const state of ['running', 'cancelled']) {
    if (state === 'cancelled') await requester.cancel(id, 'not needed')
    await requester.stop()
    await requester.start()
    expect(await requester.submit(request)).toBe(id)
    expect(requester.list()).toMatchObject([{ id, state, idempotencyKey: '1' }])
  }
})

it('CMP-2 the same work with another idempotency key, or with none, is a new campaign', async () => {
  const requester = await start()
  const plain = createCampaignSpec(2)
  for (const one of [request, { ...request, idempotencyKey: '2' }, plain, plain]) await requester.submit(one)
  expect(requester.list()).toHaveLength(4)
})

it('CMP-2 a refused request leaves its idempotency key free', async () => {
  const requester = await start()
  await expect(requester.submit({ ...request, module: Uint8Array.of(1) })).rejects.toThrow()
  const id = await requester.submit(request)
  expect(requester.list()).toMatchObject([{ id }])
})
