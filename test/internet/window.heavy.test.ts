import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import type { Page } from 'playwright-core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { isChromiumInstalled } from '../e2e/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage, saveScreenshot } from '../e2e/browser/window.ts'
import type { RunningAgent } from '../e2e/mesh.ts'
import { compileModules } from '../e2e/modules.ts'
import { measureTaskRoundTrip, SimulatedInternetAgents } from './agents.ts'
import { openChromiumOn } from './browser.ts'
import { type NatType, SimulatedInternet } from './internet.ts'

const PURPOSE = 'Counting corals'

function createInternet(routers: NatType): SimulatedInternetAgents {
  const at = new SimulatedInternetAgents({ hosts: 2, routers })
  onTestFinished(() => at.remove())
  return at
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
    it('NET-9 a researcher enters a relay, and invites a volunteer in another home', async () => {
      const at = createInternet('port-preserving')
      const relay = await at.relay()
      const other = await at.start('public2', ['--listen', '/ip4/0.0.0.0/tcp/4001'])
      for (const home of ['home1', 'home2']) {
        const [program = '', ...args] = at.net.on(home)
        execFileSync(program, [...args, ...'ip -6 addr flush dev eth0 scope global'.split(' ')])
      }
      const [researcher, page] = await openHome(at, 'home1', 'invite')
      await createInvitation(page)
      await page.getByText('Only computers in this network can use this code.').waitFor()
      await saveScreenshot(page, 'relay-missing')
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
      const modules = await compileModules(['echo'])
      onTestFinished(() => modules.remove())
      await measureTaskRoundTrip(researcher, readFileSync(modules.path('echo')), PURPOSE, 120)
      await volunteerPage.click('nav >> text=Network')
      await volunteerPage.locator('li', { hasText: /Reef Atlas.*Both routers.*Direct/ }).waitFor()
      expect(await findProblemsInAllLooks(volunteerPage, 'relay-paths')).toEqual([])
    })
  },
)
