/** Tracks the unfinished runs under each consent. */
export class ActiveRuns {
  readonly #byConsent = new Map<string, Set<Promise<void>>>()

  /** Tracks a run until it finishes. The promise must never reject. */
  add(consent: string, run: Promise<void>): void {
    const runs = this.#byConsent.get(consent) ?? new Set()
    this.#byConsent.set(consent, runs.add(run))
    void run.finally(() => {
      runs.delete(run)
      if (runs.size === 0 && this.#byConsent.get(consent) === runs) this.#byConsent.delete(consent)
    })
  }

  /** Resolves when the current runs under these consents (by default all) have finished. */
  async settled(consents: readonly string[] = [...this.#byConsent.keys()]): Promise<void> {
    await Promise.all(consents.flatMap((consent) => [...(this.#byConsent.get(consent) ?? [])]))
  }
}
