import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { BrowserContext } from 'playwright-core'
// The current Playwright keeps hidden Chromium tabs visible, and sends a command that Firefox ESR does not know.
import { chromium, firefox } from 'playwright-for-firefox'
import { onTestFinished } from 'vitest'
import { DOMAIN } from '../../../packages/server/test/support.ts'
import { CHROMIUM, QUIET_CHROMIUM_FLAGS } from '../../fixtures/browser/chromium.ts'

export const BROWSERS = ['Chromium', 'Firefox'] as const
export type BrowserName = (typeof BROWSERS)[number]

/** Starts a browser with a new profile for the current test. It finds `DOMAIN` on this machine, and accepts its certificate. */
export async function launchBrowser(name: BrowserName): Promise<BrowserContext> {
  const profile = mkdtempSync(join(tmpdir(), 'askee-browser-'))
  onTestFinished(() => rmSync(profile, { recursive: true, force: true, maxRetries: 10 }))
  const context = await (name === 'Chromium' ? launchChromium : launchFirefox)(profile)
  context.setDefaultTimeout(120_000)
  context.on('console', (message) => console.log(`${name}: ${message.text()}`))
  context.on('weberror', (error) => console.log(`${name}: ${error.error().stack}`))
  return context
}

/** Playwright's own launcher would make every tab visible, and turn off the throttling of hidden ones. */
async function launchChromium(profile: string): Promise<BrowserContext> {
  const flags = [
    '--headless',
    '--remote-debugging-port=0',
    `--user-data-dir=${profile}`,
    '--no-proxy-server',
    '--disable-dev-shm-usage',
  ]
  const site = [`--host-resolver-rules=MAP ${DOMAIN} 127.0.0.1`, '--ignore-certificate-errors']
  const child = spawn(CHROMIUM, [...QUIET_CHROMIUM_FLAGS, ...flags, ...site, 'about:blank'])
  onTestFinished(async () => void (child.kill() && (await once(child, 'exit'))))
  const endpoint = await new Promise<string>((resolve, reject) => {
    child.once('exit', () => reject(new Error('Chromium did not start')))
    createInterface({ input: child.stderr }).on('line', (line) => {
      if (line.startsWith('DevTools listening')) resolve(line.slice(line.indexOf('ws:')))
    })
  })
  return (
    await chromium.connectOverCDP(endpoint, { noDefaults: true })
  ).contexts()[0] as unknown as BrowserContext
}

async function launchFirefox(profile: string): Promise<BrowserContext> {
  const context = await firefox.launchPersistentContext(profile, {
    channel: 'moz-firefox',
    executablePath: '/usr/bin/firefox-esr',
    ignoreHTTPSErrors: true,
    firefoxUserPrefs: {
      'network.dns.localDomains': DOMAIN,
      'network.proxy.type': 0,
      'browser.link.open_newwindow': 3,
    },
  })
  onTestFinished(() => context.close())
  return context as unknown as BrowserContext
}
