import { type SpawnSyncReturns, spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

/** Runs Node so that it reports another version. Its child processes report the true one. */
function runAs(version: string, ...args: readonly string[]): SpawnSyncReturns<string> {
  const pretend = `Object.defineProperty(process.versions,'node',{value:'${version}'})`
  const options = { cwd: ROOT, encoding: 'utf8' } as const
  return spawnSync(process.execPath, [`--import=data:text/javascript,${pretend}`, ...args], options)
}

it.for(['apps/cli/bin/askee.js', 'apps/cli/bin/api.js'])(
  'OPS-6 %s refuses an older Node, and names the one to install',
  (file) => {
    expect(runAs('24.11.1', file)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('needs Node 26'),
    })
  },
)

it('OPS-6 the command runs its tasks on the installed Node if it is started by a newer one', () => {
  const args = ['doctor', '--json', '--executor', 'portable', '--data', 'no-such-folder']
  const { status, stdout } = runAs('27.0.0', 'apps/cli/bin/askee.js', ...args)
  expect(JSON.parse(stdout)).toMatchObject({ executor: { name: 'portable' }, problem: null })
  expect(status).toBe(0)
})

it('OPS-6 a program on a newer Node runs no task on that Node', () => {
  const program = `import { runLocally } from 'askee'
    await Array.fromAsync(runLocally('packages/workloads/build/word-histogram.wasm', { each: ['LICENSE-MIT'] }))`
  expect(runAs('27.0.0', '--input-type=module', '--eval', program)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('tasks run only on Node 26'),
  })
})
