import type { Milliseconds, Timestamp } from '@askee/core'
import { errorText } from '@askee/core'
import { DEFAULT_RULES } from '@askee/governor/rules'
import type { Signals } from '@askee/profile'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'
import type { AgentStores } from '../../runtime/stores.ts'

const HOUR: Milliseconds = 3_600_000
const AWAY: Milliseconds = DEFAULT_RULES.awayAfter * 60_000
/** So long an alarm is shown. */
const SHOWN: Milliseconds = 7 * 24 * HOUR
const MAX_ALARMS = 20
/** Uses while somebody is there that every machine is thought to have had: the first use of all is compared with something. */
const PRIOR = 9
/** Of all uses, so many happened while nobody was there: then it is this person's way, for example over a remote shell. */
const USUAL = 0.1
/** So many uses in an hour surprise nobody, and so many times the most in any hour before. */
const BURST = 20
const BURST_FACTOR = 3

const keptSchema = z.strictObject({
  there: z.number(),
  away: z.number(),
  /** The hour that runs, its uses, and the most in any hour before. */
  hour: z.number(),
  count: z.number(),
  most: z.number(),
  alarms: z.array(z.strictObject({ at: z.number(), text: z.string() })),
})
export type KeyUsage = z.output<typeof keptSchema>
export const NO_USAGE: KeyUsage = { there: 0, away: 0, hour: 0, count: 0, most: 0, alarms: [] }

/**
 * What is learned of one more use of the person's keys, and whether it is unusual.
 * @param use in words, to go on "… was"
 * @param input when somebody used the machine last, as its signals say
 */
export function learn(known: KeyUsage, use: string, at: Timestamp, input: Signals['input']): KeyUsage {
  const hour = Math.floor(at / HOUR)
  const isSame = hour === known.hour
  const most = isSame ? known.most : Math.max(known.most, known.count)
  const count = isSame ? known.count + 1 : 1
  const isAway = typeof input === 'number' && at - input > AWAY
  const texts: string[] = []
  if (isAway && (known.away + 1) / (known.there + known.away + PRIOR + 1) <= USUAL) {
    const minutes = Math.floor((at - (input as Timestamp)) / 60_000)
    texts.push(`${use} while nobody had touched this computer for ${minutes} minutes`)
  }
  if (count === Math.max(BURST, BURST_FACTOR * most) + 1) {
    texts.push(`your keys were used ${count} times within an hour, and never more than ${most} times before`)
  }
  return {
    there: known.there + (isAway ? 0 : 1),
    away: known.away + (isAway ? 1 : 0),
    hour,
    count,
    most,
    alarms: [...known.alarms, ...texts.map((text) => ({ at, text }))]
      .filter((one) => one.at > at - SHOWN && one.at <= at)
      .slice(-MAX_ALARMS),
  }
}

/** Watches how the keys of this machine's person are used: whoever else uses them does so at other times, or much more. */
export interface KeyUsageMonitor {
  /** Somebody used them by way of the control API. */
  used(use: string): void
  /** What was unusual in the last week, in words. */
  alarms(): string[]
}

export function openKeyUsageMonitor(
  base: AgentContext,
  audit: AgentStores['audit'],
  input: () => Signals['input'],
): KeyUsageMonitor {
  const { clock, logger } = base
  const file = stateFile(base, 'key-use', keptSchema)
  const read = file.read()
  let known = read === undefined || read === 'damaged' ? NO_USAGE : read
  return {
    used(use) {
      const before = known.alarms
      known = learn(known, use, clock.now(), input())
      try {
        file.write(known)
      } catch (error) {
        logger.warn({ error: errorText(error) }, 'what is usual of keys could not be written down')
      }
      for (const { text } of known.alarms.filter((one) => !before.includes(one))) {
        logger.warn({ text }, 'unusual use of keys')
        void audit
          .append({ action: 'key.unusual-use', subject: 'system', outcome: 'done', content: { text } })
          .catch((error: unknown) => logger.warn({ error: errorText(error) }, 'the log did not take it'))
      }
    },
    alarms: () =>
      known.alarms
        .filter(({ at }) => at > clock.now() - SHOWN)
        .map(({ at, text }) => `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC: ${text}`),
  }
}
