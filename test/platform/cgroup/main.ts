/**
 * `npm run test:platform -- cgroup [--json] [--verbose] [--only NAME]` boots a Debian kernel with cgroup controllers, without KVM, and
 * measures whether the warden's limits take effect. The exit code is 0 if all limits do. If this host cannot run the virtual
 * machine, the command prints why and also exits with 0.
 */
import { parseArgs } from 'node:util'
import { UnsupportedHostError } from './machine.ts'
import { measureCgroups } from './measure.ts'
import { formatCgroupResults } from './table.ts'

const { values } = parseArgs({
  options: {
    json: { type: 'boolean', default: false },
    verbose: { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
  },
})

// Exit explicitly, so that the exit handlers clean up.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))

try {
  const run = await measureCgroups((line) => {
    if (values.verbose || line.startsWith('@@ ')) process.stderr.write(`${line}\n`)
  }, values.only)
  const failed = run.results.filter(({ holds }) => !holds).length
  const hasPassed = run.isComplete && failed === 0 && run.results.length > (values.only === '' ? 10 : 0)
  if (values.json) console.log(JSON.stringify({ ...run, failed }))
  else console.log(formatCgroupResults(run))
  process.exitCode = hasPassed ? 0 : 1
} catch (error) {
  if (!(error instanceof UnsupportedHostError)) throw error
  if (values.json) console.log(JSON.stringify({ results: [], failed: 0, skipped: error.message }))
  else console.log(`Skipped: ${error.message}.`)
  if (process.env.CI === 'true') process.exitCode = 1
}
