import { AskeeError, type Clock, CooperativeYield, type Timers } from '@askee/core'

/**
 * Runs a long journal operation step by step, yielding to the event loop in between.
 * @param isOpen whether the journal is still open
 * @throws AskeeError `compute/stopped` if the journal was closed, or the error of a step
 */
export async function runCooperatively<T>(
  components: { readonly clock: Clock; readonly timers: Timers },
  steps: Generator<void, T>,
  isOpen: () => boolean,
): Promise<T> {
  const turn = new CooperativeYield(components)
  for (;;) {
    const { done, value } = steps.next()
    if (done) return value
    await turn.pause()
    if (!isOpen()) throw new AskeeError('compute/stopped', 'the requester has stopped')
  }
}

/** Runs a generator to completion synchronously and returns its result. For short operations. */
export function runGeneratorToEnd<T>(steps: Generator<void, T>): T {
  for (;;) {
    const { done, value } = steps.next()
    if (done) return value
  }
}
