/** Counts the tasks that one campaign has run under one consent since the count was last written to the consent history. */
interface UseCount {
  readonly consent: string
  readonly campaign: string
  readonly purpose: string
  tasks: number
}

/**
 * Maximum number of campaigns whose tasks are counted. If an evicted campaign runs another task, that task is written at
 * once.
 */
const MAX_CAMPAIGNS = 4096

/**
 * Counts the tasks that run under each consent. A campaign's first task is written to the consent history at once. Later
 * tasks are written in batches, because writing a row would cost more than running a short task.
 */
export class ConsentUsageCounter {
  readonly #write: (use: Readonly<UseCount>) => void
  readonly #counted = new Map<string, UseCount>()

  constructor(write: (use: Readonly<UseCount>) => void) {
    this.#write = write
  }

  add(consent: string, { campaign, purpose }: { readonly campaign: string; readonly purpose: string }): void {
    const key = `${consent} ${campaign}`
    const known = this.#counted.get(key)
    if (known !== undefined) {
      known.tasks++
      return
    }
    this.#write({ consent, campaign, purpose, tasks: 1 })
    this.#counted.set(key, { consent, campaign, purpose, tasks: 0 })
    if (this.#counted.size <= MAX_CAMPAIGNS) return
    const [oldest, counted] = this.#counted.entries().next().value as [string, UseCount]
    this.#flush(counted)
    this.#counted.delete(oldest)
  }

  /** Writes the pending counts of one consent, or of all consents. */
  flush(consent?: string): void {
    for (const counted of this.#counted.values()) {
      if (consent === undefined || counted.consent === consent) this.#flush(counted)
    }
  }

  #flush(counted: UseCount): void {
    if (counted.tasks === 0) return
    this.#write(counted)
    counted.tasks = 0
  }
}
