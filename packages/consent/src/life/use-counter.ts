import { BoundedMap } from '@askee/core'
import type { ConsentHistory } from './history.ts'

/** The tasks that one campaign has run under one consent since the count was last written to the consent history. */
interface UseCount {
  readonly consent: string
  readonly campaign: string
  readonly purpose: string
  tasks: number
}

/** Maximum number of campaigns whose tasks are counted. The next task of an evicted campaign is written at once. */
const MAX_CAMPAIGNS = 4096

/**
 * Counts the tasks that run under each consent. A campaign's first task is written to the consent history at once. Later
 * tasks are written in batches, because writing a row would cost more than running a short task.
 */
export interface UsageCounter {
  add(consent: string, use: Pick<UseCount, 'campaign' | 'purpose'>): void
  /** Writes the pending counts of one consent, or of all consents. */
  flush(consent?: string): void
}

export function createUsageCounter(history: ConsentHistory): UsageCounter {
  const write = (count: UseCount): void => {
    const { consent, campaign, purpose, tasks } = count
    if (tasks > 0) history.write('used', consent, 'done', { campaign, purpose, tasks })
    count.tasks = 0
  }
  const counts = new BoundedMap<string, UseCount>(MAX_CAMPAIGNS, write)
  return {
    add(consent, { campaign, purpose }) {
      const key = `${consent} ${campaign}`
      const count = counts.get(key) ?? { consent, campaign, purpose, tasks: 0 }
      count.tasks++
      if (counts.has(key)) return
      write(count)
      counts.set(key, count)
    },
    flush(consent) {
      for (const count of counts.values())
        if (consent === undefined || count.consent === consent) write(count)
    },
  }
}
