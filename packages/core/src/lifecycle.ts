/** A component with a life cycle: created by a factory, started once and stopped once. */
export interface Startable {
  /** Resolves when the component is ready. Aborting `signal` cancels the start and releases all resources. */
  start(signal?: AbortSignal): Promise<void>
  /** Releases everything; safe to call when not started and more than once. */
  stop(): Promise<void>
}

/**
 * Starts components in order. If one fails, those already started are stopped in reverse order and the error is
 * rethrown.
 * @returns a function that stops all components in reverse order, continuing past errors and then throwing the first
 */
export async function startAll(
  parts: readonly Startable[],
  signal?: AbortSignal,
): Promise<() => Promise<void>> {
  const started: Startable[] = []
  const stopAll = async (): Promise<void> => {
    const errors: unknown[] = []
    for (const part of started.splice(0).reverse()) {
      try {
        await part.stop()
      } catch (error) {
        errors.push(error)
      }
    }
    if (errors.length > 0) throw errors[0]
  }
  for (const part of parts) {
    try {
      signal?.throwIfAborted()
      await part.start(signal)
      started.push(part)
    } catch (error) {
      await part.stop().catch(() => undefined)
      await stopAll().catch(() => undefined)
      throw error
    }
  }
  return stopAll
}
