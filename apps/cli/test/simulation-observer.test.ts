import { expect, it, onTestFinished } from 'vitest'
import { observeMesh } from '../src/simulate/design/observer.ts'
import type { Testbed } from '../src/simulate/design/testbed.ts'

it('SIM-5 emits each quarantine after its cause, even if an earlier poll has found it', async () => {
  const stopped = new AbortController()
  onTestFinished(() => stopped.abort())
  const client = {
    trust: async () => [{ node: 'liar', until: 1 }],
    trustHistory: async () => ({ changes: [] }),
  }
  const machines = ['A', 'B'].map((label) => ({
    role: 'project',
    label,
    node: label,
    client,
    isAlive: () => false,
  }))
  const bed = { machines, signal: stopped.signal } as unknown as Testbed
  const events: string[] = []
  observeMesh(bed, (event) => {
    if (event.type !== 'mesh')
      events.push(event.type === 'excluded' ? `excluded at ${event.project}` : event.type)
  })

  bed.observer?.receive({ type: 'accused', node: 'liar' } as never)
  bed.observer?.receive({ type: 'message', kind: 'notice', from: 'A', to: 'B' } as never)
  await bed.observer?.refresh()

  expect(events).toEqual(['accused', 'excluded at A', 'message', 'excluded at B'])
})
