/** Passes an object with fields of its own as the options, and allows each task half a second. */
import assert from 'node:assert/strict'
import { connect } from 'askee'

const settings = { comment: 'from the settings file', data: undefined, timeMs: 500, f: 0 }
const agent = await connect(settings)
const outputs: Record<string, string> = {}
for await (const event of agent.run('task.wasm', { ...settings, sweep: { n: [1, 2] }, args: ['{n}'] })) {
  if (event.type === 'result') outputs[event.name] = event.failure ?? new TextDecoder().decode(event.stdout)
}
assert.deepEqual(outputs, { 'n=1': '1\n', 'n=2': '2\n' })
assert.equal((await agent.status()).state, 'unused')
assert.equal((await agent.volunteers()).length, 1)
