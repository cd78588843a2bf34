import { withPauseAtFuel } from '@askee/wasm'
import { describe, expect, it } from 'vitest'
import { type ExecutionOutcome, type Executor, locateNative } from '../src/index.ts'
import { countdown, requestOf } from '../src/testing/index.ts'
import { expectGeneratedSameWhenInterrupted } from './support/migration.ts'
import { expectSameEverywhere, twoEngines } from './support/two-engines.ts'

describe.skipIf('missing' in locateNative())('two engines', () => {
  const engines = twoEngines()

  it('WSM-5 a checkpoint of either engine resumes on the other with the same result', async () => {
    const module = await countdown(1_000_000)
    const request = requestOf(module, { input: Uint8Array.of(60), limits: { wallTime: 200_000 } })
    await expectSameEverywhere(engines, request, 1)
  })

  it('WSM-7 generated resumable tasks stop at random points and resume on the other engine', async () => {
    await expectGeneratedSameWhenInterrupted(engines, [7000, 7001, 7002, 7007])
  })

  it('WSM-5 both engines encode the same state as byte-identical checkpoints', async () => {
    const input = Uint8Array.of(100)
    const task = await countdown(1)
    const { fuel } = requestOf(task).limits
    for (const used of [1n, 2000n]) {
      const request = requestOf(withPauseAtFuel(task, fuel - used), { input })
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
