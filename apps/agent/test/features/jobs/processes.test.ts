import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { expect, it, onTestFinished } from 'vitest'
import { listDescendants } from '../../../../../packages/sandbox/bench/processes.ts'
import { AgentMeshFixture, TEST_CONSENT_PURPOSE } from '../../../../../test/fixtures/mesh.ts'
import { compileModules } from '../../../../../test/fixtures/modules.ts'

it.skipIf(process.platform !== 'linux')('DSH-1 a job from the window starts no Node process', async () => {
  const mesh = new AgentMeshFixture()
  const modules = await compileModules(['echo'])
  onTestFinished(() => mesh.stop())
  onTestFinished(modules.remove)
  const { client, pid } = await mesh.start('requester')
  const before = listDescendants(pid)

  const { id } = await client.createJob()
  await client.addJobFile(id, 'program', 'echo.wasm', new Blob([readFileSync(modules.path('echo'))]))
  await client.addJobFile(id, 'inputs', 'a.txt', new Blob(['a']))
  await client.startJob(id, { args: [], purpose: TEST_CONSENT_PURPOSE, kind: 'scientific-compute', f: 0 })
  // Without volunteers, the job keeps waiting for its results.
  await expect.poll(() => client.job(id)).toMatchObject({ state: 'running', campaigns: [expect.any(String)] })

  const started = listDescendants(pid).filter((child) => !before.includes(child))
  const commands = await Promise.all(started.map(commandOf))
  // The sleep inhibitor is a child too, and shows the agent's command between its fork and exec.
  const own = await commandOf(pid)
  expect(commands.filter((command) => command !== own && /^[^\0]*node\0/.test(command))).toEqual([])
})

const commandOf = (pid: number) => readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
