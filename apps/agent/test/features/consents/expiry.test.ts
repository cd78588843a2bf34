import {
  type ControlClient,
  type InvitationRequest,
  TRIAL_CHOICES,
  type VolunteerChoices,
} from '@askee/client'
import { DAY, MINUTE } from '@askee/core/units'
import { signalsWithoutUser } from '@askee/idle/profile'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import type { Agent } from '../../../src/index.ts'
import { type AgentEnvironment, systemEnvironment } from '../../../src/runtime/environment.ts'

let skipped = 0
/** Added to the clock at each reading, as on a very slow machine. */
let drift = 0
let lastInput = Date.now()
const now = (): number => {
  skipped += drift
  return Date.now() + skipped
}
/** A machine whose user has just left the keyboard, and whose clock the tests advance. */
const environment: AgentEnvironment = {
  ...systemEnvironment,
  clock: { now, monotonic: () => performance.now() },
  scriptedActivity: {
    read: async () => ({ ...signalsWithoutUser(now()), input: lastInput }),
    adapters: () => [],
    close() {},
    onInput() {},
  },
}
const mesh = new AgentMeshFixture({ ...PORTABLE_AND_SILENT, signals: 'watch' }, environment)
const agents = new Map<string, Agent>()
let project: ControlClient
let volunteer: ControlClient

async function start(name: string): Promise<ControlClient> {
  await agents.get(name)?.stop()
  const agent = await mesh.host(name)
  agents.set(name, agent)
  return agent.client
}

beforeAll(async () => {
  project = await start('project')
  volunteer = await start('volunteer')
})
afterAll(() => mesh.stop())

async function invite(purpose: string, terms: Partial<InvitationRequest> = {}) {
  const own = await project.createInvitation({ purpose, kinds: ['scientific-compute'], ...terms })
  return { own: own.id, id: (await volunteer.join(own.link)).id }
}

async function agree(purpose: string, terms: Partial<InvitationRequest>, choices: VolunteerChoices = {}) {
  const { own, id } = await invite(purpose, terms)
  await volunteer.agree(id, (await volunteer.review(id, choices)).textDigest)
  return { own, id }
}

async function tryOut(purpose: string): Promise<string> {
  const { id } = await invite(purpose)
  await volunteer.startTrial(id, (await volunteer.review(id, TRIAL_CHOICES)).textDigest)
  return id
}

const listed = async (purpose: string) =>
  (await volunteer.expiringConsents()).filter((one) => one.purpose === purpose)
const reasons = async () => (await volunteer.state()).reasons.map(({ code }) => code)

describe('a trial', () => {
  it('DSK-4 works at once within the CPU share of the rules, and continues with the full duration', async () => {
    const { id } = await invite('trial')
    const full = await volunteer.review(id, {})
    await expect(volunteer.startTrial(id, full.textDigest)).rejects.toMatchObject({ code: 'consent/limits' })
    expect(await reasons()).toContain('rules/user-active')

    const limit = vi.spyOn((agents.get('volunteer') as Agent).worker, 'limit')
    const { textDigest } = await volunteer.review(id, { ramMbMax: 256, ...TRIAL_CHOICES })
    await volunteer.startTrial(id, textDigest)
    expect(await reasons()).not.toContain('rules/user-active')
    expect(limit).toHaveBeenLastCalledWith(50)
    await volunteer.setRules({ quiet: true })
    expect(limit).toHaveBeenLastCalledWith(25)
    expect(await listed('trial')).toMatchObject([{ isTrial: true, live: true, continuesForMs: 90 * DAY }])

    skipped += 11 * MINUTE
    expect(await reasons()).not.toContain('person/run-anyway')
    expect(await listed('trial')).toMatchObject([{ isTrial: true, live: false }])
    const continued = await volunteer.continueConsent(id)
    expect(continued).toMatchObject({ live: true, renewalsLeft: 3, limits: { ramMbMax: 256 } })
    expect(continued.expires).toBeGreaterThan(now() + 89 * DAY)
    expect((await volunteer.continueConsent(id)).id).toBe(continued.id)
    expect(await listed('trial')).toEqual([])

    // The user was away when the consent was continued.
    expect((await volunteer.status()).keyAlarms).toHaveLength(1)
    await volunteer.acknowledgeKeyAlarms()
    expect((await volunteer.status()).keyAlarms).toEqual([])
  })

  it('DSK-4 neither starts other projects nor ends their pause', async () => {
    await agree('earlier', {})
    await volunteer.pause({ until: 'resumed' })
    await tryOut('second')
    expect(await reasons()).toContain('person/paused')
    await volunteer.resumeWork()
    await tryOut('third')
    expect(await reasons()).not.toContain('person/run-anyway')
  })

  it('DSK-4 ends and is suspended together with the consent that continues it', async () => {
    const isLive = async (id: string) => (await volunteer.consent(id)).live
    await volunteer.revokeAll('a new test')
    const ended = await tryOut('ended')
    const { consents } = await volunteer.revoke((await volunteer.continueConsent(ended)).id, 'enough')
    expect(await isLive(ended)).toBe(false)
    expect(consents).toHaveLength(2)
    const suspended = await tryOut('suspended')
    await volunteer.suspend((await volunteer.continueConsent(suspended)).id, 'later')
    expect(await isLive(suspended)).toBe(false)
    expect(await listed('ended')).toEqual([])
  })

  it('CON-5 ends the consent that continues it', async () => {
    await volunteer.revokeAll('a new test')
    const trial = await tryOut('regretted')
    const { id } = await volunteer.continueConsent(trial)
    const { consents } = await volunteer.revoke(trial, 'enough')
    expect(consents.map((one) => [one.id, one.live])).toEqual([trial, id].map((one) => [one, false]))
  })

  it('DSK-4 does not lift the rules for a project that the user joins meanwhile', async () => {
    await volunteer.revokeAll('enough')
    await volunteer.continueConsent(await tryOut('tried'))
    expect(await reasons()).toContain('person/run-anyway')
    await agree('only while away', {})
    expect(await reasons()).not.toContain('person/run-anyway')

    await volunteer.runAnyway({ forMs: 30 * MINUTE })
    await agree('during an override for all projects', {})
    expect(await reasons()).toContain('person/run-anyway')
  })

  it('GOV-3 keeps the traffic cap across a restart, while a plain run-anyway lifts it', async () => {
    volunteer = await start('capped')
    vi.spyOn((agents.get('capped') as Agent).worker, 'transferredBytes').mockReturnValue(2e6)
    await volunteer.setRules({ text: 'traffic: 1 MB' })
    const capped = ['rules/traffic-cap', 'person/run-anyway']
    await tryOut('capped')
    expect(await reasons()).toEqual(capped)
    volunteer = await start('capped')
    expect(await reasons()).toEqual(capped)

    await volunteer.runAnyway({ forMs: MINUTE })
    expect(await reasons()).not.toContain('rules/traffic-cap')
    await volunteer.runAnyway({ forMs: MINUTE, keepTrafficRules: true })
    expect(await reasons()).toEqual(capped)
  })

  it('DSK-4 is continued without a key alarm by a user who has just come back', async () => {
    lastInput = now()
    volunteer = await start('returning')
    const id = await tryOut('returning')
    skipped += 11 * MINUTE
    lastInput = now()
    await volunteer.continueConsent(id)
    expect((await volunteer.status()).keyAlarms).toEqual([])
  })
})

describe('an expiring consent', () => {
  it('DSK-4 is renewed while it has renewals, and then granted again', async () => {
    const { id } = await agree('renewals', { lifetimeMs: 4 * DAY, maxRenewals: 1 })
    expect(await listed('renewals')).toEqual([])
    skipped += 3.5 * DAY
    expect(await volunteer.continueConsent(id)).toMatchObject({ id, phase: 'renewed', renewalsLeft: 0 })
    skipped += 3.5 * DAY
    expect(await listed('renewals')).toMatchObject([{ id, live: true, continuesForMs: 4 * DAY }])
    expect(await volunteer.continueConsent(id)).toMatchObject({ phase: 'granted', renewalsLeft: 1 })
  })

  it('CON-5 ends the consent that continues it', async () => {
    const { id } = await agree('overlap', { lifetimeMs: 4 * DAY, maxRenewals: 0 })
    skipped += 3.5 * DAY
    const continued = await volunteer.continueConsent(id)
    expect(continued.live).toBe(true)
    await volunteer.revoke(id, 'enough')
    expect((await volunteer.consent(continued.id)).live).toBe(false)
  })

  it('CON-5 suspends the consent that continues it, and no other project', async () => {
    const { id } = await agree('suspended overlap', { lifetimeMs: 4 * DAY, maxRenewals: 0 })
    const other = await agree('unrelated', {})
    skipped += 3.5 * DAY
    const continued = await volunteer.continueConsent(id)
    await volunteer.suspend(id, 'later')
    expect((await volunteer.consent(continued.id)).phase).toBe('suspended')
    expect((await volunteer.consent(other.id)).live).toBe(true)
  })

  it('DSK-4 needs a current invitation, and a review if its text has changed', async () => {
    const terms = { lifetimeMs: 2 * DAY, validForMs: DAY, maxRenewals: 0, name: 'Reef Atlas' }
    const { id } = await agree('lapsed', terms)
    skipped += 3 * DAY
    expect(await listed('lapsed')).toMatchObject([{ live: false, continuesForMs: null }])
    await expect(volunteer.continueConsent(id)).rejects.toMatchObject({ code: 'invitation/expired' })
    const renamed = await invite('lapsed', { ...terms, name: 'Coin Mine' })
    expect(await volunteer.continueConsent(id)).toMatchObject({ id: renamed.id, live: false })
    await invite('lapsed', { ...terms, ramMbMax: 8192 })
    expect(await volunteer.continueConsent(id)).toMatchObject({ live: true, limits: { ramMbMax: 2048 } })
  })

  it('DIS-6 offers its invitation again after a revocation, and grants nothing', async () => {
    const { id } = await agree('again', { private: { maxMachines: 1 } })
    await volunteer.revoke(id, 'enough')
    const reopened = await volunteer.reopenInvitation(id)
    expect(reopened).toMatchObject({ phase: 'invited', live: false, purpose: 'again' })
    expect((await volunteer.reopenInvitation(id)).id).toBe(reopened.id)
    const { textDigest } = await volunteer.review(reopened.id, {})
    expect(await volunteer.agree(reopened.id, textDigest)).toMatchObject({ live: true })
    await volunteer.revoke(reopened.id, 'enough')
    skipped += 31 * DAY
    await expect(volunteer.reopenInvitation(id)).rejects.toMatchObject({ code: 'invitation/expired' })
  })

  it('DSK-4 is not continued after a withdrawal or a revocation', async () => {
    const revoked = await agree('revoked', { lifetimeMs: DAY })
    await volunteer.revoke(revoked.id, 'enough')
    const withdrawn = await agree('withdrawn', { lifetimeMs: DAY, maxRenewals: 0 })
    await project.withdrawInvitation(withdrawn.own)
    skipped += 2 * DAY
    expect(await listed('revoked')).toEqual([])
    await expect(volunteer.continueConsent(revoked.id)).rejects.toMatchObject({ code: 'consent/phase' })
    await expect(volunteer.continueConsent(withdrawn.id)).rejects.toMatchObject({
      code: 'invitation/unknown',
    })
    // The failed attempt leaves no invitation that the tray would announce.
    expect((await volunteer.inbox()).waiting.filter(({ purpose }) => purpose === 'withdrawn')).toEqual([])
  })
})

describe('the relationship with a project', () => {
  const liveIds = async () => (await volunteer.consents()).flatMap(({ id, live }) => (live ? id : []))

  it('CON-9 is replaced by a narrower agreement, and extended by one for another purpose', async () => {
    await volunteer.revokeAll('a new test')
    await agree('twice', {})
    const narrower = await agree('twice', {}, { ramMbMax: 256 })
    expect(await liveIds()).toEqual([narrower.id])
    const other = await agree('something else', {})
    expect(await liveIds()).toEqual([narrower.id, other.id])
  })

  it('CON-9 ends by the id of a consent that was replaced', async () => {
    const first = await agree('replaced', {})
    const second = await agree('replaced', {})
    await volunteer.revoke(first.id, 'enough')
    expect((await volunteer.consent(second.id)).live).toBe(false)
  })

  it('CON-9 ends as a whole, with its suspended consents and its reminders', async () => {
    await agree('live', {})
    const expired = await agree('expired earlier', { lifetimeMs: DAY })
    await volunteer.suspend((await agree('suspended earlier', {})).id, 'later')
    skipped += 2 * DAY
    const [first = ''] = await liveIds()
    expect((await volunteer.revoke(first, 'enough')).consents).toHaveLength(2)
    expect([await liveIds(), await volunteer.expiringConsents()]).toEqual([[], []])
    // A starting agent records the expiry, later than the revocation.
    volunteer = await start('returning')
    expect(await volunteer.expiringConsents()).toEqual([])
    await expect(volunteer.renew(expired.id, {})).rejects.toMatchObject({ code: 'consent/phase' })
  })

  it('CON-9 cannot regain wider terms by renewing a consent that was replaced after its expiry', async () => {
    const { id } = await agree('wide', { lifetimeMs: DAY })
    skipped += 2 * DAY
    await agree('wide', {}, { ramMbMax: 256 })
    await expect(volunteer.renew(id, {})).rejects.toMatchObject({ code: 'consent/phase' })
  })

  it('CON-9 continues months after its expiry, once, and only as often as was agreed', async () => {
    const { id } = await agree(
      'months',
      { lifetimeMs: DAY, validForMs: DAY, maxRenewals: 1 },
      { ramMbMax: 256 },
    )
    const { textDigest } = await volunteer.consent(id)
    skipped += 200 * DAY
    await expect(volunteer.renew(id, { ramMbMax: 512 })).rejects.toMatchObject({ code: 'consent/widened' })
    const next = await volunteer.continueConsent(id)
    expect(next).toMatchObject({ live: true, renewalsLeft: 0, textDigest, limits: { ramMbMax: 256 } })
    await expect(volunteer.renew(id, {})).rejects.toMatchObject({ code: 'consent/phase' })
    skipped += 2 * DAY
    await expect(volunteer.renew(next.id, {})).rejects.toMatchObject({ code: 'consent/renewals' })
  })
})

it('DSK-4 remembers dismissed reminders and rule switches after a restart', async () => {
  const { id } = await agree('dismissed', { lifetimeMs: DAY })
  skipped += 2 * DAY
  await volunteer.dismissExpiry(id)
  await volunteer.setRules({ text: 'away: full' })
  await volunteer.setRules({ quiet: true })
  await volunteer.setRules({ pluggedInOnly: true })
  volunteer = await start('returning')
  expect(await listed('dismissed')).toEqual([])
  expect(await volunteer.rules()).toMatchObject({ quiet: true, rules: { away: 25, battery: 100 } })
  expect(await volunteer.setRules({ quiet: false })).toMatchObject({
    pluggedInOnly: true,
    rules: { away: 100 },
  })
})

describe('an invitation that expires while it is created', () => {
  it.for([undefined, { maxMachines: 3 }])(
    'DIS-4 is returned, but not listed (limits: %j)',
    async (limits) => {
      drift = 1000
      const created = await project
        .createInvitation({ purpose: 'brief', kinds: ['data-processing'], validForMs: 1000, private: limits })
        .finally(() => {
          drift = 0
        })
      expect(created.private?.maxMachines).toBe(limits?.maxMachines)
      expect((await project.invitations()).map(({ id }) => id)).not.toContain(created.id)
    },
  )
})
