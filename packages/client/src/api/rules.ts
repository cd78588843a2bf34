import { MAX_RULES_LENGTH, RULE_WARNING_CODES, rulesSchema } from '@askee/idle/governor/rules'
import { activitySignalsSchema } from '@askee/idle/profile/signals'
import { z } from 'zod'
import { get, post } from '../route.ts'

/**
 * Rules as structured data, or as the text of a rules file. `stayAwake` alone changes only that rule. `quiet` and
 * `pluggedInOnly` are switches that tighten the rules; turning one off restores them.
 */
export const rulesRequestSchema = z.union([
  z.strictObject({ rules: rulesSchema }),
  z.strictObject({ text: z.string().max(MAX_RULES_LENGTH) }),
  z.strictObject({ stayAwake: z.boolean() }),
  z.strictObject({ quiet: z.boolean() }),
  z.strictObject({ pluggedInOnly: z.boolean() }),
])
export type RulesRequest = z.input<typeof rulesRequestSchema>

export const rulesViewSchema = z.object({
  rules: rulesSchema,
  /** The same rules as the text of a rules file. */
  text: z.string(),
  /** Whether tasks use at most a quarter of the CPUs, and whether they wait on battery. */
  quiet: z.boolean(),
  pluggedInOnly: z.boolean(),
  /** Who set the rules: `person` for the user, or `default` if the user has set none. */
  origin: z.enum(['default', 'person']),
  /** Codes for rules that conflict or leave no time to work. Clients display unknown codes unchanged. */
  contradictions: z.array(z.union([z.enum(RULE_WARNING_CODES), z.string()])),
  /** The keys of the rules that have no effect, because the agent cannot measure their signals. */
  unmeasured: z.array(z.string()),
  /** Milliseconds in the last seven days: `recorded` is the time with recorded signals, `allowed` the part that allowed work. */
  lastWeek: z.object({ allowed: z.number(), recorded: z.number() }),
})
export type RulesView = z.output<typeof rulesViewSchema>

/** A forecast for the next 24 hours, from the same hours of last week or, if those were not recorded, from the schedule. */
export const forecastSchema = z.object({
  basis: z.enum(['last-week', 'hours']),
  stretches: z.array(z.object({ from: z.number(), to: z.number(), reasons: z.array(z.string()) })),
})
export type ForecastView = z.output<typeof forecastSchema>

export const signalsSchema = activitySignalsSchema.omit({ programs: true }).extend({
  /** Each idle detector and its last reading; `absent` if this machine lacks it. Empty if idle detection is off. */
  sources: z.array(
    z.object({ name: z.string(), input: z.union([z.number(), z.enum(['nobody', 'absent'])]).nullable() }),
  ),
})
export type SignalsView = z.output<typeof signalsSchema>

/** Routes for the user's rules on when and how hard this machine may work, and for the signals that the rules test. */
export const rulesRoutes = {
  rules: get('/v1/rules', {
    summary: 'When and how hard this computer may work',
    response: rulesViewSchema,
  }),
  /** @throws AskeeError `rules/lines`, which names each invalid line and its error */
  setRules: post('/v1/rules', {
    summary: 'Sets the rules, as data or as the text of a rules file',
    body: rulesRequestSchema,
    response: rulesViewSchema,
  }),
  /** A dry run of `setRules`. */
  testRules: post('/v1/rules/test', {
    summary: 'What the given rules would have done last week',
    body: rulesRequestSchema,
    response: rulesViewSchema,
  }),
  forecast: get('/v1/forecast', {
    summary: 'When this computer is expected to work in the next 24 hours',
    response: forecastSchema,
  }),
  signals: get('/v1/signals', {
    summary: 'What the agent sees of the person and of other programs',
    response: signalsSchema,
  }),
}
