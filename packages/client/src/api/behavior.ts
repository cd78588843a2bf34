import { z } from 'zod'
import { get, post } from '../route.ts'

/** For each partner, whether it behaves as it did in the past. Times are milliseconds since 1970. */
export const behaviorListSchema = z.array(
  z.object({
    peer: z.string(),
    /**
     * How far this node has learned the partner's behavior. `genesis`: the two share no history yet. `baseline`: the first day,
     * which raises no alarms. `active`: impostors are detected.
     */
    phase: z.enum(['genesis', 'baseline', 'active']),
    since: z.number().nullable(),
    /**
     * The open alarm. `impostor`: a peer has the partner's keys but behaves differently. `copy`: two peers both have the
     * partner's keys and behavior.
     */
    alarm: z.object({ at: z.number(), cause: z.enum(['impostor', 'copy']) }).nullable(),
    /** Set while the kinds or the rate of the partner's messages are unusual. This is no alarm: a campaign can be the cause. */
    odd: z.object({ since: z.number() }).nullable(),
    /** Isolation tier of the partner's tasks: 1 by default, 2 while it is `odd`, 3 for an hour after an alarm. */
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
