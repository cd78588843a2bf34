import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { shellQuote } from '@askee/core'
import type { Page } from 'playwright-core'
import { expect, it, onTestFinished } from 'vitest'
import { CHROMIUM, findAccessibilityViolations, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, saveScreenshot } from '../../fixtures/browser/window.ts'
import { desktopTestSkipReason } from '../../fixtures/desktop/electron.ts'
import { buildDebianPackages } from '../../fixtures/desktop/packages.ts'
import { waitForCondition } from '../../fixtures/mesh.ts'
import { AppFriend } from './app-friend.ts'
import { GUIDE, installRelease, UNEXPECTED_PROBLEM } from './guide.ts'
import { DOMAIN, LOGIN, ProjectMachines } from './machines.ts'

const TASKS = 24
/** There are 17,984 primes below 200,000. */
const [LIMIT, PRIMES] = [200_000, '17984\n']
const CERTIFICATE_SECONDS = 86_400
const LIMIT_SECONDS = 180
const skipReason = ProjectMachines.skipReason() ?? desktopTestSkipReason()

/** Opens a page in a new browser in a machine's home. The browser does not know the test's certificate authority. */
async function browse(
  at: ProjectMachines,
  machine: 'laptop' | 'volunteer' | 'desktop',
  url: string,
): Promise<Page> {
  const command = [...at.on(machine), CHROMIUM, '--no-proxy-server', '--ignore-certificate-errors']
  const script = `#!/bin/sh\nexec ${command.map(shellQuote).join(' ')} "$@"\n`
  const browser = await openChromium(undefined, at.write(`${machine}/chromium`, script, 0o755))
  onTestFinished(() => browser.close())
  const page = await browser.newPage({ locale: 'en', permissions: ['clipboard-read', 'clipboard-write'] })
  page.setDefaultTimeout(LIMIT_SECONDS * 1000)
  await page.goto(url)
  return page
}

function press(page: Page, name: string): Promise<void> {
  const options = { name, exact: true }
  return page.getByRole('button', options).or(page.getByRole('link', options)).first().click()
}

it.skipIf(skipReason !== undefined)(
  `DIS-6 the guide leads from a server to two friends who appear before any job, and compute${skipReason ? ` (${skipReason})` : ''}`,
  async () => {
    const at = new ProjectMachines()
    onTestFinished(() => at.remove())
    await at.boot(CERTIFICATE_SECONDS)
    expect(GUIDE.steps).toBe(6)

    // Steps 1 and 2.
    await installRelease(at, buildDebianPackages)
    expect(await at.onServer(GUIDE.serve)).not.toMatch(UNEXPECTED_PROBLEM)
    const server = createControlClient(at.path('lab/.local/share/askee/control.sock'))

    // Steps 3 to 5.
    const login = await at.start('laptop', `${GUIDE.ui} --json`).prints(/http:[^"]+(?=")/)
    const researcher = await browse(at, 'laptop', login)
    await press(researcher, 'Invite volunteers')
    await researcher.fill('#purpose', 'counting primes')
    await researcher.fill('#name', 'Prime survey')
    await press(researcher, 'Make the invitation')
    await researcher.locator('.page-preview', { hasText: 'Prime survey' }).waitFor()
    await press(researcher, 'Copy link')
    await researcher.getByRole('button', { name: 'Copied' }).waitFor()
    const link = await researcher.evaluate<string>('navigator.clipboard.readText()')
    expect(link).toMatch(new RegExp(`^https://${DOMAIN}/[0-9a-f]{8}/$`))
    await researcher.getByText('Nobody has offered to help yet.').waitFor()

    // The first friend needs the link and two more clicks.
    const tab = await browse(at, 'volunteer', link)
    await press(tab, 'Help in this tab')
    await press(tab, 'Agree and start')
    await researcher.getByText('1 computer has offered to help you.').waitFor()

    // The second needs the link, two downloads, the page's command, the link to the app, and Agree.
    const friend = new AppFriend(at)
    onTestFinished(() => friend.remove())
    await friend.boot()
    const page = await browse(at, 'desktop', link)
    const offer = page.locator('.offer').first()
    await offer.waitFor()
    const buttons = await offer.getByRole('link').all()
    expect(buttons).toHaveLength(2)
    for (const button of buttons) {
      const [download] = await Promise.all([page.waitForEvent('download'), button.click()])
      await download.saveAs(friend.path(download.suggestedFilename()))
    }
    const command = await offer.locator('code').innerText()
    friend.machine.run('sh', '-c', `cd ${friend.path('')} && yes | ${command} >&2`)
    const app = await friend.open(
      String(await page.getByRole('link', { name: 'Open in Askee' }).getAttribute('href')),
    )
    await page.context().browser()?.close()
    await waitForCondition(
      'the terms',
      async () => (await app.text()).includes('counting primes'),
      LIMIT_SECONDS,
    )
    expect(await friend.client.consents()).toEqual([])
    // The button ignores clicks for the first second.
    await waitForCondition('the consent', async () => {
      await app.press('Agree')
      return (await friend.client.consents()).length === 1
    })

    await researcher.getByText('2 computers have offered to help you.').waitFor()
    expect(await at.run('laptop', `askee volunteers --host ${LOGIN}`)).toMatch(
      /^2 volunteers.*\n +2 +no-task/m,
    )
    expect(await server.campaigns()).toEqual([])
    expect(await findProblemsInAllLooks(researcher, 'friends-invite')).toEqual([])

    // The app would otherwise wait until its owner has been away for ten minutes.
    await waitForCondition('the offer to work', () => app.press('Work now for 30 minutes'), 30)
    // Step 6. With the default replication, no task is decided without both friends.
    const source = join(import.meta.dirname, 'primes.c')
    execFileSync('clang', ['--target=wasm32-wasi', '-O2', source, '-o', at.path('laptop/primes.wasm')])
    for (let i = 0; i < TASKS; i++) at.write(`laptop/inputs/${i}`, `${LIMIT} task ${i}\n`)
    await at.run('laptop', GUIDE.run.replace(' --f 0', ''))
    const results = readdirSync(at.path('laptop/results')).filter((name) => name.endsWith('.out'))
    expect(results.map((name) => readFileSync(at.path(`laptop/results/${name}`), 'utf8'))).toEqual(
      Array(TASKS).fill(PRIMES),
    )
    const [job] = await server.campaigns()
    const { credit } = await server.campaign(job?.id ?? '')
    const { volunteers } = await server.volunteers()
    expect(Object.keys(credit).sort()).toEqual(volunteers.map(({ node }) => node).sort())
    expect(volunteers.map(({ node }) => node)).toContain((await friend.client.status()).node)
    await saveScreenshot(tab, 'friends-tab')
    expect(await findAccessibilityViolations(tab)).toEqual([])
  },
  900_000,
)
