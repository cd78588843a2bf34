/** A reusable process that runs one askee command for each IPC message from its parent. */
import { pathToFileURL } from 'node:url'
import { bundled, freshBundle } from '../../apps/cli/bin/bundle.js'

const MAIN = 'apps/cli/src/main.ts'
const bundle = freshBundle()
const program =
  bundle === undefined
    ? new URL(`../../${MAIN}`, import.meta.url)
    : pathToFileURL(`${bundle}/${bundled(MAIN)}`)

let runs = 0
// Each run may listen for signals.
process.setMaxListeners(0)
process.once('disconnect', () => process.exit())
process.on('message', async ({ args, env }: { args: readonly string[]; env: NodeJS.ProcessEnv }) => {
  process.env = env
  process.argv.splice(2, process.argv.length, ...args)
  process.exitCode = 0
  // Only the main module is evaluated again; its imports stay cached.
  await import(`${program}?${++runs}`)
  for (const stream of [process.stdout, process.stderr]) stream.write(`\0${process.exitCode}\0`)
})
