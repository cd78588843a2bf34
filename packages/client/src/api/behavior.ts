import { z } from 'zod'
import { get, post } from '../route.ts'

/** The state of impostor and anomaly detection for each partner. Times are milliseconds since 1970. */
export const behaviorListSchema = z.array(
  z.object({
    peer: z.string(),
    /**
     * The phase of impostor detection for this partner. `genesis`: the two nodes share no secret yet. `baseline`: their first
     * day with a secret, in which no alarms are raised. `active`: impostors raise alarms.
     */
    phase: z.enum(['genesis', 'baseline', 'active']),
    since: z.number().nullable(),
    /**
     * The open alarm, or null. `impostor`: a peer uses the partner's keys, but its messages have the wrong markers. `copy`:
     * two peers use the partner's keys, and both send the right markers.
     */
    alarm: z.object({ at: z.number(), cause: z.enum(['impostor', 'copy']) }).nullable(),
    /** Set while the kinds or the rate of the partner's messages are unusual. This is no alarm: a campaign can be the cause. */
    odd: z.object({ since: z.number() }).nullable(),
    /** The isolation tier for the partner's tasks: 1 by default, 2 while `odd` is set, and 3 for an hour after an alarm. */
    tier: z.union([z.literal(1), z.literal(2), z.literal(3)]),
  }),
)
export type BehaviorView = z.output<typeof behaviorListSchema>[number]

/** Routes for detecting impostors among this node's partners. */
export const behaviorRoutes = {
  behavior: get('/v1/behavior', {
    summary: 'Whether each partner matches its known behavior',
    response: behaviorListSchema,
  }),
  /**
   * Clears a partner's alarm. `node` is the partner's ID, or a part of it that is unique among partners with an alarm.
   * @throws AskeeError `behavior/no-alarm`, `behavior/ambiguous-node`
   */
  acceptBehavior: post('/v1/behavior/:node/accept', {
    summary: 'Marks the alarm about this node as a false alarm',
    response: behaviorListSchema,
  }),
}
