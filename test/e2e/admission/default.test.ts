import type { InvitationRequest } from '@askee/client'
import { DAY, HOUR } from '@askee/core/units'
import { expect, it, onTestFinished } from 'vitest'
import { systemEnvironment } from '../../../apps/agent/src/runtime/environment.ts'
import { NO_OPERATION } from '../../../apps/cli/src/simulate/design/tasks.ts'
import { runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type HostedAgent,
  PORTABLE_AND_SILENT,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'

const WORK = { purpose: TEST_CONSENT_PURPOSE, kind: 'scientific-compute' } as const
const TERMS = { purpose: WORK.purpose, kinds: [WORK.kind] }

/** A project that has chosen no mode, on a clock that the test can advance. */
async function createProject() {
  let skipped = 0
  const clock = { now: () => Date.now() + skipped, monotonic: () => performance.now() }
  const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT, { ...systemEnvironment, clock })
  onTestFinished(() => mesh.stop())
  const project = await mesh.host('project')
  const invite = (more: Partial<InvitationRequest> = {}) =>
    project.client.createInvitation({ ...TERMS, ...more })
  const skip = (time: number): void => {
    skipped += time
  }
  return { mesh, project, invite, skip }
}

async function agree({ client }: HostedAgent, id: string): Promise<void> {
  await client.agree(id, (await client.review(id, {})).textDigest)
}

const join = async (agent: HostedAgent, link: string) => agree(agent, (await agent.client.join(link)).id)
const answerTo = ({ client }: HostedAgent) =>
  expect.poll(async () => (await client.participation()).projects[0]?.status, { timeout: 60_000 })
const run = ({ socket }: HostedAgent, ...args: string[]) =>
  runAskeeInReusedProcess([...args, '--control', socket])

async function submit({ client }: HostedAgent): Promise<string> {
  const resources = { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 }
  const [module, inputs] = [await client.putBlock(NO_OPERATION), [{ base64: 'AA==' }]]
  const limits = { resources, f: 0, deadlineMs: HOUR, minReputation: 0 }
  return (await client.submit({ ...WORK, ...limits, module, inputs })).id
}

it('CMP-25 a computer without an invitation gets no work, and both sides learn how to change that', async () => {
  const { mesh, project, invite } = await createProject()
  await invite()
  const job = await submit(project)
  const stranger = await mesh.host('stranger', project.addresses)
  await grantTestConsent(stranger, { node: project.node, client: null })
  await answerTo(stranger).toBe('invitation-needed')
  expect(project.requester.mayFetch(stranger.node, await project.client.putBlock(NO_OPERATION))).toBe(false)
  expect((await run(stranger, 'why')).stdout).toMatch(/no invitation that the project accepts.*its approval/s)
  expect((await run(project, 'volunteers')).stdout).toMatch(
    /no invitation that you accept.*volunteers approve/s,
  )

  await run(project, 'volunteers', 'approve', stranger.node)
  expect((await project.client.wait(job)).state).toBe('finished')
})

it.for(['withdrawn', 'expired'] as const)(
  'CMP-25 an invitation that is %s keeps its volunteers and stops newcomers, even those who agreed while the project was off',
  async (end) => {
    const { mesh, project, invite, skip } = await createProject()
    const [ending, lasting] = [await invite({ validForMs: DAY }), await invite()]
    const [early, late, other] = [await mesh.host('early'), await mesh.host('late'), await mesh.host('other')]
    await join(early, ending.code)
    await answerTo(early).toBe('admitted')
    if (end === 'withdrawn') await project.client.withdrawInvitation(ending.id)
    await project.stop()
    await Promise.all([join(late, ending.link), join(other, lasting.link)])
    if (end === 'expired') skip(2 * DAY)

    const restarted = await mesh.host('project')
    for (const { client } of [early, late, other]) await client.dial(restarted.addresses[0] ?? '')
    await answerTo(late).toBe('invitation-ended')
    for (const volunteer of [early, other]) await answerTo(volunteer).toBe('admitted')
    expect((await restarted.client.wait(await submit(restarted))).state).toBe('finished')
  },
)

it('CMP-25 a signed file admits its holders until it is withdrawn, and is not published', async () => {
  const { mesh, project } = await createProject()
  const { stdout, stderr } = await run(project, 'consent', 'offer', '--purpose', WORK.purpose)
  const accept = async (name: string): Promise<HostedAgent> => {
    const volunteer = await mesh.host(name)
    await agree(volunteer, (await volunteer.client.invite(stdout.trim())).id)
    await volunteer.client.dial(project.addresses[0] ?? '')
    return volunteer
  }
  await answerTo(await accept('early')).toBe('admitted')
  expect(await project.client.invitations()).toEqual([])
  await project.client.withdrawInvitation(/invite withdraw.* (\w{8})$/m.exec(stderr)?.[1] ?? '')
  await answerTo(await accept('late')).toBe('invitation-ended')
})

it('CMP-25 a private invitation changes no mode, and its published page admits nobody', async () => {
  const { mesh, project, invite } = await createProject()
  const [friend, reader] = [await mesh.host('friend'), await mesh.host('reader')]
  await join(friend, (await invite()).link)
  await join(reader, (await invite({ private: {} })).private?.publicLink ?? '')
  await answerTo(reader).toBe('invitation-needed')
  await answerTo(friend).toBe('admitted')

  await project.client.setAdmission({ mode: 'invited' })
  await answerTo(friend).toBe('invitation-needed')
  await project.client.setAdmission({ mode: 'anyone' })
  await answerTo(reader).toBe('admitted')
})

it('CMP-25 a public invitation readmits a forgotten computer, but no removed one', async () => {
  const { mesh, project, invite } = await createProject()
  const volunteer = await mesh.host('volunteer')
  await join(volunteer, (await invite()).link)
  await answerTo(volunteer).toBe('admitted')
  await project.client.changeVolunteer(volunteer.node, { decision: 'removed' })
  await join(volunteer, (await invite()).link)
  await answerTo(volunteer).toBe('removed')
  for (const decision of [null, 'forgotten'] as const)
    await project.client.changeVolunteer(volunteer.node, { decision })
  await expect.poll(() => project.requester.admission.statusOf(volunteer.node)).toBe('admitted')
})

it('CMP-25 PER-7 a restored volunteer stays admitted after its invitation was withdrawn', async () => {
  const { mesh, project, invite } = await createProject()
  const { id, link } = await invite()
  const old = await mesh.host('old')
  const shares = await old.client.splitPersonality({ total: 5, threshold: 3 })
  await join(old, link)
  await answerTo(old).toBe('admitted')
  await Promise.all([old.stop(), project.client.withdrawInvitation(id)])
  const next = await mesh.host('next', project.addresses)
  await next.client.restorePersonality(shares.slice(0, 3))
  await grantTestConsent(next, { node: project.node, client: null })
  await answerTo(next).toBe('admitted')
})
