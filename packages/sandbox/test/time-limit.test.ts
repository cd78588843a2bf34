import { expect, it } from 'vitest'
import { createPortableExecutor } from '../src/index.ts'
import { buildExecutionRequest, buildManuallyMeteredTask } from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'

it('GOV-7 the CPU time limit still applies to a task that is repeatedly frozen and thawed', async () => {
  const executor = createPortableExecutor(testComponents, { niceness: 0, spares: 0 })
  await executor.start()
  try {
    const module = await buildManuallyMeteredTask('(loop $again (br $again))')
    const execution = await executor.execute(buildExecutionRequest(module, { limits: { wallTime: 300 } }))
    let hasEnded = false
    void execution.outcome.then(() => {
      hasEnded = true
    })
    while (!hasEnded) {
      await testComponents.timers.sleep(20)
      await execution.freeze()
      await execution.thaw()
    }
    expect(await execution.outcome).toMatchObject({ code: 'fault/wall-time' })
  } finally {
    await executor.stop()
  }
})
