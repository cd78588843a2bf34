import { z } from 'zod'
import { get, post } from '../route.ts'
import { personalitySharesSchema } from './personality.ts'

/** The maximum length of a text that contains a recovery code. */
export const MAX_RECOVERY_TEXT_LENGTH = 16_384

const lastingFragmentSchema = z.object({
  /** Whether the user has asked for a recovery code or shares. Until then no lasting fragment leaves this machine. */
  enabled: z.boolean(),
  holders: z.array(z.string()),
  wanted: z.number().int(),
  /** When holders last accepted the fragment. */
  at: z.number().nullable(),
  /** Whether that version has the present projects and rules. */
  upToDate: z.boolean(),
  /** The lasting fragments that this machine stores for peers, on disk. */
  others: z.object({ count: z.number().int(), bytes: z.number().int(), maxBytes: z.number().int() }),
})
export type LastingFragmentView = z.output<typeof lastingFragmentSchema>

const recoverySecretSchema = z.union([
  z.strictObject({
    code: z.string().max(MAX_RECOVERY_TEXT_LENGTH),
    /** Restores the personality even if its lasting fragment is not found. Shares always do. */
    withoutFragment: z.boolean().optional(),
  }),
  personalitySharesSchema,
])
export type RecoverySecretRequest = z.output<typeof recoverySecretSchema>

const recoverableSchema = z.object({
  personality: z.string(),
  /** Whether this agent has that personality. */
  own: z.boolean(),
  /** The newest lasting fragment, or null if none was found or it was withdrawn. */
  fragment: z
    .object({
      at: z.number(),
      holders: z.number().int(),
      hasRules: z.boolean(),
      partners: z.number().int(),
      projects: z.array(
        z.object({ requester: z.string(), name: z.string().nullable(), purpose: z.string() }),
      ),
    })
    .nullable(),
})
export type RecoverableView = z.output<typeof recoverableSchema>

/** Routes that bring a volunteer's projects and rules to a new computer. */
export const recoveryCodeRoutes = {
  lastingFragment: get('/v1/recovery-code', {
    summary: 'Who holds the lasting fragment that the recovery code finds',
    response: lastingFragmentSchema,
  }),
  /** @throws AskeeError `personality/fragments-off` */
  recoveryCode: post('/v1/recovery-code', {
    summary:
      'Publishes the lasting fragment and returns the code; anybody with it can take over this personality',
    response: lastingFragmentSchema.extend({ code: z.string() }),
  }),
  /** @throws AskeeError `personality/code`, `keys/share*` */
  checkRecovery: post('/v1/recovery-code/check', {
    summary: 'What a recovery code or shares would restore; changes nothing',
    body: recoverySecretSchema,
    response: recoverableSchema,
  }),
  /** @throws AskeeError as `checkRecovery`, and `personality/no-fragment`, `personality/in-use`, `personality/alive` */
  restoreComputer: post('/v1/recovery-code/restore', {
    summary:
      'Restores the personality and the rules, and opens an invitation of each project; grants no consent',
    body: recoverySecretSchema,
    response: recoverableSchema,
  }),
  /** @throws AskeeError `personality/not-withdrawn` if no holder could be reached */
  withdrawLastingFragment: post('/v1/recovery-code/withdraw', {
    summary: 'Withdraws the lasting fragment, unless another computer publishes it now',
    response: lastingFragmentSchema,
  }),
}
