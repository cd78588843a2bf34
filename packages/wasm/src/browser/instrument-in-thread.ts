/** The variant of `../thread/instrument-in-thread.ts` for browsers. */
import { AskeeError } from '@askee/core'
import type { InstrumentationResult } from '../pass.ts'
import type { InstrumentationThreadOptions } from '../thread/instrument-in-thread.ts'
import type { InstrumentationReply } from '../thread/start-thread.ts'

type StartWorker = (
  onMessage: (reply: InstrumentationReply<InstrumentationResult>) => void,
  onError: (text: string) => void,
) => Pick<Worker, 'postMessage' | 'terminate'>

let startWorker: StartWorker

/** Sets how a Web Worker that calls `instrument` is started. Call it before `instrumentInThread`. */
export function useInstrumentationWorker(start: StartWorker): void {
  startWorker = start
}

export async function instrumentInThread(
  bytes: Uint8Array,
  options: InstrumentationThreadOptions = {},
  signal?: AbortSignal,
): Promise<InstrumentationResult> {
  signal?.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<InstrumentationReply<InstrumentationResult>>()
  const abort = (): void => reject(signal?.reason)
  signal?.addEventListener('abort', abort, { once: true })
  const thread = startWorker(resolve, (text) =>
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
