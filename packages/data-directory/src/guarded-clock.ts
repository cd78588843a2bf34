import { type Clock, errorText, type Logger, type Milliseconds, type Timestamp } from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { z } from 'zod'
import type { StateFile } from './state-file.ts'

/** A smaller jump is taken for time that the computer was off. A larger one is more often a wrong year. */
const MAX_PLAUSIBLE_JUMP: Milliseconds = 180 * DAY
/** The running time after which an implausible clock is taken as right. */
const CONFIRMATION_TIME: Milliseconds = 7 * DAY
/** Differences below this are drift between the two clocks. */
const TOLERANCE: Milliseconds = MINUTE
const SAVE_PERIOD: Milliseconds = HOUR

export const clockReadingsSchema = z.object({
  /** The last reading of the wall clock. */
  wall: z.number(),
  reached: z.number(),
  /** For how much running time the wall clock has been implausible; null if it is not. */
  doubtedFor: z.number().nullable(),
  tracked: z.array(z.tuple([z.string(), z.number()])),
})

export interface GuardedClockComponents {
  readonly clock: Clock
  readonly logger: Logger
  readonly file: Pick<StateFile<z.output<typeof clockReadingsSchema>>, 'read' | 'write'>
}

/** Adds a guard to a clock. Without stored readings, the first one is taken as right. */
export function createGuardedClock({
  clock,
  logger,
  file,
}: GuardedClockComponents): Required<Clock> & { close(): void } {
  const stored = file.read()
  const initial = typeof stored === 'object' ? stored : undefined
  let wall = initial?.wall ?? clock.now()
  let reached = initial?.reached ?? wall
  let doubtedFor = initial?.doubtedFor ?? null
  let tracked = new Map(initial?.tracked)
  let monotonic = clock.monotonic()
  let savedWall = initial?.wall ?? Number.NEGATIVE_INFINITY
  let isUsed = false

  function save(): void {
    savedWall = wall
    try {
      file.write({ wall, reached, doubtedFor, tracked: [...tracked] })
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the time could not be saved')
    }
  }

  function advance(): Timestamp {
    isUsed = true
    const before = { wall, monotonic }
    wall = clock.now()
    monotonic = clock.monotonic()
    const ran = monotonic - before.monotonic
    reached += ran
    if (Math.abs(wall - reached) <= MAX_PLAUSIBLE_JUMP || (doubtedFor ?? 0) >= CONFIRMATION_TIME) {
      reached = wall
      doubtedFor = null
    } else if (doubtedFor === null) {
      doubtedFor = 0
      const days = Math.round((wall - reached) / DAY)
      logger.warn(
        { days },
        'the clock has jumped: check the date. Nothing is deleted because of it for a week',
      )
    } else doubtedFor += ran
    // A clock that was set back still shows how long the computer was off.
    const step = wall - before.wall
    const passed = step > ran + TOLERANCE && step <= MAX_PLAUSIBLE_JUMP ? step : ran
    // A step that nearly catches up is a correction, which is seldom exact.
    const slack = Math.max(TOLERANCE, Math.min(DAY, step / 10))
    for (const [key, time] of tracked) {
      const plausible = wall - time <= MAX_PLAUSIBLE_JUMP ? wall : Math.min(reached, wall)
      tracked.set(key, wall < time - slack ? time + passed : Math.max(time + ran, plausible))
    }
    if (Math.abs(wall - savedWall) >= SAVE_PERIOD) save()
    return Math.floor(reached)
  }

  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    guard: {
      reached: advance,
      track(keys) {
        const start = Math.min(advance(), wall)
        const hasNew = keys.some(([key]) => !tracked.has(key))
        tracked = new Map(keys.map(([key, created]) => [key, tracked.get(key) ?? Math.max(start, created)]))
        if (hasNew) save()
        return tracked
      },
    },
    close() {
      // A start that was refused leaves the directory unchanged.
      if (!isUsed) return
      advance()
      save()
    },
  }
}
