import { type Clock, errorText, type Logger, type Milliseconds, type NodeId } from '@askee/core'
import type { PartnerGreeter } from '../greeting.ts'
import type { RelationshipStore } from '../relationships.ts'
import type { ExchangeSetting } from './exchange-setting.ts'

/** The initial delay before retrying a failed greeting. It doubles on each retry. */
const GREETING_RETRY_DELAY: Milliseconds = 60_000
/** Once the retry delay exceeds this, a failed greeting is retried only at the next interaction with the partner. */
const MAX_GREETING_DELAY: Milliseconds = 12 * 3_600_000

interface GreetingScheduleComponents {
  readonly greeting: Pick<PartnerGreeter, 'greet'>
  readonly relationships: Pick<RelationshipStore, 'get'>
  readonly setting: Pick<ExchangeSetting, 'get'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Greets each partner until its personality is known. */
export interface GreetingSchedule {
  /** Greets the partner, unless the delay after its last greeting is still running. */
  greet(partner: NodeId): void
  /** Repeats the greetings that are due. */
  retry(): void
}

export function createGreetingSchedule(components: GreetingScheduleComponents): GreetingSchedule {
  const { greeting, relationships, setting, clock, logger } = components
  /** For each partner whose personality may still be unknown: when to retry the greeting, and the delay after that retry. */
  const greeted = new Map<NodeId, { readonly at: Milliseconds; readonly pause: Milliseconds }>()
  const greet = (partner: NodeId): void => {
    const now = clock.monotonic()
    const { at, pause } = greeted.get(partner) ?? { at: now, pause: GREETING_RETRY_DELAY }
    if (setting.get() === 'off' || at > now) return
    if (pause > MAX_GREETING_DELAY || relationships.get(partner)?.personality != null) {
      greeted.delete(partner)
      return
    }
    greeted.set(partner, { at: now + pause, pause: 2 * pause })
    greeting.greet(partner).catch((error: unknown) => {
      logger.debug({ partner, error: errorText(error) }, 'a partner was not greeted')
    })
  }
  return {
    greet,
    retry() {
      for (const partner of greeted.keys()) greet(partner)
    },
  }
}
