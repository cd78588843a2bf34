import type { Clock, LeaseId, NodeId } from '@askee/core'
import type { WorkerEffect, WorkerEvent } from './events.ts'
import { transitionWorker } from './machine.ts'
import { initialWorkerState, type WorkerConfig, type WorkerLease, type WorkerState } from './state.ts'

/** Owns the worker's state machine: feeds it events and executes the effects that it returns. */
export class LeaseManager {
  readonly #clock: Clock
  readonly #runEffect: (effect: WorkerEffect) => void
  #state: WorkerState

  constructor(clock: Clock, config: WorkerConfig, runEffect: (effect: WorkerEffect) => void) {
    this.#clock = clock
    this.#runEffect = runEffect
    this.#state = initialWorkerState(config)
  }

  get state(): Readonly<WorkerState> {
    return this.#state
  }

  get(lease: LeaseId): WorkerLease | undefined {
    return this.#state.leases.get(lease)
  }

  all(): WorkerLease[] {
    return [...this.#state.leases.values()]
  }

  /** Returns those of the given leases that belong to the requester. */
  of(requester: NodeId, leases: readonly LeaseId[]): WorkerLease[] {
    return leases.flatMap((id) => this.get(id) ?? []).filter((lease) => lease.requester === requester)
  }

  hasUncommitted(requester: NodeId): boolean {
    return (this.#state.usage.get(requester)?.live ?? 0) > 0
  }

  /** Drops leases that their requester no longer wants. */
  drop(from: NodeId, leases: readonly LeaseId[]): void {
    if (leases.length > 0) this.step({ type: 'dropped', now: this.#clock.now(), from, leases })
  }

  /** Records whether a requester responds. */
  setReachable(requester: NodeId, isReachable: boolean): void {
    if (this.#state.unreachable.has(requester) === isReachable)
      this.step({ type: 'contact', now: this.#clock.now(), requester, isReachable })
  }

  /** Applies an event and returns its effects without executing them. */
  decide(event: WorkerEvent): readonly WorkerEffect[] {
    return transitionWorker(this.#state, event).effects
  }

  runEffects(effects: readonly WorkerEffect[]): void {
    for (const effect of effects) this.#runEffect(effect)
  }

  /** Applies an event and executes its effects. */
  step(event: WorkerEvent): readonly WorkerEffect[] {
    const effects = this.decide(event)
    this.runEffects(effects)
    return effects
  }

  setSlots(slots: number): void {
    this.#state = { ...this.#state, config: { ...this.#state.config, slots } }
  }

  /** Drops all leases, but keeps the credit and the counters. */
  clear(): void {
    const { config, credit, completed, failed, refused } = this.#state
    this.#state = { ...initialWorkerState(config), credit, completed, failed, refused }
  }
}
