import { errorText, type Timestamp } from '@askee/core'
import type { ExecutionContext } from './execution/execution.ts'
import { restoreDeferredResults } from './leases/restore.ts'
import { endLeasesWithoutConsent } from './limits/consent-admission.ts'
import type { HeartbeatSender } from './protocol/heartbeat.ts'
import type { OutboxRegistry } from './protocol/outbox.ts'

/** A worker's periodic maintenance: rechecks consents, expires leases, prunes state and sends heartbeats. */
export class Maintenance {
  readonly #context: ExecutionContext
  readonly #heartbeats: HeartbeatSender
  readonly #outboxes: OutboxRegistry
  #restoring: Promise<void> | null = null
  #lastRun: Timestamp | null = null

  constructor(context: ExecutionContext, heartbeats: HeartbeatSender, outboxes: OutboxRegistry) {
    this.#context = context
    this.#heartbeats = heartbeats
    this.#outboxes = outboxes
  }

  run(): void {
    const { clock, logger, init, consents, leases, saved, storage, journal, prefetcher, lostWork } =
      this.#context
    const now = clock.now()
    const late = this.#lastRun === null ? 0 : now - this.#lastRun - init.heartbeatPeriod
    this.#lastRun = now
    // The timer is whole periods late only if the machine slept, and early only if the clock was set back.
    const slept = Math.abs(late) > 2 * init.heartbeatPeriod ? late : 0
    // Time spent frozen does not count against a lease either.
    const span = slept + (leases.state.allowedWork === 'frozen' ? init.heartbeatPeriod : 0)
    if (slept !== 0) this.#heartbeats.hurry()
    if (span !== 0) leases.step({ type: 'slept', now, span })
    endLeasesWithoutConsent(this.#context, leases.all())
    const downloads = this.#context.transfers.list().filter(({ direction }) => direction === 'download')
    leases.step({ type: 'sweep', now, downloading: new Set(downloads.map(({ peer }) => peer)) })
    saved.prune((consent) => consents.hasEnded(consent), leases.state.live)
    void storage.trim().catch((error: unknown) => {
      logger.warn(
        { error: errorText(error) },
        'data over the storage limit of a consent could not be removed',
      )
    })
    this.#heartbeats.beat()
    this.#restoring ??= restoreDeferredResults(this.#context)
      .catch((error: unknown) => logger.warn({ error: errorText(error) }, 'a result could not be restored'))
      .finally(() => {
        this.#restoring = null
      })
    journal.flush()
    prefetcher.update()
    void lostWork.flush()
    this.#context.bandwidth.prune()
    if (this.#context.runs.size === 0) this.#context.modules.addIdleTime(init.heartbeatPeriod)
    // The user has returned, or a rule forbids work. A runner that waits for a task can hold hundreds of megabytes.
    if (this.#context.isPaused()) this.#context.executor.endSeries?.()
    this.#outboxes.prune(new Set(leases.all().map(({ campaign }) => campaign)))
  }

  /** Resolves when the last run has finished. The time until the next run does not count as sleep. */
  async stop(): Promise<void> {
    this.#lastRun = null
    await this.#restoring
  }
}
