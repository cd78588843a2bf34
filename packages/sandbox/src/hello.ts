import { AskeeError, type Milliseconds, type Timers } from '@askee/core'
import { decodeHelloFrame } from './messages.ts'
import type { TaskProcess } from './task-process.ts'

/** Default timeout for HELLO. A runner has the lowest priority, so on a busy machine it can take minutes to start. */
const RUNNER_START_TIMEOUT: Milliseconds = 180_000

/**
 * Waits for the runner's HELLO frame. Any other frame, a fault or a timeout kills the runner.
 * @param accept throws AskeeError if the reported configuration is not the expected one
 * @throws AskeeError `sandbox/start`
 */
export function awaitHelloFrame(
  timers: Timers,
  runner: Pick<TaskProcess, 'listen' | 'allow' | 'kill'>,
  accept: (configuration: string) => void,
  timeout = RUNNER_START_TIMEOUT,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (text: string) => {
      cancel()
      void runner.kill()
      reject(new AskeeError('sandbox/start', `the runner did not start: ${text}`))
    }
    const cancel = timers.after(timeout, () => fail('it said nothing in time'))
    runner.listen({
      onFrame: (frame) => {
        accept(decodeHelloFrame(frame.payload))
        // A second frame before GO is out of order.
        runner.allow({})
        cancel()
        resolve()
      },
      onFault: (_code, message) => fail(message),
    })
  })
}

/** Throws `sandbox/start` unless a runner's HELLO reported the expected configuration. */
export function assertConfiguration(expected: string, received: string): void {
  if (received !== expected)
    throw new AskeeError('sandbox/start', `expected "${expected}", received "${received}"`)
}
