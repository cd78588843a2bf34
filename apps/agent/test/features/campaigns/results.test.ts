import fastify from 'fastify'
import { afterAll, expect, it } from 'vitest'
import {
  Cluster,
  createCampaignSpec,
} from '../../../../../packages/requester/test/cluster/support/cluster.ts'
import { streamResultLines } from '../../../src/features/campaigns/results.ts'
import { registerRoutes } from '../../../src/http/register-routes.ts'

const cluster = new Cluster()
afterAll(() => cluster.stop())

it('CMP-9 does not duplicate a result that is accepted while the stream of results is starting', async () => {
  const requester = await cluster.requester()
  const id = await requester.submit(createCampaignSpec(4))
  // The overview is requested before the first result and returned after the last.
  const overview = requester.overview.bind(requester)
  requester.overview = async (campaign) => {
    await cluster.volunteers(3)
    await requester.ended(campaign)
    return overview(campaign)
  }
  const server = fastify()
  registerRoutes(server, { results: ({ signal }) => streamResultLines(requester, id, false, signal) })
  const { body } = await server.inject({ method: 'GET', url: `/v1/campaigns/${id}/results` })
  await server.close()
  const events = body.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
  expect(events.map(({ type, index }) => index ?? type)).toEqual([0, 1, 2, 3, 'over'])
})

it.for([
  { withDoubts: true, lines: ['accepted', 'reopened', 'accepted', 'over'] },
  { withDoubts: false, lines: ['accepted', 'over'] },
])(
  'CMP-20 the stream reports a result in doubt only to a client that asks: %o',
  async ({ withDoubts, lines }) => {
    const accepted = { index: 0, result: { output: 'a', trap: null, fuel: 1n }, reason: null }
    const states = [{ ...accepted, result: null }, accepted]
    const requester = {
      onEvent(listener: (event: object) => void) {
        for (const type of ['reopened', 'accepted']) listener({ type, campaign: 'c', task: 'c/0' })
        return () => {}
      },
      task: () => states.shift(),
      overview: async () => ({ tasks: [accepted] }),
      ended: async () => {},
      outputSize: async () => 0,
      output: async () => new Uint8Array(),
      list: () => [],
    }
    const server = fastify()
    registerRoutes(server, {
      results: ({ signal }) => streamResultLines(requester as never, 'c' as never, withDoubts, signal),
    })
    const { body } = await server.inject({ method: 'GET', url: '/v1/campaigns/c/results' })
    await server.close()
    const events = body
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    expect(events.map(({ type, reopened }) => (reopened ? 'reopened' : type))).toEqual(lines)
  },
)
