/** Runs a job, saves its record, and verifies that under the project's key. */
import assert from 'node:assert/strict'
import { statSync } from 'node:fs'
import { connect, verify } from 'askee'

const agent = await connect()
await Array.fromAsync(agent.run('task.wasm', { name: 'typed', sweep: { n: [1, 2] }, args: ['{n}'], f: 0 }))
const saved = await agent.record('typed', { output: 'job.zip', authors: ['A lab'], license: 'CC-BY-4.0' })
assert.deepEqual([saved.tasks, saved.bytes], [2, statSync(saved.path).size])
const { verdict, signer, replays, differences } = await verify(saved.path, {
  sample: 'all',
  signer: saved.signer,
})
assert.deepEqual([verdict, signer, replays.equal, differences], ['verified', saved.signer, 2, []])
await assert.rejects(verify('task.wasm'), { code: 'record/invalid' })
