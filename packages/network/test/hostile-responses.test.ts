import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { chooseCaseCount } from '@askee/core/testing'
import { multiaddr } from '@multiformats/multiaddr'
import * as fc from 'fast-check'
import { it, onTestFinished } from 'vitest'
import { endings, expectToSurvive, mutationsOf } from '../../core/test/hostile-input.ts'
import { webSocketTransport } from '../src/patches/websocket.ts'
import { quietLogger } from '../src/quiet-logger.ts'
import { httpGet } from '../src/transports/http.ts'

const host = '127.0.0.1'
const OK = 'HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok'
const UPGRADED = 'HTTP/1.1 101 \r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n'
const responses = mutationsOf(
  OK,
  OK + OK,
  UPGRADED,
  'HTTP/1.1 100 Continue\r\n\r\n',
  'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n',
)

const CLIENTS: Record<string, (port: number, signal: AbortSignal) => Promise<unknown>> = {
  HTTP: async (port, signal) =>
    buffer(await httpGet(new URL(`http://${host}:${port}/`), { accept: '*/*', allowPrivate: true, signal })),
  WebSocket(port, signal) {
    const create = webSocketTransport(() => ({ proxy: undefined, allowPrivate: true }), undefined)
    const transport = create({ logger: quietLogger() } as never)
    return transport.dial(multiaddr(`/ip4/${host}/tcp/${port}/ws`), { signal, upgrader: {} as never })
  },
}

it.for(Object.entries(CLIENTS))('NET-5 the %s client settles after any response', async ([, request]) => {
  const server = createServer()
  await once(server.listen(0, host), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  await expectToSurvive(fc.tuple(responses, endings), chooseCaseCount(200, 5000), async ([bytes, ending]) => {
    const outcome = Promise.allSettled([request(port, new AbortController().signal)])
    const [socket] = await once(server, 'connection')
    await once(
      socket.on('error', () => {}),
      'data',
    )
    socket.write(bytes, () => (ending === 'wait' ? socket.end() : socket.resetAndDestroy()))
    await outcome
  })
})
