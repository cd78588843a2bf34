import type { EventView } from '@askee/client'
import { expect, it, vi } from 'vitest'
import { SimulationProgress } from '../src/simulate/progress.ts'

it('SIM-1 the simulation prints progress at the first accepted task, and periodically after that', () => {
  const lines: string[] = []
  const write = vi.spyOn(process.stderr, 'write').mockImplementation((text) => lines.push(String(text)) > 0)
  const progress = new SimulationProgress(['primes'])
  try {
    progress.campaign('c', 'primes', 3)
    expect(lines).toEqual([])
    const accepted = { type: 'accepted', campaign: 'c' } as EventView
    progress.event(accepted)
    progress.event(accepted)
    expect(lines).toEqual([expect.stringContaining('1 of 3 tasks accepted')])
  } finally {
    progress.stop()
    write.mockRestore()
  }
})
