import { expect, it } from 'vitest'
import { createPortableExecutor } from '../src/index.ts'
import { countedTask, requestOf } from '../src/testing/index.ts'
import { components } from './quiet-logger.ts'

it('GOV-7 the time limit ends a task that is frozen and thawed continually', async () => {
  const executor = createPortableExecutor(components, { niceness: 0, spares: 0 })
  await executor.start()
  try {
    const module = await countedTask('(loop $again (br $again))')
    const execution = await executor.execute(requestOf(module, { limits: { wallTime: 300 } }))
    let hasEnded = false
    void execution.outcome.then(() => {
      hasEnded = true
    })
    while (!hasEnded) {
      await components.timers.sleep(20)
      await execution.freeze()
      await execution.thaw()
    }
    expect(await execution.outcome).toMatchObject({ code: 'fault/wall-time' })
  } finally {
    await executor.stop()
  }
})
