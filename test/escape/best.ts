/** Runs a task on the executor that `best` picks, and on sandboxed V8 alone. Prints one line of JSON for each. */
import { chooseExecutor, isolationOf, locateNative } from '@askee/sandbox'
import { formatOutcome, outcomeOf, runTask } from '@askee/sandbox/testing'
import { components } from '../../packages/sandbox/test/quiet-logger.ts'

const found = locateNative()
const wardenAlone = 'missing' in found ? (found.wardenAlone ?? '') : found.warden
for (const native of [found, { missing: 'wasmtime was not built', wardenAlone }]) {
  const executor = chooseExecutor(components, { policy: 'best', native })
  await executor.start()
  const description = executor.describe()
  const outcome = formatOutcome(await outcomeOf(executor, await runTask('')))
  await executor.stop()
  const { name, tier, reason } = description
  console.log(JSON.stringify({ name, tier, isolation: isolationOf(description), outcome, reason }))
}
