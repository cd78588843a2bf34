import type { ControlClient, InvitationRequest } from '@askee/client'
import { shellQuote, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { DAY, HOUR } from '@askee/core/units'
import { expect, it, onTestFinished, vi } from 'vitest'
import { runAskeeInReusedProcess } from '../../../../../test/fixtures/askee.ts'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import { NO_OPERATION } from '../../../../cli/src/simulate/design/tasks.ts'
import { createExpiryList } from '../../../src/features/expiries/list.ts'
import { systemEnvironment } from '../../../src/runtime/environment.ts'

const POLL = { timeout: 60_000 }

/** A project and a volunteer whose common clock the test sets to a day after the start. */
async function createFixture() {
  let skipped = 0
  const clock = { now: () => Date.now() + skipped, monotonic: () => performance.now() }
  const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT, { ...systemEnvironment, clock })
  onTestFinished(() => mesh.stop())
  const [lab, friend] = [await mesh.host('lab'), await mesh.host('friend')]
  const invite = (terms: Partial<InvitationRequest> = {}) =>
    lab.client.createInvitation({ purpose: 'corals', name: 'Reef', kinds: ['scientific-compute'], ...terms })
  const agree = async (terms?: Partial<InvitationRequest>) => {
    const { id } = await friend.client.join((await invite(terms)).link)
    const consent = await friend.client.agree(id, (await friend.client.review(id, {})).textDigest)
    await expect.poll(() => knownEnd(lab.client), POLL).toBe(consent.expires)
    return consent
  }
  const setDay = (day: number): void => {
    skipped = day * DAY
  }
  return { mesh, lab, friend, invite, agree, setDay }
}

const knownEnd = async (client: ControlClient) => (await client.volunteers()).volunteers[0]?.consentEnds
const idsOf = async (client: ControlClient) => (await client.expiries()).map(({ id }) => id)
const run = async ({ socket }: { socket: string }, ...args: string[]) =>
  (await runAskeeInReusedProcess([...args, '--control', socket])).stdout

it('DSK-4 announces the end of a consent to both sides a week ahead, without any job, until it is renewed', async () => {
  const { lab, friend, agree, setDay } = await createFixture()
  const { id } = await agree()
  setDay(82.9)
  expect([await idsOf(lab.client), await idsOf(friend.client)]).toEqual([[], []])

  setDay(83.1)
  for (const command of ['status', 'volunteers'])
    expect(await run(lab, command)).toMatch(/EXPIRES +The consent of 1 volunteer expires on /)
  expect(await run(lab, 'volunteers')).toContain('consent until ')
  for (const command of ['status', 'why'])
    expect(await run(friend, command)).toMatch(/EXPIRES +Your consent to "Reef" .* askee consent renew /)
  expect(await lab.client.metrics()).toContain('askee_expiries{kind="volunteer-consents",state="upcoming"} 1')

  await friend.client.renew(id.slice(0, 8), {})
  expect(await idsOf(friend.client)).toEqual([])
  await expect.poll(() => idsOf(lab.client), POLL).toEqual([])
})

it('DSK-4 reports an expired consent after a restart, until it is renewed', async () => {
  const { mesh, lab, friend, agree, setDay } = await createFixture()
  const { id } = await agree()
  await lab.stop()
  setDay(91)
  const restarted = await mesh.host('lab')
  expect(await idsOf(restarted.client)).toEqual(['volunteer-consents-expired'])
  expect(await idsOf(friend.client)).toEqual([`consent-${id}-expired`])
  const why = await run(friend, 'why')
  expect(why.match(/askee consent renew/g)).toHaveLength(1)
  expect(why).toContain('correct the clock')
  await friend.client.renew(id, {})
  await friend.client.dial(restarted.mesh.addresses()[0] as string)
  await expect.poll(() => idsOf(restarted.client), POLL).toEqual([])
})

it('DSK-4 announces a consent for a day only in its last quarter, and names the remedy without a renewal', async () => {
  const { lab, friend, agree, setDay } = await createFixture()
  const { id } = await agree({ lifetimeMs: DAY, maxRenewals: 0 })
  setDay(0.7)
  expect([await idsOf(lab.client), await idsOf(friend.client)]).toEqual([[], []])
  setDay(0.8)
  expect(await idsOf(lab.client)).toEqual(['volunteer-consents'])
  expect((await friend.client.expiries())[0]?.message).toContain('no renewal left')
  await friend.client.dismissExpiry(id)
  expect(await idsOf(friend.client)).toEqual([])
})

it('DSK-4 does not report a revoked consent as expired', async () => {
  const { lab, friend, agree, setDay } = await createFixture()
  const { id, expires } = await agree()
  setDay(20)
  await friend.client.revoke(id, 'test')
  await expect.poll(() => knownEnd(lab.client), POLL).toBeLessThan(expires)
  expect([await idsOf(lab.client), await idsOf(friend.client)]).toEqual([[], []])
})

it('DIS-6 announces an invitation until a later one replaces it, but none that lasts only an hour', async () => {
  const { lab, invite, setDay } = await createFixture()
  await invite({ purpose: 'pairing', validForMs: HOUR })
  const { id } = await invite()
  setDay(0.9 / 24)
  expect(await idsOf(lab.client)).toEqual([])
  setDay(23.1)
  await invite({ purpose: 'another purpose' })
  expect(await idsOf(lab.client)).toEqual([`invitation-${id}`])
  expect((await lab.client.expiries())[0]?.message).toMatch(
    /askee invite create --purpose corals --name Reef$/,
  )
  await invite()
  expect(await idsOf(lab.client)).toEqual([])
})

it("DIS-6 announces a domain's announcement and the inbox's code until they are signed again", async () => {
  const { friend, setDay } = await createFixture()
  const sign = () =>
    Promise.all([friend.client.announce({ domain: 'example.org', peers: [] }), friend.client.openInbox()])
  await sign()
  for (const day of [150, 300]) {
    setDay(day)
    await sign()
  }
  setDay(360)
  expect((await idsOf(friend.client)).sort()).toEqual(['announcement-example.org', 'inbox-code'])
  await sign()
  expect(await idsOf(friend.client)).toEqual([])
})

it("DIS-6 announces a site's invitation although another site has a later one", async () => {
  const { lab, invite, setDay } = await createFixture()
  const { id } = await invite({ private: { site: 'north' } })
  setDay(24)
  await invite({ private: { site: 'south' } })
  expect(await idsOf(lab.client)).toEqual([`invitation-${id}`])
  expect((await lab.client.expiries())[0]?.message).toMatch(/--purpose corals --name Reef --site north$/)
})

const TERMS =
  "--purpose corals --name 'Reef lab' --kinds ml-training,data-processing --about task,personal --hours 36 --renewals 0 --cpu-percent 50 --ram-mb 4096 --storage-gb 0.5 --bandwidth-mbps 20 --task-hours 48 --valid-hours 48"

it.for([
  [`invite create ${TERMS} --private --max-machines 3`, 1.9],
  [`invite create ${TERMS} --own --max-machines 1`, 1.9],
  [`invite create ${TERMS} --site north --own`, 2.1],
  [`consent offer ${TERMS} --domain reef.example`, 1.9],
] as const)('CMP-25 the advice for an expiring invitation keeps all terms of: %s', async ([command, day]) => {
  const { lab, setDay } = await createFixture()
  await run(lab, ...(command.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replaceAll("'", '')))
  setDay(day)
  expect((await lab.client.expiries())[0]?.message.split(': askee ')[1]).toBe(command)
})

it('DIS-6 announces an invitation file until a later one has its purpose, but none that lasts only an hour', async () => {
  const { lab, setDay } = await createFixture()
  const purpose = "the reef's corals & fish"
  const offer = (...args: string[]) => run(lab, 'consent', 'offer', '--purpose', ...args)
  await offer(purpose)
  await offer('pairing', '--valid-hours', '1')
  setDay(0.9 / 24)
  expect(await idsOf(lab.client)).toEqual([])
  setDay(5.5)
  await offer('another purpose')
  await offer(purpose, '--valid-hours', '2')
  expect(await lab.client.expiries()).toMatchObject([{ kind: 'invitation-file', hasExpired: false }])
  expect(await run(lab, 'volunteers')).toContain(` --purpose ${shellQuote(purpose)}\n`)
  await offer(purpose)
  expect(await idsOf(lab.client)).toEqual([])
})

it('KEY-3 announces a requested certificate across a restart, until the next request', async () => {
  const { mesh, lab, setDay } = await createFixture()
  await lab.client.certificateRequest({ capabilities: ['witness', 'compute'], hours: 48 })
  setDay(1.4)
  expect(await idsOf(lab.client)).toEqual([])
  await lab.stop()
  setDay(1.6)
  const { client } = await mesh.host('lab')
  expect((await client.expiries())[0]?.message).toContain('--capabilities compute,witness --hours 48')
  await client.certificateRequest({ capabilities: ['compute', 'witness'], hours: 48 })
  expect(await idsOf(client)).toEqual([])
})

it('DSK-4 announces the deadline of a running job', async () => {
  const { lab, setDay } = await createFixture()
  const { id } = await lab.client.submit({
    purpose: 'corals',
    kind: 'scientific-compute',
    module: await lab.client.putBlock(NO_OPERATION),
    inputs: [{ base64: 'AA==' }],
    resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
    f: 1,
    deadlineMs: 7 * DAY,
    minReputation: 0,
  })
  setDay(5)
  expect(await idsOf(lab.client)).toEqual([])
  setDay(5.5)
  expect(await idsOf(lab.client)).toEqual([`job-${id}`])
})

it('DSK-4 logs an expiry once a day, and again when it has passed', async () => {
  const time = new VirtualTime()
  const warn = vi.fn()
  const at = time.now() + 1.5 * DAY
  const context = { clock: time, timers: time, logger: { ...silentLogger, warn } }
  await createExpiryList(context, () => [{ kind: 'consent', at, message: 'text' }]).start()
  await time.advance(1.9 * DAY)
  expect(warn.mock.calls.map(([{ expiry }]) => expiry)).toEqual(['consent', 'consent', 'consent-expired'])
})
