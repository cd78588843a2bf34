/**
 * What a task takes from the moment at which it is first run: random numbers, the date and the time zone. They are stored with
 * the task and are no part of its key, so a continued job keeps its results, and a repetition gives the same output.
 */
import { systemClock, systemRandom, toHex } from '@askee/core'
import type { RunRecordEntry } from '../results/record.ts'
import { findTimeZone } from './time-zone.ts'

export type TaskConditions = Omit<NonNullable<RunRecordEntry['conditions']>, 'work'>

const SECOND_MS = 1000

/**
 * Returns the start date of each task, by its index. Programs seed their random numbers with the time in seconds, so each task
 * starts a second after the last. If that would pass midnight, the first starts earlier, so that all have the true date.
 */
export function spreadDates(now: number, count: number): (index: number) => number {
  const midnight = (days: number): number => new Date(now).setHours(24 * days, 0, 0, 0)
  const first = Math.max(midnight(0), Math.min(now, midnight(1) - count * SECOND_MS))
  const interval = Math.min(SECOND_MS, (midnight(1) - first) / count)
  return (index) => Math.floor(first + index * interval)
}

/** Gives the tasks of one command their conditions. */
export class ConditionSource {
  readonly #now = systemClock.now()
  readonly #dateOf: (index: number) => number
  /** The start of the earlier tasks, in seconds. */
  readonly #taken: ReadonlySet<number>
  readonly #zone = findTimeZone()
  #next = 0

  constructor(count: number, earlier: Iterable<RunRecordEntry> = []) {
    const dates = [...earlier].flatMap(({ conditions }) => conditions?.date ?? [])
    this.#taken = new Set(dates.filter((date) => this.#isToday(date)).map(toSeconds))
    this.#dateOf = spreadDates(this.#now, count + this.#taken.size)
  }

  create(): TaskConditions {
    let date = this.#dateOf(this.#next++)
    // More tasks than the day has seconds must share some.
    while (this.#taken.has(toSeconds(date)) && this.#dateOf(1) - this.#dateOf(0) === SECOND_MS)
      date = this.#dateOf(this.#next++)
    return { seed: toHex(systemRandom.bytes(8)), date, zone: this.#zone }
  }

  /**
   * Returns the conditions that an entry has stored for the same work, or else new ones. A task that was only tried on this
   * computer on an earlier day keeps its seed, but gets the date of the job's other tasks.
   */
  resume(entry: RunRecordEntry | undefined, work: string): TaskConditions {
    // The work is empty if a large input was tried on this computer without being hashed.
    if (entry?.conditions === undefined || ![work, ''].includes(entry.conditions.work)) return this.create()
    const { conditions, campaign, idempotencyKey } = entry
    const wasSent = campaign !== '' || idempotencyKey !== undefined
    return wasSent || this.#isToday(conditions.date)
      ? conditions
      : { ...this.create(), seed: conditions.seed }
  }

  #isToday(date: number): boolean {
    return new Date(date).toDateString() === new Date(this.#now).toDateString()
  }
}

function toSeconds(date: number): number {
  return Math.floor(date / SECOND_MS)
}
