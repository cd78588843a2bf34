import { rulesSchema } from '@askee/idle/governor/rules'
import { z } from 'zod'
import { get, post } from '../route.ts'
import { copyWarningsSchema } from './copy-warnings.ts'
import { lastingFragmentSchema, personalitySharesSchema } from './personality.ts'

/** The maximum length of a text that contains a recovery code. */
export const MAX_RECOVERY_TEXT_LENGTH = 65_536

const codeSchema = z.strictObject({
  code: z.string().max(MAX_RECOVERY_TEXT_LENGTH),
  /** Restores the personality even if its lasting fragment is not found. Shares always do. */
  withoutFragment: z.boolean().optional(),
})
const recoverySecretSchema = z.union([codeSchema, personalitySharesSchema])
export type RecoverySecretRequest = z.output<typeof recoverySecretSchema>

const restoreOptions = {
  /**
   * Whether the saved rules apply even if they allow more than this computer's. By default they do only on a computer that has
   * neither a consent nor rules or switches of its own.
   */
  widenRules: z.boolean().optional(),
}
const restoreSchema = z.union([
  codeSchema.extend(restoreOptions),
  personalitySharesSchema.extend(restoreOptions),
])
export type RestoreRequest = z.output<typeof restoreSchema>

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
  /** Why there is no fragment, if that is known. Replacing a code also withdraws its fragment. */
  missing: z.enum(['withdrawn', 'unreachable']).optional(),
  warnings: copyWarningsSchema,
})
export type RecoverableView = z.output<typeof recoverableSchema>

const restoredSchema = recoverableSchema.extend({
  /** The saved rules if they were not applied, also as a rules file, with the names of those that allow more. `setRules` applies them. */
  widerRules: z
    .object({ rules: rulesSchema, text: z.string(), names: z.array(z.string()) })
    .nullable()
    .optional(),
})
export type RestoredView = z.output<typeof restoredSchema>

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
  /** @throws AskeeError `personality/fragments-off`, `personality/no-code`, `personality/not-joined` */
  replaceRecoveryCode: post('/v1/recovery-code/replace', {
    summary:
      'Returns a new code, and voids earlier codes and shares, except where `oldCode` lists them as working',
    response: lastingFragmentSchema.extend({ code: z.string() }),
  }),
  /** @throws AskeeError `personality/code`, `personality/several-codes`, `keys/share*` */
  checkRecovery: post('/v1/recovery-code/check', {
    summary: 'What a recovery code or shares would restore; changes nothing',
    body: recoverySecretSchema,
    response: recoverableSchema,
  }),
  /** @throws AskeeError as `checkRecovery`, and `personality/no-fragment`, `personality/in-use`, `personality/alive` */
  restoreComputer: post('/v1/recovery-code/restore', {
    summary:
      'Restores the personality and rules, and opens an invitation of each project; grants no consent. Rules that allow more apply only with `widenRules`, whose default is true on a computer with no consent and no rules of its own',
    body: restoreSchema,
    response: restoredSchema,
  }),
  /** @throws AskeeError `personality/not-withdrawn` if no holder could be reached */
  withdrawLastingFragment: post('/v1/recovery-code/withdraw', {
    summary: 'Withdraws the lasting fragment, unless another computer publishes it now',
    response: lastingFragmentSchema,
  }),
}
