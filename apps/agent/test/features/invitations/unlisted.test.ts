import { globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { afterAll, expect, it } from 'vitest'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())

it('CMP-16 a private invitation admits no machine once the list of invitations is lost', async () => {
  const before = await mesh.host('lab')
  const { link } = await createControlClient(before.socket).createInvitation({
    purpose: 'corals',
    kinds: ['scientific-compute'],
    private: {},
  })
  await before.stop()
  const intact = await mesh.host('lab')
  expect(await createControlClient(intact.socket).invitations()).toHaveLength(1)
  await intact.stop()
  for (const end of ['', '.copy'])
    writeFileSync(globSync(join(mesh.directory, `lab/**/invitations.sealed${end}`))[0]!, 'damaged')

  const lab = await mesh.host('lab')
  const holder = createControlClient((await mesh.host('holder', lab.mesh.addresses())).socket)
  const { id } = await holder.join(link)
  await holder.agree(id, (await holder.review(id, {})).textDigest)
  const status = async () => (await holder.participation()).projects[0]?.status
  await expect.poll(status, { timeout: 20_000 }).toBeDefined()
  expect(await status()).toBe('invitation-ended')
})
