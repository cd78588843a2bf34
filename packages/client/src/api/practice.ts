import { z } from 'zod'
import { get, post } from '../route.ts'

export const PRACTICE_STEPS = ['scan', 'agree', 'watch', 'freeze', 'revoke'] as const
export type PracticeStep = (typeof PRACTICE_STEPS)[number]

/** The practice project's picture. Each task computes one square tile. */
export const PRACTICE_PICTURE = { columns: 8, rows: 6, tilePixels: 80 } as const

/** The project's words, in the user's language. */
const practiceRequestSchema = z.strictObject({
  name: z.string().min(1).max(100),
  purpose: z.string().min(1).max(200),
})
export type PracticeRequest = z.output<typeof practiceRequestSchema>

const practiceSchema = z.object({
  name: z.string(),
  /** The text of the invitation's QR code, for `/v1/join`. */
  code: z.string(),
  /** The ID for `/v1/consents/:id`; empty until the code is scanned. The consent is not listed in `/v1/consents`. */
  consent: z.string(),
  /** The steps that have happened. */
  done: z.array(z.enum(PRACTICE_STEPS)),
  /** `frozen` by the user's input, `paused` with this agent, or `held` by a rule such as that for the temperature. */
  work: z.enum(['none', 'working', 'frozen', 'paused', 'held']),
  /** Where input is detected. `window`: the system does not report it, so the window must call `reportPracticeInput`. */
  input: z.enum(['system', 'window']),
  /** For each tile, row by row, the number of the last picture for which it was computed; 0 if none. */
  tiles: z.array(z.number().int()),
  /** Why the practice is over. It is set once the processes and files are gone. */
  ended: z.enum(['revoked', 'refused', 'expired', 'failed']).nullable(),
})
export type PracticeView = z.output<typeof practiceSchema>

/** Routes of the practice project, which runs with a temporary volunteer on loopback. */
export const practiceRoutes = {
  practice: get('/v1/practice', {
    summary: 'The progress of the practice project, or null',
    response: practiceSchema.nullable(),
  }),
  /** @throws AskeeError `control/practice` */
  startPractice: post('/v1/practice', {
    summary: 'Starts the practice project, unless it is running',
    body: practiceRequestSchema,
    response: practiceSchema,
  }),
  stopPractice: post('/v1/practice/stop', {
    summary: 'Ends the practice project, and removes its files and its picture',
  }),
  practiceTile: get('/v1/practice/tiles/:index', {
    summary: "A tile of the practice project's picture, as RGB bytes in base64",
    response: z.object({ pixels: z.string() }),
  }),
  reportPracticeInput: post('/v1/practice/input', {
    summary: "Freezes the practice project's tasks where the system reports no input",
  }),
}
