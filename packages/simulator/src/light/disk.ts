import type { CoordinatorEffect, StateRecord, StateRecordKey } from '@askee/requester/machines'
import type { SeededRandom } from '../shared/random.ts'

/** A group commit: the records to write, and the effects to execute once they are durable. */
export interface JournalGroupCommit {
  readonly records: readonly StateRecord[]
  readonly effects: readonly CoordinatorEffect[]
}

/** A simulated journal whose commits are atomic, even if the process is killed. */
export class SimulatedDisk {
  readonly #records = new Map<StateRecordKey, StateRecord>()
  #writing: JournalGroupCommit | null = null

  get isWriting(): boolean {
    return this.#writing !== null
  }

  begin(commit: JournalGroupCommit): void {
    this.#writing = commit
  }

  /** Completes a commit and returns its effects, or none if the process was killed meanwhile. */
  end(commit: JournalGroupCommit): readonly CoordinatorEffect[] {
    if (commit !== this.#writing) return []
    this.#writing = null
    this.#persist(commit)
    return commit.effects
  }

  /** Simulates killing the process. A commit in progress survives with probability 1/2, but its effects are never executed. */
  crash(random: SeededRandom): void {
    if (this.#writing !== null && random.below(2) === 0) this.#persist(this.#writing)
    this.#writing = null
  }

  clear(): void {
    this.#records.clear()
  }

  records(): Iterable<StateRecord> {
    return this.#records.values()
  }

  #persist({ records }: JournalGroupCommit): void {
    for (const record of records) this.#records.set(record.key, record)
  }
}
