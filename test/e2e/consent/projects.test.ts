import { afterAll, expect, it } from 'vitest'
import { findPublicCode } from '../../../apps/agent/src/features/projects/public-code.ts'
import { createPng } from '../../../packages/projects/test/pictures.ts'
import {
  AgentMeshFixture,
  submitPrimesCampaign,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'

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
  // The holder of a private invitation gets no code, not even that of a public one.
  await requester.client.setAdmission({ mode: 'anyone' })
  await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
  expect((await volunteer.client.refreshProjects())[0]).not.toHaveProperty('code')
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

it('CMP-24 a name for the thanks is shown with the credit, and is withdrawn after a revocation while the project is off', async () => {
  let [lab, ada] = await Promise.all([mesh.host('lab'), mesh.host('ada')])
  const { link } = await lab.client.createInvitation({
    purpose: TEST_CONSENT_PURPOSE,
    kinds: ['scientific-compute'],
  })
  const { id } = await ada.client.join(link)
  await expect(ada.client.setCreditName(id, { name: 'Ada' })).rejects.toMatchObject({ code: 'consent/phase' })
  await ada.client.agree(id, (await ada.client.review(id, {})).textDigest)
  const campaign = await submitPrimesCampaign(lab)
  await waitForCondition('the job', async () => (await lab.client.campaign(campaign)).state === 'finished')
  const shown = async () => (await lab.client.campaign(campaign)).attribution?.[ada.node]
  expect(await shown()).toEqual({ name: null, mayShowId: true })
  await ada.client.setCreditName(id, { name: 'Ada' })
  await waitForCondition('the name', async () => (await shown())?.name === 'Ada')

  await lab.stop()
  await ada.client.revoke(id, 'done')
  expect(await ada.client.setCreditName(id, { name: null })).toEqual({ name: null, isDelivered: false })
  await ada.stop()
  lab = await mesh.host('lab')
  expect((await shown())?.name).toBe('Ada')
  ada = await mesh.host('ada')
  // The project has a new port, so it makes the connection.
  await lab.mesh.dial(ada.mesh.addresses()[0] as string)
  await waitForCondition('the withdrawal', async () => (await ada.client.creditName(id)).isDelivered)
  expect(await shown()).toEqual({ name: null, mayShowId: true })
})

it('DSK-5 a volunteer may share its public invitation or the successor, but nothing after a withdrawal', async () => {
  const [project, helper] = await Promise.all([mesh.host('project'), mesh.host('helper')])
  const invite = (purpose: string) => project.client.createInvitation({ purpose, kinds: ['data-processing'] })
  const all = [await invite('Reefs'), await invite('Reefs'), await invite('Eels')] as const
  const { id } = await helper.client.join(all[0].link)
  await helper.client.invitationProfile(id, { mayConnect: true })
  await helper.client.agree(id, (await helper.client.review(id, {})).textDigest)
  const shared = async () => (await helper.client.refreshProjects())[0]?.code
  expect(await shared()).toBe(all[0].code)

  const newestFirst = await Promise.all(
    all
      .toReversed()
      .map(async (one) => ({ ...one, manifest: (await helper.client.join(one.link)).manifest })),
  )
  const afterExpiry = {
    mesh: { addresses: () => project.addresses },
    requester: { admission: { mode: 'any-invitation' } },
    invitations: { own: () => newestFirst, isOffered: (one: string) => one !== all[0].id },
  } as unknown as Parameters<typeof findPublicCode>[0]
  expect(findPublicCode(afterExpiry, all[0].id, undefined)).toBe(all[1].code)
  expect(findPublicCode(afterExpiry, null, undefined)).toBeUndefined()

  await project.client.withdrawInvitation(all[0].id)
  expect(await shared()).toBeUndefined()
})
