import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { type Digest, digestOf } from '@askee/core'
import { DAY } from '@askee/core/units'
import { resendLostBlocks } from '@askee/jobs'
import { afterAll, expect, it, vi } from 'vitest'
import { createCampaignSpec } from '../../../../../packages/requester/test/cluster/support/cluster.ts'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())

it('STO-3 reports a damaged input of a running job, and receives it again from its source', async () => {
  const agent = await mesh.host('r')
  const client = createControlClient(agent.socket)
  const content = new Uint8Array(300_000).fill(1)
  const input = { digest: digestOf(content), length: content.length, content }
  const spec = {
    ...createCampaignSpec(0),
    deadline: DAY,
    inputs: [(await client.putBlock(content)) as Digest],
  }
  const id = await agent.requester.submit(spec)
  const blocks = join(mesh.directory, 'r/blocks')
  const path = globSync('*/*', { cwd: blocks })
    .map((name) => join(blocks, name))
    .find((one) => statSync(one).size > content.length)!
  writeFileSync(path, readFileSync(path).fill(0, 4096, 8192))
  await expect(agent.mesh.getBlock(input.digest, { providers: [], maxBytes: input.length })).rejects.toThrow()
  const lost = async () => (await client.campaigns())[0]?.lostBlocks
  expect(await lost()).toEqual([input.digest])
  using _repairs = resendLostBlocks(client, [id], { task: spec } as never, [input], () => {})
  await vi.waitUntil(async () => (await lost()) === undefined, 60_000)
  expect(await client.blockSize(input.digest)).toBe(input.length)
})
