import { ROUTES } from '@askee/client'
import { errorText, type Milliseconds, type Timestamp } from '@askee/core'
import { HOUR } from '@askee/core/units'
import { DEFAULT_RULES } from '@askee/idle/governor/rules'
import type { MachineActivitySignals } from '@askee/idle/profile'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import type { RulesService } from '../governor/rules-service.ts'

const AWAY_AFTER: Milliseconds = DEFAULT_RULES.awayAfter * 60_000
/** How long an alarm is shown. */
const ALARM_RETENTION: Milliseconds = 7 * 24 * HOUR
const MAX_ALARMS = 20
/** Made-up key uses with the user present, added to the real ones so that even the first use while away counts as unusual. */
const PRIOR = 9
/** A key use while the user is away raises an alarm only if such uses make up at most this fraction of all key uses. */
const MAX_UNUSUAL_SHARE = 0.1
/** An alarm is raised if the key uses in one hour exceed both `BURST` and `BURST_FACTOR` times the highest earlier count. */
const BURST = 20
const BURST_FACTOR = 3

/** The POST routes that sign with the user's keys or export them, each with a description for alarms. */
export const KEY_USING_ROUTES: Readonly<Record<string, string>> = {
  [ROUTES.grant.path]: 'a consent was given',
  [ROUTES.agree.path]: 'a consent was given',
  [ROUTES.startTrial.path]: 'a consent was given',
  [ROUTES.continueConsent.path]: 'a consent was renewed',
  [ROUTES.renew.path]: 'a consent was renewed',
  [ROUTES.resume.path]: 'a consent was resumed',
  [ROUTES.backUpKeys.path]: 'all keys were copied into a backup',
  [ROUTES.adoptRoot.path]: 'an owner root was allowed to void the identity of this computer',
  [ROUTES.recoveryKey.path]: 'the recovery key was shown',
  [ROUTES.joinFleet.path]: 'this computer joined a fleet',
}

const stateSchema = z.strictObject({
  /** The numbers of key uses while the user was present, and while the user was away. */
  there: z.number(),
  away: z.number(),
  /** The current hour, counted from 1970. `count` is its number of key uses, and `most` the highest earlier hourly count. */
  hour: z.number(),
  count: z.number(),
  most: z.number(),
  alarms: z.array(z.strictObject({ at: z.number(), text: z.string() })),
})
export type KeyUsageStatistics = z.output<typeof stateSchema>
export const EMPTY_KEY_USAGE: KeyUsageStatistics = {
  there: 0,
  away: 0,
  hour: 0,
  count: 0,
  most: 0,
  alarms: [],
}

function isUserAway(input: MachineActivitySignals['input'], at: Timestamp): boolean {
  return typeof input === 'number' && at - input > AWAY_AFTER
}

/**
 * Returns the statistics with one more use of the user's keys, and with a new alarm if that use is unusual.
 * @param use a description such as "a consent was given"
 * @param input the time of the last user input
 */
export function addKeyUse(
  usage: KeyUsageStatistics,
  use: string,
  at: Timestamp,
  input: MachineActivitySignals['input'],
): KeyUsageStatistics {
  const hour = Math.floor(at / HOUR)
  const isSameHour = hour === usage.hour
  const peak = isSameHour ? usage.most : Math.max(usage.most, usage.count)
  const count = isSameHour ? usage.count + 1 : 1
  const isAway = isUserAway(input, at)
  const texts: string[] = []
  if (isAway && (usage.away + 1) / (usage.there + usage.away + PRIOR + 1) <= MAX_UNUSUAL_SHARE) {
    const minutes = Math.floor((at - (input as Timestamp)) / 60_000)
    texts.push(`${use} while nobody had touched this computer for ${minutes} minutes`)
  }
  if (count === Math.max(BURST, BURST_FACTOR * peak) + 1) {
    texts.push(`your keys were used ${count} times within an hour, and never more than ${peak} times before`)
  }
  return {
    there: usage.there + (isAway ? 0 : 1),
    away: usage.away + (isAway ? 1 : 0),
    hour,
    count,
    most: peak,
    alarms: [...usage.alarms, ...texts.map((text) => ({ at, text }))]
      .filter((one) => one.at > at - ALARM_RETENTION && one.at <= at)
      .slice(-MAX_ALARMS),
  }
}

/** Detects unusual use of the user's keys: while the user is away, or far more often than before. */
export interface KeyUsageMonitor {
  /** Records that a control API request used the user's keys. */
  used(use: string): void
  /** The alarm messages of the last week. */
  alarms(): string[]
  /** When the oldest of these alarms was raised. Undefined if there is none. */
  firstAlarmAt(): Timestamp | undefined
  /** Clears the alarms. The audit log keeps them, and records that they were cleared. */
  acknowledge(): Promise<void>
}

export function openKeyUsageMonitor(
  base: AgentContext,
  audit: AgentStores['audit'],
  activity: Pick<RulesService, 'signals' | 'readInput'>,
): KeyUsageMonitor {
  const { clock, logger } = base
  const file = openDisposableStateFile(base, 'key-use', stateSchema)
  let usage = file.read() ?? EMPTY_KEY_USAGE
  const record = (use: string, input: MachineActivitySignals['input']): void => {
    const before = usage.alarms
    usage = addKeyUse(usage, use, clock.now(), input)
    try {
      file.write(usage)
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the statistics of key use could not be saved')
    }
    for (const { text } of usage.alarms.filter((one) => !before.includes(one))) {
      logger.warn({ text }, 'unusual use of keys')
      void audit
        .append({ action: 'key.unusual-use', subject: 'system', outcome: 'done', content: { text } })
        .catch((error: unknown) =>
          logger.warn({ error: errorText(error) }, 'an alarm could not be written to the audit log'),
        )
    }
  }
  const recentAlarms = (): KeyUsageStatistics['alarms'] =>
    usage.alarms.filter(({ at }) => at > clock.now() - ALARM_RETENTION)
  return {
    used(use) {
      const { input } = activity.signals()
      if (!isUserAway(input, clock.now())) return record(use, input)
      // The user may have come back since the last poll.
      void activity.readInput().then((latest) => record(use, latest))
    },
    async acknowledge() {
      const { alarms } = usage
      if (alarms.length === 0) return
      const content = { alarms: alarms.length }
      await audit.append({ action: 'key.use-acknowledged', subject: 'system', outcome: 'done', content })
      usage = { ...usage, alarms: usage.alarms.filter((one) => !alarms.includes(one)) }
      file.write(usage)
    },
    firstAlarmAt: () => recentAlarms()[0]?.at,
    alarms: () =>
      recentAlarms().map(
        ({ at, text }) => `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC: ${text}`,
      ),
  }
}
