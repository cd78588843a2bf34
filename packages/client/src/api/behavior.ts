import { z } from 'zod'
import { get, post } from '../route.ts'

/** Whether those with whom this node works behave as themselves. Times are milliseconds since 1970. */
export const behaviorListSchema = z.array(
  z.object({
    peer: z.string(),
    /** `genesis`: they share nothing yet; `baseline`: the first day, nothing is decided; `active`: impostors are noticed. */
    phase: z.enum(['genesis', 'baseline', 'active']),
    since: z.number().nullable(),
    /** `impostor`: it has the partner's keys and not its behavior; `copy`: two have both. */
    alarm: z.object({ at: z.number(), cause: z.enum(['impostor', 'copy']) }).nullable(),
    /** Since when it sends other messages than usual, or more or fewer. Campaigns come and go, so this is no alarm. */
    odd: z.object({ since: z.number() }).nullable(),
    /** How closely its work is held here: 1 as usual, 2 while it is odd, 3 for an hour after an alarm. */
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
