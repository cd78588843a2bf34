import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import {
  type AddressInfo,
  connect,
  createServer as createTcpServer,
  type LookupFunction,
  type Server,
} from 'node:net'
import type { ProtocolName } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { type Libp2pMesh, type Libp2pMeshInit, mayBePrivate, proxyFromEnvironment } from '@askee/network'
import { multiaddr } from '@multiformats/multiaddr'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket } from 'ws'
import { INBOUND_RATE_PER_ADDRESS } from '../src/defaults.ts'
import { WEBSOCKET_HANDSHAKE_TIMEOUT_MS } from '../src/patches/websocket.ts'
import { connectTcp } from '../src/transports/connect.ts'
import { usesProxy } from '../src/transports/proxy-settings.ts'
import { createLoopbackNode, randomNodeId } from './nodes.ts'

// No test here may reach a resolver: names under inside.example lead to this machine, and others do not exist.
beforeEach(() => {
  const lookup: LookupFunction = (host, { all }, done) => {
    if (host !== '127.0.0.1' && !host.endsWith('inside.example'))
      done(Object.assign(new Error(host), { code: 'ENOTFOUND' }), [])
    else done(null, all === true ? [{ address: '127.0.0.1', family: 4 }] : '127.0.0.1', 4)
  }
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)
  return () => spy.mockRestore()
})

const WEBSOCKET = { listen: ['/ip4/127.0.0.1/tcp/0/ws'] }

async function started(init: Partial<Libp2pMeshInit> = {}): Promise<Libp2pMesh> {
  const node = createLoopbackNode(init)
  onTestFinished(() => node.stop())
  await node.start()
  return node
}

async function listening(server: Server): Promise<number> {
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

const portOf = (node: Libp2pMesh): number => Number(node.addresses()[0]?.split('/')[4])

/** A proxy that answers with `status`, and tunnels every request to the requested port of this machine. */
async function startProxy(status = 200) {
  const requests: { target: string; login: string | undefined }[] = []
  const server = createServer().on('connect', ({ url = '', headers }, client) => {
    requests.push({ target: url, login: headers['proxy-authorization'] })
    client.on('error', () => {}).write(`HTTP/1.1 ${status} Status\r\n\r\n`)
    if (status !== 200) return void client.end()
    const upstream = connect(Number(url.split(':')[1]), '127.0.0.1').on('error', () => client.destroy())
    client.pipe(upstream).pipe(client)
  })
  return { requests, at: `127.0.0.1:${await listening(server)}` }
}

async function failureOf(address: string, init: Partial<Libp2pMeshInit> = {}) {
  const node = await started({ ...init, bootstrap: [address] })
  await eventually(() => node.firstPeers?.()[0]?.state === 'failed')
  return node.firstPeers?.()[0]
}

describe('WebSockets', () => {
  it('NET-1 carries a large request and its response', async () => {
    const [server, client] = [await started(WEBSOCKET), await started()]
    const [protocol, size] = ['/askee/test/echo/1' as ProtocolName, 500_000]
    const limits = {
      maxRequestBytes: size,
      maxResponseBytes: size,
      ratePerSecond: 1,
      burst: 1,
      concurrency: 1,
    }
    server.handle(protocol, limits, async ({ body }) => body)
    await client.dial(server.addresses()[0] as string)
    const body = Buffer.alloc(size, 'askee')
    expect(body.equals(await client.request(server.self, protocol, body, { maxResponseBytes: size }))).toBe(
      true,
    )
  })

  it('NET-5 closes a connection that sends a malformed frame, and keeps listening', async () => {
    const server = await started(WEBSOCKET)
    const websocket = new WebSocket(`ws://127.0.0.1:${portOf(server)}`).on('error', () => {})
    await once(websocket, 'open')
    websocket.send('a client must mask its frames', { mask: false })
    await new Promise((resolve) => websocket.once('close', resolve))
    expect(await (await started()).dial(server.addresses()[0] as string)).toBe(server.self)
  })

  /** Opens a socket that sends nothing, then connects a real peer, which proves that the server has accepted both. */
  async function withSilentSocket(server: Libp2pMesh) {
    const silent = connect(portOf(server), '127.0.0.1').resume()
    onTestFinished(() => void silent.destroy())
    await once(silent, 'connect')
    const client = await started()
    await client.dial(server.addresses()[0] as string)
    return { client, closed: once(silent, 'close', { signal: AbortSignal.timeout(60_000) }) }
  }

  /** Keeps the listener's handshake timers from firing. Returns the callbacks of those that have not been cleared. */
  function holdHandshakeDeadlines() {
    const deadlines = new Map<unknown, () => void>()
    const { setTimeout, clearTimeout } = globalThis
    vi.stubGlobal('setTimeout', (run: () => void, delay: number) => {
      if (delay !== WEBSOCKET_HANDSHAKE_TIMEOUT_MS || !`${run}`.includes('onHandshakeTimeout'))
        return setTimeout(run, delay)
      deadlines.set(run, run)
      return run
    })
    vi.stubGlobal('clearTimeout', (timer: NodeJS.Timeout) => deadlines.delete(timer) || clearTimeout(timer))
    onTestFinished(() => void vi.unstubAllGlobals())
    return deadlines
  }

  it('NET-5 closes only the sockets that do not finish their handshake in time', async () => {
    const server = await started(WEBSOCKET)
    const deadlines = holdHandshakeDeadlines()
    const { client, closed } = await withSilentSocket(server)
    expect(deadlines.size).toBe(1)
    for (const expire of [...deadlines.values()]) expire()
    await closed
    expect(server.peers()).toEqual([client.self])
  })

  it('NET-1 a listening node stops without waiting for a client that has sent nothing', async () => {
    const server = await started(WEBSOCKET)
    holdHandshakeDeadlines()
    const { closed } = await withSilentSocket(server)
    await expect(Promise.all([server.stop(), closed])).resolves.toBeDefined()
  })

  it('NET-5 rate-limits the clients of a local reverse proxy by their forwarded addresses', async () => {
    const server = await started(WEBSOCKET)
    const isAccepted = async (client: string): Promise<boolean> => {
      const headers = { 'x-forwarded-for': `10.0.0.1, ${client}` }
      const websocket = new WebSocket(`ws://127.0.0.1:${portOf(server)}`, { headers }).on('error', () => {})
      websocket.once('open', () => websocket.send(Buffer.from('\x13/multistream/1.0.0\n')))
      const [answer] = await once(websocket, 'message')
      websocket.terminate()
      return !String(answer).endsWith('na\n')
    }
    let accepted = 0
    while (await isAccepted('192.0.2.99')) accepted++
    expect(accepted).toBeGreaterThanOrEqual(INBOUND_RATE_PER_ADDRESS.burst)
    expect(await isAccepted('192.0.2.1')).toBe(true)
  })

  it('NET-5 treats a DNS address as possibly private unless it is a secure WebSocket with a public domain name', () => {
    const isPublic = (address: string): boolean => !mayBePrivate(multiaddr(address))
    expect(['/dns4/relay.example/tcp/443/tls/ws', '/dns/relay.example/tcp/443/wss'].every(isPublic)).toBe(
      true,
    )
    const hosts = ['localhost', 'printer.local', 'router', '127.1', '0x7f.0x1']
    const others = ['/dns4/relay.example/tcp/80/ws', '/dns4/relay.example/tcp/443']
    expect([...hosts.map((host) => `/dns4/${host}/tcp/443/tls/ws`), ...others].filter(isPublic)).toEqual([])
  })
})

describe('an HTTP proxy', () => {
  it.each(['', '/ws'])(
    'NET-1 tunnels a connection to /tcp%s, using the credentials in the proxy URL',
    async (suffix) => {
      const [server, proxy] = [
        await started({ listen: [`/ip4/127.0.0.1/tcp/0${suffix}`] }),
        await startProxy(),
      ]
      const client = await started({ proxy: { url: `http://ada:p%40ss@${proxy.at}`, noProxy: '' } })
      const address = `/dns4/relay.example/tcp/${portOf(server)}${suffix}/p2p/${server.self}`
      expect(await client.dial(address)).toBe(server.self)
      expect(proxy.requests).toEqual([
        { target: `relay.example:${portOf(server)}`, login: `Basic ${btoa('ada:p@ss')}` },
      ])
    },
  )

  it('NET-1 is reached even if the credentials in its URL contain unescaped characters such as # or @', async () => {
    const proxy = await startProxy(407)
    for (const login of ['ada:1234#secret', 'ada:80/se?c@ret', String.raw`CAMPUS\ada:secret`]) {
      const settings = { url: `http://${login}@${proxy.at}/`, noProxy: '' }
      const signal = new AbortController().signal
      await expect(
        connectTcp({ host: 'relay.example', port: 443, allowPrivate: false, proxy: settings, signal }),
      ).rejects.toThrow(`the proxy ${proxy.at} requires`)
      expect(proxy.requests.at(-1)?.login).toBe(`Basic ${btoa(login)}`)
    }
  })

  it('NET-1 is bypassed with a direct TCP connection if the proxy never answers', async () => {
    const silent = createTcpServer((socket) => socket.resume())
    const asked = once(silent, 'connection')
    const proxy = { url: `127.0.0.1:${await listening(silent)}`, noProxy: '' }
    const [server, client] = [await started(), await started({ proxy })]
    // The first lookup fails, so that the peer does not count as local.
    const notFound: LookupFunction = (host, _options, done) => done(new Error(host), [])
    vi.mocked(dns.lookup).mockImplementationOnce(notFound as never)
    const address = `/dns4/lab.inside.example/tcp/${portOf(server)}/p2p/${server.self}`
    expect(await client.dial(address)).toBe(server.self)
    await asked
  })

  it.each(['/ip4/127.0.0.1', '/dns4/lab.inside.example'])(
    'NET-1 is not used for the local peer %s',
    async (host) => {
      const [server, proxy] = [await started(), await startProxy()]
      const client = await started({ proxy: { url: proxy.at, noProxy: '' } })
      expect(await client.dial(`${host}/tcp/${portOf(server)}/p2p/${server.self}`)).toBe(server.self)
      expect(proxy.requests).toEqual([])
    },
  )

  it('NET-1 is not used for local networks and for the hosts in NO_PROXY', () => {
    const noProxy =
      'uni.example, .lab.example,*.Wild.example 20.1.0.0/16,20.2.0.2,[2a10::1],port.example:8443'
    const isProxied = (host: string, port = 443): boolean => usesProxy({ url: 'proxy', noProxy }, host, port)
    const local = [
      '10.1.2.3',
      '192.168.0.9',
      '::1',
      'fd00::1',
      'fe80::1',
      '::ffff:10.0.0.1',
      'localhost',
      'nas.local',
    ]
    const listed = [
      'uni.example',
      'a.UNI.example.',
      'lab.example',
      'a.wild.example',
      '20.1.9.9',
      '20.2.0.2',
      '2a10::1',
    ]
    expect([...local, ...listed].filter((host) => isProxied(host))).toEqual([])
    const others = ['notuni.example', '20.2.0.20', '2a10::2', 'port.example']
    expect(others.filter((host) => isProxied(host))).toEqual(others)
    expect(isProxied('port.example', 8443)).toBe(false)
    expect(usesProxy({ url: 'proxy', noProxy: '*' }, 'relay.example', 443)).toBe(false)
  })

  it('NET-1 is configured by upper-case or lower-case environment variables', () => {
    expect(proxyFromEnvironment({ HTTPS_PROXY: 'a:1', no_proxy: 'b' })).toEqual({ url: 'a:1', noProxy: 'b' })
    expect(proxyFromEnvironment({ https_proxy: 'b:1', HTTPS_PROXY: 'a:1' })?.url).toBe('b:1')
    expect(proxyFromEnvironment({ HTTPS_PROXY: '' })).toBeUndefined()
  })
})

describe('the connection state of explicitly dialled peers', () => {
  const id = randomNodeId()

  it('NET-4 distinguishes a connected peer, a refused connection and a different node at the address', async () => {
    const server = await started()
    const address = server.addresses()[0] as string
    const listen = [`/ip4/127.0.0.1/tcp/${portOf(server)}`]
    const client = await started({ keepingPeriod: 50 })
    await client.dial(address)
    expect(client.firstPeers?.()).toEqual([{ address, state: 'connected' }])
    await server.stop()
    await eventually(() => client.firstPeers?.()[0]?.state === 'failed')
    expect(client.firstPeers?.()).toMatchObject([
      { address, cause: 'refused', remedy: expect.stringContaining('runs') },
    ])
    await started({ listen })
    expect(await failureOf(address)).toMatchObject({ cause: 'wrong-peer' })
  })

  it('NET-4 reports whether a dial failed because it reached a web server, reached another service or had an unsupported address', async () => {
    const web = await listening(createServer((_request, response) => response.writeHead(502).end()))
    const other = await listening(
      createTcpServer((socket) => socket.on('error', () => {}).end('SSH-2.0\r\n')),
    )
    const causes = {
      [`/ip4/127.0.0.1/tcp/${web}/ws`]: 'not-websocket',
      [`/ip4/127.0.0.1/tcp/${web}/tls/ws`]: 'not-askee',
      [`/ip4/127.0.0.1/tcp/${other}`]: 'not-askee',
      '/ip4/127.0.0.1/udp/1/quic-v1': 'unsupported-address',
    }
    for (const [address, cause] of Object.entries(causes))
      expect(await failureOf(`${address}/p2p/${id}`)).toMatchObject({ cause })
  })

  it('NET-4 advises signing in to the network if a captive portal answers', async () => {
    const portal = await listening(
      createServer((_request, response) => response.writeHead(302, { location: '/login' }).end()),
    )
    for (const suffix of ['', '/ws', '/tls/ws'])
      expect(await failureOf(`/ip4/127.0.0.1/tcp/${portal}${suffix}/p2p/${id}`)).toMatchObject({
        remedy: expect.stringContaining('sign in with a browser'),
      })
  })

  it.each([
    [403, 'proxy-refused'],
    [407, 'proxy-login'],
    [503, 'proxy-failed'],
  ])(
    'NET-4 explains a proxy’s HTTP status %i without revealing the proxy password',
    async (status, cause) => {
      const proxy = { url: `http://ada:secret@${(await startProxy(status)).at}`, noProxy: '' }
      const failure = await failureOf(`/dns4/relay.example/tcp/443/tls/ws/p2p/${id}`, { proxy })
      expect(failure).toMatchObject({ cause, error: expect.stringContaining(`HTTP ${status}`) })
      expect(JSON.stringify(failure)).not.toContain('secret')
    },
  )

  it('NET-4 reports a proxy variable that is not an HTTP URL as the cause of a failure', async () => {
    const proxy = { url: 'socks5://127.0.0.1:1', noProxy: '' }
    expect(await failureOf(`/dns4/relay.example/tcp/443/tls/ws/p2p/${id}`, { proxy })).toMatchObject({
      cause: 'proxy-setting',
    })
  })
})

it('NET-5 refuses to connect when a DNS name from a peer resolves to a private address', async () => {
  const server = createTcpServer((socket) => socket.destroy())
  const proxy = await startProxy()
  const options = {
    host: 'a.inside.example',
    port: await listening(server),
    signal: new AbortController().signal,
  }
  for (const settings of [undefined, { url: proxy.at, noProxy: '' }]) {
    const connecting = connectTcp({ ...options, proxy: settings, allowPrivate: false })
    await expect(connecting).rejects.toMatchObject({ kind: 'private-address' })
  }
  ;(await connectTcp({ ...options, proxy: undefined, allowPrivate: true })).destroy()
  expect(proxy.requests).toEqual([])
})
