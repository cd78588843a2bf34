import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import type { InProcessAgent } from '../mesh.ts'
import { collectPageErrors, findAccessibilityViolations } from './chromium.ts'

/** Directory for screenshots, if set. */
export const SCREENSHOT_DIRECTORY = process.env.ASKEE_PICTURES

/** All screens of the dashboard. */
export const DASHBOARD_SCREENS = [
  'now',
  'why',
  'rules',
  'join',
  'pair',
  'consents',
  'impact',
  'new-job',
  'campaigns',
  'volunteers',
  'invite',
  'project',
  'simulation',
  'network',
  'audit',
  'diagnostics',
  'settings',
]

const DEFAULT_PAGE_OPTIONS = { viewport: { width: 1100, height: 720 }, locale: 'en' }
/** A static URL that unused browser windows show until they are reused. */
const NOTHING = '/icon.svg'
const reusablePages = new WeakSet<Page>()
const pagesOf = (browser: Browser): Page[] => browser.contexts().flatMap((context) => context.pages())

/** Opens an agent's dashboard, logged in, at the given screen. */
export async function openDashboardPage(
  agent: Pick<InProcessAgent, 'client'>,
  browser: Browser,
  to = 'now',
  pageOptions?: object,
): Promise<Page> {
  const left = pagesOf(browser).find((page) => reusablePages.has(page) && page.url().endsWith(NOTHING))
  const page =
    (pageOptions === undefined && left) ||
    (await browser.newPage({ ...DEFAULT_PAGE_OPTIONS, ...pageOptions }))
  if (pageOptions === undefined) reusablePages.add(page)
  // On a busy machine, reconnecting to a restarted agent has taken 29 seconds.
  page.setDefaultTimeout(60_000)
  const { url } = await agent.client.openWindow()
  await page.goto(`${url}&to=${encodeURIComponent(to)}`)
  await page.waitForSelector('main h1')
  return page
}

/**
 * Closes a test's browser windows, except those with default settings. These are kept for reuse, because opening a new window
 * costs a second of CPU time.
 */
export async function releaseBrowserWindows(browser: Browser): Promise<void> {
  for (const page of pagesOf(browser)) {
    // The page fetches on its own, so a route handler may still be running. Its error would be an unhandled rejection.
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    if (!reusablePages.has(page)) {
      await page.context().close()
      continue
    }
    await page.setViewportSize(DEFAULT_PAGE_OPTIONS.viewport)
    await page.goto(new URL(NOTHING, page.url()).href)
  }
}

export async function saveScreenshot(page: Page, name: string): Promise<void> {
  if (SCREENSHOT_DIRECTORY === undefined) return
  // The menu is pinned to the visible part of the page.
  await page.evaluate('scrollTo(0, 0)')
  await page.screenshot({ path: join(SCREENSHOT_DIRECTORY, `${name}.png`), fullPage: true })
}

/**
 * Checks the current screen at desktop and phone size, light and dark, and saves a screenshot of each.
 * @returns accessibility violations, and sizes at which the page scrolls sideways
 */
export async function findProblemsInAllLooks(page: Page, name: string): Promise<string[]> {
  const found: string[] = []
  const sizes = { phone: { width: 390, height: 800 }, desktop: DEFAULT_PAGE_OPTIONS.viewport }
  for (const [size, viewport] of Object.entries(sizes)) {
    await page.setViewportSize(viewport)
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme })
      await saveScreenshot(page, `${name}-${size}-${colorScheme}`)
      // Each size and each color scheme is checked once.
      if ((size === 'phone') === (colorScheme === 'dark'))
        found.push(...(await findAccessibilityViolations(page)))
    }
    if (await scrollsSideways(page)) found.push(`too wide on a ${size}`)
  }
  return found
}

export function scrollsSideways(page: Page): Promise<boolean> {
  return page.evaluate('document.documentElement.scrollWidth > innerWidth')
}

/** Visits every screen. @returns accessibility violations and page errors */
export async function findProblemsOnAllScreens(page: Page, screenshotSuffix = ''): Promise<string[]> {
  const found = collectPageErrors(page)
  for (const screen of DASHBOARD_SCREENS) {
    await page.evaluate(`location.hash = '${screen}'`)
    await page.waitForSelector(`.screen[data-screen="${screen}"] h1`)
    found.push(...(await findAccessibilityViolations(page)).map((one) => `${screen}: ${one}`))
    await saveScreenshot(page, `${screen}${screenshotSuffix}`)
  }
  return found
}
