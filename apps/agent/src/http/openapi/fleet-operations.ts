import { fleetCodeSchema, fleetSchema } from '@askee/client'
import { get, type Operation, post } from './operation.ts'

/** The fleet of an organisation. */
export const fleetOperations: readonly Operation[] = [
  get('/v1/fleet', 'The fleet that this machine belongs to, and its policy', fleetSchema),
  post('/v1/fleet/join', 'Joins a fleet by its code', fleetCodeSchema, fleetSchema),
  post('/v1/fleet/sync', 'Asks the fleet for a new policy now', undefined, fleetSchema),
  post('/v1/fleet/leave', 'Leaves the fleet and ends what its policy allowed', undefined, fleetSchema),
]
