import type { Timestamp } from '@askee/core'
import type { CoordinatorEffect } from './events.ts'
import type { CoordinatorState } from './state.ts'
import type { StateRecordKey } from './types.ts'

/** The working set of one step: the state being mutated, the event's time and the effects produced so far. */
export interface StepContext {
  readonly state: CoordinatorState
  readonly now: Timestamp
  readonly effects: CoordinatorEffect[]
  /** Parts of the state that changed and that the journal must write before the effects are carried out. */
  readonly changes: Set<StateRecordKey>
}
