import { Worker } from 'node:worker_threads'
import { AskeeError, errorText } from '@askee/core'
import type { Identity } from '@askee/keys'

/** The input of the drill's worker thread. */
export interface RestoreDrillInput {
  readonly seed: Uint8Array
  readonly place: string
  /** A temporary data directory, which the thread creates and removes. */
  readonly directory: string
}

export interface RestoreDrillReport {
  /** The time of the tested backup, or null if none was found. */
  readonly backup: number | null
  /** Why the restore failed, or null if it succeeded. */
  readonly problem: string | null
  /** Names of missing or damaged pieces. */
  readonly damaged: readonly string[]
}

/**
 * Tests a backup target by restoring the node into a temporary folder, which is then deleted. The restore runs in a worker
 * thread, because verifying whole databases would block the event loop.
 * @param signal aborts the drill
 */
export async function runRestoreDrill(
  { key, ...task }: Omit<RestoreDrillInput, 'seed'> & { readonly key: Identity },
  signal: AbortSignal,
): Promise<RestoreDrillReport> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<RestoreDrillReport>()
  const thread = new Worker(new URL('./drill-thread.ts', import.meta.url), {
    workerData: { ...task, seed: key.exportSeed() } satisfies RestoreDrillInput,
    execArgv: [],
  })
  const abort = (): void => reject(signal.reason)
  const fail = (why: string, cause?: unknown): void =>
    reject(new AskeeError('recovery/drill', `the drill ended without a report: ${why}`, {}, { cause }))
  signal.addEventListener('abort', abort, { once: true })
  thread.once('message', resolve)
  thread.once('error', (error) => fail(errorText(error), error))
  thread.once('exit', (code) => fail(`code ${code}`))
  try {
    return await promise
  } finally {
    signal.removeEventListener('abort', abort)
    await thread.terminate()
  }
}
