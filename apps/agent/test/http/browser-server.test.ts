import { execFile } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { type IncomingHttpHeaders, type OutgoingHttpHeaders, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type Clock, silentLogger, systemRandom } from '@askee/core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type BrowserServer, createBrowserServer } from '../../src/http/browser-server.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-browserServer-'))
const page = join(folder, 'page')
const runtime = join(folder, 'runtime.json')
let now = 1_000_000
const clock: Clock = { now: () => now, monotonic: () => now }
const handled: string[] = []
const isLinuxRoot = process.platform === 'linux' && process.getuid?.() === 0
let browserServer: BrowserServer
let port = 0

const make = (): BrowserServer =>
  createBrowserServer(
    {
      clock,
      random: systemRandom,
      logger: silentLogger,
      handle: ({ url }, response) => {
        handled.push(url ?? '')
        response.end('{}')
      },
    },
    { runtime, page },
  )

interface Reply {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
}

/** Sends a request as the agent's own page would. `headers` override the defaults. */
function ask(path: string, headers: OutgoingHttpHeaders = {}, body?: string): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const method = body === undefined ? 'GET' : 'POST'
    const outgoing = request({ host: '127.0.0.1', port, path, method, headers, agent: false }, (response) => {
      let text = ''
      response.on('data', (part) => {
        text += part
      })
      response.on('end', () => resolve({ status: response.statusCode ?? 0, headers: response.headers, text }))
    })
    outgoing.on('error', reject)
    outgoing.end(body)
  })
}

const hmac = (secret: string, text: string): string => createHmac('sha256', secret).update(text).digest('hex')
const codeOf = ({ text }: Reply): string => JSON.parse(text).code
const loginCode = async (): Promise<string> => (await browserServer.invite()).split('#login=')[1] as string
const logIn = async (): Promise<string> => (await ask('/login', {}, await loginCode())).text

beforeAll(async () => {
  mkdirSync(page)
  for (const name of ['index.html', 'app.js', 'style.css', 'icon.svg']) writeFileSync(join(page, name), name)
  writeFileSync(join(folder, 'secret'), 'secret')
  browserServer = make()
  await browserServer.start()
  port = Number(new URL(await browserServer.invite()).port)
})
afterAll(async () => {
  await browserServer.stop()
  rmSync(folder, { recursive: true, force: true })
})

describe('the browser server', () => {
  it('DSH-2 exchanges a login code for an API token only once', async () => {
    const code = await loginCode()
    const { status, text: token } = await ask('/login', {}, code)
    expect(status).toBe(200)
    expect((await ask('/v1/status', { authorization: `Bearer ${token}` })).status).toBe(200)
    expect(handled).toEqual(['/v1/status'])
    expect(codeOf(await ask('/login', {}, code))).toBe('browser/login')
  })

  it.runIf(isLinuxRoot)(
    'DSH-2 does not let another user redeem a login code that was visible in the process list (needs root)',
    async () => {
      const code = (await browserServer.invite(true)).split('#login=')[1] as string
      const asNobody = async (body: string): Promise<string> => {
        const text = `POST /login HTTP/1.1\\r\\nHost: 127.0.0.1:${port}\\r\\nContent-Length: ${body.length}\\r\\nConnection: close\\r\\n\\r\\n${body}`
        const script = `exec 3<>/dev/tcp/127.0.0.1/${port}; printf '${text}' >&3; head -1 <&3`
        const options = { uid: 65_534, gid: 65_534, cwd: '/' }
        return (await promisify(execFile)('bash', ['-c', script], options)).stdout
      }
      expect(await asNobody(code)).toContain(' 401 ')
      // The code still works for this user, and a code that was never visible to others works for any user.
      expect((await ask('/login', {}, code)).status).toBe(200)
      expect(await asNobody(await loginCode())).toContain(' 200 ')
    },
  )

  it('DSH-2 rejects a login code after one minute', async () => {
    const code = await loginCode()
    now += 60_000
    expect((await ask('/login', {}, code)).status).toBe(401)
  })

  it.each([
    ['no token', undefined],
    ['a made-up token', 'Bearer 00.00'],
    ['another scheme', 'Basic YTpi'],
  ])('DSH-2 refuses an API request with %s', async (_, authorization) => {
    const before = handled.length
    const reply = await ask('/v1/status', authorization === undefined ? {} : { authorization })
    expect([reply.status, codeOf(reply)]).toEqual([401, 'browser/login'])
    expect(handled.length).toBe(before)
  })

  it('DSH-2 refuses a token that is assembled from parts of two sessions', async () => {
    const [a, b] = [await logIn(), await logIn()]
    const mixed = `${a.split('.')[0]}.${b.split('.')[1]}`
    expect((await ask('/v1/status', { authorization: `Bearer ${mixed}` })).status).toBe(401)
  })

  it.each([
    ['a DNS-rebound host name', { host: 'rebound.example' }, 421, 'browser/host'],
    ['this address at another port', { host: '127.0.0.1:1' }, 421, 'browser/host'],
    ['another origin', { origin: 'https://other.example' }, 403, 'browser/origin'],
    ['a page without an origin', { origin: 'null' }, 403, 'browser/origin'],
    ['another site', { 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'cors' }, 403, 'browser/site'],
    ['another port of this machine', { 'sec-fetch-site': 'same-site' }, 403, 'browser/site'],
  ])('DSH-2 refuses requests from %s, even with a valid token', async (_, headers, status, code) => {
    const authorization = `Bearer ${await logIn()}`
    const before = handled.length
    const reply = await ask('/v1/status', { authorization, ...headers })
    expect([reply.status, codeOf(reply)]).toEqual([status, code])
    expect(handled.length).toBe(before)
    expect((await ask('/login', headers, await loginCode())).status).toBe(status)
  })

  it('DSH-1 serves only the page files, with a policy that forbids inline code', async () => {
    const open = { 'sec-fetch-site': 'none', 'sec-fetch-mode': 'navigate', 'sec-fetch-dest': 'document' }
    const { status, text, headers } = await ask('/', open)
    expect([status, text]).toEqual([200, 'index.html'])
    const policy = headers['content-security-policy'] as string
    for (const part of ["default-src 'none'", "script-src 'self'", "require-trusted-types-for 'script'"])
      expect(policy.split('; ')).toContain(part)
    expect(policy).not.toContain('unsafe')
    for (const path of ['/../secret', '/%2e%2e/secret', '/secret', '/constructor', '/index.html/'])
      expect([path, (await ask(path)).status]).toEqual([path, 404])
    const framed = { ...open, 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'iframe' }
    expect((await ask('/', framed)).status).toBe(403)
  })

  it("OPS-8 serves the users' pages and their pictures without a login, and nothing else of docs", async () => {
    const topics = Object.keys(JSON.parse((await ask('/manual.json')).text))
    expect(topics).toContain('volunteers/volunteers')
    expect(topics).not.toContain('internals/architecture')
    expect((await ask('/docs/pictures/review.png')).headers['content-type']).toBe('image/png')
    for (const path of [
      '/docs/design.md',
      '/docs/pictures/absent.png',
      '/docs/pictures/../../installers/icon.png',
    ])
      expect([path, (await ask(path)).status]).toEqual([path, 404])
    expect((await ask('/manual.json', { 'sec-fetch-site': 'cross-site' })).status).toBe(403)
  })

  it('DSH-2 requires an open page to log in again with its resume secret after a restart', async () => {
    const token = await logIn()
    const [id = '', secret = ''] = (await ask('/resume-secret', {}, token)).text.split('.')
    if (process.platform !== 'win32') expect(statSync(runtime).mode & 0o777).toBe(0o600)
    expect(readFileSync(runtime, 'utf8')).not.toContain(token.split('.')[1])
    const last = port
    await browserServer.stop()
    browserServer = make()
    await browserServer.start()
    const isOpenTo = async (given: string): Promise<boolean> =>
      (await ask('/v1/status', { authorization: `Bearer ${given}` })).status === 200
    expect(await isOpenTo(token)).toBe(false)
    expect((await ask('/resume-secret', {}, token)).status).toBe(401)

    // The page contacts the agent on its previous port.
    const nonce = 'a nonce of this page'.replaceAll(' ', '-')
    const resume = (proof: string) => ask('/resume', {}, `${id} ${nonce} ${proof}`)
    expect((await resume(hmac(secret, `agent ${nonce}`))).status).toBe(401)
    const answer = await resume(hmac(secret, `page ${nonce}`))
    port = Number(answer.text.split(' ')[0])
    expect(answer.text).toBe(`${port} ${hmac(secret, `agent ${nonce} ${port}`)}`)
    expect(port).not.toBe(last)
    const next = await ask('/login', {}, hmac(secret, `login ${nonce}`))
    expect(next.status).toBe(200)
    expect(await isOpenTo(next.text)).toBe(true)
    now += 7 * 24 * 3_600_000
    expect(await isOpenTo(next.text)).toBe(false)
  })

  it.each(['', 'one', 'id nonce proof', `id ${'n'.repeat(16)} proof more`, 'x'.repeat(5000)])(
    'DSH-2 rejects the malformed resume request %j',
    async (text) => {
      expect(codeOf(await ask('/resume', {}, text))).toBe('browser/login')
    },
  )

  it('DSH-2 opens no port until a window is requested', async () => {
    const quiet = createBrowserServer(
      { clock, random: systemRandom, logger: silentLogger, handle: () => undefined },
      { runtime: join(folder, 'quiet.json'), page },
    )
    await quiet.start()
    expect(() => statSync(join(folder, 'quiet.json'))).toThrow()
    await quiet.stop()
  })

  it('DSH-1 names the build command if the page is missing', async () => {
    const none = createBrowserServer(
      { clock, random: systemRandom, logger: silentLogger, handle: () => undefined },
      { runtime: join(folder, 'none.json'), page: join(folder, 'none') },
    )
    await expect(none.invite()).rejects.toThrow('npm run build')
  })
})
