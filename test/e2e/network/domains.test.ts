import { readFileSync } from 'node:fs'
import type { DomainLookupResultView } from '@askee/client'
import { systemRandom } from '@askee/core'
import { signParticipationLine } from '@askee/discovery'
import { createIdentity } from '@askee/keys'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, type FinishedCommand, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { findAccessibilityViolations, isChromiumInstalled } from '../../fixtures/browser/chromium.ts'
import { openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { measureTaskRoundTrip, SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { openChromiumOn } from '../../fixtures/internet/browser.ts'
import { DnsAndWebServers } from '../../fixtures/internet/domain-servers.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { type RunningAgent, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

const DAY = 86_400_000
/** The address of the volunteer's own router. */
const PRIVATE = '192.168.1.1'
const CERTIFIED =
  'uni web watched forged stale copied split page moved slow endless absent turning private local'
    .split(' ')
    .map((name) => `${name}.example`)

const skipReason = SimulatedInternet.skipReason() ?? DnsAndWebServers.skipReason()

describe.skipIf(skipReason !== undefined)(`domains${skipReason ? ` (${skipReason})` : ''}`, () => {
  let names: DnsAndWebServers
  let at: SimulatedInternetAgents
  let requester: RunningAgent
  let volunteer: RunningAgent
  const askeeOnHost = (host: string, ...args: string[]): Promise<FinishedCommand> =>
    runAskeeInReusedProcess([...args, '--data', at.dataOf(host)])
  const announce = async (domain: string) =>
    JSON.parse((await askeeOnHost('public1', 'announce', domain, '--json')).stdout) as {
      record: { value: string }
      file: { line: string }
    }
  const invite = (domain: string) =>
    requester.client.createInvitation({
      purpose: TEST_CONSENT_PURPOSE,
      kinds: ['scientific-compute'],
      domain,
      name: 'Reef Atlas',
    })
  /** Runs `askee discover` on the volunteer's host and summarizes the result. */
  const discover = async (domain: string) => {
    const { stdout, code } = await askeeOnHost('home1', 'discover', domain, '--json')
    const { participants, problems }: DomainLookupResultView = JSON.parse(stdout)
    return {
      code,
      confirmed: participants.filter((one) => one.confirmed).map(({ node }) => node),
      unconfirmed: participants.filter((one) => !one.confirmed).map(({ node }) => node),
      problems: problems.map((one) => `${one.source} ${one.code}`),
    }
  }

  beforeAll(async () => {
    names = new DnsAndWebServers(CERTIFIED)
    at = new SimulatedInternetAgents(
      { hosts: 2, homes: 1, names: names.resolver },
      { NODE_EXTRA_CA_CERTS: names.authority },
    )
    await names.publish(at.net, {})
    requester = await at.relay('public1')
    volunteer = await at.home('home1', requester)
  })
  afterAll(async () => {
    await at?.remove()
    await names?.remove()
  })

  it('DIS-1 DIS-2 an announced domain is discovered and confirmed, and leads to a consent and a computed task', async () => {
    await invite('uni.example')
    const printed = await askeeOnHost('public1', 'announce', 'uni.example')
    const [line = '', record = ''] = printed.stdout.split('\n')
    expect(record).toMatch(/^_askee\.uni\.example\. 3600 IN TXT "v=1;consent=ready;/)
    const before = await askeeOnHost('public1', 'announce', 'uni.example', '--check', '--json')
    expect([before.code, JSON.parse(before.stdout).error.code]).toEqual([6, 'domain/absent'])

    const texts = [[...record.matchAll(/"([^"]*)"/g)].map(([, part]) => part).join('')]
    await names.publish(at.net, { 'uni.example': { texts, file: `${line}\n` } })
    const after = await askeeOnHost('public1', 'announce', 'uni.example', '--check')
    expect([after.code, after.stdout]).toEqual([0, expect.stringContaining('its website confirms it')])
    expect(await discover('uni.example')).toEqual({
      code: 0,
      confirmed: [requester.node],
      unconfirmed: [],
      problems: [],
    })
    const { stdout } = await askee(['discover', 'uni.example', '--data', at.dataOf('home1')])
    expect(stdout).toContain('Confirmed: the website of uni.example names it.')
    expect(stdout).toContain(`It calls itself "Reef Atlas" and asks for help with: ${TEST_CONSENT_PURPOSE}`)

    const asked = await askeeOnHost('home1', 'join', 'uni.example', '--json')
    expect(asked.stderr).toContain(
      '"Reef Atlas" (a name that nobody checked) of uni.example (confirmed by its website) asks to use',
    )
    const hash = /--accept-terms ([0-9a-f]{64})/.exec(asked.stdout)?.[1] ?? ''
    const joined = await askeeOnHost('home1', 'join', 'uni.example', '--accept-terms', hash)
    expect([joined.code, joined.stdout]).toEqual([0, expect.stringContaining('You agreed')])
    await invite('uni.example')
    const outdated = await askeeOnHost('public1', 'announce', 'uni.example', '--check', '--json')
    expect([outdated.code, JSON.parse(outdated.stdout).error.code]).toEqual([1, 'domain/outdated'])
    const modules = await compileModules(['echo'])
    await measureTaskRoundTrip(requester, readFileSync(modules.path('echo')), TEST_CONSENT_PURPOSE, 60)
    modules.remove()
  })

  it('DIS-1 DIS-2 a volunteer finds a requester through DNS or a website, but only the website proves that it owns the domain', async () => {
    for (const domain of ['dns.example', 'web.example']) await invite(domain)
    await names.publish(at.net, {
      'dns.example': { texts: ['v=spf1 -all', (await announce('dns.example')).record.value] },
      'web.example': { file: (await announce('web.example')).file.line },
    })
    expect(await discover('web.example')).toMatchObject({ confirmed: [requester.node], problems: [] })
    // The domain has a website, but its certificate is for other names.
    expect(await discover('dns.example')).toEqual({
      code: 0,
      confirmed: [],
      unconfirmed: [requester.node],
      problems: ['wellknown domain/certificate'],
    })
    for (const domain of ['dns.example', 'web.example']) {
      expect(await volunteer.client.join(domain)).toMatchObject({
        phase: 'invited',
        domain,
        name: 'Reef Atlas',
      })
    }
    const asked = await askeeOnHost('home1', 'join', 'dns.example')
    expect(asked.stderr).toContain('Nothing confirms that dns.example is theirs.')
    expect(asked.stderr).not.toContain('confirmed by its website')
  })

  it.skipIf(!isChromiumInstalled)(
    'DIS-2 CON-3 the dashboard contacts a domain only when the user clicks to verify it',
    async () => {
      const { link } = await invite('uni.example')
      const browser = await openChromiumOn(at, 'home1')
      try {
        await names.publish(at.net, { 'uni.example': { file: '' } })
        await volunteer.client.discover('uni.example')
        // The invitation was opened elsewhere and awaits a decision.
        const { id } = await volunteer.client.join(link)
        const page = await openDashboardPage(volunteer, browser, `consent/${id}`)
        await page.click('text=Check with uni.example')
        await page.waitForSelector('text=uni.example does not confirm it.')
        expect(await page.textContent('pre')).not.toContain('(confirmed by its website)')
        await names.publish(at.net, { 'uni.example': { file: (await announce('uni.example')).file.line } })
        await page.click('text=Check with uni.example')
        await page.waitForSelector('text=uni.example confirms that this invitation is theirs.')
        await page.waitForSelector('pre:has-text("of uni.example (confirmed by its website)")', {
          state: 'attached',
        })
        expect(await findAccessibilityViolations(page)).toEqual([])
        await saveScreenshot(page, 'domain')
      } finally {
        await browser.close()
      }
    },
  )

  it('DIS-2 rejects forged, stale, copied, mismatched, oversized, slow and redirected announcements with distinct codes', async () => {
    const other = createIdentity(systemRandom)
    const sign = (domain: string, announced = Date.now()): string =>
      signParticipationLine(other, {
        domain,
        announced,
        capabilities: ['volunteer'],
        peers: [],
        invitation: null,
      })
    const forged = sign('forged.example').replace(other.id, requester.node)
    await names.publish(at.net, {
      'forged.example': { texts: [forged], file: forged },
      'stale.example': { file: sign('stale.example', Date.now() - 400 * DAY) },
      'copied.example': { file: sign('uni.example') },
      'split.example': { texts: [sign('split.example')], file: (await announce('split.example')).file.line },
      'page.example': { file: '<!doctype html><title>Not found</title>' },
      'large.example': { texts: Array<string>(33).fill(sign('large.example')) },
      'moved.example': {},
      'slow.example': {},
      'endless.example': {},
      'absent.example': {},
    })
    const refused = async (domain: string) => {
      const { code, confirmed, problems } = await discover(domain)
      expect([domain, code === 0, confirmed]).toEqual([domain, domain === 'split.example', []])
      return problems
    }
    expect(await refused('forged.example')).toEqual(['dns domain/forged', 'wellknown domain/forged'])
    expect(await refused('stale.example')).toEqual(['wellknown domain/stale'])
    expect(await refused('copied.example')).toEqual(['wellknown domain/other-domain'])
    expect(await refused('split.example')).toEqual(['dns domain/mismatch', 'wellknown domain/mismatch'])
    expect(await refused('page.example')).toEqual(['wellknown domain/malformed'])
    expect(await refused('large.example')).toEqual(['dns domain/too-large', 'wellknown domain/certificate'])
    expect(await refused('moved.example')).toEqual(['wellknown domain/redirected'])
    expect(await refused('slow.example')).toEqual(['wellknown domain/too-slow'])
    expect(await refused('endless.example')).toEqual(['wellknown domain/too-large'])
    expect(await refused('absent.example')).toEqual([])
    expect(await refused('nowhere.example')).toEqual(['wellknown domain/unreachable'])
    const { code, stdout } = await askeeOnHost('home1', 'discover', 'uпi.example', '--json')
    expect([code, JSON.parse(stdout).error.code]).toEqual([1, 'domain/look-alike'])
  })

  it('DIS-3 an agent that watches a domain receives its invitation automatically', async () => {
    await invite('watched.example')
    await names.publish(at.net, {
      'watched.example': { file: (await announce('watched.example')).file.line },
    })
    const watched = await askeeOnHost('home1', 'discover', 'watched.example', '--watch')
    expect([watched.code, watched.stderr]).toEqual([0, expect.stringContaining('once a day from now on')])
    const open = (await volunteer.client.consents('all')).filter(({ domain }) => domain === 'watched.example')
    expect(open).toMatchObject([{ phase: 'invited', live: false, requester: requester.node }])
    const read = await askeeOnHost('home1', 'join', open[0]?.id.slice(0, 8) ?? '')
    expect([read.code, read.stderr]).toEqual([5, expect.stringContaining('of watched.example (confirmed')])
    expect((await askeeOnHost('home1', 'discover')).stdout).toContain('watched.example')
    expect((await askeeOnHost('home1', 'discover', 'watched.example', '--forget')).stdout).toBe(
      'no domain is watched\n',
    )
  })

  it('DIS-2 never fetches from a private address, even if the name is later rebound to one', async () => {
    const { line } = (await announce('turning.example')).file
    await names.publish(at.net, {
      'private.example': { address: PRIVATE },
      'local.example': { address: '127.0.0.1' },
      'turning.example': { file: line },
    })
    expect((await discover('private.example')).problems).toEqual(['wellknown domain/private-address'])
    expect((await discover('local.example')).problems).toEqual(['wellknown domain/private-address'])
    expect((await discover('turning.example')).confirmed).toEqual([requester.node])
    await names.publish(at.net, { 'turning.example': { address: PRIVATE } })
    expect(await discover('turning.example')).toMatchObject({
      confirmed: [],
      problems: ['wellknown domain/private-address'],
    })
  })
})
