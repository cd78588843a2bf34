import { writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { controlAddress, ROUTES } from '@askee/client'
import { concat, encode, silentLogger, systemClock, systemRandom } from '@askee/core'
import { chooseCaseCount, eventually } from '@askee/core/testing'
import * as fc from 'fast-check'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import {
  endings,
  exchange,
  expectToSurvive,
  HTTP_SAMPLES,
  httpRequest,
  mutationsOf,
  watchForCrashes,
} from '../../../packages/core/test/hostile-input.ts'
import { initFleet } from '../../../packages/fleet/src/folder.ts'
import { PeerPenalties } from '../../../packages/network/src/peer-penalties.ts'
import {
  encodeFrameHead,
  encodeRequestHead,
  FRAME_KINDS,
} from '../../../packages/network/src/requests/frames.ts'
import { RequestDispatcher } from '../../../packages/network/src/requests/serving.ts'
import {
  connectTo,
  openRawRequestStream,
  startHostileNode,
  waitForSubscriber,
} from '../../../packages/network/test/hostile.ts'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../test/fixtures/mesh.ts'
import { serveFleet } from '../src/features/fleet/index.ts'
import { createBrowserServer } from '../src/http/browser-server.ts'

const host = '127.0.0.1'
const CASES = chooseCaseCount(150, 3000)
const JSON_TYPE = { 'content-type': 'application/json' }
const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
const folder = mesh.directory
afterAll(() => mesh.stop())

it('NET-5 the control API and the metrics still answer after any request', async () => {
  const { socket } = await mesh.host('control')
  const dial = () => connect(controlAddress(socket))
  // The other routes get a body that no schema accepts, so that none of them acts.
  const samples = Object.values(ROUTES).flatMap((route) => {
    const line = `${route.method} ${route.path.replace(/:\w+/g, 'a')}`
    if (route.method === 'GET') return httpRequest(`${line}?after=1`)
    const hasSchema = 'body' in route && typeof route.body === 'object'
    return hasSchema ? httpRequest(line, JSON_TYPE, '[{"a":[1e999]}]') : []
  })
  const requests = fc.oneof(mutationsOf(...HTTP_SAMPLES), mutationsOf(...samples))
  await expectToSurvive(fc.tuple(requests, endings), 2 * CASES, async ([bytes, ending]) => {
    await exchange(dial(), bytes, ending)
    expect(await exchange(dial(), httpRequest('GET /metrics'))).toContain('200 OK')
  })
})

it("NET-5 the window's port still answers after any request", async () => {
  await writeFile(join(folder, 'index.html'), 'page')
  const parts = { clock: systemClock, random: systemRandom, logger: silentLogger, handle: () => {} }
  const server = createBrowserServer(parts, { runtime: join(folder, 'runtime.json'), page: folder })
  onTestFinished(() => server.stop())
  const url = new URL(await server.invite())
  const dial = () => connect(Number(url.port), host)
  const headers = { host: url.host, authorization: 'Bearer 00.00' }
  const requests = mutationsOf(
    ...HTTP_SAMPLES,
    ...['/', '/v1/status', '/metrics', '/app.js', '/messages-de.json'].map((path) =>
      httpRequest(`GET ${path}`, headers),
    ),
    ...['/login', '/resume', '/resume-secret'].map((path) =>
      httpRequest(`POST ${path}`, headers, `00 ${'0'.repeat(16)} 00`),
    ),
  )
  await expectToSurvive(fc.tuple(requests, endings), CASES, async ([bytes, ending]) => {
    await exchange(dial(), bytes, ending)
    expect(await exchange(dial(), httpRequest('GET /', headers))).toContain('200 OK')
  })
})

it("NET-5 a fleet's server still answers after any request", async () => {
  const init = { directory: join(folder, 'fleet'), deviceKey: { provider: 'software' } } as const
  await initFleet({ ...init, name: 'University', at: 'fleet.example.org:7443' })
  const server = await serveFleet({ ...init, host, port: 0 }, silentLogger)
  onTestFinished(() => server.close())
  const dial = () => connectTls({ host, port: server.port, rejectUnauthorized: false })
  const post = (path: string, body: object) =>
    httpRequest(`POST /v1/${path}`, JSON_TYPE, JSON.stringify(body))
  const report = { host: 'a', version: '0.7.0', state: 'waiting', reason: null, problems: [], policy: 0 }
  const secret = '00'.repeat(16)
  const routes = [
    post('certificate', { request: 'AAAA', secret }),
    post('check-in', report),
    post('code', { secret }),
  ]
  const requests = fc.oneof(mutationsOf(...HTTP_SAMPLES), mutationsOf(...routes))
  await expectToSurvive(fc.tuple(requests, endings, fc.boolean()), CASES, async ([bytes, ending, isTls]) => {
    await exchange(isTls ? dial() : connect(server.port, host), bytes, ending)
    expect(await exchange(dial(), post('check-in', report))).toContain('HTTP/1.1 422')
  })
})

it.for(['Ed25519', 'secp256k1'] as const)(
  'NET-5 an agent still answers after any request or gossip from a peer with a %s key',
  async (keyType) => {
    const expectNoCrash = watchForCrashes()
    const handle = vi.spyOn(RequestDispatcher.prototype, 'handle')
    // A ban would hide the remaining inputs.
    vi.spyOn(PeerPenalties.prototype, 'penalize').mockImplementation(() => {})
    onTestFinished(() => void vi.restoreAllMocks())
    const agent = await mesh.host(keyType)
    const attacker = await startHostileNode(undefined, {}, keyType)
    onTestFinished(() => attacker.stop())
    await connectTo(attacker, agent.mesh.addresses()[0] as string)
    await waitForSubscriber(attacker, '/askee/topic/keys/1')
    const { pubsub } = attacker.services
    const topics = [...(pubsub as unknown as { topics: Map<string, unknown> }).topics.keys()]
    const targets = fc.constantFrom<string>(...topics, ...handle.mock.calls.map(([protocol]) => protocol))
    const bodies = mutationsOf(
      ...[{ v: 1 }, { v: 1, known: [] }, [], new Uint8Array(64)].map((one) => encode(one)),
    )
    const stream = await openRawRequestStream(attacker, agent.node)
    let id = 0
    const request = async (protocol: string, body: Uint8Array): Promise<void> => {
      const answered = new Promise((resolve) => stream.addEventListener('message', resolve, { once: true }))
      const head = encodeRequestHead(protocol, 60_000, 1_000_000)
      stream.send(concat(encodeFrameHead(FRAME_KINDS.request, ++id, head, body.length), body))
      await answered
    }
    await expectToSurvive(fc.tuple(targets, bodies), 2 * CASES, async ([target, body]) => {
      if (topics.includes(target)) await pubsub.publish(target, body)
      await request(target, body)
    })
    await attacker.stop()
    await eventually(() => agent.mesh.peers().length === 0)
    await expectNoCrash()
  },
)
