/**
 * Runs a task twice under the executor policy `best`: with the native programs as found, and as if wasmtime had not been built.
 * Prints one line of JSON for each run.
 */
import { chooseExecutor, listIsolatingLayers, locateNativeBinaries } from '@askee/sandbox'
import { buildTaskFromInstructions, executeToOutcome, formatOutcome } from '@askee/sandbox/testing'
import { testComponents } from '../../packages/sandbox/test/quiet-logger.ts'

const found = locateNativeBinaries()
const wardenAlone = 'missing' in found ? (found.wardenAlone ?? '') : found.warden
for (const native of [found, { missing: 'wasmtime was not built', wardenAlone }]) {
  const executor = chooseExecutor(testComponents, { policy: 'best', native })
  await executor.start()
  const description = executor.describe()
  const outcome = formatOutcome(await executeToOutcome(executor, await buildTaskFromInstructions('')))
  await executor.stop()
  const { name, tier, reason } = description
  console.log(JSON.stringify({ name, tier, isolation: listIsolatingLayers(description), outcome, reason }))
}
