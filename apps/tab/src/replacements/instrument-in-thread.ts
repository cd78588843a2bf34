/** Replaces `instrument-in-thread.ts` of @askee/wasm. */
import { AskeeError } from '@askee/core'
import type { InstrumentationOptions, InstrumentationResult, WasmError } from '@askee/wasm'
import { startWorker } from '../assets.ts'

export async function instrumentInThread(
  bytes: Uint8Array,
  options: InstrumentationOptions,
  signal?: AbortSignal,
): Promise<InstrumentationResult> {
  signal?.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<InstrumentationResult | WasmError>()
  const abort = (): void => reject(signal?.reason)
  signal?.addEventListener('abort', abort, { once: true })
  const thread = startWorker('tab-pass.js', resolve, (text) =>
    reject(new AskeeError('fault/pass-thread', `the thread that instruments a module failed: ${text}`)),
  )
  try {
    thread.postMessage({ bytes, options })
    const reply = await promise
    if ('bytes' in reply) return reply
    throw new AskeeError(reply.code, reply.message, reply.details)
  } finally {
    signal?.removeEventListener('abort', abort)
    thread.terminate()
  }
}
