/** One short visit in Chromium. `npm run test:platform -- tab` has the full tests. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { expect, it, onTestFinished } from 'vitest'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import {
  EMPTY_STORAGE,
  listStorage,
  press,
  stopAndErase,
  waitForHeadline,
} from '../../platform/tab/visitor.ts'

it.skipIf(!isChromiumInstalled)(
  'CON-1 a tab stores nothing until the visitor agrees, computes the demo of the README, and erases all',
  async () => {
    const demo = spawn(process.execPath, ['scripts/try-tab.ts'], { stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(async () => void (demo.kill() && (await once(demo, 'exit'))))
    const lines = createInterface({ input: demo.stdout })[Symbol.asyncIterator]()
    const browser = await openChromium()
    onTestFinished(() => browser.close())
    const page = await browser.newPage()
    page.setDefaultTimeout(120_000)
    const errors = collectPageErrors(page)
    const files: string[] = []
    page.on('request', (request) => files.push(new URL(request.url()).pathname))
    await page.goto(String(/http\S+/.exec(`${(await lines.next()).value}`)))

    await page.getByRole('button', { name: 'Help in this tab' }).waitFor()
    expect(files.filter((path) => path.includes('/tab-'))).toEqual([])
    await press(page, 'Help in this tab')
    await page.getByText('You trust the script of this website to keep').waitFor()
    expect(await listStorage(page)).toEqual(EMPTY_STORAGE)
    await press(page, 'Agree and start')
    await waitForHeadline(page, 'This tab is computing')
    expect((await lines.next()).value).toMatch(/^Round 1: (\d+) of \1 results/)
    expect(await listStorage(page)).not.toEqual(EMPTY_STORAGE)

    await stopAndErase(page)
    expect(await listStorage(page)).toEqual(EMPTY_STORAGE)
    expect(errors).toEqual([])
  },
  300_000,
)
