import { domainHash, type Timestamp, utf8 } from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { DEFAULT_RULES, type Rules } from '@askee/idle/governor/rules'
import type { MachineActivitySignals } from '@askee/idle/profile'

/** A Monday at midnight, local time. */
const MIDNIGHT: Timestamp = new Date(2026, 0, 5).getTime()

/** The simulated owner's rules. */
export const OWNER_RULES: Rules = { ...DEFAULT_RULES, programs: ['game'] }

/** A time interval that includes `from` and excludes `to`. */
export interface TimeSpan {
  readonly from: Timestamp
  readonly to: Timestamp
}

/** The scripted events of a day, independent of any rules. */
export interface DayScript {
  readonly midnight: Timestamp
  /** The periods in which the owner works at the keyboard. */
  readonly works: readonly [TimeSpan, TimeSpan]
  readonly plays: TimeSpan
  /** The period in which the game is running. It stays open after the owner stops playing. */
  readonly game: TimeSpan
  /** The period on battery, with the initial charge and the drain per hour in percent. */
  readonly unplugged: TimeSpan & { readonly charge: number; readonly drain: number }
  readonly hot: TimeSpan
}

/** Generates a day deterministically from a seed. */
export function generateDayScript(seed: number): DayScript {
  const draw = (name: string, min: number, max: number): number => {
    const hash = domainHash('askee/simulate/day', utf8(`${seed} ${name}`))
    return min + (Number.parseInt(hash.slice(0, 8), 16) % (max - min + 1))
  }
  const at = (hour: number, name: string, max: number): Timestamp =>
    MIDNIGHT + hour * HOUR + draw(name, 0, max) * MINUTE
  const morning = { from: at(8, 'begin', 60), to: at(12, 'lunch', 30) }
  const afternoon = { from: at(13, 'back', 30), to: at(16.5, 'end', 60) }
  const plays = { from: at(19.5, 'play', 60), to: at(21.5, 'bed', 60) }
  const hot = morning.to + draw('sun', 20, 40) * MINUTE
  const unplugged = afternoon.to + draw('plug', 15, 30) * MINUTE
  return {
    midnight: MIDNIGHT,
    works: [morning, afternoon],
    plays,
    game: { from: plays.from, to: plays.to + draw('game', 20, 60) * MINUTE },
    unplugged: { from: unplugged, to: plays.from, charge: draw('charge', 50, 70), drain: 30 },
    hot: { from: hot, to: hot + HOUR },
  }
}

/** The machine's sensor readings at that time. */
export function signalsAt(day: DayScript, at: Timestamp): MachineActivitySignals {
  const isIn = ({ from, to }: TimeSpan): boolean => from <= at && at < to
  const { charge, drain } = day.unplugged
  const used = [...day.works, day.plays].filter(({ from }) => from <= at)
  // Before the first use of the day, the last input was the previous evening.
  const last = Math.max(day.midnight - HOUR, ...used.map(({ to }) => to))
  return {
    at,
    input: Math.min(at, last),
    processor: isIn(day.plays) ? 80 : used.some(isIn) ? 12 : 2,
    network: 0,
    memory: isIn(day.game) ? 70 : 40,
    battery: isIn(day.unplugged) ? charge - (drain * (at - day.unplugged.from)) / HOUR : 'mains',
    temperature: isIn(day.hot) ? 88 : 55,
    metered: false,
    programs: isIn(day.game) ? ['game'] : [],
  }
}
