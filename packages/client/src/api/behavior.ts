import { z } from 'zod'
import { get, post } from '../route.ts'

/** Whether each partner matches its known behavior. Times are milliseconds since 1970. */
export const behaviorListSchema = z.array(
  z.object({
    peer: z.string(),
    /**
     * The stage of learning the partner's behavior. `genesis`: no shared history yet. `baseline`: the first day,
     * without alarms. `active`: impostors are detected.
     */
    phase: z.enum(['genesis', 'baseline', 'active']),
    since: z.number().nullable(),
    /** The open alarm. `impostor`: a peer has the partner's keys but not its behavior. `copy`: two peers have both. */
    alarm: z.object({ at: z.number(), cause: z.enum(['impostor', 'copy']) }).nullable(),
    /** Set while the partner's message kinds or rate are unusual. It is not an alarm, as campaigns also cause it. */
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
   * Clears a partner's alarm. `node` is its ID, or a part of the ID that is unique among partners with an alarm.
   * @throws AskeeError `behavior/no-alarm`, `behavior/ambiguous-node`
   */
  acceptBehavior: post('/v1/behavior/:node/accept', {
    summary: 'Marks the alarm about this node as a false alarm',
    response: behaviorListSchema,
  }),
}
