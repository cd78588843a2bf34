import { z } from 'zod'
import { get, post } from '../route.ts'

/** Whether each partner matches its known behavior. Times are milliseconds since 1970. */
export const behaviorListSchema = z.array(
  z.object({
    peer: z.string(),
    /**
     * `genesis`: no shared history yet. `baseline`: the first day, in which no alarm is raised. `active`: impostors
     * are detected.
     */
    phase: z.enum(['genesis', 'baseline', 'active']),
    since: z.number().nullable(),
    /** `impostor`: a peer has the partner's keys but not its behavior. `copy`: two peers have both. */
    alarm: z.object({ at: z.number(), cause: z.enum(['impostor', 'copy']) }).nullable(),
    /** Set while the kinds or rate of its messages are unusual. This is not an alarm, because campaigns come and go. */
    odd: z.object({ since: z.number() }).nullable(),
    /** How strictly its tasks are contained here: 1 by default, 2 while it is `odd`, 3 for an hour after an alarm. */
    tier: z.union([z.literal(1), z.literal(2), z.literal(3)]),
  }),
)
export type BehaviorView = z.output<typeof behaviorListSchema>[number]

/** Detection of impostors among this node's partners. */
export const behaviorRoutes = {
  behavior: get('/v1/behavior', {
    summary: 'Whether each partner matches its known behavior',
    response: behaviorListSchema,
  }),
  /** `node` is an ID or a part that is unique among the suspects. @throws AskeeError `behavior/no-alarm`, `behavior/ambiguous-node` */
  acceptBehavior: post('/v1/behavior/:node/accept', {
    summary: 'Marks the alarm about this node as a false alarm',
    response: behaviorListSchema,
  }),
}
