import { chooseCaseCount } from '@askee/core/testing'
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
  // The two draw different machines from a seed, and liars multiply that difference, so the test compares means.
  it.for<[string, Partial<MeshInit>, number[]]>([
    ['honest volunteers', {}, [1]],
    [
      'liars',
      { faulty: 4, faults: ['liar', 'colluder'], assurance: 'strict' },
      chooseCaseCount([1, 2], [1, 2, 3, 4, 5, 6, 7, 8]),
    ],
  ])(
    'SIM-2 SIM-3 matches the real requester and workers, with %s',
    { timeout: 300_000 },
    async ([, changes, seeds]) => {
      const init = { ...MESH, ...changes }
      const light = Array.from({ length: chooseCaseCount(8, 32) }, (_, i) =>
        simulateMesh({ ...init, seed: i + 1 }),
      )
      const real = []
      for (const seed of seeds) real.push(await simulateRealMesh({ ...init, seed }))
      for (const report of [...light, ...real]) {
        expect(report).toMatchObject({
          undecided: 0,
          wrongAccepted: 0,
          honestAccused: 0,
          liarsFound: report.liars,
        })
      }
      const [model, product] = [means(light), means(real)]
      expect(Math.min(model.liars, product.liars)).toBeGreaterThanOrEqual(init.faulty / 2)
      expect(Math.abs(model.replicas / product.replicas - 1)).toBeLessThan(0.15)
      expect(Math.abs(Math.log2(model.minutes / product.minutes))).toBeLessThan(1)
    },
  )
})

type Figures = Pick<ReturnType<typeof simulateMesh>, 'liars' | 'replicasPerTask' | 'campaigns'>

function means(reports: readonly Figures[]) {
  const mean = (of: (report: Figures) => number) =>
    reports.reduce((sum, report) => sum + of(report), 0) / reports.length
  return {
    liars: mean((report) => report.liars),
    replicas: mean((report) => report.replicasPerTask),
    minutes: mean((report) => report.campaigns.longestMinutes),
  }
}
