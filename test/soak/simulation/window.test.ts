import { DESIGN_STEPS } from '@askee/client'
import { describe, expect, it, onTestFinished } from 'vitest'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture } from '../../fixtures/mesh.ts'

/** Logs each state of the player, because polling could miss a frame: its caption, its messages, and volunteer 9's quarantines. */
const LOG_FRAMES = `globalThis.shown = []
new MutationObserver(() => {
  const all = (selector, read) => [...document.querySelectorAll(selector)].map(read)
  const line = [
    all('.happening', (one) => one.textContent),
    all('.plane .packet', ({ dataset }) => dataset.kind + ' ' + dataset.link),
    'quarantined at: ' + all('.plane li:has([title="Volunteer 9"]) [data-zone="quarantined"]', (one) => one.textContent[0]) + '.',
  ].join(' ')
  if (line !== shown.at(-1)) shown.push(line)
}).observe(document.body, { subtree: true, childList: true, characterData: true, attributes: true })`

describe.skipIf(!isChromiumInstalled)('the simulation in the window (needs /usr/bin/chromium)', () => {
  it('SIM-4 SIM-5 plays the design, then shows a lie, its vote, its quarantine and its notice in order', async () => {
    const mesh = new AgentMeshFixture()
    const browser = await openChromium()
    onTestFinished(() => browser.close().then(() => mesh.stop()))
    const page = await openDashboardPage(await mesh.start('showing'), browser, 'simulation')
    const errors = collectPageErrors(page)
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
    let seen = 0
    /** Waits for a frame that comes after the one that the previous call found. */
    const see = async (pattern: RegExp): Promise<void> => {
      const read = async () => (await page.evaluate<string[]>('shown')).slice(seen)
      await expect
        .poll(read, { timeout: 180_000, interval: 500 })
        .toContainEqual(expect.stringMatching(pattern))
      seen += (await read()).findIndex((line) => pattern.test(line)) + 1
    }
    expect(await findProblemsInAllLooks(page, 'simulation-start')).toEqual([])
    await page.evaluate(LOG_FRAMES)
    await press('Watch the mesh')
    // The button that skips the story appears only if the mesh is ready before the story has been played.
    await page.waitForSelector('button:text-is("Your turn"), .actions, .error', { timeout: 900_000 })
    expect(await page.locator('.error').allTextContents()).toEqual([])
    await page.evaluate(
      `[...document.querySelectorAll('button')].find((one) => one.textContent === 'Your turn')?.click()`,
    )
    await page.waitForSelector('.actions')
    expect(await page.locator('.findings .small:not(:empty)').count()).toBe(DESIGN_STEPS.length)
    await expect.poll(() => page.locator('.plane .fragment').count()).toBe(5)

    // The node IDs decide how many volunteers die with the fragment, and so how many new ones replace them.
    for (const name of ['Volunteer 9', 'Volunteer 10']) {
      if ((await page.locator('#volunteer option').allTextContents()).includes(name)) continue
      await press('Add a volunteer')
      await see(new RegExp(`${name} has started`))
    }

    await page.click('.plane [title="Volunteer 9"]')
    await press('Make it lie')
    await see(/Volunteer 9 lies from now on/)
    await see(/These are their votes.*vote volunteer9 projectA.*quarantined at: \./)
    await see(/Volunteer 9 gave a wrong answer. Project A ran the task itself.*quarantined at: \./)
    await see(/Volunteer 9 is now quarantined at project A.*quarantined at: A\./)
    await see(/notice projectA projectB.*quarantined at: A\./)
    await see(/Volunteer 9 is now quarantined at project B.*quarantined at: A,B\./)
    expect(await page.locator('.ballots [data-verdict="other"] b').first().textContent()).toBe('9')

    await page.selectOption('#volunteer', { label: 'Volunteer 10' })
    for (const [action, outcome] of [
      ['Use its keyboard', /Volunteer 10 is in use/],
      ['Leave its keyboard', /Volunteer 10 is idle again/],
      ['Revoke its consent', /Volunteer 10 has revoked its consent/],
      ['Kill it', /Volunteer 10 was killed/],
      ['Add a volunteer', /Volunteer 11 has started/],
    ] as const) {
      await press(action)
      await see(outcome)
    }
    await press('Pause')
    expect(await findProblemsInAllLooks(page, 'simulation-yours')).toEqual([])

    await press('Stop')
    await press('Replay')
    await see(/7 volunteers scanned/)
    await press('Back')
    while (!(await page.textContent('.happening'))?.includes('These are their votes')) await press('Next')
    const animation = () =>
      page.evaluate('getComputedStyle(document.querySelector(".plane .packet")).animationName')
    expect(await animation()).toBe('travel')
    await page.emulateMedia({ reducedMotion: 'reduce' })
    expect(await animation()).toBe('none')
    expect(await findProblemsInAllLooks(page, 'simulation-vote')).toEqual([])
    expect(errors).toEqual([])
  })
})
