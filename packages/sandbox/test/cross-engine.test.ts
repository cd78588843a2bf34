import { withPauseAtFuel } from '@askee/wasm'
import { describe, expect, it } from 'vitest'
import { type ExecutionOutcome, type Executor, locateNativeBinaries } from '../src/index.ts'
import { buildCountdownTask, buildExecutionRequest } from '../src/testing/index.ts'
import { expectGeneratedTasksResume } from './support/migration.ts'
import { expectSameResultAfterMigration, useBothEngines } from './support/two-engines.ts'

describe.skipIf('missing' in locateNativeBinaries())('two engines', () => {
  const engines = useBothEngines()

  it('WSM-5 a checkpoint of either engine resumes on the other with the same result', async () => {
    const module = await buildCountdownTask(1_000_000)
    const request = buildExecutionRequest(module, { input: Uint8Array.of(60), limits: { wallTime: 200_000 } })
    await expectSameResultAfterMigration(engines, request, 1)
  })

  it('WSM-7 generated resumable tasks stop at random points and resume on the other engine', async () => {
    await expectGeneratedTasksResume(engines, [7000, 7001, 7002, 7007])
  })

  it('WSM-5 both engines encode the same state as byte-identical checkpoints', async () => {
    const input = Uint8Array.of(100)
    const task = await buildCountdownTask(1)
    const { fuel } = buildExecutionRequest(task).limits
    for (const used of [1n, 2000n]) {
      const request = buildExecutionRequest(withPauseAtFuel(task, fuel - used), { input })
      const checkpointOn = async (executor: Executor): Promise<ExecutionOutcome> => {
        const execution = await executor.execute(request)
        await execution.checkpoint()
        return execution.outcome
      }
      const outcome = await checkpointOn(engines.native)
      expect(outcome.kind).toBe('checkpointed')
      expect(await checkpointOn(engines.portable)).toEqual(outcome)
    }
  })
})
