import { HOUR } from '@askee/core/units'
import { describe, expect, it } from 'vitest'
import { type MeshInit, simulateMesh, simulateRealMesh } from '../src/index.ts'

const MESH: MeshInit = {
  nodes: 20,
  faulty: 0,
  faults: [],
  f: 1,
  assurance: 'audited',
  seed: 1,
  span: HOUR / 2,
}

describe('the light model at a small size', () => {
  it.for<[string, Partial<MeshInit>]>([
    ['honest volunteers', {}],
    ['liars', { faulty: 4, faults: ['liar', 'colluder'], assurance: 'strict' }],
  ])('SIM-2 SIM-3 matches the real requester and workers, with %s', async ([, changes]) => {
    const init = { ...MESH, ...changes }
    const [light, real] = [simulateMesh(init), await simulateRealMesh(init)]
    for (const report of [light, real]) {
      const { faulty } = init
      expect(report).toMatchObject({
        undecided: 0,
        wrongAccepted: 0,
        honestAccused: 0,
        liarsFound: report.liars,
      })
      expect(report.liars).toBeGreaterThanOrEqual(faulty / 2)
    }
    expect(Math.abs(light.replicasPerTask / real.replicasPerTask - 1)).toBeLessThan(0.15)
    // The two draw different machines, of which about half are online.
    expect(Math.abs(Math.log2(light.campaigns.longestMinutes / real.campaigns.longestMinutes))).toBeLessThan(
      1,
    )
  })
})
