import type { Clock, LeaseId, Logger, NodeId } from '@askee/core'
import type { WorkerEffect, WorkerEvent } from './events.ts'
import { findViolation } from './invariants.ts'
import { transitionWorker } from './machine.ts'
import { initialWorkerState, type WorkerConfig, type WorkerLease, type WorkerState } from './state.ts'

/** Owns the worker's state machine: feeds it events and executes the effects that it returns. */
export class LeaseManager {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #runEffect: (effect: WorkerEffect) => void
  #state: WorkerState
  #isHalted = false

  constructor(
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
    config: WorkerConfig,
    runEffect: (effect: WorkerEffect) => void,
  ) {
    this.#clock = clock
    this.#logger = logger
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

  /**
   * Applies an event and returns its effects without executing them. A violated invariant suspends all tasks until the worker is
   * restarted. Throwing would end the agent, which must still deliver its results and obey its owner.
   */
  decide(event: WorkerEvent): readonly WorkerEffect[] {
    if (this.#isHalted && event.type === 'admitted') return []
    const { effects } = transitionWorker(this.#state, event)
    const violation = this.#isHalted ? null : findViolation(this.#state, event, effects)
    if (violation === null) return effects
    this.#isHalted = true
    this.#logger.error(
      { violation, event: event.type },
      'an invariant is violated; no task runs until the agent is restarted',
    )
    return [...effects, ...this.decide({ type: 'stopping', now: event.now })]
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

  /** Drops all leases, but keeps the limits, the credit and the counters. */
  clear(): void {
    const { config, limits, credit, completed, failed, refused } = this.#state
    this.#state = { ...initialWorkerState(config), limits, credit, completed, failed, refused }
    this.#isHalted = false
  }
}
