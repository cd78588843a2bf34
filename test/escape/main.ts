/**
 * `npm run test:escape [-- --json] [--full] [--optional] [--only 19,20] [--no-user-namespaces]` runs the escape suite.
 * The exit code is 0 if every applicable attempt was stopped by the sandbox and succeeded in its unprotected control run. An
 * attempt that also runs without seccomp must be stopped there too.
 */
import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { NO_NAMESPACES_COMMAND_PREFIX } from './attempts/namespaces.ts'
import { runEscapeSuite, summarizeEscapeSuite } from './suite.ts'
import { formatAttemptTable } from './table.ts'
import { NAMESPACES_FORBIDDEN, nativeTestSkipReason } from './warden.ts'

const { values } = parseArgs({
  options: {
    json: { type: 'boolean', default: false },
    full: { type: 'boolean', default: false },
    optional: { type: 'boolean', default: false },
    'no-user-namespaces': { type: 'boolean', default: false },
    only: { type: 'string' },
  },
})

// Exit explicitly, so that the exit handlers clean up.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))

const missing = nativeTestSkipReason()
if (missing !== null) {
  if (values.json)
    console.log(
      JSON.stringify({
        attempts: [],
        passed: 0,
        failed: 0,
        notRun: 50,
        alsoWithoutSeccomp: 0,
        reason: missing,
      }),
    )
  else console.error(`The escape suite cannot run: ${missing}.`)
  process.exit(values.optional ? 0 : 1)
}

if (values['no-user-namespaces'] && !NAMESPACES_FORBIDDEN) {
  // The control runs need a network to reach, and get one of their own.
  const network = ['/usr/bin/unshare', '--net', '/bin/sh', '-c', 'ip link set lo up && exec "$0" "$@"']
  const [file, ...args] = [...NO_NAMESPACES_COMMAND_PREFIX, ...network, ...process.argv]
  const env = { ...process.env, ASKEE_ESCAPE_NAMESPACES: 'forbidden' }
  process.exit(spawnSync(file!, args, { env, stdio: 'inherit' }).status ?? 1)
}

const start = performance.now()
const only = values.only?.split(',').map(Number)
const rows = await runEscapeSuite({
  thorough: values.full ? 'full' : 'default',
  ...(only === undefined ? {} : { only }),
  onRow: ({ number, name, verdict }) => process.stderr.write(`${number} ${name}: ${verdict}\n`),
})
const summary = summarizeEscapeSuite(rows)
const seconds = Math.round((performance.now() - start) / 1000)
if (values.json) {
  console.log(JSON.stringify({ ...summary, seconds }))
} else {
  console.log(formatAttemptTable(summary.attempts))
  console.log(
    `\n${summary.passed} held (${summary.alsoWithoutSeccomp} of them also without seccomp, to the others it does not apply), ${summary.failed} failed, ${summary.notRun} not run here, of ${rows.length}; ${seconds} s`,
  )
}
process.exit(summary.failed === 0 ? 0 : 1)
