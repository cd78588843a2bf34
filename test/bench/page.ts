import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { benchmarkSize } from '@askee/core/testing'
import type { Page } from 'playwright-core'
import {
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../fixtures/browser/chromium.ts'
import { DASHBOARD_SCREENS, openDashboardPage } from '../fixtures/browser/window.ts'
import { AgentMeshFixture } from '../fixtures/mesh.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

/** M-16: size of the window's script, and accessibility violations on its screens. */
export async function measureDashboard(log: ProgressLogger): Promise<BenchmarkResult[]> {
  const script = readFileSync(new URL('../../apps/dashboard/build/app.js', import.meta.url))
  const size: BenchmarkResult = {
    id: 'M-16',
    what: 'script of the window, gzipped',
    value: gzipSync(script).byteLength / 1000,
    unit: 'kB',
    least: 200,
    aim: 150,
    better: 'lower',
    references: [],
    control: { what: 'not gzipped', value: script.byteLength / 1000 },
  }
  if (!isChromiumInstalled) {
    log('M-16: no Chromium at /usr/bin/chromium: accessibility was not checked')
    return [size]
  }
  log(`M-16: axe on ${DASHBOARD_SCREENS.length} screens …`)
  const mesh = new AgentMeshFixture()
  const browser = await openChromium()
  try {
    const page = await openDashboardPage(await mesh.start('agent'), browser)
    const value = await countViolations(page)
    return [
      size,
      {
        id: 'M-16',
        what: `violations that axe finds on ${DASHBOARD_SCREENS.length} screens`,
        value,
        unit: '',
        least: 0,
        aim: 0,
        better: 'lower',
        references: [],
        control: {
          what: 'links and buttons without labels',
          value: await countViolations(page, REMOVE_LABELS),
        },
      },
    ]
  } finally {
    await browser.close()
    await mesh.stop()
  }
}

const REMOVE_LABELS = `for (const one of document.querySelectorAll('main a, main button, nav a')) one.textContent = ''`

/**
 * Counts the accessibility violations that axe finds on all screens.
 * @param script runs on each screen before axe checks it
 */
async function countViolations(page: Page, script = ''): Promise<number> {
  let found = 0
  for (const screen of DASHBOARD_SCREENS.slice(0, benchmarkSize(undefined, 1))) {
    await page.evaluate(`location.hash = '${screen}'`)
    await page.waitForSelector(`.screen[data-screen="${screen}"] h1`)
    await page.evaluate(script)
    found += (await findAccessibilityViolations(page)).length
  }
  return found
}
