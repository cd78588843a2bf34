import { exchangeSchema, personalitySharesSchema, placeSchema, splitPersonalitySchema } from '@askee/client'
import { type NodeId, parse } from '@askee/core'
import { publicKeyFromNodeId } from '@askee/keys'
import type { FastifyInstance } from 'fastify'
import type { PersonalityService } from './service.ts'

export interface PersonalityRouteParts {
  readonly personality: PersonalityService
}

/** Who this agent is, and whom it knows. */
export function personalityRoutes(server: FastifyInstance, { personality }: PersonalityRouteParts): void {
  server.get('/v1/personality', async () => personality.view())
  server.get<{ Params: { node: string } }>('/v1/personality/:node', async ({ params }) => {
    // Refuses what is no id.
    publicKeyFromNodeId(params.node)
    return personality.of(params.node as NodeId)
  })
  server.post('/v1/personality/fragments', async ({ body }) => {
    await personality.exchange(parse(body, exchangeSchema).setting)
    return personality.view()
  })
  server.post('/v1/personality/place', async ({ body }) => {
    await personality.settle(parse(body, placeSchema).place)
    return personality.view()
  })
  server.post('/v1/personality/shares', async ({ body }) => ({
    shares: await personality.split(parse(body, splitPersonalitySchema)),
  }))
  server.post('/v1/personality/restore', async ({ body }) => {
    await personality.restore(parse(body, personalitySharesSchema).shares)
    return personality.view()
  })
  server.get('/v1/partners', async () => personality.partners())
  server.get<{ Params: { node: string } }>('/v1/partners/:node', async ({ params }) =>
    personality.partner(params.node),
  )
}
