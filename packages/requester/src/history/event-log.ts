import type { CampaignId, NodeId, Timestamp } from '@askee/core'
import type { StoryStep } from '../api.ts'

/** The end of a step that has not ended. */
export const ONGOING = Number.POSITIVE_INFINITY

export interface LogEntry {
  readonly campaign: CampaignId
  /** Null for a transfer that belongs to no single task. */
  readonly task: number | null
  readonly node: NodeId | null
  step: StoryStep
  readonly at: Timestamp
  /** Null for a step that takes no time. */
  until: Timestamp | null
}

/** A ring buffer of the latest entries. An ongoing entry outlives its place, so a long task stays visible beside many short ones. */
export class EventLog {
  readonly #capacity: number
  readonly #ring: LogEntry[] = []
  /** At most one entry for each lease and referee run. */
  readonly #displaced = new Set<LogEntry>()
  #next = 0
  /** The latest time that a dropped entry covered. */
  droppedUntil: Timestamp = Number.NEGATIVE_INFINITY

  constructor(capacity: number) {
    this.#capacity = capacity
  }

  add(entry: LogEntry): LogEntry {
    const oldest = this.#ring[this.#next]
    if (oldest?.until === ONGOING) this.#displaced.add(oldest)
    else if (oldest) this.droppedUntil = Math.max(this.droppedUntil, oldest.until ?? oldest.at)
    this.#ring[this.#next] = entry
    this.#next = (this.#next + 1) % this.#capacity
    return entry
  }

  end(entry: LogEntry, at: Timestamp): void {
    if (entry.until !== ONGOING) return
    entry.until = Math.max(entry.at, at)
    if (this.#displaced.delete(entry)) this.add(entry)
  }

  /** Returns the matching entries, in the order of their recording. */
  select(matches: (entry: LogEntry) => boolean): LogEntry[] {
    return [[...this.#displaced], this.#ring.slice(this.#next), this.#ring.slice(0, this.#next)].flatMap(
      (part) => part.filter(matches),
    )
  }
}
