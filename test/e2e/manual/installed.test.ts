import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks } from '../../fixtures/browser/window.ts'
import { installPackage } from '../../fixtures/package.ts'

/** Each search, with the page and the heading of its first result. */
const SEARCHES = [
  ['only at night', 'volunteers/rules', /only at night/],
  ['job stuck', 'researchers/queue', /stuck/],
] as const

let prefix: string
const askee = (...args: string[]): string =>
  execFileSync(join(prefix, 'bin/askee'), args, { cwd: prefix, encoding: 'utf8' })

/** Starts an agent that can reach no other computer, and returns the address of its window. */
async function startAgent(): Promise<string> {
  const data = mkdtempSync(join(tmpdir(), 'askee-manual-'))
  const args = ['agent', '--data', data, '--no-mdns', '--listen', '/ip4/127.0.0.1/tcp/0', '--json']
  const agent = spawn(join(prefix, 'bin/askee'), args, { cwd: prefix, stdio: ['ignore', 'pipe', 'ignore'] })
  const closed = once(agent, 'close')
  onTestFinished(async () => {
    agent.kill()
    await closed
    rmSync(data, { recursive: true })
  })
  await Promise.race([once(agent.stdout, 'data'), closed])
  return JSON.parse(askee('ui', '--data', data, '--json')).url
}

describe.skipIf(process.platform === 'win32')('the manual of the installed package', () => {
  beforeAll(() => {
    prefix = installPackage()
  })

  it("OPS-8 lacks the contributors' pages", () => {
    const has = (path: string): boolean => existsSync(join(prefix, 'lib/node_modules/askee/lib/docs', path))
    expect([has('README.md'), has('internals')]).toEqual([true, false])
  })

  it.each(['README.md', 'CHANGELOG.md', 'SECURITY.md'])('OPS-8 has all links and pictures of %s', (page) => {
    const folder = join(prefix, 'lib/node_modules/askee')
    const prose = readFileSync(join(folder, page), 'utf8').replace(/```[\s\S]*?```|`[^`\n]*`/g, '')
    const paths = [...prose.matchAll(/(?:\]\(|(?:src|href)=")(?![a-z]+:)([^)"#\s]+)/g)].map(
      ([, path = '']) => path,
    )
    expect(paths.length).toBeGreaterThan(5)
    expect(paths.filter((path) => !existsSync(join(folder, path)))).toEqual([])
  })

  it('OPS-8 askee help shows the changelog and the security policy', () => {
    expect(askee('help', 'changelog')).toMatch(/^Changelog.*Update relays and servers first/s)
    expect(askee('help', 'security')).toMatch(/^Security.*If you find a vulnerability/s)
  })

  it.each(SEARCHES)('OPS-8 askee help finds "%s", and shows that section', (words, topic, heading) => {
    const [, target = ''] = /^ +askee help (\S+#\S+)$/m.exec(askee('help', ...words.split(' '))) ?? []
    expect(target.split('#')[0]).toBe(topic)
    expect(askee('help', target).split('\n')[0]).toMatch(heading)
  })

  it.skipIf(!isChromiumInstalled)('OPS-8 opens from the window offline, and finds sections', async () => {
    const url = await startAgent()
    const browser = await openChromium()
    onTestFinished(() => browser.close())
    const page = await browser.newPage({ locale: 'en' })
    page.setDefaultTimeout(60_000)
    const problems = collectPageErrors(page)
    await page.route(
      ({ origin }) => origin !== new URL(url).origin,
      (route) => {
        problems.push(`requested ${route.request().url()}`)
        return route.abort()
      },
    )
    await page.goto(url)
    await page.click('nav a:text-is("Help")')
    await page.click('.manual a[href="#help/volunteers/volunteers"]')
    const picture = page.locator('.manual img').first()
    await expect.poll(() => picture.evaluate((image) => image.naturalWidth)).toBeGreaterThan(0)
    problems.push(...(await findProblemsInAllLooks(page, 'help-page')))

    for (const [words, topic, heading] of SEARCHES) {
      await page.fill('[role=search] input', words)
      await page.keyboard.press('Enter')
      await page.waitForSelector('.manual-results')
      problems.push(...(await findProblemsInAllLooks(page, 'help-results')))
      await page.click('.manual-results a')
      expect(await page.textContent('.manual :focus')).toMatch(heading)
      expect(page.url()).toContain(`#help/${topic}#`)
    }
    expect(problems).toEqual([])
  })
})
