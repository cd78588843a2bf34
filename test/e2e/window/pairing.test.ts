import { afterAll, expect, it, onTestFinished } from 'vitest'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())

it.skipIf(!isChromiumInstalled)(
  'DSK-9 a typed code adds a named computer, and one click runs a job on it',
  async () => {
    const desk = await mesh.host('desk')
    const attic = await mesh.host('attic', desk.addresses)
    const browser = await openChromium()
    onTestFinished(() => browser.close())
    const [first, second] = [
      await openDashboardPage(desk, browser),
      await openDashboardPage(attic, browser, 'join'),
    ]
    const errors = [first, second].map((page) => collectPageErrors(page))

    await first.click('a:text-is("Add my other computer")')
    await first.waitForSelector('#pairing-code')
    expect(await findProblemsInAllLooks(first, 'pair-start')).toEqual([])
    await first.click('text=Show a code')
    const code = (await first.textContent('.pairing-code')) ?? ''
    await first.click('summary')
    expect(await findProblemsInAllLooks(first, 'pair-code')).toEqual([])

    await second.fill('#link', `${code.slice(0, 4)} 0000 0000`)
    await second.press('#link', 'Enter')
    await second.fill('#pairing-name', 'Attic PC')
    await second.click('text=Read the terms')
    await second.waitForSelector('text=This code is mistyped')
    await saveScreenshot(second, 'pair-mistyped')
    await second.fill('#pairing-code', code.toLowerCase())
    await second.click('text=Read the terms')
    await first.waitForSelector('text=/agree to the terms on .Attic PC/')
    await second.waitForSelector('.origin-note:has-text("the computer that showed the code")')
    await second.click('button:text-is("Agree")')
    await first.waitForSelector('h1:has-text("Attic PC")')
    expect(await findProblemsInAllLooks(first, 'pair-joined')).toEqual([])
    await saveScreenshot(second, 'pair-agreed')
    expect((await desk.client.volunteers()).volunteers).toMatchObject([{ label: 'Attic PC', own: true }])
    expect((await attic.client.participation()).name).toBeNull()

    await first.click('text=Run an example job')
    await first.waitForSelector('.task-list li:has-text("Sum") >> text=5,761,455')
    await first.click('button:text-is("0M-25M")')
    // The number of primes below 25 million.
    await first.waitForSelector('pre:text-is("1565927")')
    await saveScreenshot(first, 'pair-example')
    // Chromium logs the refusal of the mistyped code.
    expect(errors).toEqual([[], [expect.stringContaining('422')]])
  },
)
