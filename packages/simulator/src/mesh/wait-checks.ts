import type { Milliseconds } from '@askee/core'
import type { SimulatedRequester } from './requester.ts'

/** The invariant that each open task has a reason (CMP-22). */
export class WaitChecks {
  readonly #requester: SimulatedRequester
  readonly #period: Milliseconds
  /** The tasks that had no valid reason at the last check, and no event since. */
  #unexplained = new Set<number | undefined>()
  #checkedAt: Milliseconds = 0

  /** @param period the time in which a healthy requester takes a step that nothing holds back */
  constructor(requester: SimulatedRequester, period: Milliseconds) {
    this.#requester = requester
    this.#period = period
    requester.events.add((_, task) => void this.#unexplained.delete(task?.id))
  }

  poll(): void {
    const { agent, world, jobs } = this.#requester
    if (agent === undefined || !this.#requester.isHealthyFor(0)) {
      this.#unexplained.clear()
      return
    }
    if (world.elapsed - this.#checkedAt < this.#period) return
    this.#checkedAt = world.elapsed
    const before = this.#unexplained
    this.#unexplained = new Set()
    for (const { id, state, tasks, accepted, undecided } of agent.service.list()) {
      const job = jobs.find(({ campaign }) => campaign === id)
      if (state !== 'running' || job === undefined) continue
      const { tasks: groups, machines } = agent.service.waits(id)
      const missing = groups.reduce((rest, { count }) => rest - count, tasks - accepted - undecided)
      if (missing !== 0) world.violated(`${missing} open tasks have no reason`)
      const isInvalid = (reason: string): boolean =>
        reason === 'next-step' ||
        (reason.startsWith('referee') && agent.sandbox.runs.size === 0) ||
        (reason === 'cpu' && !machines.some((one) => one.reason === 'computing' || one.reason === 'transfer'))
      for (const { reason, examples, rules } of groups.filter(({ reason }) => isInvalid(reason))) {
        const task = job.tasks[examples[0]?.index ?? 0]?.id
        if (before.has(task))
          world.violated(`task ${task} waits without a true reason: ${[reason, ...rules].join(', ')}`)
        this.#unexplained.add(task)
      }
    }
  }
}
