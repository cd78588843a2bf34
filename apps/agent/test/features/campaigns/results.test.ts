import fastify from 'fastify'
import { afterAll, expect, it } from 'vitest'
import { Cluster, createCampaignSpec } from '../../../../../packages/compute/test/support/cluster.ts'
import { sendResultStream } from '../../../src/features/campaigns/results.ts'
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
  registerRoutes(server, { results: (_, reply) => sendResultStream(reply, requester, id) })
  const { body } = await server.inject({ method: 'GET', url: `/v1/campaigns/${id}/results` })
  await server.close()
  const events = body.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
  expect(events.map(({ type, index }) => index ?? type)).toEqual([0, 1, 2, 3, 'over'])
})
