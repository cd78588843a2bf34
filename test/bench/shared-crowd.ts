import { benchmarkSize } from '@askee/core/testing'
import { runSharedCrowd } from '../../packages/requester/test/cluster/support/shared-crowd.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const CHUNKS = 4

/**
 * NET-7: how often the requester sends shared data to volunteers that all start at once. `runSharedCrowd` states what is real and
 * what is pretended. In the control, no volunteer reaches another.
 */
export async function measureSharedCrowd(
  log: ProgressLogger,
  volunteers = benchmarkSize(1000, 4),
): Promise<BenchmarkResult[]> {
  const run = async (role: 'ordinary' | 'isolated'): Promise<number> => {
    const result = await runSharedCrowd({ volunteers, chunks: CHUNKS, roleOf: () => role })
    const { copies, unfinished, maxPeers, duration } = result
    if (unfinished > 0) throw new Error(`${unfinished} ${role} volunteers did not get the shared data`)
    log(
      `${volunteers} ${role} volunteers: ${copies} copies in ${duration / 1000} virtual s, at most ${maxPeers} peers each`,
    )
    return copies
  }
  return [
    {
      id: 'NET-7',
      what: `copies of ${CHUNKS} MiB of shared data that the requester sends for ${volunteers} volunteers`,
      value: await run('ordinary'),
      unit: 'copies',
      least: 48,
      aim: 24,
      better: 'lower',
      references: [{ what: 'one copy for each volunteer', value: volunteers }],
      control: { what: 'volunteers that cannot reach each other', value: await run('isolated') },
    },
  ]
}
