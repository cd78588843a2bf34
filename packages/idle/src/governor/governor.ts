import { channel } from 'node:diagnostics_channel'
import { type Clock, ListenerSet, type Timestamp } from '@askee/core'
import { initialGovernorState, stepGovernorState } from './machine.ts'
import type {
  GovernorEvent,
  GovernorState,
  GovernorVerdict,
  OverrideOptions,
  ReasonSource,
  ReportedReason,
  UserOverride,
  WorkPermissionLevel,
} from './state.ts'

export interface GovernorComponents {
  readonly clock: Clock
  /** Persistent store for the user's override. `write` throws if the write fails. */
  readonly memory: { read(): UserOverride | null; write(override: UserOverride | null): void }
  /** Called synchronously to enforce which work may run. */
  readonly admit: (work: WorkPermissionLevel) => void
}

/** Decides whether this machine works now. Every call re-evaluates the state against the clock. */
export interface Governor {
  verdict(): GovernorVerdict
  /** The user's override, if there is one. */
  override(): UserOverride | null
  /**
   * Stops all work until the given time, or until `resume` if it is null.
   * @throws if the override cannot be stored; the pause then applies until the next restart
   */
  pause(until: Timestamp | null): void
  /** Lets running tasks finish, and accepts no new ones until `resume`. */
  finish(): void
  /** Clears the user's override, whether it came from `pause`, `finish` or `runAnyway`. */
  resume(): void
  /**
   * Ignores the rules until the given time. Consents and safety checks still apply.
   * @throws if the override cannot be stored
   */
  runAnyway(until: Timestamp, options?: OverrideOptions): void
  /** Replaces all reasons that this source has reported. */
  report(source: Exclude<ReasonSource, 'person'>, reasons: readonly ReportedReason[]): void
  /** Updates the number of running tasks. */
  run(running: number): void
  /** Subscribes to changes of the governor's decision. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void
}

/** Diagnostics channel that publishes each state transition. It has no subscribers in production. */
const steps = channel('askee:governor')

/** Creates a governor, and enforces the stored override before it returns. */
export function createGovernor({ clock, memory, admit }: GovernorComponents): Governor {
  const listeners = new ListenerSet<[]>()
  let state: GovernorState = initialGovernorState(memory.read(), clock.now())
  admit(state.verdict.admitted)

  const feed = (event: GovernorEvent): void => {
    const result = stepGovernorState(state, event, clock.guard?.reached())
    steps.publish({ before: state, event, result })
    const { effects } = result
    state = result.state
    for (const effect of effects) {
      if (effect.type === 'admit') admit(effect.work)
      if (effect.type === 'tell') listeners.emit()
    }
    // Persist last, because the write can fail.
    for (const effect of effects) if (effect.type === 'remember') remember(effect.wish, event)
  }
  const remember = (override: UserOverride | null, { type }: GovernorEvent): void => {
    try {
      memory.write(override)
    } catch (error) {
      // A change caused by time alone, such as the end of a pause, is derived again after a restart.
      if (type !== 'Look' && type !== 'Report' && type !== 'Run') throw error
    }
  }
  return {
    verdict() {
      feed({ type: 'Look', now: clock.now() })
      return state.verdict
    },
    override: () => state.wish,
    pause: (until) => feed({ type: 'Pause', now: clock.now(), until }),
    finish: () => feed({ type: 'Finish', now: clock.now() }),
    resume: () => feed({ type: 'Resume', now: clock.now() }),
    runAnyway: (until, options) => feed({ type: 'RunAnyway', now: clock.now(), until, ...options }),
    report: (source, reasons) => feed({ type: 'Report', now: clock.now(), source, reasons }),
    run: (running) => feed({ type: 'Run', now: clock.now(), running }),
    onChange: listeners.add,
  }
}
