/** The number of a campaign's tasks that ran under one consent and that the consent history does not record yet. */
interface UseCount {
  readonly consent: string
  readonly campaign: string
  readonly purpose: string
  tasks: number
}

/** Maximum campaigns tracked. After eviction, a campaign's next use is written at once, like a first use. */
const MAX_CAMPAIGNS = 4096

/**
 * Counts uses of consents. The first use by each campaign is written at once and later ones in batches, because a row for each short
 * task would cost more than the task.
 */
export class UseCounter {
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
