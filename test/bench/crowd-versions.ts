/**
 * `npx node test/bench/crowd-versions.ts [--volunteers N] VERSION…`: runs the crowd of M-24 against each requester in turn, such as
 * `current 0.5.0`, and prints the times of the start and the requester's costs. The volunteers always run this checkout's code.
 */
import { parseArgs } from 'node:util'
import { buildReleasedVersion, RECENT_RELEASES } from '../fixtures/released.ts'
import { CrowdRun } from './crowd-run.ts'
import { formatMarkdownTable } from './documentation.ts'

const TASK_SECONDS = 60
const STEADY_SECONDS = 90
/** Enough for ten minutes, with two replicas of each. */
const TASKS_PER_VOLUNTEER = 5
const CURRENT = 'current'

const { values, positionals } = parseArgs({
  options: { volunteers: { type: 'string', default: '1000' } },
  allowPositionals: true,
})
const count = Number(values.volunteers)

function buildCommand(release: string): { command?: string } {
  if (release === CURRENT) return {}
  const commit = (RECENT_RELEASES as Record<string, string>)[release]
  if (commit === undefined)
    throw new Error(`expected any of ${Object.keys(RECENT_RELEASES)}, received ${release}`)
  return { command: buildReleasedVersion(commit).main }
}

const rows = [['requester', 'all have joined', 'then all have a task', 'busy', 'CPU', 'peak memory']]
for (const release of positionals) {
  const init = { count, kind: 'light', path: 'direct', taskSeconds: TASK_SECONDS } as const
  const run = new CrowdRun({ ...init, ...buildCommand(release) }, console.error)
  const time = async (action: () => Promise<unknown>): Promise<string> => {
    const began = performance.now()
    await action()
    return `${((performance.now() - began) / 1000).toFixed(0)} s`
  }
  try {
    const joined = await time(() => run.start())
    // The command ends with its agent.
    run.sweep('results', TASKS_PER_VOLUNTEER * count).catch(() => undefined)
    const started = await time(() => run.until(({ volunteers }) => volunteers === count))
    const { busy, requester } = await run.measure(STEADY_SECONDS)
    const costs = [
      `${busy.toFixed(1)} %`,
      `${requester.cpu.toFixed(1)} % of a core`,
      `${requester.memory.toFixed(0)} MiB`,
    ]
    rows.push([release, joined, started, ...costs])
    console.error(rows.at(-1)?.join(', '))
  } finally {
    await run.stop()
  }
}
console.log(formatMarkdownTable(rows))
// The commands of the unfinished jobs would wait for their agents for minutes.
process.exit()
