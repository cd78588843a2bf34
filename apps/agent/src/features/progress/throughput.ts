import { mergeThroughput, type ThroughputView, throughputSchema } from '@askee/client'
import { BoundedMap, errorText, limitDutyCycle, type Startable } from '@askee/core'
import type { Requester } from '@askee/requester'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

const MAX_CAMPAIGNS = 500
/** The interval between writes to disk. A crash loses at most this much throughput history. */
const SAVE_PERIOD_MS = 60_000
const NONE: ThroughputView = { bucketMs: 1000, buckets: [] }

export interface ThroughputLog extends Startable {
  of(campaign: string): ThroughputView
  forget(campaigns: readonly string[]): void
}

/** Opens the log that counts each campaign's accepted results over time. Only the most recently active are kept. */
export function openThroughputLog(base: AgentContext, requester: Pick<Requester, 'onEvent'>): ThroughputLog {
  const { clock, timers, logger } = base
  const file = openDisposableStateFile(base, 'throughput', z.array(z.tuple([z.string(), throughputSchema])))
  const campaigns = new BoundedMap<string, ThroughputView>(MAX_CAMPAIGNS)
  for (const [campaign, throughput] of file.read() ?? []) campaigns.set(campaign, throughput)
  const cleanup: (() => void)[] = []
  /** The tasks already counted for each running campaign, so that a recomputed result is not counted twice. */
  const counted = new Map<string, Set<string>>()
  let isSaved = true

  const count = (campaign: string, task: string): void => {
    const tasks = counted.get(campaign) ?? new Set()
    if (tasks.has(task)) return
    counted.set(campaign, tasks.add(task))
    const result: ThroughputView = { ...NONE, buckets: [[clock.now(), 1]] }
    campaigns.set(campaign, mergeThroughput([campaigns.get(campaign) ?? NONE, result]))
    isSaved = false
  }
  const save = (): void => {
    try {
      if (!isSaved) file.write([...campaigns])
      isSaved = true
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the throughput of jobs could not be saved')
    }
  }
  return {
    of: (campaign) => campaigns.get(campaign) ?? NONE,
    forget(ids) {
      for (const id of ids) campaigns.delete(id)
      isSaved = false
    },
    async start() {
      cleanup.push(
        requester.onEvent((event) => {
          if (event.type === 'accepted') count(event.campaign, event.task)
          else if (event.type === 'finished') counted.delete(event.campaign)
        }),
        timers.every(SAVE_PERIOD_MS, limitDutyCycle(base.clock, save)),
      )
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      save()
    },
  }
}
