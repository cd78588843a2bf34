import type { NodeId } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import type { CoordinatorEffect } from '../../src/coordinator/state/events.ts'
import type { CoordinatorConfig } from '../../src/coordinator/state/state.ts'
import { CoordinatorDriver, type Lease } from './coordinator-driver.ts'
import { revealAll } from './refereed.ts'

/** Drives a campaign of long tasks on nodes with one slot and the feature `work-buffer`. */
export class BufferedDriver extends CoordinatorDriver {
  #rounds = 0

  constructor(names: Iterable<string>, config: Partial<CoordinatorConfig>) {
    super({ f: 0, wallTime: 8 * HOUR, deadline: 90 * DAY, stallTimeout: 7 * DAY, ...config })
    for (const name of names) this.arrive(name)
  }

  arrive(
    name: string,
    features: ('long-tasks' | 'work-buffer')[] = ['long-tasks', 'work-buffer'],
    consentExpires = 90 * DAY,
    slots = 1,
  ): void {
    const node = name as NodeId
    const terms = { consent: 'c', consentExpires, reputation: 1, slots, queue: 256 }
    this.feed({ type: 'offered', node, operator: node, ...terms, features, replaces: null })
  }

  /** Advances time and rebalances. Returns the new leases. */
  round(after = 0, { obeysRecalls = true } = {}): Lease[] {
    const effects = [
      ...this.sweep(after),
      ...this.feed({ type: 'assign', entropy: `r${this.#rounds++}`, rebalances: true }),
    ]
    for (const effect of effects)
      if (effect.type === 'recall' && obeysRecalls) this.lose(effect, 'compute/queued')
    return [...effects.filter((effect) => effect.type === 'assign'), ...this.assign()]
  }

  /** Assigns tasks, reports a few seconds of progress for the running ones, and fills the buffers. */
  start(): this {
    for (const lease of this.round())
      if (!this.state.leases.get(lease.lease)?.isWaiting) this.advance(lease, 5000)
    this.round(5000)
    return this
  }

  held(name: string): Lease[] {
    return this.state.leases.ofNode(name as NodeId).map(({ id, node, task }) => ({ lease: id, node, task }))
  }

  advance({ lease, node }: Lease, cpuTime: number): void {
    this.feed({ type: 'advanced', lease, node, cpuTime, fuel: `${cpuTime}` })
  }

  finish(leases: readonly Lease[], cpuTime = HOUR, output = 'right'): void {
    for (const lease of leases) {
      this.advance(lease, cpuTime)
      this.commit(lease, output)
    }
    revealAll(this, () => output)
  }

  lose({ lease, node }: Omit<Lease, 'task'>, reason: string): void {
    this.feed({ type: 'lost', losses: [{ lease, node, reason }] })
  }

  disconnect(name: string): readonly CoordinatorEffect[] {
    return this.feed({ type: 'departed', node: name as NodeId, reason: 'disconnected' })
  }
}
