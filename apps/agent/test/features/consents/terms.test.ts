import { type ControlClient, createControlClient, type InvitationRequest } from '@askee/client'
import { type ConsentEntry, digestOfConsentText, verifyConsentManifest } from '@askee/consent'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  AgentMeshFixture,
  PORTABLE_AND_SILENT,
  TEST_CONSENT_PURPOSE,
} from '../../../../../test/fixtures/mesh.ts'
import { toConsentTerms } from '../../../src/features/consents/terms.ts'
import { explainWhyNoTasks } from '../../../src/features/governor/idle-reasons.ts'
import type { Agent } from '../../../src/index.ts'

const HOUR = 3_600_000
const ASK = { purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] } satisfies InvitationRequest
const LIMITS = {
  cpuPercentMax: 25,
  ramMbMax: 256,
  storageGbMax: 0.1,
  bandwidthMbpsMax: 10,
  maxDurationHours: 1,
  minReputation: 0,
}

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())
let agents: { requester: Agent; volunteer: Agent }
let requester: ControlClient
let volunteer: ControlClient

beforeAll(async () => {
  agents = { requester: await mesh.host('requester'), volunteer: await mesh.host('volunteer') }
  requester = createControlClient(agents.requester.socket)
  volunteer = createControlClient(agents.volunteer.socket)
})

const ownTerms = (changes: object = {}) => ({
  ...ASK,
  ...LIMITS,
  requester: agents.requester.node,
  lifetimeMs: HOUR,
  maxRenewals: 1,
  ...changes,
})
const open = async (): Promise<string> =>
  (await volunteer.join((await requester.createInvitation(ASK)).link)).id
const reasons = async (): Promise<string[]> => (await volunteer.state()).reasons.map(({ code }) => code)

async function grant(changes?: object) {
  const terms = ownTerms(changes)
  return volunteer.grant({ ...terms, textDigest: digestOfConsentText(await volunteer.consentText(terms)) })
}

describe('the terms of consents and invitations', () => {
  it('CON-3 an invitation asks by default for whole CPUs, 2 GiB, 10 GB, 8-hour tasks and 90 days', async () => {
    const { link, limits } = await requester.createInvitation(ASK)
    expect(limits).toMatchObject({
      cpuPercentMax: 100,
      ramMbMax: 2048,
      storageGbMax: 10,
      maxDurationHours: 8,
    })
    const { manifest } = await volunteer.join(link)
    expect(verifyConsentManifest(manifest).manifest.terms.lifetime).toBe(90 * 24 * HOUR)
  })

  it('CON-3 GOV-8 a consent to half a CPU for each task is widened neither by a new invitation nor by a renewal', async () => {
    const { id } = await volunteer.join(
      (await requester.createInvitation({ ...ASK, cpuPercentMax: 50 })).link,
    )
    await volunteer.agree(id, (await volunteer.review(id, {})).textDigest)
    const { differences } = await volunteer.review(await open(), {})
    expect(differences).toMatchObject([{ effect: 'wider' }])
    expect((await volunteer.renew(id, {})).limits.cpuPercentMax).toBe(50)
  })

  it('CON-3 a default invitation can be granted on a machine with less memory than it asks for', async () => {
    const memory = vi.spyOn(process, 'constrainedMemory').mockReturnValue(1024 ** 3)
    onTestFinished(() => memory.mockRestore())
    const id = await open()
    expect(await volunteer.agree(id, (await volunteer.review(id, {})).textDigest)).toMatchObject({
      live: true,
    })
  })

  it('CON-3 the volunteer can lower each limit of an invitation', async () => {
    const id = await open()
    const limits = { ...LIMITS, bandwidthMbpsMax: 1 }
    const review = await volunteer.review(id, { ...limits, lifetimeMs: HOUR })
    const consent = await volunteer.agree(id, review.textDigest)
    expect(consent.limits).toEqual(limits)
    expect(consent.expires).toBeLessThanOrEqual(Date.now() + HOUR)
  })

  it('CON-2 CON-6 a consent can be granted and renewed with a lifetime that is not a whole number of seconds', async () => {
    const lifetimeMs = 1_198_999
    const own = await grant({ lifetimeMs })
    const joined = await open()
    await volunteer.agree(joined, (await volunteer.review(joined, { lifetimeMs })).textDigest)
    for (const id of [own.id, joined])
      expect(await volunteer.renew(id, {})).toMatchObject({ phase: 'renewed' })
  })

  it('CON-2 a task kind or data category that is listed twice appears once in the consent', async () => {
    const consent = await grant({ kinds: ['ml-training', 'ml-training'], data: ['task', 'task'] })
    expect(consent).toMatchObject({ kinds: ['ml-training'], data: ['task'] })
  })

  it('DIS-2 the domain in a manifest is converted to lower case', async () => {
    const offer = { ...ASK, ...LIMITS, lifetimeMs: HOUR, validForMs: HOUR, domain: 'Lab.Example.ORG' }
    expect(verifyConsentManifest(await requester.signManifest(offer)).manifest.domain).toBe('lab.example.org')
  })

  it('CON-3 no consent is signed if its minimum reputation is above the requester’s reputation', async () => {
    const minimum = { minReputation: 0.5 }
    const [offered, { id: granted }] = [await open(), await grant()]
    for (const request of [
      () => requester.createInvitation({ ...ASK, ...minimum }),
      () => volunteer.consentText(ownTerms(minimum)),
      () => volunteer.review(offered, minimum),
      () => volunteer.renew(granted, minimum),
    ]) {
      await expect(request()).rejects.toMatchObject({ code: 'consent/limits' })
    }
  })
})

describe('the reported reason for being idle', () => {
  it.each([
    [[0.8], 0, { code: 'work/reputation', measured: 0, threshold: 0.8 }],
    [[0.5], 0.7, { code: 'work/none' }],
    [[0.8, 0], 0, { code: 'work/none' }],
    [[0], -1, { code: 'work/requester-isolated' }],
  ])(
    'GOV-4 is correct when the consents require the reputations %j and the requester has reputation %d',
    (minimums, reputation, reason) => {
      const entries = minimums.map((minReputation) => ({
        live: true,
        manifest: { requester: agents.requester.node },
        terms: toConsentTerms({ ...ownTerms({ minReputation }), data: [] }),
      })) as ConsentEntry[]
      const requesters = { isConnected: () => true, hasUncovered: () => false, reputation: () => reputation }
      expect(explainWhyNoTasks(entries, requesters)).toMatchObject(reason)
    },
  )

  it('GOV-4 distinguishes an expired consent from a revoked one', async () => {
    await volunteer.revokeAll('a test')
    expect(await reasons()).toEqual(['consent/none'])
    const { expires } = await grant({ lifetimeMs: 60_000 })
    const later = vi.spyOn(Date, 'now').mockReturnValue(expires + 1)
    onTestFinished(() => later.mockRestore())
    expect(await reasons()).toEqual(['consent/expired'])
  })
})
