/**
 * What a task takes from the moment at which it is first run: random numbers, the date, the time zone and empty output folders. They are stored with
 * the task and are no part of its key, so a continued job keeps its results, and a repetition gives the same output.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { orUndefined, systemClock, systemRandom, toHex } from '@askee/core'
import { toolchainCachePath } from '@askee/toolchain/cache'
import { z } from 'zod'
import type { RunRecordEntry } from '../results/record.ts'
import { findTimeZone } from './time-zone.ts'

export type TaskConditions = Omit<NonNullable<RunRecordEntry['conditions']>, 'work'>

interface Program {
  /** The program's local path. */
  readonly location: string
  readonly outputFolders: readonly string[]
}

const SECOND_MS = 1000
/** The digest of each program's path, and the end of the time that its tasks have. */
const reservationsSchema = z.array(z.tuple([z.string(), z.number()]))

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

/** Returns the first moment of today that no earlier job of a program has given to a task, and reserves `count` seconds from it. */
function reserveSeconds(program: string, now: number, count: number): number {
  const [key, path] = [
    createHash('sha256').update(program).digest('hex'),
    join(toolchainCachePath(), 'task-dates.json'),
  ]
  const stored = orUndefined(() => reservationsSchema.parse(JSON.parse(readFileSync(path, 'utf8'))))
  const ends = new Map(stored?.filter(([, end]) => end > now))
  const midnight = new Date(now).setHours(24, 0, 0, 0)
  const first = Math.min(ends.get(key) ?? now, midnight - 1)
  ends.set(key, Math.min(first + count * SECOND_MS, midnight))
  orUndefined(() => {
    mkdirSync(toolchainCachePath(), { recursive: true })
    writeFileSync(path, JSON.stringify([...ends]))
  })
  return first
}

/** Gives the tasks of one command their conditions. */
export class ConditionSource {
  readonly #now = systemClock.now()
  readonly #reserve: () => (index: number) => number
  #dateOf: ((index: number) => number) | undefined
  /** The start of the earlier tasks, in seconds. */
  readonly #taken: ReadonlySet<number>
  readonly #zone = findTimeZone()
  readonly #folders: string[] | undefined
  #next = 0

  constructor({ location, outputFolders }: Program, count: number, earlier: Iterable<RunRecordEntry> = []) {
    this.#folders = outputFolders.length > 0 ? [...outputFolders] : undefined
    const dates = [...earlier].flatMap(({ conditions }) => conditions?.date ?? [])
    this.#taken = new Set(dates.filter((date) => this.#isToday(date)).map(toSeconds))
    this.#reserve = () => spreadDates(reserveSeconds(location, this.#now, count), count + this.#taken.size)
  }

  create(): TaskConditions {
    this.#dateOf ??= this.#reserve()
    let date = this.#dateOf(this.#next++)
    // More tasks than the day has seconds must share some.
    while (this.#taken.has(toSeconds(date)) && this.#dateOf(1) - this.#dateOf(0) === SECOND_MS)
      date = this.#dateOf(this.#next++)
    return {
      seed: toHex(systemRandom.bytes(8)),
      date,
      zone: this.#zone,
      ...(this.#folders && { folders: this.#folders }),
    }
  }

  /**
   * Returns the conditions that an entry has stored for the same work, or else new ones. A task that was only tried on this
   * computer on an earlier day keeps its seed, but gets the date of the job's other tasks.
   */
  resume(entry: RunRecordEntry | undefined, work: string): TaskConditions {
    // The work is empty if a large input was tried on this computer without being hashed.
    if (entry?.conditions === undefined || ![work, ''].includes(entry.conditions.work)) return this.create()
    const { campaign, idempotencyKey, failure } = entry
    // The task may have failed for a folder that has been created or declared absent since.
    const conditions = failure ? { ...entry.conditions, folders: this.#folders } : entry.conditions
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
