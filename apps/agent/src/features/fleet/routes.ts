import { type FleetView, fleetCodeSchema } from '@askee/client'
import { parse } from '@askee/core'
import type { FastifyInstance } from 'fastify'
import type { FleetMembership } from './membership.ts'

export interface FleetRouteParts {
  readonly membership: FleetMembership
}

/** The fleet of an organisation, whose operator decides for this machine. */
export function fleetRoutes(server: FastifyInstance, { membership }: FleetRouteParts): void {
  server.get('/v1/fleet', async (): Promise<FleetView> => membership.view())
  server.post('/v1/fleet/join', async ({ body }): Promise<FleetView> => {
    await membership.join(parse(body, fleetCodeSchema).code)
    return membership.view()
  })
  server.post('/v1/fleet/sync', async (): Promise<FleetView> => {
    await membership.sync()
    return membership.view()
  })
  server.post('/v1/fleet/leave', async (): Promise<FleetView> => {
    await membership.leave()
    return membership.view()
  })
}
