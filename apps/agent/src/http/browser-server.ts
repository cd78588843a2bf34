import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { AskeeError, type Clock, errorText, type Logger, type Random, type Startable } from '@askee/core'
import { z } from 'zod'
import { PAGE_HEADERS, type Refusal, refusal, refusalOf } from './browser-guard.ts'
import { PAGE_DIRECTORY, pageFile } from './browser-page.ts'
import { createBrowserSessions } from './browser-sessions.ts'
import { isOfAnotherUser } from './foreign-connection.ts'

/** A login code, or what resumes a session: an id, a nonce and a proof. */
const MAX_LOGIN_BYTES = 1024
const resumeSchema = z.tuple([z.string().min(1), z.string().min(16), z.string().min(1)])

export interface BrowserDoorParts {
  /** Answers what passed: the routes of the control API. */
  readonly handle: (request: IncomingMessage, response: ServerResponse) => void
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export interface BrowserDoorInit {
  /** `runtime.json` of the agent. */
  readonly runtime: string
  /** Folder of the built page. */
  readonly page?: string
}

export interface BrowserDoor extends Startable {
  /**
   * Address that logs a browser in, once, within a minute.
   * @param isSeen other users may see it, as in the list of processes: it is good for browsers of this user alone
   */
  invite(isSeen?: boolean): Promise<string>
}

/**
 * The control API for browsers, and the page that uses it, at a loopback port. It is open once somebody asked for a window.
 *
 * Each run of the agent has a port of its own. Another program may have had the last one in between, and what its page left in the browser
 * there, such as a service worker, would see all that a window does. At the last port the agent tells open windows where it is now.
 */
export function createBrowserDoor(parts: BrowserDoorParts, init: BrowserDoorInit): BrowserDoor {
  const sessions = createBrowserSessions(parts, init.runtime)
  const servers: Server[] = []
  let opening: Promise<number> | undefined

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = 'GET', headers } = request
    const path = (request.url ?? '/').replace(/\?.*/s, '')
    for (const [name, value] of Object.entries(PAGE_HEADERS)) response.setHeader(name, value)
    const refused = refusalOf({ method, path, headers }, request.socket.localPort ?? 0)
    if (refused !== null) return refuse(response, refused)
    if (path.startsWith('/v1/') || path === '/metrics') {
      const token = /^Bearer ([0-9a-f]+\.[0-9a-f]+)$/.exec(headers.authorization ?? '')?.[1]
      if (token !== undefined && sessions.isLoggedIn(token)) return parts.handle(request, response)
      return refuse(response, refusal(401, 'browser/login', 'this window is not logged in'))
    }
    if (path === '/login' || path === '/resume-secret' || path === '/resume') {
      if (method !== 'POST') return refuse(response, refusal(405, 'browser/method', 'expected POST'))
      const given = await loggedIn(path, await textOf(request), request)
      if (given !== undefined) return send(response, 200, 'text/plain', given)
      return refuse(response, refusal(401, 'browser/login', 'this login is unknown, used or too old'))
    }
    const file = method === 'GET' ? await pageFile(init.page ?? PAGE_DIRECTORY, path) : null
    if (file === null) return refuse(response, refusal(404, 'browser/not-found', 'there is no such page'))
    send(response, 200, file.type, file.bytes)
  }

  async function loggedIn(
    path: string,
    text: string,
    { socket }: IncomingMessage,
  ): Promise<string | undefined> {
    if (path === '/login') return sessions.logIn(text, await isOfAnotherUser(socket))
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
          parts.logger.warn({ error: errorText(error) }, 'a browser request failed')
          if (response.headersSent) response.destroy()
          else send(response, 500, 'application/json', '{}')
        })
      })
      server.once('error', reject)
      server.listen({ host: '127.0.0.1', port: wanted }, () => {
        server.off('error', reject)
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
      // Without a window the agent works all the same.
      await listenAt(sessions.port).catch((error: unknown) =>
        parts.logger.warn({ error: errorText(error) }, 'open windows cannot find the agent again'),
      )
    },
    async invite(isSeen = false) {
      await pageFile(init.page ?? PAGE_DIRECTORY, '/').catch((cause: unknown) => {
        throw new AskeeError('control/no-page', 'the window was not built: run npm run build', {}, { cause })
      })
      return `http://127.0.0.1:${await open()}/#login=${sessions.invite(isSeen)}`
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

function refuse(response: ServerResponse, { status, code, detail }: Refusal): void {
  const problem = { type: 'about:blank', title: code, status, code, detail }
  // What follows of its body is not read.
  response.setHeader('connection', 'close')
  send(response, status, 'application/problem+json', JSON.stringify(problem))
}

function send(response: ServerResponse, status: number, type: string, body: string | Uint8Array): void {
  response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(body)
}
