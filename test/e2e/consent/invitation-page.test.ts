import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { extname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { readLinkFromFile } from '@askee/discovery/pictures'
import { describeInstallerName } from '@askee/server/installers'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { createPng } from '../../../packages/projects/test/pictures.ts'
import { createExecutable } from '../../../packages/server/test/installers.ts'
import { runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  collectPageErrors,
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { openDashboardPage, SCREENSHOT_DIRECTORY } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'

const SITE = 'https://lab.example/help/'
const NAME = 'Reef Atlas <img src=x onerror=alert(1)>'
const PURPOSE = 'Map coral bleaching </script><script>alert(2)</script> & <b>more</b>'
const ABOUT = 'We <b>dive</b> </script> & count.'
const INSTALLER = createExecutable({ opensInvitation: true })
const TYPES: Record<string, string> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
}
const DESKTOP = {
  viewport: { width: 1100, height: 800 },
  userAgent: 'Mozilla/5.0 (Windows NT 10.0; Win64; x64)',
}
const PHONE = {
  viewport: { width: 360, height: 740 },
  userAgent: 'Mozilla/5.0 (Linux; Android 15) Mobile',
  isMobile: true,
  colorScheme: 'dark',
} as const

const mesh = new AgentMeshFixture()
const path = (...names: string[]): string => join(mesh.directory, ...names)
const create = (...args: string[]) =>
  runAskeeInReusedProcess([
    'invite',
    'create',
    '--data',
    path('requester'),
    '--purpose',
    PURPOSE,
    '--json',
    ...args,
  ])
let volunteer: InProcessAgent
let created: { link: string; url: string; page: string; poster: string }
let notes: string

beforeAll(async () => {
  await mesh.host('requester')
  volunteer = await mesh.host('volunteer')
  writeFileSync(
    path('reef.png'),
    createPng(1000, 500, (x, y) => [0, x / 4, y / 2, 255]),
  )
  const profile = ['--about', ABOUT, '--picture', path('reef.png'), '--website', 'https://lab.example/']
  await runAskeeInReusedProcess(['project', 'set', '--data', path('requester'), ...profile])
  writeFileSync(path('Askee Setup.exe'), INSTALLER)
  writeFileSync(path('askee-1.0.0.tgz'), 'package')
  const installers = [
    '--installer',
    path('askee-1.0.0.tgz'),
    '--installer',
    path('Askee Setup.exe'),
    '--installer',
    'https://files.example/Askee.dmg',
  ]
  const { stdout, stderr } = await create(
    '--name',
    NAME,
    '--page',
    path('site'),
    '--url',
    SITE.slice(0, -1),
    ...installers,
  )
  created = JSON.parse(stdout)
  notes = stderr
})
afterAll(() => mesh.stop())

describe('askee invite create --page', () => {
  it('DIS-4 writes a QR code with an https link that askee join opens without granting consent', async () => {
    expect(created.url).toMatch(/^https:\/\/lab\.example\/help\/#askee:\/\/join\/1\/[a-z2-7]+$/)
    expect(readLinkFromFile(readFileSync(path('site', 'code.png')))).toBe(created.url)
    for (const invitation of [created.url, path('site', 'code.png'), created.page]) {
      const { code, stderr } = await runAskeeInReusedProcess([
        'join',
        invitation,
        '--data',
        path('volunteer'),
      ])
      expect([code, stderr]).toEqual([5, expect.stringContaining('Map coral bleaching')])
    }
    expect((await volunteer.client.status()).consents.live).toEqual([])
  })

  it("DIS-6 writes the project's picture at the address that the page names for link previews", () => {
    expect(readFileSync(created.page, 'utf8')).toContain(`property="og:image" content="${SITE}preview.jpg"`)
    expect(readFileSync(path('site', 'preview.jpg')).toString('hex', 0, 2)).toBe('ffd8')
  })

  it('NET-1 suggests a relay if the agent is unreachable from outside', () => {
    expect(notes).toMatch(/warning: Only this computer can reach.*askee start --relay.*--bootstrap/s)
  })

  it('DIS-4 refuses invalid options, and never overwrites an index.html that it did not write', async () => {
    mkdirSync(path('www'))
    writeFileSync(path('www', 'index.html'), 'my home page')
    for (const [text, ...args] of [
      ['needs both', '--page', path('new')],
      ['expected an address like https', '--page', path('new'), '--url', 'http://lab.example/'],
      ['is not from Askee', '--page', path('www'), '--url', SITE],
      ['expected a file', '--page', path('new'), '--url', SITE, '--installer', path('none.exe')],
    ] as [string, ...string[]][]) {
      expect(await create(...args)).toMatchObject({ code: 2, stderr: expect.stringContaining(text) })
    }
    expect(readFileSync(path('www', 'index.html'), 'utf8')).toBe('my home page')
  })
})

it('CMP-16 askee invite page writes the secret of a private invitation only into a poster that it is asked for', async () => {
  const { id, code } = await volunteer.client.createInvitation({
    purpose: 'Count',
    kinds: ['scientific-compute'],
    private: {},
  })
  const files = ['--page', path('private'), '--url', SITE, '--poster', path('poster.html')]
  const { stdout } = await runAskeeInReusedProcess([
    'invite',
    'page',
    id.slice(0, 8),
    '--data',
    path('volunteer'),
    '--json',
    ...files,
  ])
  expect(JSON.parse(stdout).url).toBe(`${SITE}#${code.toLowerCase()}`)
  expect(readFileSync(path('poster.html'), 'utf8')).toContain('It is for invited people only.')
  expect(readdirSync(path('private')).filter((name) => /^(poster\.html|code\.)/.test(name))).toEqual([])
  const html = readFileSync(path('private', 'index.html'), 'utf8')
  expect(html).toContain('askee://join/2/')
  expect(html.toUpperCase()).not.toContain(code.toUpperCase().split('/')[4])
})

describe.skipIf(!isChromiumInstalled)('the invitation page in Chromium', () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await openChromium()
  })
  afterAll(() => browser.close())

  /** Opens a URL in a browser that serves the site from the local folder, after applying `edit` to the page's HTML. */
  async function visit(url: string, device: object, edit = (html: string) => html) {
    const page = await browser.newPage({ locale: 'en', ...device })
    onTestFinished(() => page.context().close())
    const problems = collectPageErrors(page)
    page.on('dialog', (dialog) => problems.push(`dialog: ${dialog.message()}`))
    await page.route(/^http/, (route) => {
      const address = route.request().url()
      if (!address.startsWith(SITE)) {
        problems.push(`request: ${address}`)
        return route.abort()
      }
      const name = decodeURIComponent(address.slice(SITE.length)) || 'index.html'
      const body = readFileSync(path('site', name), 'utf8')
      return route.fulfill({
        contentType: TYPES[extname(name)] ?? '',
        body: name === 'index.html' ? edit(body) : body,
      })
    })
    await page.goto(url)
    return { page, problems }
  }

  async function expectAccessible(page: Page, picture: string): Promise<void> {
    if (SCREENSHOT_DIRECTORY !== undefined)
      await page.screenshot({ path: join(SCREENSHOT_DIRECTORY, `${picture}.png`), fullPage: true })
    expect(await findAccessibilityViolations(page)).toEqual([])
    expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth')).toBeLessThanOrEqual(0)
  }

  it('DIS-4 opens on a phone from a photo of the poster, and shows HTML in the requester’s text literally', async () => {
    const { page: poster, problems } = await visit(pathToFileURL(created.poster).href, {
      viewport: { width: 900, height: 1100 },
    })
    expect(await poster.textContent('h1')).toContain(NAME)
    expect(problems).toEqual([])
    await expectAccessible(poster, 'poster')
    expect(String(await poster.pdf({ format: 'Letter' })).match(/\/Type \/Page\b/g)).toHaveLength(1)
    // Tilted, out of focus, badly lit and compressed.
    await poster.evaluate(`Object.assign(document.body.style, {
      transform: 'perspective(1800px) rotateY(14deg) rotateX(9deg) rotate(-6deg) scale(0.85)',
      filter: 'blur(0.8px) contrast(0.6) brightness(0.9)', background: 'linear-gradient(120deg, #fff, #bba)' })`)
    const photo = await poster.screenshot({
      type: 'jpeg',
      quality: 45,
      path: join(SCREENSHOT_DIRECTORY ?? mesh.directory, 'photo.jpg'),
    })

    const { page, problems: more } = await visit(readLinkFromFile(photo), PHONE)
    expect(await page.textContent('h1')).toBe(`“${NAME}” asks for your idle computer.`)
    expect(await page.textContent('main')).toContain(PURPOSE)
    expect(await page.textContent('.about')).toContain(ABOUT)
    expect(await page.locator('main :is(img:not(.picture), script, b)').count()).toBe(0)
    expect(await page.evaluate("document.querySelector('.picture').naturalWidth")).toBe(800)
    expect(await page.getByText('Nobody has checked who this is').count()).toBe(1)
    const button = await page.getByRole('link', { name: 'Send the link' }).boundingBox()
    expect(Number(button?.y) + Number(button?.height)).toBeLessThan(PHONE.viewport.height)
    expect((await page.innerText('.terms')).split(/\s+/).length).toBeLessThanOrEqual(150)
    expect(await page.textContent('main')).toContain('Continue on your computer')
    await expectAccessible(page, 'page-phone')
    expect(more).toEqual([])
  })

  it("DIS-4 offers the installer for the visitor's system, but only for a valid invitation", async () => {
    let link = created.link
    const { page, problems } = await visit(created.url, DESKTOP, (html) => html.replace(created.link, link))
    const hrefOf = (name: string) => page.getByRole('link', { name }).getAttribute('href')
    expect(await hrefOf('Download for Windows')).toBe('installers/Askee%20Setup.exe')
    expect(readFileSync(path('site', 'installers', 'Askee Setup.exe'))).toEqual(INSTALLER)
    expect(await page.textContent('main')).toContain('signature does not cover these files.')
    expect(await hrefOf('Open in Askee')).toBe(created.link)
    await expectAccessible(page, 'page-desktop')

    const payload = created.link.split('.')[1] as string
    const altered = Buffer.from(payload, 'base64url').toString().replace('Map coral', 'Mine coin')
    const ofAnother = await volunteer.client.createInvitation({
      purpose: PURPOSE,
      name: NAME,
      kinds: ['data-processing'],
    })
    for (const [forged, refusal] of [
      [
        created.link.replace(payload, Buffer.from(altered).toString('base64url')),
        'Somebody changed this invitation.',
      ],
      ['javascript:alert(3)', 'This invitation is damaged.'],
      [ofAnother.link, 'This is not the invitation that your code was made for.'],
    ] as const) {
      link = forged
      await page.reload()
      expect(await page.textContent('h1')).toBe(refusal)
      expect(await page.locator('a, button').count()).toBe(0)
    }
    await expectAccessible(page, 'page-forged')
    expect(problems).toEqual([])
  })

  it("DIS-6 prepares for the system's warning, and names the download after the invitation", async () => {
    const { page } = await visit(created.url, DESKTOP)
    expect(await page.locator('.offer').first().innerText()).toMatch(
      /Intel or AMD processor · Not signed.*Run anyway.*shows this invitation’s terms/s,
    )
    expect(await page.getByRole('link', { name: 'Download for Windows' }).getAttribute('download')).toBe(
      `Askee Setup.join-1-${created.url.split('/').at(-1)}.exe`,
    )
    expect(await page.innerText('main')).toContain('works only in the project’s own network')
  })

  it('DIS-6 offers the newest installer, and lists an older one by its name under the other downloads', async () => {
    const installers = ['0.6.0', '0.7.0']
      .map((version) => `Askee-${version}-x64-setup.exe`)
      .map((name) => ({ name, href: name, ...describeInstallerName(name) }))
    const { page } = await visit(created.url, DESKTOP, (html) =>
      html.replace(/(?<="installers":)\[.*?\]/, JSON.stringify(installers)),
    )
    await page.getByText('Get the Askee app').waitFor()
    const main = page.getByRole('link', { name: 'Download for Windows' })
    expect(await main.evaluateAll((links) => links.map((link) => link.getAttribute('href')))).toEqual([
      'Askee-0.7.0-x64-setup.exe',
    ])
    await page.getByText('Other downloads').click()
    await page.getByRole('link', { name: 'Download Askee-0.6.0-x64-setup.exe' }).waitFor()
  })

  it('DIS-6 does not offer the npm package as the app', async () => {
    const { page } = await visit(created.url, { ...DESKTOP, userAgent: 'Mozilla/5.0 (X11; Linux x86_64)' })
    await page.getByText('This page has no app for Linux.').waitFor()
    expect(await page.locator('a[download]:visible').count()).toBe(0)
    await page.getByText('Other downloads').click()
    expect(await page.locator('.offer', { hasText: '.tgz' }).innerText()).toMatch(
      /without its app.*npm install/s,
    )
    await expectAccessible(page, 'page-without-app')
  })

  it('DSK-5 refuses a page whose profile or picture was changed', async () => {
    for (const [from, to] of [
      [/(?<="signed":"[\w-]+\.[\w-]{120})[\w-]{4}/, 'QUFB'],
      ['base64,/9j/', 'base64,/9j+'],
    ] as const) {
      const { page } = await visit(created.url, DESKTOP, (html) => html.replace(from, to))
      await page.getByRole('alert').getByText('Somebody changed this invitation.').waitFor()
    }
  })

  it('DIS-4 NET-4 the dashboard opens an https invitation link, and names a bootstrap peer that it cannot reach', async () => {
    const web = createServer((_request, response) => response.writeHead(502).end())
    onTestFinished(() => void web.close())
    await once(web.listen(0, '127.0.0.1'), 'listening')
    const address = `/ip4/127.0.0.1/tcp/${(web.address() as AddressInfo).port}/ws/p2p/12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN`
    await expect(volunteer.client.dial(address)).rejects.toThrow('HTTP 502')
    const page = await openDashboardPage(volunteer, browser, `join/${encodeURIComponent(created.url)}`)
    await page.getByRole('button', { name: 'Decline' }).waitFor()
    await page.evaluate("location.hash = 'network'")
    const row = page.getByRole('listitem').filter({ hasText: address })
    expect(await row.textContent()).toMatch(/Cannot be reached\. Tell the relay's operator.*HTTP 502/)
    await expectAccessible(page, 'first-peers')
    const { stdout } = await runAskeeInReusedProcess(['status', '--data', path('volunteer')])
    expect(stdout).toMatch(
      /^NETWORK +first peer \/ip4.*\n +cannot be reached: .*HTTP 502.*\n +Tell the relay's operator/m,
    )
  })
})
