import { globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { expect, it } from 'vitest'
import { createVolunteerFixture } from '../../support/volunteering.ts'

const { folder, started } = createVolunteerFixture()

it('CMP-16 a private invitation admits no machine once the list of invitations is lost', async () => {
  const before = await started('lab')
  const { link } = await createControlClient(before.socket).createInvitation({
    purpose: 'corals',
    kinds: ['scientific-compute'],
    private: {},
  })
  await before.stop()
  const intact = await started('lab')
  expect(await createControlClient(intact.socket).invitations()).toHaveLength(1)
  await intact.stop()
  for (const end of ['', '.copy'])
    writeFileSync(globSync(join(folder, `lab/**/invitations.sealed${end}`))[0]!, 'damaged')

  const lab = await started('lab')
  const holder = createControlClient((await started('holder', lab.mesh.addresses())).socket)
  const { id } = await holder.join(link)
  await holder.agree(id, (await holder.review(id, {})).textDigest)
  const status = async () => (await holder.participation()).projects[0]?.status
  await expect.poll(status, { timeout: 20_000 }).toBeDefined()
  expect(await status()).toBe('invitation-ended')
})
