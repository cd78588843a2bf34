import { getOrInsert, type Milliseconds } from '@askee/core'
import type { ExecutionOutcome } from '@askee/sandbox'
import type { Stretch } from '../shared/long-tasks.ts'
import { fuelOf, type SimulatedTask } from './program.ts'
import type { SimulatedRun } from './sandbox.ts'

/** What all volunteers together have done for one task. */
export interface TaskAccount {
  /** The computations that were begun. One that resumes on the same machine does not count again. */
  begun: number
  /** The machines that were given it, in order. */
  readonly assignedTo: string[]
  isRefereed?: true
  /** The machines that have finished it, in order. */
  readonly finishedBy: string[]
  readonly machines: Set<string>
  /** The part of the task that each process computed. */
  readonly stretches: Stretch[]
}

/** Counts the work in the volunteers' sandboxes, whatever their workers report. */
export class WorkAccounts {
  /** The CPU time that honest volunteers have given, on machines of median speed. */
  donated: Milliseconds = 0
  readonly #tasks = new Map<number, TaskAccount>()
  readonly #stretches = new WeakMap<SimulatedRun, { from: number; to: number; cpuTime: Milliseconds }>()

  of(task: number): TaskAccount {
    return getOrInsert(this.#tasks, task, () => ({
      begun: 0,
      assignedTo: [],
      finishedBy: [],
      machines: new Set(),
      stretches: [],
    }))
  }

  /** How often these tasks were computed in all, counting a part of a task as a fraction. */
  countComputations(tasks: readonly SimulatedTask[]): number {
    const parts = tasks.flatMap((task) =>
      this.of(task.id).stretches.map(({ from, to }) => (to - from) / fuelOf(task)),
    )
    return parts.reduce((sum, part) => sum + part, 0)
  }

  onStart(run: SimulatedRun, machine: string): void {
    const account = this.of(run.task.id)
    const stretch = { from: run.fuel, to: run.fuel, cpuTime: 0 }
    this.#stretches.set(run, stretch)
    account.stretches.push(stretch)
    if (run.isReplay) return
    if (run.fuel === 0 || !account.machines.has(machine)) account.begun++
    account.machines.add(machine)
  }

  onCompute(run: SimulatedRun, cpuTime: Milliseconds): void {
    const stretch = this.#stretches.get(run)
    if (stretch === undefined) return
    // A run's end is rounded up to a millisecond.
    stretch.to = Math.min(run.fuel, fuelOf(run.task))
    stretch.cpuTime += cpuTime
  }

  onEnd(run: SimulatedRun, outcome: ExecutionOutcome, machine: string): void {
    if (outcome.kind === 'completed' && !run.isReplay) this.of(run.task.id).finishedBy.push(machine)
  }
}
