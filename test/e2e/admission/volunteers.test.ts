import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Agent } from '@askee/agent'
import { createControlClient } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  collectPageErrors,
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { startAgentWithPretendCrowd } from '../../fixtures/pretend-crowd.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-crowd-'))
const askee = async (...args: string[]) =>
  (await runAskeeInReusedProcess([...args, '--data', directory])).stdout
let agent: Agent
let campaign: string
let nodes: readonly string[]

describe('a researcher with 2,000 volunteers', () => {
  beforeAll(async () => {
    ;({ agent, campaign, nodes } = await startAgentWithPretendCrowd(directory, 2000))
  })
  afterAll(async () => {
    await agent?.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  it('NET-7 askee volunteers prints the totals and one page, and finds a volunteer by a part of its id', async () => {
    const text = await askee('volunteers')
    expect(text).toMatch(/^2000 volunteers, 3000 of \d+ CPUs busy, [\d.]+ hours given$/m)
    expect(text).toMatch(/^ +190 {2}offline /m)
    expect(text).toMatch(/^ +40 {2}consent-ending /m)
    expect(text.match(/^12D3KooW/gm)).toHaveLength(20)
    expect(text).toContain('1 to 20 of 2000; for the next page, add --offset 20')
    const found = JSON.parse(await askee('volunteers', `${nodes[199]?.slice(-8)}`, '--json'))
    expect(found).toMatchObject({ matches: 1, volunteers: [{ node: nodes[199], state: 'excluded' }] })
  })

  it('NET-7 askee trust and askee status summarize, and their JSON is complete', async () => {
    const trust = await askee('trust', 'list')
    expect(trust).toMatch(/^2000 computers: \d+ trusted, \d+ monitored, 10 quarantined, 0 isolated$/m)
    expect(trust.match(/^12D3KooW\w+ +quarantined/gm)).toHaveLength(10)
    expect(trust).toContain('and 1950 more: askee trust list')
    expect((await askee('trust', 'list', '--all')).match(/^12D3KooW/gm)).toHaveLength(2000)
    expect(JSON.parse(await askee('trust', 'list', '--json'))).toHaveLength(2000)
    expect(await askee('status')).toMatch(/^peers +1800 of at most \d+$/m)
    expect(JSON.parse(await askee('status', '--json')).peers).toHaveLength(1800)
  })

  it.skipIf(!isChromiumInstalled)(
    'NET-7 DSH-1 the window pages, filters and searches them in small responses (needs Chromium at /usr/bin/chromium)',
    async () => {
      const browser = await openChromium()
      try {
        const client = createControlClient(agent.socket)
        const page = await openDashboardPage({ client }, browser, 'volunteers')
        const errors = collectPageErrors(page)
        const sizes: number[] = []
        page.on('response', (response) => sizes.push(Number(response.headers()['content-length'] ?? 0)))
        expect(await page.textContent('main h1')).toBe('2,000 computers have offered to help you.')
        expect(await page.locator('.crowd tbody tr').count()).toBe(25)
        expect(await findAccessibilityViolations(page)).toEqual([])
        await saveScreenshot(page, 'volunteers-crowd')
        await page.click('text=Next')
        await page.waitForSelector('text=26 to 50 of 2,000')
        await page.selectOption('#state', { label: 'Offline' })
        await page.waitForSelector('text=1 to 25 of 190')
        await page.fill('.search input', `${nodes[9]?.slice(-8)}`)
        await page.waitForSelector('.pager', { state: 'detached' })
        await page.click(`a[href="#volunteer/${nodes[9]}"]`)
        await page.waitForSelector('[data-screen=volunteer] h1')
        await page.evaluate("location.hash = 'network'")
        await page.click('summary:has-text("Who computed for you")')
        await page.waitForSelector('text=and 1,950 more')
        await page.click('summary:has-text("Ids and addresses")')
        await page.waitForSelector('details[open] >> text=and 1,750 more')
        await saveScreenshot(page, 'network-crowd')
        await page.evaluate(`location.hash = 'campaign/${campaign}'`)
        await page.waitForSelector('.squares-key >> text=One square is 10 tasks.')
        expect(Math.max(...sizes)).toBeGreaterThan(1000)
        expect(Math.max(...sizes)).toBeLessThan(30_000)
        expect(errors).toEqual([])
        const german = { locale: 'de', colorScheme: 'dark', viewport: { width: 360, height: 720 } }
        const phone = await openDashboardPage({ client }, browser, 'volunteers', german)
        expect(await phone.textContent('main h1')).toBe('2.000 Computer haben Ihnen Hilfe angeboten.')
        expect(await findAccessibilityViolations(phone)).toEqual([])
        await saveScreenshot(phone, 'volunteers-phone')
      } finally {
        await browser.close()
      }
    },
  )
})
