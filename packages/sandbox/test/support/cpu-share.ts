import { setTimeout as sleep } from 'node:timers/promises'
import type { RunningTaskHandle } from '../../src/index.ts'

/** CPU time per sample, in milliseconds. A CPU limit pauses the task periodically, and a sample spans several such periods. */
const SAMPLE = 150

/** Returns the share of a core that a busy task uses. It is the median of three samples, because a stall distorts one. */
export async function measureCpuShare(execution: RunningTaskHandle): Promise<number> {
  const shares: number[] = []
  let before = await execution.usage()
  while (shares.length < 3) {
    await sleep(50)
    const after = await execution.usage()
    if (after.cpuTime - before.cpuTime < SAMPLE) continue
    shares.push((after.cpuTime - before.cpuTime) / (after.wallTime - before.wallTime))
    before = after
  }
  return shares.sort((a, b) => a - b)[1]!
}
