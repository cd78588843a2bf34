import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  collectPageErrors,
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import {
  findProblemsInAllLooks,
  openDashboardPage,
  SCREENSHOT_DIRECTORY,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const mesh = new AgentMeshFixture()
let modules: CompiledTestModules
let requester: InProcessAgent
let liar: InProcessAgent
let honest: InProcessAgent[]

const at = ['--data', join(mesh.directory, 'requester')]
const trust = (...args: string[]) => runAskeeInReusedProcess(['trust', ...args, ...at])

describe('trust in volunteers', () => {
  beforeAll(async () => {
    modules = await compileModules(['echo'])
    requester = await mesh.host('requester')
    expect((await trust('list')).stdout).toBe('nobody has computed for you yet\n')
    liar = await mesh.hostLiar('liar', requester.addresses)
    honest = [await mesh.host('anna', requester.addresses), await mesh.host('bert', requester.addresses)]
    for (const volunteer of [...honest, liar]) await grantTestConsent(volunteer, requester)
    const { id } = await requester.client.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module: await requester.client.putBlock(readFileSync(modules.path('echo'))),
      // Trust takes 11 right results, and a replica is cancelled when the referee decides its task first.
      inputs: Array.from({ length: 20 }, (_, i) => ({ base64: Buffer.from([i]).toString('base64') })),
      resources: { fuel: '1000000', memoryBytes: 1_048_576, outputBytes: 1024, wallTimeMs: 30_000 },
      f: 1,
      deadlineMs: 600_000,
      minReputation: 0,
    })
    expect((await requester.client.wait(id)).state).toBe('finished')
  })
  afterAll(async () => {
    await mesh.stop()
    await modules?.remove()
  })

  it('TRU-2 askee trust shows which node gave a wrong result, for which task, and the consequences', async () => {
    const list = await askee(['trust', 'list', ...at])
    expect(list.stdout).toMatch(new RegExp(`${liar.node} +quarantined`))
    expect(list.stdout.match(/ trusted /g)).toHaveLength(2)
    const shown = await trust('show', liar.node.slice(-6))
    expect(shown.stdout).toMatch(/^zone +quarantined since .* UTC: gets no new work until .* UTC$/m)
    expect(shown.stdout).toMatch(
      /^why +It gave a wrong result\. Input \d+ of job [0-9a-f]{12} "end-to-end test"\. Your computer ran the task and got another result\.$/m,
    )
    expect((await trust('history', liar.node)).stdout).toContain('for the first time')
    expect((await trust('show', 'nobody')).code).toBe(6)
  })

  it.skipIf(!isChromiumInstalled)(
    'DSH-1 TRU-2 the dashboard shows the distrusted node and the reason (needs Chromium at /usr/bin/chromium)',
    async () => {
      if (SCREENSHOT_DIRECTORY !== undefined) mkdirSync(SCREENSHOT_DIRECTORY, { recursive: true })
      const browser = await openChromium()
      try {
        const page = await openDashboardPage(requester, browser, 'network')
        const complaints = collectPageErrors(page)
        const row = `a[href="#volunteer/${liar.node}"]`
        await page.click('summary:has-text("Who computed for you")')
        await page.waitForSelector(row)
        const section = (title: string) => page.locator(`section:has(h2:text-is("${title}"))`)
        await section('Quarantine notices')
          .getByText(`Computer ${liar.node.slice(-8)}`)
          .waitFor()
        await requester.client.exchangeFragments({ setting: 'on' })
        await page.click('summary:has-text("Backups")')
        await page.locator('.fold').getByText('2 of 5').waitFor()
        await expect.poll(() => page.locator('.plane .fragment').count()).toBe(2)
        expect(await page.innerText('main')).not.toContain(liar.node)
        await page.click('.plane [data-shape="quarantined"] button')
        expect(await page.textContent('.selected code')).toBe(liar.node)
        expect(await page.textContent('main')).toContain((await requester.client.personality()).id)
        expect(await findProblemsInAllLooks(page, 'network')).toEqual([])
        await page.click(row)
        await page.waitForSelector('[data-screen=volunteer] h1')
        expect(await page.textContent('main h1')).toBe('This computer gave a wrong result.')
        expect(await page.textContent('.say p')).toContain(
          'Your computer ran the task and got another result.',
        )
        await saveScreenshot(page, 'volunteer')
        expect(await findAccessibilityViolations(page)).toEqual([])
        expect(complaints).toEqual([])
        const german = { locale: 'de', colorScheme: 'dark', viewport: { width: 360, height: 720 } }
        const phone = await openDashboardPage(requester, browser, `volunteer/${liar.node}`, german)
        expect(await phone.textContent('main h1')).toBe(
          'Dieser Computer hat ein falsches Ergebnis geliefert.',
        )
        expect(await findAccessibilityViolations(phone)).toEqual([])
        await saveScreenshot(phone, 'volunteer-phone')
      } finally {
        await browser.close()
      }
    },
  )

  it.skipIf(!isChromiumInstalled)(
    'TRU-6 warns a second project of its liar everywhere, until it follows the first (needs Chromium at /usr/bin/chromium)',
    async () => {
      const second = await mesh.host('second')
      const run = (...args: string[]) => askee([...args, '--data', join(mesh.directory, 'second')])
      const terms = ['--purpose', TEST_CONSENT_PURPOSE, '--kinds', 'scientific-compute']
      expect(await askee(['invite', 'create', '--name', 'Tides <b>', ...terms, ...at])).toMatchObject({
        code: 0,
      })
      await run('invite', 'create', '--name', 'Second', ...terms)
      for (const peer of [requester, liar, ...honest]) await second.client.dial(peer.addresses[0] ?? '')
      await expect.poll(async () => (await second.client.zoneNotices()).total).toBe(1)
      expect(await second.client.volunteerWarnings()).toEqual({ total: 0, warnings: [] })
      for (const volunteer of [liar, ...honest]) await grantTestConsent(volunteer, second)

      const input = join(mesh.directory, 'input')
      writeFileSync(input, 'x')
      const work = ['--purpose', TEST_CONSENT_PURPOSE, '--kind', 'scientific-compute', '--input', input]
      const job = await run('submit', modules.path('echo'), ...work, '--wait')
      const offer = new RegExp(
        `${liar.node.slice(-8)}[^]*calls itself "Tides <b>" \\(unchecked\\)[^]*askee trust follow --data \\S+ ${requester.node}`,
      )
      expect(job.stderr).toMatch(offer)
      for (const command of ['status', 'volunteers']) expect((await run(command)).stdout).toMatch(offer)

      const browser = await openChromium()
      try {
        const page = await openDashboardPage(second, browser, 'volunteers')
        await page.locator('.warnings').getByText('“Tides <b>”').waitFor()
        await saveScreenshot(page, 'volunteer-warning')
        expect(await findAccessibilityViolations(page)).toEqual([])
        await page.click('.warnings button:text-is("Follow")')
        await page.waitForSelector('.warnings', { state: 'detached' })
      } finally {
        await browser.close()
      }
      expect((await second.client.status()).volunteerWarnings).toBeUndefined()
      const reported = async () => (await second.client.trustHistory(honest[0]?.node ?? '')).heard?.right
      await expect.poll(reported).toBe(5)
      expect((await run('trust', 'unfollow', requester.node.slice(-8))).stdout).toContain(requester.node)
      await run('trust', 'follow', requester.node.slice(-8))
      expect((await second.client.zoneNotices()).following).toMatchObject([{ requester: requester.node }])
    },
  )
})
