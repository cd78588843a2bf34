import { afterAll, expect, it } from 'vitest'
import { createPng } from '../../packages/projects/test/pictures.ts'
import { AgentMeshFixture, submitPrimesCampaign, TEST_CONSENT_PURPOSE, waitForCondition } from './mesh.ts'

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())

it('DSK-5 a volunteer sees the profile, news and thanks of a project, and its totals survive a restart', async () => {
  const requester = await mesh.host('requester')
  const volunteer = await mesh.host('volunteer')
  const picture = createPng(40, 30, (x) => [x, 0, 0, 255]).toString('base64')
  await requester.client.setProfile({ about: 'We count primes.', picture })
  await expect(requester.client.setProfile({ picture: btoa('<svg/>') })).rejects.toMatchObject({
    code: 'project/picture',
  })

  const { link } = await requester.client.createInvitation({
    private: {},
    purpose: TEST_CONSENT_PURPOSE,
    kinds: ['scientific-compute'],
  })
  const { id } = await volunteer.client.join(link)
  expect(await volunteer.client.invitationProfile(id, {})).toEqual({ profile: null, missing: 'not-asked' })
  expect((await requester.client.status()).peers).toEqual([])
  const { profile } = await volunteer.client.invitationProfile(id, { mayConnect: true })
  expect((await volunteer.client.projectPicture(String(profile?.picture))).dataUrl).toContain('base64,/9j/')

  await volunteer.client.agree(id, (await volunteer.client.review(id, {})).textDigest)
  const campaign = await submitPrimesCampaign(requester)
  await requester.client.publishNews({ text: 'Half way.' })
  await waitForCondition(
    'the job',
    async () => (await requester.client.campaign(campaign)).state === 'finished',
  )
  const tasks = (await requester.client.campaign(campaign)).tasks.length
  await volunteer.client.refreshProjects()
  await Promise.all([volunteer.stop(), requester.stop()])

  expect(await (await mesh.host('volunteer')).client.projects()).toMatchObject([
    {
      node: requester.node,
      profile: { about: 'We count primes.', picture: profile?.picture },
      news: [{ text: 'Half way.' }],
      jobs: [{ contributed: tasks, progress: { state: 'finished', done: tasks }, ended: expect.any(Number) }],
      totals: { tasks },
    },
  ])
  expect((await (await mesh.host('requester')).client.ownProject()).news).toHaveLength(1)
})
