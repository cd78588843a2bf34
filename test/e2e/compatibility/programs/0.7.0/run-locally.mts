/** Runs a job without an agent, and tells a mistake in the options by its code. */
import assert from 'node:assert/strict'
import { runLocally } from 'askee'

const options = { sweep: { word: ['good', 'fail'] }, args: ['{word}', 'made.txt'], cwd: process.cwd() }
const results = (await Array.fromAsync(runLocally('task.wasm', options))).filter(
  (one) => one.type === 'result',
)
assert.deepEqual(
  results.map(({ parameters, failure, files }) => [parameters.word, failure, files[0]?.path]),
  [
    ['good', null, 'made.txt'],
    ['fail', 'exit code 3', undefined],
  ],
)
await assert.rejects(Array.fromAsync(runLocally('task.wasm', { each: [] })), { code: 'cli/usage' })
