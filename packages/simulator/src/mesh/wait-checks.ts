import type { CampaignId, Milliseconds } from '@askee/core'
import type { SimulatedRequester } from './requester.ts'

/** The invariant that each open task has a reason (CMP-22), with which the job's summary agrees (GOV-10). */
export class WaitChecks {
  readonly #requester: SimulatedRequester
  readonly #period: Milliseconds
  /** The tasks that had no valid reason at the last check and no event since, and the campaigns with a false stall. */
  #unexplained = new Set<number | CampaignId | undefined>()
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
    for (const { id, state, tasks, accepted, undecided, stalled } of agent.service.list()) {
      const job = jobs.find(({ campaign }) => campaign === id)
      if (state !== 'running' || job === undefined) continue
      const { tasks: groups, machines } = agent.service.waits(id)
      const missing = groups.reduce((rest, { count }) => rest - count, tasks - accepted - undecided)
      if (missing !== 0) world.violated(`${missing} open tasks have no reason`)
      const isComputing = groups.some(({ reason }) => reason === 'computing')
      // A list reuses the reasons for a moment, so only a stall that lasts counts.
      if (isComputing && stalled?.includes('volunteers')) {
        if (before.has(id)) world.violated(`a job is reported as ${stalled} while its tasks are computed`)
        this.#unexplained.add(id)
      }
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
