import { errorText, type Logger, type Milliseconds, type NodeId, type Timers } from '@askee/core'
import type { Execution, UsageReport } from '@askee/sandbox'
import type { Ledger } from './ledger.ts'

/** How often the time of a running task is counted and written down: an agent that is killed loses no more. */
const COUNT_PERIOD: Milliseconds = 60_000

/** Processor time that tasks took on this machine, by requester, whatever became of them. */
export class ProcessorTime {
  readonly #timers: Timers
  readonly #logger: Logger
  #saved: ReadonlyMap<NodeId, Milliseconds> = new Map()
  readonly #unsaved = new Map<NodeId, Milliseconds>()
  #stopSaving = (): void => {}

  constructor({ timers, logger }: { readonly timers: Timers; readonly logger: Logger }) {
    this.#timers = timers
    this.#logger = logger
  }

  /** Goes on from what the ledger has, and writes into it from time to time until `stop`. */
  keepIn(ledger: Ledger): void {
    this.#saved = ledger.worked()
    const save = (): void => {
      if (this.#unsaved.size === 0) return
      try {
        ledger.addWorked(this.#unsaved)
        this.#saved = this.sums()
        this.#unsaved.clear()
      } catch (error) {
        // It stays counted, and is written with the next.
        this.#logger.warn({ error: errorText(error) }, 'processor time could not be recorded')
      }
    }
    const cancel = this.#timers.every(COUNT_PERIOD, save)
    this.#stopSaving = () => {
      this.#stopSaving = () => {}
      cancel()
      save()
    }
  }

  /** Writes the rest. */
  stop(): void {
    this.#stopSaving()
  }

  sums(): Map<NodeId, Milliseconds> {
    const sums = new Map(this.#saved)
    for (const [requester, time] of this.#unsaved) sums.set(requester, (sums.get(requester) ?? 0) + time)
    return sums
  }

  /** Counts an execution while it runs. The returned function counts the rest, once it is over. */
  count(requester: NodeId, execution: Execution): () => Promise<UsageReport> {
    let counted = 0
    const look = async (): Promise<UsageReport> => {
      const usage = await execution.usage()
      const more = usage.cpuTime - counted
      if (more > 0) {
        counted = usage.cpuTime
        this.#unsaved.set(requester, (this.#unsaved.get(requester) ?? 0) + more)
      }
      return usage
    }
    const cancel = this.#timers.every(COUNT_PERIOD, () => void look().catch(() => undefined))
    return () => {
      cancel()
      return look()
    }
  }
}
