import { errorText, type Logger } from '@askee/core'

/** The subscriptions and running tasks of a service, which end together when it stops. */
export function createBackgroundTasks(logger: Logger, failureMessage: string) {
  const cleanup: (() => void)[] = []
  const stopping = new AbortController()
  const running = new Set<Promise<unknown>>()
  return {
    cleanup,
    signal: stopping.signal,
    /** Logs `failureMessage` if the work fails, and makes `stop` wait for it. */
    track(work: Promise<unknown>): void {
      const done = work
        .catch((error: unknown) => logger.error({ error: errorText(error) }, failureMessage))
        .finally(() => running.delete(done))
      running.add(done)
    },
    async stop(): Promise<void> {
      for (const clean of cleanup.splice(0)) clean()
      stopping.abort()
      await Promise.all(running)
    },
  }
}
