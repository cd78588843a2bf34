import type { Clock, Milliseconds } from '@askee/core'

type State = 'running' | 'frozen' | 'stopped'

/** Measures a task's running time and frozen time separately. */
export interface Stopwatch {
  /** Changes the state. A stopped stopwatch stays stopped. */
  enter(state: State): void
  timeIn(state: 'running' | 'frozen'): Milliseconds
}

export function startStopwatch(clock: Clock): Stopwatch {
  const totals = { running: 0, frozen: 0 }
  let current: State = 'running'
  let since = clock.monotonic()
  return {
    enter(state) {
      if (current === 'stopped') return
      const now = clock.monotonic()
      totals[current] += now - since
      since = now
      current = state
    },
    timeIn: (state) => totals[state] + (state === current ? clock.monotonic() - since : 0),
  }
}
