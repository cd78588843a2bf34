import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { concat } from '@askee/core'
import type { ExecutionOutcome, ExecutionRequest, Executor, RunningTaskHandle } from '@askee/sandbox'
import { decodeFault, decodeResult, encodeLoadHeader } from '../../../packages/sandbox/src/messages.ts'

/** Gives the tab's runner the globals of a Web Worker, sends it `frames`, and prints its last frame. */
const HARNESS = `
globalThis.performance ??= { now: Date.now }
globalThis.postMessage = ({ name, payload }) => {
  if (name === 'result' || name === 'fault') print(JSON.stringify([name, [...payload]]))
}
load('apps/tab/build/tab-runner.js')
onmessage({ data: { cells: Int32Array.of(0, 0, 0, 100) } })
for (const [name, bytes] of Object.entries(frames)) onmessage({ data: { name, payload: Uint8Array.from(bytes) } })`

/** Runs tasks with the tab's runner in the shell of Safari's engine. */
export function createJavaScriptCoreExecutor(folder: string): Pick<Executor, 'execute'> {
  function run({ module, input, limits }: ExecutionRequest): ExecutionOutcome {
    const load = concat(encodeLoadHeader({ ...limits, stateWords: 0 }), module)
    const script = join(folder, 'task.js')
    writeFileSync(
      script,
      `const frames = ${JSON.stringify({ load: [...load], input: [...input], go: [] })}${HARNESS}`,
    )
    const [name, bytes] = JSON.parse(execFileSync('jsc', [script], { encoding: 'utf8' }))
    if (name === 'fault') return { kind: 'fault', ...decodeFault(Uint8Array.from(bytes)) }
    return { kind: 'completed', result: decodeResult(Uint8Array.from(bytes), limits.fuel).result }
  }
  return {
    execute: async (request) =>
      ({ outcome: Promise.resolve(run(request)), usage: async () => ({}) }) as RunningTaskHandle,
  }
}
