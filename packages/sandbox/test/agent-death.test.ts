/** Tests that task processes end when their agent is killed. The benchmark M-6 measures how quickly. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { openProcess } from '@askee/idle/freezer'
import { describe, expect, it, onTestFinished } from 'vitest'
import { locateNativeBinaries } from '../src/index.ts'
import { locateWardenForV8 } from './support/locate-v8.ts'

const AGENT = fileURLToPath(new URL('agent-death.ts', import.meta.url))

/** Starts an agent with a running task, a frozen task and a spare runner. Returns the agent and the pids of its descendants. */
async function startAgent(kind: string) {
  const agent = spawn(process.execPath, [AGENT, kind], { stdio: ['ignore', 'pipe', 'inherit'] })
  const [line] = await once(agent.stdout, 'data')
  const children = String(line).trim().split(' ').map(Number)
  onTestFinished(() => {
    agent.kill('SIGKILL')
    for (const pid of children.filter(isAlive)) process.kill(pid, 'SIGKILL')
  })
  return { agent, children }
}

/** Whether the process exists and is not a zombie. Zombies can remain in a container that has no init process. */
function isAlive(pid: number): boolean {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
    return !line.slice(line.lastIndexOf(')') + 2).startsWith('Z')
  } catch {
    return false
  }
}

describe.runIf(process.platform === 'linux')('when the agent is killed', () => {
  it('SBX-5 its running, frozen and spare runners all exit', async () => {
    const { agent, children } = await startAgent('probe')
    expect(children).toHaveLength(3)
    await expect.poll(() => children.filter((pid) => openProcess(pid)?.isRunning() === false)).toHaveLength(1)
    agent.kill('SIGKILL')
    await expect.poll(() => children.filter(isAlive)).toEqual([])
  })

  it.skipIf('missing' in locateNativeBinaries())(
    'SBX-5 its running, frozen and spare runners under wardens all exit',
    async () => {
      const { agent, children } = await startAgent('native')
      // Three wardens and a runner each; on a slow machine the frozen one is still compiling in a third process.
      expect(children.length).toBeGreaterThanOrEqual(6)
      agent.kill('SIGKILL')
      await expect.poll(() => children.filter(isAlive)).toEqual([])
    },
  )

  it.skipIf('missing' in locateWardenForV8())(
    'SBX-5 its running and frozen runners in sandboxed V8 all exit',
    async () => {
      const { agent, children } = await startAgent('v8')
      expect(children.length).toBeGreaterThanOrEqual(6)
      agent.kill('SIGKILL')
      await expect.poll(() => children.filter(isAlive)).toEqual([])
    },
  )

  it('SBX-5 runners that get no parent-death signal still exit, because their stdin closes', async () => {
    const { agent, children } = await startAgent('none')
    expect(children).toHaveLength(3)
    agent.kill('SIGKILL')
    await expect.poll(() => children.filter(isAlive)).toEqual([])
  })
})
