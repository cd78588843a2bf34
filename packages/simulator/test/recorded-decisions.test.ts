import { expect, it } from 'vitest'
import { FAULT_KINDS } from '../src/fault-kinds.ts'
import { type MeshInit, simulateMesh } from '../src/index.ts'

const HOUR = 3_600_000
const MESH = { nodes: 24, requesters: 1, faulty: 12, faults: FAULT_KINDS, f: 1, seed: 1, span: HOUR }
const SCENARIOS: Readonly<Record<string, Partial<MeshInit>>> = {
  'with a referee': {},
  'without a referee': { referee: false, faulty: 6 },
  'with long tasks': { nodes: 5, faulty: 1, longTasks: { cpuTime: HOUR / 2, checkpoints: 'on' } },
}

// After a deliberate change of behavior, record again with `vitest run recorded-decisions -u`.
it('SIM-2 makes the recorded decisions for each assurance level', async () => {
  let recording = ''
  for (const assurance of ['strict', 'audited', 'adaptive'] as const) {
    for (const [name, scenario] of Object.entries(SCENARIOS)) {
      const { accepted, accused, events, eventLogHash } = simulateMesh({ ...MESH, assurance, ...scenario })
      recording += `${assurance} ${name}: ${accepted} accepted, ${accused} accused, ${events} events, ${eventLogHash.slice(0, 16)}\n`
    }
  }
  await expect(recording).toMatchFileSnapshot('fixtures/decisions.txt')
})
