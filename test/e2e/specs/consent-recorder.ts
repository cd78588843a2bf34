import type { ConsentRegistry } from '@askee/consent'
import type { Clock } from '@askee/core'
import type { Executor } from '@askee/sandbox'
import type { TraceEvent } from './replay.ts'

/** History events that do not affect whether work is allowed. */
const IGNORED_EVENTS: ReadonlySet<string> = new Set(['used', 'erased', 'told'])

/** Merges an agent's consent history with the tasks that it ran under each consent. */
export class ConsentRecorder {
  readonly #clock: Clock
  readonly #tasks: string[] = []
  readonly #traces = new Map<string, TraceEvent[]>()
  readonly #late = new Set<string>()
  #registry: ConsentRegistry | null = null
  #read = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  follow(registry: ConsentRegistry): void {
    this.#registry = registry
  }

  /** Wraps an executor so that its tasks are recorded. */
  wrap(executor: Executor): Executor {
    return {
      ...executor,
      execute: async (request) => {
        const consent = this.#registry?.limitsOf(request.series ?? '')?.consent ?? 'none'
        const task = `task ${this.#tasks.length + 1}`
        this.#tasks.push(task)
        this.#write(consent, 'begun', task)
        const execution = await executor.execute(request)
        // A killed task ends with the consent event that killed it.
        void execution.outcome.then(({ kind }) => {
          if (kind === 'completed') this.#write(consent, 'finished', task)
        })
        return execution
      },
    }
  }

  /** Returns one trace per consent. */
  traces(): readonly TraceEvent[][] {
    this.#readHistory()
    return [...this.#traces.values()]
  }

  #write(consent: string, event: string, task: string): void {
    this.#readHistory()
    const expires = consent === 'none' ? undefined : this.#registry?.show(consent).claims?.expires
    if (expires !== undefined && this.#clock.now() >= expires) this.#passTime(consent)
    this.#traceOf(consent).push({ event, task })
  }

  #readHistory(): void {
    const entries = this.#registry?.history.entries() ?? []
    for (const { consent, act, outcome } of entries.slice(this.#read)) {
      if (outcome !== 'done' || IGNORED_EVENTS.has(act)) continue
      if (act === 'expired') this.#passTime(consent)
      this.#traceOf(consent).push({ event: act, task: '' })
    }
    this.#read = entries.length
  }

  #passTime(consent: string): void {
    if (this.#late.has(consent)) return
    this.#late.add(consent)
    this.#traceOf(consent).push({ event: 'late', task: '' })
  }

  #traceOf(consent: string): TraceEvent[] {
    const trace = this.#traces.get(consent) ?? []
    this.#traces.set(consent, trace)
    return trace
  }
}
