import { randomInt } from 'node:crypto'
import { benchmarkSize } from '@askee/core/testing'
import { HOUR, MINUTE } from '@askee/core/units'
import type { AssuranceMode } from '@askee/requester'
import { type MeshInit, simulateRealMesh } from '@askee/simulator'
import { measureBoincErrorRate } from '../../packages/requester/bench/adaptive.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const FAULTS = ['colluder', 'coalition'] as const
const SHARES = benchmarkSize([10, 30, 50], [30])
/** The virtual duration of the shortest runs. */
const SPAN = benchmarkSize(HOUR, MINUTE)
/** One requester with a crowd. Its campaigns have 3,000 tasks. */
const CROWD = { nodes: benchmarkSize(500, 10), faulty: benchmarkSize(150, 3), requesters: 1, span: 2 * SPAN }
/** Even majority voting accuses honest nodes only in some runs, so the control gets this many. */
const CONTROL_RUNS = benchmarkSize(8, 1)
/** Limits on the percentage of wrong results when 30 % of the volunteers collude, as `[worst acceptable, target]`. */
export const WRONG_RESULT_LIMITS: Readonly<Record<AssuranceMode, readonly [number, number]>> = {
  strict: [0.2, 0.02],
  audited: [0.2, 0.02],
  adaptive: [1, 0.2],
}

/**
 * M-22: measures how many wrong results are accepted, and how many honest nodes are accused, when volunteers collude. It runs
 * the product's requester and workers on virtual time, with a new random seed for each run.
 * @param nodes number of nodes in projects of 20 with 30 % colluders; runs with other percentages have one project
 */
export async function measureCollusion(log: ProgressLogger, nodes: number): Promise<BenchmarkResult[]> {
  const measures: BenchmarkResult[] = []
  let accused = 0
  for (const fault of FAULTS) {
    for (const share of SHARES) {
      const size = share === 30 ? nodes : 20
      const run = async (assurance: AssuranceMode, more: Partial<MeshInit> = {}) => {
        const seed = randomInt(2 ** 32)
        const faulty = (size * share) / 100
        const setting = more.requesters === 1 ? ` of one requester's ${more.nodes}` : ''
        const report = await simulateRealMesh({
          nodes: size,
          faulty,
          faults: [fault],
          f: 1,
          assurance,
          seed,
          span: 6 * SPAN,
          ...more,
        })
        const {
          wrongAccepted: wrong,
          accepted,
          undecided,
          honestAccused,
          replicasPerTask,
          confidence,
        } = report
        if (more.referee !== false) accused += honestAccused
        log(
          `M-22: ${fault} ${share} %${setting}, ${more.referee === false ? 'majority' : assurance}, seed ${seed}: ${wrong} of ${accepted} wrong ` +
            `(reported bound ${confidence.wrongAtMost}), ` +
            `${undecided} undecided, ${confidence.corrected} corrected, ${honestAccused} honest accused, ${replicasPerTask} replicas, ${confidence.refereed} refereed`,
        )
        return (100 * wrong) / accepted
      }
      // Colluders who have taken over a requester answer its tasks at once, which makes a long run very slow.
      const majority = await run('strict', {
        referee: false,
        ...(fault === 'colluder' && { span: MINUTE }),
      })
      const boinc = 100 * measureBoincErrorRate(fault, share / 100)
      log(`M-22: ${fault} ${share} %, BOINC's rule: ${boinc.toFixed(1)} % wrong`)
      for (const [assurance, [least, aim]] of Object.entries(WRONG_RESULT_LIMITS)) {
        const value = await run(assurance as AssuranceMode)
        if (share !== 30) continue
        const what = `wrong results with 30 % ${fault}, ${assurance}`
        const control = { what: "BOINC's rule", value: boinc }
        const row = { id: 'M-22', unit: '%', least, aim, better: 'lower', control } as const
        measures.push(
          { ...row, what, value, references: [{ what: 'majority voting', value: majority }] },
          {
            ...row,
            what: `${what}, one requester with ${CROWD.nodes}`,
            value: await run(assurance as AssuranceMode, CROWD),
            references: [{ what: 'projects of 20', value }],
          },
        )
      }
    }
  }
  const honest: BenchmarkResult = {
    ...{ id: 'M-22', what: 'honest nodes accused, at any share', value: accused, unit: '' },
    ...{ least: 0, aim: 0, better: 'lower', references: [] },
    control: { what: 'majority voting, 50 % conspirator', value: await countAccusedByMajority() },
  }
  return [...measures, honest]
}

/** Conspirators compute at the normal speed, so honest nodes answer the same tasks and are outvoted. */
async function countAccusedByMajority(): Promise<number> {
  const mesh = { nodes: 10, faulty: 5, f: 1, assurance: 'strict', referee: false, span: 3 * SPAN } as const
  for (let seed = 1; seed <= CONTROL_RUNS; seed++) {
    const { honestAccused } = await simulateRealMesh({ ...mesh, faults: ['conspirator'], seed })
    if (honestAccused > 0) return honestAccused
  }
  return 0
}
