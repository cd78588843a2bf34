import type { SimulationEventView } from '@askee/client'
import { describe, expect, it } from 'vitest'
import { applySimulationEvent, EMPTY_SIMULATION } from '../src/simulation.ts'

describe('a simulation in the window', () => {
  it('SIM-1 tracks answers, accusations and decisions', () => {
    const about = { campaign: 'c', task: 'c/0' }
    const events: SimulationEventView[] = [
      { type: 'workers', nodes: ['a', 'b', 'l'] },
      { type: 'assigned', ...about, node: 'a' },
      { type: 'assigned', ...about, node: 'l' },
      { type: 'assigned', ...about, node: 'b' },
      { type: 'committed', ...about, node: 'a' },
      { type: 'committed', ...about, node: 'l' },
      { type: 'lease-lost', ...about, node: 'b' },
      // Task events may arrive before the event that names their campaign.
      { type: 'campaign', campaign: 'c', workload: 'primes', tasks: 4 },
      { type: 'accepted', ...about },
      { type: 'accused', ...about, node: 'l' },
    ]
    const state = events.reduce(applySimulationEvent, EMPTY_SIMULATION)
    expect(state).toMatchObject({ planned: 4, workloads: { c: 'primes' }, nodes: ['a', 'b', 'l'] })
    expect(state.tasks.get('c/0')).toMatchObject({
      state: 'accepted',
      votes: { a: 'committed', l: 'accused' },
    })
    expect(state.tasks.get('c/0')?.votes).not.toHaveProperty('b')
  })
})
