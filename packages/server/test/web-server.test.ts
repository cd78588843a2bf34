import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { createReadStream, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect as connectTcp, type Socket } from 'node:net'
import { connect } from 'node:tls'
import { silentLogger } from '@askee/core'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ConnectionLimiter, type ConnectionLimits } from '../src/connection-limiter.ts'
import { WebServer } from '../src/index.ts'
import { createCertificate, DOMAIN } from './support.ts'

vi.mock('node:fs', async (load) => {
  const fs = await load<typeof import('node:fs')>()
  return { ...fs, createReadStream: vi.fn(fs.createReadStream) }
})

const host = '127.0.0.1'
const [first, second] = [createCertificate(), createCertificate()]
const installer = Promise.withResolvers<{ name: string }>()
const HEAD = 'HEAD / HTTP/1.1\r\nhost: a\r\n\r\n'
const UPGRADE =
  'GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\nX-Forwarded-For: 192.0.2.7\r\n\r\n'

/** The agent behind this server responds with the client's address, and then echoes. */
async function start(isBehindProxy = false, limits?: ConnectionLimits) {
  const agent = createServer().on('upgrade', ({ headers }, socket) => {
    socket.write(`HTTP/1.1 101 ${headers['x-forwarded-for']}`)
    socket.on('error', () => {}).pipe(socket)
  })
  await once(agent.listen(0, host), 'listening')
  const agentPort = (agent.address() as AddressInfo).port
  const site = async (path: string) =>
    path === '/installer' ? installer.promise : { name: import.meta.filename, isStatic: true }
  const server = new WebServer({
    isBehindProxy,
    agentPort,
    site,
    logger: silentLogger,
    ...(limits && { limits }),
  })
  server.setCertificate(first)
  const port = await server.listen(0, host)
  onTestFinished(() => {
    server.close()
    agent.close()
  })
  const dial = (ca: string, protocol = 'http/1.1') =>
    connect({ host, port, ca, servername: DOMAIN, ALPNProtocols: [protocol] }).on('error', () => {})
  return { server, port, dial }
}

async function exchange(socket: Socket, text: string): Promise<string> {
  socket.write(text)
  return String((await once(socket, 'data'))[0])
}

it('OPS-3 trusts X-Forwarded-For only behind a proxy', async () => {
  expect(await exchange((await start()).dial(first.cert), UPGRADE)).toBe(`HTTP/1.1 101 ${host}`)
  expect(await exchange(connectTcp((await start(true)).port, host), UPGRADE)).toBe('HTTP/1.1 101 192.0.2.7')
})

it('OPS-3 replaces its certificate without closing WebSockets', async () => {
  const { server, dial } = await start()
  const open = dial(first.cert)
  await exchange(open, UPGRADE)
  server.setCertificate(second)
  expect(await exchange(dial(second.cert), 'GET / HTTP/1.0\r\n\r\n')).toContain('200 OK')
  expect(await exchange(open, 'still open')).toBe('still open')
})

it('OPS-3 presents the challenge certificate only to a client that asks for it', async () => {
  const { server, dial } = await start()
  server.challenge = second
  await once(dial(second.cert, 'acme-tls/1'), 'secureConnect')
  await expect(once(dial(second.cert), 'secureConnect')).rejects.toThrow('self-signed')
})

it('OPS-3 opens one file per connection, and none for a visitor who has left', async () => {
  const { port } = await start(true)
  vi.mocked(createReadStream).mockClear()
  const request = 'GET /installer HTTP/1.1\r\nhost: a\r\n\r\n'
  await once(connectTcp(port, host).end(request).resume(), 'close')
  installer.resolve({ name: process.execPath })
  const socket = connectTcp(port, host).on('error', () => {})
  socket.write(request.repeat(4))
  while (socket.bytesRead < 1_000_000) await once(socket, 'data')
  expect(createReadStream).toHaveBeenCalledOnce()
})

it('OPS-3 closes a connection with too many unanswered requests, but not one that awaits each answer', async () => {
  const { dial } = await start()
  const [patient, flooding] = [dial(first.cert), dial(first.cert)]
  flooding.write(HEAD.repeat(100))
  await once(flooding.resume(), 'close')
  expect(flooding.bytesRead).toBe(0)
  for (let i = 0; i < 10; i++) expect(await exchange(patient, HEAD)).toContain('200 OK')
})

it.for([
  ['ordinary requests', HEAD],
  ['requests without a host', 'HEAD / HTTP/1.1\r\n\r\n'],
  ['requests with an unknown expectation', 'HEAD / HTTP/1.1\r\nhost: a\r\nexpect: x\r\n\r\n'],
] as const)('OPS-3 stops parsing a flood of %s at the limit', async ([, request]) => {
  const onParsed = vi.fn()
  subscribe('http.server.request.start', onParsed)
  onTestFinished(() => void unsubscribe('http.server.request.start', onParsed))
  const flooding = (await start()).dial(first.cert)
  await new Promise((resolve) => flooding.end(request.repeat(2000)).resume().on('close', resolve))
  expect(onParsed.mock.calls.length).toBe(5)
})

it('OPS-3 limits the connections of an address, without counting accepted WebSockets', async () => {
  const { dial } = await start(false, { perAddress: 2, total: 10 })
  for (let i = 0; i < 3; i++) await exchange(dial(first.cert), UPGRADE)
  for (let i = 0; i < 2; i++) expect(await exchange(dial(first.cert), HEAD)).toContain('200 OK')
  await expect(exchange(dial(first.cert), HEAD)).rejects.toMatchObject({ code: 'ECONNRESET' })
})

it('OPS-3 at the total limit, closes the oldest connection of the address that has the most', () => {
  const limiter = new ConnectionLimiter({ perAddress: 3, total: 4 })
  const closed: string[] = []
  const open = (name: string) => limiter.admit(name.charAt(0), { destroy: () => closed.push(name) })
  const [release] = ['a1', 'b1', 'b2', 'b3', 'b4', 'c1', 'd1'].map(open)
  expect(closed).toEqual(['b4', 'b1', 'b2'])
  release?.()
  release?.()
  for (const name of ['d2', 'e1']) open(name)
  expect(closed.slice(3)).toEqual(['d1'])
})

it.each(['gzip', 'identity'])('OPS-3 does not send a cached file again (%s)', async (encoding) => {
  const url = `http://${host}:${(await start(true)).port}/`
  const get = (etag: string) =>
    fetch(url, { headers: { 'accept-encoding': encoding, 'if-none-match': etag } })
  const response = await get('"older"')
  expect(await response.text()).toBe(readFileSync(import.meta.filename, 'utf8'))
  expect((await get(response.headers.get('etag') ?? '')).status).toBe(304)
})

it('OPS-3 resumes a download at any byte, unless the file has changed', async () => {
  const [url, bytes] = [`http://${host}:${(await start(true)).port}/`, readFileSync(import.meta.filename)]
  const get = async (range: string, headers = {}) => {
    const response = await fetch(url, { headers: { range, 'accept-encoding': 'identity', ...headers } })
    return [response.status, await response.text()]
  }
  const offsets = fc.nat(2 * bytes.length)
  const property = fc.property(offsets, fc.option(offsets), async (first, last) => {
    const part = bytes.subarray(first, (last ?? Infinity) + 1).toString()
    expect(await get(`bytes=${first}-${last ?? ''}`)).toEqual([part === '' ? 416 : 206, part])
  })
  await fc.assert(property, { seed: 1, numRuns: 30 })
  expect(await get('bytes=-9')).toEqual([206, bytes.subarray(-9).toString()])
  expect(await get('bytes=5-', { 'if-range': '"older"' })).toEqual([200, bytes.toString()])
})
