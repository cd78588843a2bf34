import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { releasedVersionSkipReason } from '../../fixtures/released.ts'
import { runSeed } from '../../fuzz/run-seed.ts'

/** Seeds that have found a fault, with what each one needs. */
const SEEDS: readonly (readonly [string, ...number[]])[] = [
  ['a newcomer gets new tasks before the campaign has its first result', 1484523687],
  ['an idle node starts a task alone while its partners are busy', 1457564918, 2070342580, 1407226186],
  ['a lease moves to a node whose last tasks have failed', 892961813],
  ['an idle node takes over waiting leases while a new task lacks partners', 1431767967],
  ['the only volunteer computes other tasks while one crashes again and again', 1274028361],
  ['the referee waits for no reconnection while every volunteer is present', 1452771601],
  ['a failing task stops waiting for a node that never frees its slot', 216564923],
  ["a slow node that reports is not awaited after the requester's clock has jumped", 257925278],
  ['a task that failed on all fast nodes does not wait for the starved ones', 1706510069, 2107504181],
  ['a failing task ends although a node hands it back for ever', 2107504459],
  ['the audit of a short task waits for no reconnection', 125058592],
  ['a task that failed on a working node does not wait for a closed tab', 125059592],
  ['a finished run counts as exactly one computation', 125060360],
  ['a fast node with a record works on while its answers await slow partners', 981867670],
  ["a backup's answer is revealed without waiting for the replica that it replaced", 1941969171],
  ['a lone commitment does not keep a failing task from the referee', 1941969454],
  ['a restored machine presents its personality before it offers to work', 526920803],
  ['an accusation reaches the node to which the standing has moved', 478],
  ["audits that an own machine can repeat leave the referee's other CPUs free", 1295908164],
  ['a task that timed out on the fastest node is not repeated on a slower one', 1023794047],
]

describe.skipIf(releasedVersionSkipReason())('the seeds that have failed', () => {
  // The first four take twice as long as all the others.
  it.for(SEEDS.slice(chooseCaseCount(4, 0)))('SIM-3 %s', async ([, ...seeds]) => {
    for (const seed of seeds) expect((await runSeed(seed)).violation?.message, `seed ${seed}`).toBeUndefined()
  })
})
