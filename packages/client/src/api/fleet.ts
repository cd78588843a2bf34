import { z } from 'zod'
import { get, post } from '../route.ts'

export const fleetCodeSchema = z.strictObject({ code: z.string().min(1).max(1024) })

export const fleetSchema = z.object({
  /** This machine's fleet, or null if it belongs to none. */
  fleet: z
    .object({
      name: z.string(),
      /** Host and port of the fleet's server. */
      at: z.string(),
      /** The key that identifies the fleet's server. */
      service: z.string(),
      /** The number and time of the fleet's current policy, or null until the first policy arrives. */
      policy: z.object({ number: z.number(), at: z.number() }).nullable(),
      /** The operator's last order to enter or leave paranoid mode, or null. */
      alert: z.object({ action: z.enum(['enter', 'leave']), at: z.number(), reason: z.string() }).nullable(),
      /** When the fleet's server last responded, or null if it never did. */
      seen: z.number().nullable(),
      /** Messages about parts of the policy that could not be applied, or about why the fleet's server is unreachable. */
      problems: z.array(z.string()),
    })
    .nullable(),
})
export type FleetView = z.output<typeof fleetSchema>

/** Routes for this machine's membership in an organization's fleet. */
export const fleetRoutes = {
  fleet: get('/v1/fleet', {
    summary: 'The fleet that this computer belongs to, and its policy',
    response: fleetSchema,
  }),
  /** The fleet's operator then sets this machine's rules and accepts invitations on its behalf. @throws AskeeError `fleet/*` */
  joinFleet: post('/v1/fleet/join', {
    summary: 'Joins a fleet by its code',
    body: fleetCodeSchema,
    response: fleetSchema,
    client: (send) => (code: string) => send({ body: { code } }),
  }),
  /** @throws AskeeError `fleet/none` */
  syncFleet: post('/v1/fleet/sync', {
    summary: 'Asks the fleet for a new policy now',
    response: fleetSchema,
  }),
  leaveFleet: post('/v1/fleet/leave', {
    summary: 'Leaves the fleet and ends what its policy allowed',
    response: fleetSchema,
  }),
}
