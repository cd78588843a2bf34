import { CONTRADICTIONS, MAX_RULES_LENGTH, rulesSchema } from '@askee/governor/rules'
import { z } from 'zod'
import { get, post } from '../route.ts'

/** As data, or as the file that a person writes. */
export const rulesRequestSchema = z.union([
  z.strictObject({ rules: rulesSchema }),
  z.strictObject({ text: z.string().max(MAX_RULES_LENGTH) }),
])
export type RulesRequest = z.input<typeof rulesRequestSchema>

export const rulesViewSchema = z.object({
  rules: rulesSchema,
  /** The same as a file. */
  text: z.string(),
  /** `default`: the person has set none. */
  origin: z.enum(['default', 'person']),
  /** Rules that fight each other or leave no work; a reader shows a code that it does not know. */
  contradictions: z.array(z.union([z.enum(CONTRADICTIONS), z.string()])),
  /** How long these rules would have let this machine work in the last seven days, of the time that was recorded. Milliseconds. */
  lastWeek: z.object({ allowed: z.number(), recorded: z.number() }),
})
export type RulesView = z.output<typeof rulesViewSchema>

/** The next 24 hours, if they go as the same hours a week ago; where nothing was recorded, by the hours alone. */
export const forecastSchema = z.object({
  basis: z.enum(['last-week', 'hours']),
  stretches: z.array(z.object({ from: z.number(), to: z.number(), reasons: z.array(z.string()) })),
})
export type ForecastView = z.output<typeof forecastSchema>

const at = z.number()
const measure = z.number().nullable()

export const signalsSchema = z.object({
  at,
  /** When the person used this machine last; `nobody`: no screen has anybody logged in. */
  input: z.union([at, z.literal('nobody')]).nullable(),
  /** Per cent of all processors, Mbit/s and per cent of the memory that other programs take. */
  processor: measure,
  network: measure,
  memory: measure,
  /** Per cent that is left; `mains` while plugged in, or without a battery. */
  battery: z.union([z.number(), z.literal('mains')]).nullable(),
  /** Degrees Celsius. */
  temperature: measure,
  metered: z.boolean().nullable(),
  /** Each way to notice the person, and what it told last; `absent`: this machine has nothing of that kind. Empty where nobody looks. */
  sources: z.array(
    z.object({ name: z.string(), input: z.union([at, z.enum(['nobody', 'absent'])]).nullable() }),
  ),
})
export type SignalsView = z.output<typeof signalsSchema>

/** The user's rules for when and how hard this machine may work, and the signals that they test. */
export const rulesRoutes = {
  rules: get('/v1/rules', {
    summary: 'When and how hard this machine may work',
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
    summary: 'When this machine is expected to work in the next 24 hours',
    response: forecastSchema,
  }),
  signals: get('/v1/signals', {
    summary: 'What the agent sees of the person and of other programs',
    response: signalsSchema,
  }),
}
