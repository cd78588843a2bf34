import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect as connectTcp, type Socket } from 'node:net'
import { connect } from 'node:tls'
import { silentLogger } from '@askee/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { WebServer } from '../src/index.ts'
import { createCertificate, DOMAIN } from './support.ts'

vi.mock('node:fs', async (load) => {
  const fs = await load<typeof import('node:fs')>()
  return { ...fs, createReadStream: vi.fn((path: string) => fs.createReadStream(path)) }
})

const host = '127.0.0.1'
const [first, second] = [createCertificate(), createCertificate()]
const installer = Promise.withResolvers<{ name: string }>()
const UPGRADE =
  'GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\nX-Forwarded-For: 192.0.2.7\r\n\r\n'

/** The agent behind this server responds with the client's address, and then echoes. */
async function start(isBehindProxy = false) {
  const agent = createServer().on('upgrade', ({ headers }, socket) => {
    socket.write(headers['x-forwarded-for'])
    socket.on('error', () => {}).pipe(socket)
  })
  await once(agent.listen(0, host), 'listening')
  const agentPort = (agent.address() as AddressInfo).port
  const site = async (path: string) =>
    path === '/installer' ? installer.promise : { name: 'page.txt', content: path }
  const server = new WebServer({ isBehindProxy, agentPort, site, logger: silentLogger })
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
  expect(await exchange((await start()).dial(first.cert), UPGRADE)).toBe(host)
  expect(await exchange(connectTcp((await start(true)).port, host), UPGRADE)).toBe('192.0.2.7')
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
  const request = 'GET /installer HTTP/1.1\r\nhost: a\r\n\r\n'
  await once(connectTcp(port, host).end(request).resume(), 'close')
  installer.resolve({ name: process.execPath })
  const socket = connectTcp(port, host).on('error', () => {})
  socket.write(request.repeat(20))
  while (socket.bytesRead < 1_000_000) await once(socket, 'data')
  expect(createReadStream).toHaveBeenCalledOnce()
})
