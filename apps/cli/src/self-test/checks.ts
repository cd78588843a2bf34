import { errorText } from '@askee/core'
import { z } from 'zod'

/** The checks, in the order in which they run. */
export const APP_CHECKS = [
  'window',
  'tray',
  'qr-code',
  'consent',
  'notification',
  'start-at-login',
  'quit',
] as const
const AGENT_CHECKS = [
  'idle-sensor',
  'load-sensors',
  'sandbox',
  'containment',
  'freezing',
  'revoking',
  'sensor-match',
] as const

export const checkSchema = z.object({
  name: z.enum([...APP_CHECKS, ...AGENT_CHECKS]),
  status: z.enum(['passed', 'failed', 'unchecked']),
  /** What was observed, why the check failed, or why it could not run. */
  detail: z.string(),
})
export type SelfTestCheck = z.output<typeof checkSchema>

/** What a check observed, or the reason why it cannot run here. A check that fails throws. */
export type Observation = string | { readonly unchecked: string }

export async function runCheck(
  name: SelfTestCheck['name'],
  observe: () => Promise<Observation>,
): Promise<SelfTestCheck> {
  try {
    const observed = await observe()
    return typeof observed === 'string'
      ? { name, status: 'passed', detail: observed }
      : { name, status: 'unchecked', detail: observed.unchecked }
  } catch (error) {
    return { name, status: 'failed', detail: errorText(error).replace(/^simulate\/design: /, '') }
  }
}
