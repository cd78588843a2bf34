import { getPriority } from 'node:os'
import { buildExecutionRequest, buildTaskFromInstructions } from '@askee/sandbox/testing'
import { expect, it } from 'vitest'
import { listLeafDescendants } from '../../sandbox/bench/processes.ts'
import { withExecutor } from '../src/run/executor.ts'

it.skipIf(process.platform !== 'linux').each(['best', 'portable'] as const)(
  "CLI-1 runs the user's own task at the priority of the command (%s)",
  async (policy) => {
    const request = buildExecutionRequest(await buildTaskFromInstructions('(loop $again (br $again))'))
    const earlier = listLeafDescendants(process.pid)
    await withExecutor(policy, async (executor) => {
      const task = await executor.execute(request)
      const started = listLeafDescendants(process.pid).filter((pid) => !earlier.includes(pid))
      const priorities = new Set(started.map((pid) => getPriority(pid)))
      await task.kill('seen')
      expect([...priorities]).toEqual([getPriority()])
    })
  },
)
