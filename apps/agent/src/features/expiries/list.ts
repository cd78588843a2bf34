import type { ExpiryKind, ExpiryView } from '@askee/client'
import {
  type Clock,
  errorText,
  type Logger,
  type Milliseconds,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { DAY, MINUTE } from '@askee/core/units'

const LOG_CHECK_PERIOD: Milliseconds = 10 * MINUTE
const LOG_REPEAT_PERIOD: Milliseconds = DAY

/** Something that is near its expiry, before or after it. */
export interface Expiry {
  readonly kind: ExpiryKind
  /** Distinguishes the entries of one kind. */
  readonly subject?: string
  readonly at: Timestamp
  /** Default: 1. */
  readonly count?: number
  readonly message: string
}

/** The expiries of all features. It stores nothing, and logs each entry once a day. */
export interface ExpiryList extends Startable {
  /** The earliest first. */
  list(): ExpiryView[]
}

export function createExpiryList(
  { clock, timers, logger }: { readonly clock: Clock; readonly timers: Timers; readonly logger: Logger },
  collect: (now: Timestamp) => Expiry[],
): ExpiryList {
  let loggedAt = new Map<string, Timestamp>()
  let stopLogging = (): void => {}

  function list(): ExpiryView[] {
    const now = clock.now()
    return collect(now)
      .sort((a, b) => a.at - b.at)
      .map(({ kind, subject, at, count = 1, message }) => {
        const hasExpired = at <= now
        const id = [kind, subject, hasExpired && 'expired'].filter(Boolean).join('-')
        return { id, kind, at, hasExpired, count, message }
      })
  }

  function log(): void {
    const now = clock.now()
    try {
      const times = list().map(({ id, message }): [string, Timestamp] => {
        const last = loggedAt.get(id)
        if (last !== undefined && Math.abs(now - last) < LOG_REPEAT_PERIOD) return [id, last]
        logger.warn({ expiry: id }, message)
        return [id, now]
      })
      loggedAt = new Map(times)
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the upcoming expiries could not be listed')
    }
  }

  return {
    list,
    async start() {
      log()
      stopLogging = timers.every(LOG_CHECK_PERIOD, log)
    },
    stop: async () => stopLogging(),
  }
}
