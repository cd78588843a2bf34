import { readFileSync } from 'node:fs'
import type { Page } from 'playwright-core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { isChromiumInstalled } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { measureTaskRoundTrip, type SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { openChromiumOn } from '../../fixtures/internet/browser.ts'
import { createIPv4Internet } from '../../fixtures/internet/homes.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { findKubo, startKubo } from '../../fixtures/internet/kubo.ts'
import type { RunningAgent } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

const PURPOSE = 'Counting corals'

async function compileEcho(): Promise<string> {
  const modules = await compileModules(['echo'])
  onTestFinished(() => modules.remove())
  return modules.path('echo')
}

/** Starts an agent that knows no peer, and opens its window in the same home. */
async function openHome(
  at: SimulatedInternetAgents,
  host: string,
  screen: string,
): Promise<[RunningAgent, Page]> {
  const agent = await at.start(host, ['--unattended'])
  const browser = await openChromiumOn(at, host)
  onTestFinished(() => browser.close())
  const permissions = ['clipboard-read', 'clipboard-write']
  return [agent, await openDashboardPage(agent, browser, screen, { permissions })]
}

async function createInvitation(page: Page): Promise<void> {
  await page.fill('#purpose', PURPOSE)
  await page.fill('#name', 'Reef Atlas')
  await page.getByLabel(/scientific/i).check()
  await page.click('text=Make the invitation')
}

async function enterRelay(page: Page, relay: string, stun: string, result: string): Promise<void> {
  await page.getByLabel('Address of the relay').fill(relay)
  await page.getByLabel('STUN server').fill(stun)
  await page.click('text=Test and keep')
  await page.getByText(result).waitFor()
}

/** Copies the link in the researcher's window, and opens it in the volunteer's. */
async function handOver(researcher: Page, volunteer: Page): Promise<void> {
  await researcher.click('main >> text=Invite volunteers')
  await researcher.getByText('Anyone who has this code can use it').waitFor()
  await researcher.click('text=Copy link')
  await researcher.getByText(/copied/i).waitFor()
  await volunteer.fill('#link', await researcher.evaluate<string>('navigator.clipboard.readText()'))
  await volunteer.press('#link', 'Enter')
}

describe.skipIf(SimulatedInternet.skipReason() !== undefined || !isChromiumInstalled)(
  'the window in two homes',
  () => {
    it('NET-9 a researcher enters a relay, and invites a volunteer in another home', async (test) => {
      const at = createIPv4Internet(test, { hosts: 2 })
      const relay = await at.relay()
      const other = await at.start('public2', ['--listen', '/ip4/0.0.0.0/tcp/4001'])
      const [researcher, page] = await openHome(at, 'home1', 'invite')
      await createInvitation(page)
      await page.getByText('Only computers in this network can use this code.').waitFor()
      await saveScreenshot(page, 'relay-missing')
      await page.check('#elsewhere')
      await page.click('text=Add a relay')
      await page.waitForSelector('#relay:focus')

      const address = `/ip4/20.0.0.1/tcp/4001/p2p/${relay.node}`
      await enterRelay(page, 'our relay', '', 'Use an address like')
      await enterRelay(page, address.replace('4001', '4002'), '', 'listens on this port')
      await enterRelay(page, address, 'no port', 'Write the STUN server with its port')
      await enterRelay(page, `/ip4/20.0.0.2/tcp/4001/p2p/${other.node}`, '', 'is not a relay')
      expect(await researcher.client.relaySettings()).toEqual({ relay: null, stun: null })
      await enterRelay(page, address, '', 'The relay works, and is saved. Invite')
      expect(await findProblemsInAllLooks(page, 'relay-settings')).toEqual([])

      const [, volunteerPage] = await openHome(at, 'home2', 'join')
      await handOver(page, volunteerPage)
      await volunteerPage.getByText('set up through 20.0.0.1.').waitFor()
      await saveScreenshot(volunteerPage, 'relay-terms')
      await volunteerPage.click('button:text-is("Agree")')
      await measureTaskRoundTrip(researcher, readFileSync(await compileEcho()), PURPOSE, 120)
      await volunteerPage.click('nav >> text=Diagnostics')
      await volunteerPage.click('nav >> text=Network')
      await volunteerPage.click('summary:has-text("Connections")')
      await volunteerPage.locator('li', { hasText: /Reef Atlas.*Both routers.*Direct/ }).waitFor()
      expect(await findProblemsInAllLooks(volunteerPage, 'relay-paths')).toEqual([])
    })

    it('NET-9 both windows name the remedy if Kubo yields no direct path, and it works', async (test) => {
      const command = findKubo() ?? test.skip('Kubo is not installed')
      const at = createIPv4Internet(test, { hosts: 2 })
      const kubo = await startKubo(test, at, command)
      // This agent serves only as the STUN server.
      await at.relay('public2')
      const [researcher, page] = await openHome(at, 'home1', 'invite')
      const [volunteer, volunteerPage] = await openHome(at, 'home2', 'join')
      await createInvitation(page)
      await page.check('#elsewhere')
      await page.click('text=Add a relay')
      await enterRelay(page, kubo.address, '', 'No STUN server answers: enter one')
      await saveScreenshot(page, 'relay-limited')
      await handOver(page, volunteerPage)
      await volunteerPage.click('button:text-is("Agree")')
      await volunteerPage.getByText('Ask the project for an invitation through an Askee relay.').waitFor()
      await saveScreenshot(volunteerPage, 'relay-blocked')
      expect((await volunteer.client.state()).reasons.map(({ code }) => code)).toContain('work/limited-relay')

      await page.click('text=Enter a STUN server, then send the invitation again.')
      await enterRelay(page, kubo.address, '20.0.0.2:4001', 'strict routers cannot help. Invite')
      await volunteerPage.click('nav >> text=Join')
      await handOver(page, volunteerPage)
      await volunteerPage.getByText('set up through 20.0.0.1, 20.0.0.2:4001.').waitFor()
      await volunteerPage.click('button:text-is("Agree")')
      await measureTaskRoundTrip(researcher, readFileSync(await compileEcho()), PURPOSE, 120)
      expect((await researcher.client.status()).blockedPeers).toBeUndefined()
    })
  },
)
