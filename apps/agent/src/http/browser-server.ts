import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { fileURLToPath } from 'node:url'
import { AskeeError, errorText, type Startable } from '@askee/core'
import { readPicture, readSources } from '@askee/manual/files'
import { z } from 'zod'
import type { SystemPorts } from '../runtime/context.ts'
import { checkOrigin, createRefusal, type HttpRefusal, SECURITY_HEADERS } from './browser-guard.ts'
import { createBrowserSessions } from './browser-sessions.ts'
import { isOpenedByAnotherUser } from './foreign-connection.ts'

const NO_PAGE =
  "the window's files are missing. If Askee was moved, restart the agent. In a checkout, run npm run build"

/** Where `npm run build` puts the page. */
const DASHBOARD_BUILD_DIRECTORY = fileURLToPath(new URL('../../../dashboard/build/', import.meta.url))
/** The only files that are served, with the translations and the manual. */
const FILES = new Map([
  ['/', { name: 'index.html', type: 'text/html; charset=utf-8' }],
  ['/app.js', { name: 'app.js', type: 'text/javascript; charset=utf-8' }],
  ['/manual.js', { name: 'manual.js', type: 'text/javascript; charset=utf-8' }],
  ['/qr-decoder.js', { name: 'qr-decoder.js', type: 'text/javascript; charset=utf-8' }],
  ['/style.css', { name: 'style.css', type: 'text/css; charset=utf-8' }],
  ['/icon.svg', { name: 'icon.svg', type: 'image/svg+xml' }],
])
const TRANSLATION_PATH = /^\/messages-[a-z]{2}\.json$/
/** Maximum size of the body of a login or resume request. */
const MAX_LOGIN_BYTES = 1024
const resumeSchema = z.tuple([z.string().min(1), z.string().min(16), z.string().min(1)])

export interface BrowserServerComponents extends Omit<SystemPorts, 'timers'> {
  /** Handles an authenticated request to the control API. */
  readonly handle: (request: IncomingMessage, response: ServerResponse) => void
}

export interface BrowserServerInit {
  /** The path of `runtime.json`, which stores the browser sessions. */
  readonly runtime: string
  /** Folder of the built page. */
  readonly page?: string
}

export interface BrowserServer extends Startable {
  /**
   * Returns a URL that logs a browser in. The URL works once, within one minute.
   * @param isExposed whether other local users may see the URL, for example in the process list. If true, the URL works only
   * for the user who runs the agent
   */
  invite(isExposed?: boolean): Promise<string>
}

/**
 * Serves the dashboard and the control API on a loopback port. The port is opened when the first window is requested.
 *
 * Each run of the agent uses a new port: while the agent was stopped, another program could have used the old port to install a
 * malicious service worker in the browser. The old port only redirects open windows to the new port.
 */
export function createBrowserServer(
  components: BrowserServerComponents,
  init: BrowserServerInit,
): BrowserServer {
  const sessions = createBrowserSessions(components, init.runtime)
  const page = init.page ?? DASHBOARD_BUILD_DIRECTORY
  const servers: Server[] = []
  let opening: Promise<number> | undefined

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET', headers } = request
    const path = (request.url ?? '/').replace(/\?.*/s, '')
    for (const [name, value] of Object.entries(SECURITY_HEADERS)) response.setHeader(name, value)
    const refused = checkOrigin({ method, path, headers }, request.socket.localPort ?? 0)
    if (refused !== null) return refuse(response, refused)
    if (path.startsWith('/v1/') || path === '/metrics') {
      const token = /^Bearer ([0-9a-f]+\.[0-9a-f]+)$/.exec(headers.authorization ?? '')?.[1]
      if (token !== undefined && sessions.isLoggedIn(token)) return components.handle(request, response)
      return refuse(response, createRefusal(401, 'browser/login', 'this window is not logged in'))
    }
    if (path === '/login' || path === '/resume-secret' || path === '/resume') {
      if (method !== 'POST') return refuse(response, createRefusal(405, 'browser/method', 'expected POST'))
      const given = await loggedIn(path, await textOf(request), request)
      if (given !== undefined) return send(response, 200, 'text/plain', given)
      return refuse(response, createRefusal(401, 'browser/login', 'this login is unknown, used or too old'))
    }
    const file = method === 'GET' ? await readPublicFile(path) : undefined
    if (file === undefined)
      return refuse(response, createRefusal(404, 'browser/not-found', 'there is no such page'))
    send(response, 200, file.type, file.bytes)
  }

  /** Reads a file that is the same in every installation, and so needs no login. */
  async function readPublicFile(path: string): Promise<{ type: string; bytes: Uint8Array } | undefined> {
    if (path === '/manual.json')
      return { type: 'application/json', bytes: Buffer.from(JSON.stringify(await readSources())) }
    const isTranslation = TRANSLATION_PATH.test(path) && existsSync(`${page}${path}`)
    const file = isTranslation ? { name: path.slice(1), type: 'application/json' } : FILES.get(path)
    if (file === undefined) return readPicture(path.slice(1))
    return { type: file.type, bytes: await readFile(`${page}/${file.name}`) }
  }

  async function loggedIn(path: string, text: string, request: IncomingMessage): Promise<string | undefined> {
    if (path === '/login') return sessions.logIn(text, await isOpenedByAnotherUser(request.socket))
    if (path === '/resume-secret') return sessions.resumeSecretFor(text)
    const asked = resumeSchema.safeParse(text.split(' '))
    if (!asked.success) return undefined
    const [id, nonce, proof] = asked.data
    const port = await open()
    const answer = sessions.resume({ id, nonce, proof }, port)
    return answer === undefined ? undefined : `${port} ${answer}`
  }

  const listenAt = (wanted: number): Promise<number> =>
    new Promise((resolve, reject) => {
      const server = createServer((request, response) => {
        answer(request, response).catch((error: unknown) => {
          components.logger.warn({ error: errorText(error) }, 'a browser request failed')
          if (response.headersSent) response.destroy()
          else send(response, 500, 'application/json', '{}')
        })
      })
      server.once('error', reject)
      server.listen({ host: '127.0.0.1', port: wanted }, () => {
        server.off('error', reject)
        server.on('error', (error) => components.logger.warn({ error: errorText(error) }, 'accept failed'))
        servers.push(server)
        resolve((server.address() as AddressInfo).port)
      })
    })

  const open = (): Promise<number> => {
    opening ??= listenAt(0).then(
      (port) => {
        sessions.listenAt(port)
        return port
      },
      (error: unknown) => {
        opening = undefined
        throw error
      },
    )
    return opening
  }

  return {
    async start() {
      if (sessions.port === 0) return
      // The agent works without its windows, so this is not fatal.
      await listenAt(sessions.port).catch((error: unknown) =>
        components.logger.warn({ error: errorText(error) }, 'open windows cannot find the agent again'),
      )
    },
    async invite(isExposed = false) {
      await readFile(`${page}/index.html`).catch((cause: unknown) => {
        throw new AskeeError('control/no-page', NO_PAGE, {}, { cause })
      })
      return `http://127.0.0.1:${await open()}/#login=${sessions.invite(isExposed)}`
    },
    async stop() {
      await opening?.catch(() => undefined)
      const closed = servers.map((server) => new Promise((resolve) => server.close(resolve)))
      for (const server of servers) server.closeAllConnections()
      await Promise.all(closed)
    },
  }
}

async function textOf(request: IncomingMessage): Promise<string> {
  let text = ''
  for await (const part of request) {
    text += String(part)
    if (text.length > MAX_LOGIN_BYTES) return ''
  }
  return text
}

function refuse(response: ServerResponse, { status, code, detail }: HttpRefusal): void {
  const problem = { type: 'about:blank', title: code, status, code, detail }
  // Closes the connection instead of reading the rest of the request's body.
  response.setHeader('connection', 'close')
  send(response, status, 'application/problem+json', JSON.stringify(problem))
}

function send(response: ServerResponse, status: number, type: string, body: string | Uint8Array): void {
  response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(body)
}
