import { existsSync } from 'node:fs'
import axe from 'axe-core'
import { type Browser, chromium, type Page } from 'playwright-core'

export const CHROMIUM = '/usr/bin/chromium'
export const isChromiumInstalled = existsSync(CHROMIUM)

/** Chromium features to disable. They load the address bar's pop-ups in each new window, which costs a second of CPU time. */
const ADDRESS_BAR = ['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup', 'WebUIOmniboxFullPopup']
/**
 * The features that Playwright disables. They are repeated because Chromium reads only the last `--disable-features`.
 */
const OF_PLAYWRIGHT = [
  'AimEnabled',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable',
  'HttpsUpgrades',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PaintHolding',
  'PreconnectToSearch',
  'SuppressFullscreenFromUnfocusedView',
  'ThirdPartyStoragePartitioning',
]

/** Command-line flags that stop Chromium from loading anything but the requested page. */
export const QUIET_CHROMIUM_FLAGS = [
  `--disable-features=${[...ADDRESS_BAR, ...OF_PLAYWRIGHT]}`,
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

/**
 * Launches Chromium.
 *
 * @param film video file for the fake camera; without it there is no camera
 *
 * @param program the browser executable
 */
export function openChromium(film?: string, program = CHROMIUM): Promise<Browser> {
  const camera =
    film === undefined
      ? []
      : [
          '--use-fake-device-for-media-stream',
          '--use-fake-ui-for-media-stream',
          `--use-file-for-fake-video-capture=${film}`,
        ]
  return chromium.launch({ executablePath: program, args: [...QUIET_CHROMIUM_FLAGS, ...camera] })
}

/** Collects the page's errors and content security policy violations. */
export function collectPageErrors(page: Page): string[] {
  const complaints: string[] = []
  page.on('pageerror', (error) => complaints.push(error.stack ?? error.message))
  page.on('console', (message) => {
    // Ignore network errors, which come from agents that a test stopped on purpose.
    if (message.type() === 'error' && !message.text().includes('ERR_')) complaints.push(message.text())
  })
  return complaints
}

interface Axe {
  run(
    options: object,
  ): Promise<{ violations: { id: string; nodes: { html: string; failureSummary?: string }[] }[] }>
}

/** Returns the accessibility violations that axe-core finds on the page. */
export async function findAccessibilityViolations(page: Page): Promise<string[]> {
  if (!(await page.evaluate(() => 'axe' in globalThis))) {
    // Inject through the debugger, because the content security policy blocks other scripts.
    const session = await page.context().newCDPSession(page)
    await session.send('Runtime.evaluate', { expression: axe.source })
    await session.detach()
  }
  const { violations } = await page.evaluate(() =>
    (globalThis as unknown as { axe: Axe }).axe.run({ resultTypes: ['violations'] }),
  )
  return violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary ?? ''}`),
  )
}
