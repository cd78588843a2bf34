import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect as connectTcp } from 'node:net'
import { Duplex } from 'node:stream'
import { connect } from 'node:tls'
import { silentLogger } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { expect, it, onTestFinished } from 'vitest'
import {
  endings,
  exchange,
  expectToSurvive,
  HTTP_SAMPLES,
  httpRequest,
  mutationsOf,
} from '../../core/test/hostile-input.ts'
import { WebServer } from '../src/index.ts'
import { createCertificate, DOMAIN } from './support.ts'

const host = '127.0.0.1'
const CASES = chooseCaseCount(150, 5000)
const certificate = createCertificate()
const tlsOptions = { ca: certificate.cert, servername: DOMAIN }
const PAGE = httpRequest('GET /')
const requests = mutationsOf(
  ...HTTP_SAMPLES,
  httpRequest('GET /', { range: 'bytes=5-99999999999999999999', 'if-none-match': '"1"' }),
  httpRequest('GET /', { range: 'bytes=-1' }).repeat(3),
  httpRequest('GET /', { 'accept-encoding': 'gzip' }),
)

/** Starts a server that has an ACME challenge pending. */
async function start(isBehindProxy: boolean): Promise<number> {
  const agent = createServer().on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 \r\n\r\n')
    socket.on('error', () => {}).pipe(socket)
  })
  await once(agent.listen(0, host), 'listening')
  const agentPort = (agent.address() as AddressInfo).port
  const site = async (path: string) => ({ name: decodeURI(path) && import.meta.filename, isStatic: true })
  const server = new WebServer({ isBehindProxy, agentPort, site, logger: silentLogger })
  server.setCertificate(certificate)
  server.challenge = certificate
  onTestFinished(() => {
    server.close()
    agent.close()
  })
  return server.listen(0, host)
}

/** Returns the first TLS message of a client that offers a protocol. */
function createClientHello(protocol: string): Promise<Buffer> {
  return new Promise((write) => {
    connect({ ...tlsOptions, socket: new Duplex({ read() {}, write }), ALPNProtocols: [protocol] })
  })
}

it.for(['a proxy', 'TLS'])(
  'OPS-3 the public port still answers after any request through %s',
  async (way) => {
    const port = await start(way === 'a proxy')
    const dial = () => (way === 'TLS' ? connect({ ...tlsOptions, host, port }) : connectTcp(port, host))
    await expectToSurvive(fc.tuple(requests, endings), CASES, async ([bytes, ending]) => {
      await exchange(dial(), bytes, ending)
      expect(await exchange(dial(), PAGE)).toContain('200 OK')
    })
  },
)

it("OPS-3 the public port still answers after any handshake, including ACME's", async () => {
  const port = await start(false)
  const hellos = await Promise.all(['acme-tls/1', 'http/1.1', 'http/1.\u00ff', 'h2'].map(createClientHello))
  await expectToSurvive(fc.tuple(mutationsOf(...hellos, PAGE), endings), CASES, async ([bytes, ending]) => {
    await exchange(connectTcp(port, host), bytes, ending)
    expect(await exchange(connect({ ...tlsOptions, host, port }), PAGE)).toContain('200 OK')
  })
})
