import type { RevocationResultView } from '@askee/client'
import type { ConsentEntry, ConsentRegistry } from '@askee/consent'
import { AskeeError, type Clock, errorCode, errorText, type Startable, type Timers } from '@askee/core'
import type { Worker } from '@askee/worker'
import { toConsentView } from '../../http/views.ts'
import { ConsentDataEraser, type ConsentDataEraserComponents } from './erasure.ts'

export interface ConsentServiceComponents extends ConsentDataEraserComponents {
  readonly worker: Pick<Worker, 'status' | 'untilStopped'>
  readonly clock: Clock
  readonly timers: Timers
}

/** The interval for expiring consents and retrying failed writes. */
const SWEEP_PERIOD_MS = 1000

/** Revokes consents, stops their tasks and erases their data. */
export interface ConsentService extends Startable {
  /**
   * Revokes one consent or all consents. Resolves when their tasks are stopped and their data is erased (CON-5).
   * @param others the IDs of live consents that end with it
   * @throws AskeeError `consent/not-written` if the revocation could not be stored. The revocation takes effect anyway and is
   * stored as soon as possible. Errors of the consent registry are passed on
   */
  revoke(which: string | 'all', reason: string, others?: readonly string[]): Promise<RevocationResultView>
}

/** Once started, the service also ends expired consents, records their use, and erases data that a crash left behind. */
export function createConsentService(components: ConsentServiceComponents): ConsentService {
  const { consents, holdings, worker, clock, timers, logger } = components
  const erasure = new ConsentDataEraser(components)
  const cleanup: (() => void)[] = []
  let isErasing = false
  /** Whether data of an ended consent may still be on disk. If so, the next periodic cleanup erases it. */
  let mayHaveLeftovers = true
  const report = (error: unknown): void => {
    mayHaveLeftovers = true
    logger.error({ error: errorText(error) }, 'the data of an ended consent could not be erased')
  }
  const resume = async (): Promise<void> => {
    if (isErasing || !(mayHaveLeftovers || erasure.tokens().length > 0 || !holdings.areComplete())) return
    isErasing = true
    // Reset first, so that a failure in the meantime triggers another attempt.
    mayHaveLeftovers = false
    try {
      await erasure.resume()
    } finally {
      isErasing = false
    }
  }
  const sweep = (): void => {
    try {
      consents.sweep()
    } catch (error) {
      // An exception in a timer, such as from a full disk, would end the agent. The next sweep retries.
      logger.error({ error: errorText(error) }, 'a change to a consent could not be recorded')
    }
    void resume().catch(report)
  }
  return {
    async start() {
      if (cleanup.length > 0) return
      consents.sweep()
      // A block that cannot be erased must not stop the agent from starting, or the user could not revoke.
      await resume().catch(report)
      cleanup.push(
        timers.every(SWEEP_PERIOD_MS, sweep),
        consents.onEnded(({ tokens, code }) => {
          // `revoke` erases the data of a revoked consent itself.
          if (code !== 'consent/expired') return
          void worker
            .untilStopped(tokens)
            .then(() => erasure.erase(tokens))
            .catch(report)
        }),
      )
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      consents.sweep()
    },
    async revoke(which, reason, others = []) {
      const before = worker.status().leases
      const begun = clock.monotonic()
      const results = [which, ...others].map((id) => revokeNow(consents, id, reason))
      const ended = results.flatMap((result) => result.ended)
      const unwritten = results.find((result) => result.unwritten !== undefined)?.unwritten
      const tokens = ended.flatMap((entry) => entry.tokens)
      await worker.untilStopped(tokens)
      const killed = clock.monotonic()
      const { erased, shared } = await erasure.erase(tokens).catch((error: unknown) => {
        mayHaveLeftovers = true
        throw error
      })
      const inState = (wanted: string) =>
        before.filter(({ consent, state }) => tokens.includes(consent) && state === wanted)
      // Beside a running task, one that is being fetched only waits for its turn.
      const stopped = inState('running').length > 0 ? inState('running') : inState('fetching')
      if (unwritten !== undefined) throw notWritten(unwritten, stopped.length, erased)
      return {
        consents: ended.map(toConsentView),
        stoppedTasks: stopped.length,
        killMs: stopped.length > 0 ? roundToTenth(killed - begun) : null,
        eraseMs: roundToTenth(clock.monotonic() - begun),
        erasedBlocks: erased,
        sharedBlocks: shared,
      }
    },
  }
}

function roundToTenth(ms: number): number {
  return Math.round(ms * 10) / 10
}

/** Revokes in the registry. A write error is returned, not thrown, so that the caller still stops tasks and erases data. */
function revokeNow(
  consents: ConsentRegistry,
  which: string | 'all',
  reason: string,
): { readonly ended: readonly ConsentEntry[]; readonly unwritten?: AskeeError } {
  const live = consents.list().filter(({ phase }) => ['granted', 'renewed', 'suspended'].includes(phase))
  try {
    return { ended: which === 'all' ? consents.revokeAll(reason) : [consents.revoke(which, reason)] }
  } catch (error) {
    if (!(error instanceof AskeeError) || errorCode(error) !== 'consent/not-written') throw error
    const ended = which === 'all' ? live.map(({ id }) => consents.show(id)) : [consents.show(which)]
    return { ended, unwritten: error }
  }
}

function notWritten(error: AskeeError, stoppedTasks: number, erasedBlocks: number): AskeeError {
  const text = `${error.message}. ${stoppedTasks} tasks were stopped and ${erasedBlocks} blocks of data erased; this will be recorded with the revocation`
  return new AskeeError(error.code, text, { ...error.details, stoppedTasks, erasedBlocks }, { cause: error })
}
