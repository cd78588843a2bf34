import { z } from 'zod'
import { get, post } from '../route.ts'

/** The kinds of alarm, the most urgent first. */
export const ALARM_KINDS = [
  /** Another computer uses this computer's identity. */
  'own-identity',
  /** A computer with a project's key does not behave like that project. This computer does not work for it meanwhile. */
  'project-impostor',
  /** A computer with a volunteer's key does not behave like that volunteer. */
  'volunteer-impostor',
  /** Two computers use the identity of one partner. */
  'partner-identity',
  /** A volunteer reports that another computer may be using this project's key. It stops nothing here. */
  'suspicion-report',
  /** The user's keys were used while the user was away, or far more often than before. */
  'key-use',
  /** This computer's data was rolled back or changed. It does no work meanwhile. */
  'audit',
  /** A partner's messages or telemetry stay anomalous. */
  'demotion',
  /** Backups fail, or the standby is silent. It takes no answer, and ends with its cause. */
  'backup',
] as const
export type AlarmKind = (typeof ALARM_KINDS)[number]

const answerSchema = z.enum(['real', 'false'])
/** The owner's decision: the alarm is `real`, or it is a `false` alarm. */
export type AlarmAnswer = z.output<typeof answerSchema>

export const alarmSchema = z.object({
  /** Stays the same while the alarm is open, also across restarts. */
  id: z.string(),
  /** One of `ALARM_KINDS`. A newer agent may add more. */
  kind: z.string(),
  /** The computer that the alarm is about. */
  node: z.string(),
  /** Its name, as untrusted text. Null if it has none, or if it is this computer. */
  name: z.string().nullable(),
  /** When the alarm was raised, in milliseconds since 1970. */
  at: z.number(),
  /** The evidence, as English sentences. They may quote untrusted text. */
  details: z.array(z.string()),
  /** The answers that the alarm takes. */
  answers: z.array(answerSchema),
})
export type AlarmView = z.output<typeof alarmSchema>

/** Routes for the open alarms of all features. */
export const alarmRoutes = {
  alarms: get('/v1/alarms', {
    summary: 'The open alarms, the most urgent first',
    response: z.array(alarmSchema),
    client: (send) => (signal?: AbortSignal) => send({ signal }),
  }),
  /** Returns the alarms that remain open. @throws AskeeError `alarms/unknown`, `alarms/no-answer` */
  answerAlarm: post('/v1/alarms/:id/answer', {
    summary: 'Confirms an alarm as real, or dismisses it as false',
    body: z.strictObject({ answer: answerSchema }),
    response: z.array(alarmSchema),
  }),
}
