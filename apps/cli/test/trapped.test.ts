import { expect, it } from 'vitest'
import { formatTrappedTasks } from '../src/commands/jobs/results.ts'

const ended = (...traps: (string | null)[]) => traps.map((trap, index) => ({ index, result: { trap } }))

it('CLI-1 lists the tasks that trapped, with an explanation of each trap', () => {
  expect(formatTrappedTasks(ended(null, null))).toEqual([])
  expect(formatTrappedTasks([{ index: 0, result: null }])).toEqual([])
  const some = formatTrappedTasks(ended(null, 'unreachable', 'out-of-fuel'))
  expect(some).toHaveLength(3)
  expect(some.slice(0, 2).join()).toMatch(/out-of-fuel: .*--fuel.*unreachable: /)
  expect(some.at(-1)).toMatch(/failed in 2 tasks \(1, 2\)/)
  expect(formatTrappedTasks(ended('unreachable', 'unreachable')).at(-1)).toMatch(
    /failed in all of 2 tasks \(0, 1\)/,
  )
})

it('CMP-4 suggests a higher limit for a task that ran out of fuel', () => {
  const task = { index: 0, result: { trap: 'out-of-fuel', fuel: '10000000000' }, cpuTimeMs: 1200 }
  expect(formatTrappedTasks([task])[0]).toMatch(
    /after 1\.20s of CPU time\. Allow more work with --fuel 1e11,/,
  )
})
