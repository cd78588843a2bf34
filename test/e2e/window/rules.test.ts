import { mkdirSync } from 'node:fs'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import {
  collectPageErrors,
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import {
  openDashboardPage,
  releaseBrowserWindows,
  SCREENSHOT_DIRECTORY,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, grantTestConsent, type InProcessAgent } from '../../fixtures/mesh.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE
const mesh = new AgentMeshFixture()
let browser: Browser
let volunteer: InProcessAgent

const heading = (page: Page): Promise<string | null> => page.textContent('main h1')

/**
 * Changes the API responses that the page receives for `path`, for example to pretend that the agent has run for days or that the
 * user is present.
 */
async function answer(page: Page, path: string, change: (real: object) => object): Promise<void> {
  await page.route(`**/v1/${path}`, async (route) => {
    const response = await route.fetch()
    await route.fulfill({ response, json: change(await response.json()) })
  })
}

describe.skipIf(!isChromiumInstalled)(
  'the rules in the dashboard (needs Chromium at /usr/bin/chromium)',
  () => {
    beforeAll(async () => {
      if (SCREENSHOT_DIRECTORY !== undefined) mkdirSync(SCREENSHOT_DIRECTORY, { recursive: true })
      volunteer = await mesh.host('volunteer')
      browser = await openChromium()
    })
    afterEach(() => releaseBrowserWindows(browser))
    afterAll(async () => {
      await browser?.close()
      await mesh.stop()
    })

    it('GOV-3 edits the weekly schedule and previews its effect on the past week', async () => {
      await volunteer.client.setRules({ text: 'temperature: 80 °C' })
      const page = await openDashboardPage(volunteer, browser)
      const complaints = collectPageErrors(page)
      const lastWeek = { recorded: 60 * HOUR, allowed: 41 * HOUR }
      await answer(page, 'rules{,/test}', (real) => ({ ...real, lastWeek }))
      await page.click('nav >> text=Rules')
      await page.waitForSelector('h1:has-text("may work 168 hours a week")')
      expect(await page.textContent('[for=rule-temperature]')).toContain('cannot be measured here')
      // Working days from eight to six, in one drag.
      await page.hover('[aria-label="Fri 17:00"]')
      await page.mouse.down()
      await page.hover('[aria-label="Mon 8:00"]')
      await page.mouse.up()
      expect(await heading(page)).toBe('Your computer may work 118 hours a week.')
      await page.press('[aria-label="Sun 0:00"]', 'Space')
      await page.keyboard.press('Shift+ArrowRight')
      await page.keyboard.press('Shift+ArrowRight')
      await page.click('label:has-text("Quiet")')
      expect(await page.locator('main select:visible').count()).toBe(1)
      await page.click('summary:text-is("More rules")')
      await page.selectOption('#rule-battery', '50 %')
      await page.selectOption('#rule-metered', 'it works')
      await page.selectOption('#rule-traffic', '20 GB')
      await page.check('#rule-stayAwake')
      await page.fill('#rule-programs', 'steam; "node", ')
      await page.waitForSelector('text=Askee itself runs as one of these programs')
      expect(await page.textContent('main')).toContain(
        'Askee ran for 60 hours last week; these rules would have allowed 41 hours of work.',
      )
      expect(await findAccessibilityViolations(page)).toEqual([])
      await saveScreenshot(page, 'rules-changed')
      // Unsaved edits have no effect, but survive a visit to another screen.
      expect((await volunteer.client.rules()).rules.battery).toBe(30)
      await page.click('nav >> text=Now')
      await page.waitForSelector('#rule-battery', { state: 'detached' })
      await page.click('nav >> text=Rules')
      await page.click('button:text-is("Save")')
      await page.waitForSelector('text=These rules apply now.')
      const { rules, text } = await volunteer.client.rules()
      expect(text.split('\n').slice(0, 5)).toEqual([
        'Monday: 0:00-8:00, 18:00-8:00',
        'Tuesday-Thursday: 18:00-8:00',
        'Friday: 18:00-24:00',
        'Saturday: all day',
        'Sunday: 3:00-24:00',
      ])
      expect(rules).toMatchObject({ away: 25, battery: 50, metered: 'work', programs: ['steam', 'node'] })
      expect(rules).toMatchObject({ traffic: 20, stayAwake: true })
      // A rule that differs from its default leaves the fold.
      await page.waitForSelector('#more-rules #rule-battery', { state: 'detached' })
      expect(await page.isVisible('#rule-battery')).toBe(true)
      expect(complaints).toEqual([])
    })

    it('GOV-3 shows hand-written rules without altering them, in German and on a phone screen', async () => {
      await volunteer.client.setRules({ text: 'Mo-Fr: 22:30-6:15\naway: 33 %\nbattery: 45 %' })
      const small = { locale: 'de-DE', viewport: { width: 390, height: 800 } }
      const page = await openDashboardPage(volunteer, browser, 'rules/battery', small)
      await page.waitForSelector('h1:has-text("Ihr Computer darf 39 Stunden in der Woche rechnen.")')
      await expect.poll(() => page.evaluate('document.activeElement.id')).toBe('rule-battery')
      expect(await page.textContent('#rule-battery option:checked')).toBe('45 %')
      expect(await page.textContent('li:has(#rule-away)')).toContain('33 %')
      expect(await page.getAttribute('#hour-0-22', 'aria-label')).toBe('Mo 22:00, teilweise')
      // Here a day is a column.
      await page.focus('#hour-0-22')
      await page.keyboard.press('ArrowRight')
      expect(await page.evaluate('document.activeElement.id')).toBe('hour-1-22')
      await page.keyboard.press('Space')
      await page.waitForSelector('h1:has-text("39 Stunden")')
      await page.click('text=Änderungen verwerfen')
      await page.waitForSelector('.answer', { state: 'detached' })
      // What the agent refuses can be discarded too.
      await page.click('#more-rules summary')
      await page.click('#rule-programs')
      await page.keyboard.type(`obs, ${'x'.repeat(101)}`)
      await page.waitForSelector('text=/rules.programs.1: .*100/')
      expect(await page.inputValue('#rule-programs')).toHaveLength(106)
      await Promise.all([page.waitForResponse('**/v1/rules'), page.click('text=Speichern')])
      await page.click('text=Änderungen verwerfen')
      await page.waitForSelector('.answer', { state: 'detached' })
      expect(await page.inputValue('#rule-programs')).toBe('')
      expect(await findAccessibilityViolations(page)).toEqual([])
      await saveScreenshot(page, 'rules-german-small')
    })

    it('GOV-4 explains why the agent is not computing and when it will start, and offers to work now', async () => {
      await grantTestConsent(volunteer, volunteer)
      const begin = new Date(Date.now() + 3 * HOUR).getHours()
      await volunteer.client.setRules({ text: `daily: ${begin}:00-${(begin + 2) % 24}:00` })
      const page = await openDashboardPage(volunteer, browser, 'why')
      const complaints = collectPageErrors(page)
      await page.waitForSelector(`text=/It is outside the hours you allow. Work resumes at .*${begin}:00/`)
      await page.waitForSelector('text=2 h 00 min of work')
      await page.click('text=Work now for 30 minutes')
      await page.waitForSelector('text=You chose “Work now”.')
      expect((await volunteer.client.state()).reasons.map(({ code }) => code)).toContain('person/run-anyway')
      await page.click('text=Keep to the rules')
      await page.waitForSelector('li:has-text("It is outside the hours you allow.") >> text=Change the rule')
      await page.click('text=Change the rule')
      await page.waitForSelector('h1:has-text("may work 14 hours a week")')
      expect(complaints).toEqual([])
    })

    it.each([
      ['en', undefined],
      ['de', { locale: 'de-DE', colorScheme: 'dark', viewport: { width: 390, height: 800 } }],
    ])(
      'GOV-4 shows each reason for not computing with its measured value, and a history of the last 24 hours (%s)',
      async (language, pageOptions) => {
        const now = Date.now()
        const reason = {
          source: 'rules',
          since: now - 72 * MINUTE,
          until: now + 8 * MINUTE,
          action: 'freeze',
        }
        const reasons = [
          { ...reason, code: 'rules/user-active', measured: 2, threshold: 10 },
          { ...reason, code: 'rules/processor-busy', measured: 34, threshold: 20 },
          { ...reason, code: 'rules/program', measured: 'steam', threshold: null },
          { ...reason, code: 'rules/battery-low', measured: 21, threshold: 30 },
        ]
        const quarters = Array.from({ length: 80 }, (_, index) => {
          const at = Math.ceil(now / HOUR) * HOUR - 22 * HOUR + index * 15 * MINUTE
          const none = { at, worked: 0, paused: 0, waited: 0, reasons: {} }
          if (index < 32) return { ...none, worked: 15 * MINUTE }
          if (index < 36) return { ...none, paused: 15 * MINUTE }
          const code = index < 60 ? 'rules/hours' : index < 62 ? 'rules/processor-busy' : 'rules/user-active'
          return { ...none, waited: 15 * MINUTE, reasons: { [code]: 15 * MINUTE } }
        })
        const evening = now + 3 * HOUR
        const stretches = [
          { from: now, to: evening, reasons: ['rules/user-active'] },
          { from: evening, to: evening + 9 * HOUR, reasons: [] },
          { from: evening + 9 * HOUR, to: now + 24 * HOUR, reasons: ['rules/hours'] },
        ]
        const page = await openDashboardPage(volunteer, browser, 'settings', pageOptions)
        await answer(page, 'state', (real) => ({
          ...real,
          state: 'waiting',
          next: now + 8 * MINUTE,
          reasons,
        }))
        await answer(page, 'forecast', () => ({ basis: 'last-week', stretches }))
        await answer(page, 'activity', () => ({ quarters }))
        const [why, sums] =
          language === 'en'
            ? [
                [
                  'Work resumes when you have been away for 10 minutes.',
                  'They took 34 %',
                  'It is “steam”',
                  '9 h 00 min of work',
                ],
                [
                  'Worked8 h 00 min',
                  'Outside your hours: 6 h 00 min',
                  'You were using it: 4 h 30 min',
                  'Paused by you1 h 00 min',
                ],
              ]
            : [
                [
                  'Es geht weiter, wenn Sie 10 Minuten weg waren.',
                  'Sie nahmen 34 %',
                  'Es ist „steam“',
                  '9 h 00 min Arbeit',
                ],
                [
                  'Gearbeitet8 h 00 min',
                  'Außerhalb Ihrer Zeiten: 6 h 00 min',
                  'Sie haben ihn benutzt: 4 h 30 min',
                ],
              ]
        for (const [screen, texts] of [
          ['why', why],
          ['impact', sums],
        ] as const) {
          await page.evaluate(`location.hash = '${screen}'`)
          for (const one of texts) await expect.poll(() => page.textContent('main')).toContain(one)
          await page.waitForSelector('details[open] .tape')
          expect(await findAccessibilityViolations(page)).toEqual([])
          await saveScreenshot(page, `${screen}-${language}`)
        }
      },
    )
  },
)
