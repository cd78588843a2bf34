import { type ControlClient, createControlClient } from '@askee/client'
import { ListenerSet, type NodeId, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { DAY, MINUTE } from '@askee/core/units'
import { afterAll, expect, it } from 'vitest'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import { createAgreementTracker } from '../../../src/features/volunteers/agreements.ts'
import { createVolunteerRoster } from '../../../src/features/volunteers/roster.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())
const POLL = { timeout: 60_000 }
const ANNA = 'anna' as NodeId

async function agree(client: ControlClient, link: string): Promise<string> {
  const { id } = await client.join(link)
  await client.agree(id, (await client.review(id, {})).textDigest)
  return id
}

it('DIS-6 lists a volunteer without any job as it agrees, ends its consent and agrees again, and after a restart', async () => {
  const lab = await mesh.host('lab')
  const friend = await mesh.host('friend')
  const [project, volunteer] = [createControlClient(lab.socket), createControlClient(friend.socket)]
  const listed = async () => (await project.volunteers()).volunteers
  const invite = () => project.createInvitation({ purpose: 'corals', kinds: ['scientific-compute'] })
  const { code } = await invite()
  await volunteer.join(code)
  expect(await listed()).toEqual([])

  // A pause keeps the governor from causing an application.
  await volunteer.pause({ until: 'resumed' })
  const consent = await agree(volunteer, code)
  const { expires } = await volunteer.consent(consent)
  await expect
    .poll(listed, POLL)
    .toMatchObject([{ node: friend.node, state: 'no-task', consentEnds: expires }])
  await volunteer.revoke(consent, 'test')
  await expect.poll(listed, POLL).toMatchObject([{ state: 'consent-ended' }])
  await agree(volunteer, (await invite()).link)
  await expect.poll(listed, POLL).toMatchObject([{ state: 'no-task' }])

  await friend.stop()
  await lab.stop()
  await mesh.host('lab')
  expect(await listed()).toMatchObject([{ node: friend.node, state: 'offline' }])
})

/** A tracker and a roster with one connected volunteer, which answers requests while `hasConsent` is set. */
async function createFixture(hasIssued = true) {
  const time = new VirtualTime()
  const [applications, revocations] = [new ListenerSet<[NodeId]>(), new ListenerSet<[NodeId]>()]
  const anna = { hasConsent: true, requests: 0 }
  const never = () => () => {}
  const components = {
    clock: time,
    timers: time,
    logger: silentLogger,
    table: { all: () => [], write() {} },
    mesh: { isConnected: () => true, onPeer: never, handle: never },
    revocations: { onRevoked: never },
    revocationExchange: { onDelivered: revocations.add },
    invitations: { hasIssued: () => hasIssued },
    requester: {
      onVolunteerLoad: never,
      onApplication: applications.add,
      requestApplication(node: NodeId): void {
        anna.requests++
        if (anna.hasConsent) time.after(1000, () => applications.emit(node))
      },
    },
  }
  const roster = createVolunteerRoster(components)
  await roster.start()
  await createAgreementTracker({ ...components, roster }).start()
  applications.emit(ANNA)
  return { time, anna, roster, revocations }
}

it('DIS-6 marks a trial as ended once its volunteer no longer applies', async () => {
  const { time, anna, roster } = await createFixture()
  anna.hasConsent = false
  await time.advance(20 * MINUTE)
  expect(roster.list()[0]?.consentEnds).toBeLessThanOrEqual(time.now())
})

it('DIS-6 asks a volunteer who waits for the first job less and less often', async () => {
  const { time, anna, roster } = await createFixture()
  await time.advance(3 * DAY)
  expect(roster.list()).toMatchObject([{ consentEnds: null }])
  expect(anna.requests).toBeLessThanOrEqual(10)
})

it('DIS-6 keeps a volunteer who repeats the revocation of an earlier consent', async () => {
  const { time, roster, revocations } = await createFixture()
  revocations.emit(ANNA)
  await time.advance(1000)
  expect(roster.list()).toMatchObject([{ consentEnds: null }])
})

it('DIS-6 stores no applicant on a computer that has invited nobody', async () => {
  expect((await createFixture(false)).roster.list()).toEqual([])
})
