import { AskeeError, errorText, type Milliseconds, systemTimers, type Timers } from '@askee/core'
import { joinParts } from '../binary/chunked-writer.ts'
import { LARGE_MODULE_BYTES } from '../constants.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { type InstrumentationOptions, type InstrumentationResult, instrument } from '../pass.ts'
import { startProcess } from './start-process.ts'
import { type InstrumentationReply, type RunningPass, startThread } from './start-thread.ts'

/** Modules up to this size are instrumented on the calling thread, which is about as fast as starting a worker. */
const IN_PLACE_BYTES = 256 * 1024
/** Default timeout per MiB of module. An idle CPU needs under a second; the rest is margin for slow or busy machines. */
const TIME_PER_MIB: Milliseconds = 15_000
const MIN_TIME: Milliseconds = 120_000

export interface InstrumentationThreadOptions extends InstrumentationOptions {
  /** Default: the system's timers. */
  readonly timers?: Timers
  /** Timeout for the worker thread. Default 15 s for each MiB, and at least two minutes. */
  readonly timeLimit?: Milliseconds
}

/**
 * Like {@link instrument}, without blocking the event loop: modules above 256 KiB are instrumented in a worker thread with
 * memory and time limits, and large modules in a process. `bytes` is copied, not transferred. Each call starts one thread or
 * process, so the caller must limit concurrency.
 *
 * @param signal aborting it terminates the thread and rejects the promise with the abort reason
 * @throws AskeeError `wasm/*` as {@link instrument} does. `fault/pass-time` and `fault/pass-thread` mean that this machine
 * failed, not that the module is invalid.
 */
export async function instrumentInThread(
  bytes: Uint8Array,
  options: InstrumentationThreadOptions = {},
  signal?: AbortSignal,
): Promise<InstrumentationResult> {
  signal?.throwIfAborted()
  const defaultLimit = Math.max(MIN_TIME, Math.ceil(bytes.byteLength / 2 ** 20) * TIME_PER_MIB)
  const { timers = systemTimers, timeLimit = defaultLimit, ...pass } = options
  // An oversized module is rejected by its length, before it is copied.
  if (bytes.byteLength <= IN_PLACE_BYTES || bytes.byteLength > ADMISSION_LIMITS.moduleBytes)
    return instrument(bytes, pass)
  const running =
    bytes.byteLength < LARGE_MODULE_BYTES
      ? startThread(new Uint8Array(bytes), pass)
      : startProcess(bytes, pass)
  // Not awaited, because a suspended function would keep `bytes` in memory.
  return supervisePass(running, timers, timeLimit, signal)
}

async function supervisePass(
  running: RunningPass,
  timers: Timers,
  timeLimit: Milliseconds,
  signal: AbortSignal | undefined,
): Promise<InstrumentationResult> {
  const { promise, resolve, reject } = Promise.withResolvers<InstrumentationReply>()
  const abort = (): void => reject(signal?.reason)
  const cancelTimer = timers.after(timeLimit, () => {
    reject(new AskeeError('fault/pass-time', `instrumenting a module took longer than ${timeLimit} ms`))
  })
  signal?.addEventListener('abort', abort, { once: true })
  running.reply.then(resolve, (error: unknown) => reject(threadFault(errorText(error), error)))
  try {
    const reply = await promise
    if ('code' in reply) throw new AskeeError(reply.code, reply.message, reply.details)
    const { parts, record, ...result } = reply
    return { bytes: joinParts(parts), ...result, ...(record && { record: joinParts(record) }) }
  } finally {
    cancelTimer()
    signal?.removeEventListener('abort', abort)
    await running.stop()
  }
}

function threadFault(text: string, cause?: unknown): AskeeError {
  const message = `the thread that instruments a module failed: ${text}`
  return new AskeeError('fault/pass-thread', message, {}, { cause })
}
