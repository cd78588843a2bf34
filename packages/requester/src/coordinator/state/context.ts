import type { Timestamp } from '@askee/core'
import type { CoordinatorEffect, EventOf } from './events.ts'
import type { CoordinatorState, LeaseRecord } from './state.ts'
import type { AcceptedTask, OpenTask } from './task.ts'
import type { StateRecordKey, VerificationPlan } from './types.ts'

export interface TrackedState {
  readonly state: CoordinatorState
  /** Collects the records that the journal must write before the effects run. Only `updates.ts` uses it. */
  readonly changes: { add(key: StateRecordKey): void }
}

/** The working set of one step: the state, the event's time and the effects produced so far. */
export interface StepContext extends TrackedState {
  readonly now: Timestamp
  readonly effects: CoordinatorEffect[]
  readonly verification: VerificationPolicy
}

/** A way of verifying results. It keeps no state of its own. The policies are registered in `policies/index.ts`. */
export interface VerificationPolicy {
  readonly plan: VerificationPlan
  readonly arbiter: Arbiter
  /** Runs an assignment round. */
  assign(ctx: StepContext, event: EventOf<'assign'>): void
  /** Takes the next step for an open task, after one of its leases changed or time passed. Default: `arbiter.decide`. */
  evaluate?(ctx: StepContext, task: OpenTask): void
  /** Called when the lease's result was verified and credited. */
  onConfirmed?(ctx: StepContext, lease: LeaseRecord): void
}

/** Decides which of a task's results is correct: by majority, with the requester as referee, or with a checker. */
export interface Arbiter {
  /** Whether the requester can run a task itself, so that no decision depends on the volunteers' cooperation. */
  readonly runsTasks: boolean
  /** Accepts a result, gives up, requests reveals or adds replicas. */
  decide(ctx: StepContext, task: OpenTask): void
  /** Credits, blames or cancels the remaining leases of an accepted task. */
  settle(ctx: StepContext, task: AcceptedTask): void
  /** Gives an open task its last chance to be accepted when the campaign ends early. */
  salvage?(ctx: StepContext, task: OpenTask): void
  /** Called before each assignment round. */
  onRound?(ctx: StepContext, event: EventOf<'assign'>): void
  onCommitted?(ctx: StepContext): void
  /** Called when a result is revealed, and again after a restart. */
  onRevealed?(ctx: StepContext, lease: LeaseRecord): void
  /** Called when the lease's node is proven to have cheated, before the node is excluded. */
  onAccused?(ctx: StepContext, lease: LeaseRecord): void
}
