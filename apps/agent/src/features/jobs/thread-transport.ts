/** Carries the requests of a job's thread to the agent's main thread. Bodies travel as streams. */
import { buffer } from 'node:stream/consumers'
import { MessageChannel, type MessagePort } from 'node:worker_threads'
import type { HttpCall, Transport } from '@askee/client'
import { AskeeError, errorCode, errorText, toFileError } from '@askee/core'

type Pieces = ReadableStream<Uint8Array>
/** A request has a port of its own for the answer. Closing that port aborts the request. */
type Request = Omit<HttpCall, 'signal'> & { readonly port: MessagePort }
type Answer = { readonly pieces: Pieces } | { readonly code: string; readonly message: string }

/** The side of the job's thread. */
export function createThreadTransport(agent: MessagePort): Transport {
  return async ({ signal, body, ...call }) => {
    signal?.throwIfAborted()
    const { port1: own, port2: port } = new MessageChannel()
    const { promise, resolve, reject } = Promise.withResolvers<Answer>()
    signal?.addEventListener('abort', () => {
      reject(signal.reason)
      own.close()
    })
    own.on('message', resolve)
    if (body !== undefined && 'pieces' in body) {
      // The source's own error, such as an unreadable file, would lose its code on the way.
      const pieces = toStream(body.pieces, reject)
      agent.postMessage({ ...call, port, body: { length: body.length, pieces } }, [port, pieces])
    } else agent.postMessage({ ...call, port, body }, [port])
    const answer = await promise.catch((error: unknown) => {
      own.close()
      throw error
    })
    if ('code' in answer) {
      own.close()
      throw new AskeeError(answer.code, answer.message)
    }
    async function* parts(pieces: Pieces): AsyncGenerator<Uint8Array> {
      try {
        yield* pieces
      } finally {
        own.close()
      }
    }
    return { bytes: () => buffer(parts(answer.pieces)), parts: () => parts(answer.pieces) }
  }
}

/** The side of the main thread. A request's streams end with the job's thread. */
export function serveThread(thread: MessagePort, transport: Transport): void {
  thread.on('message', async ({ port, ...call }: Request) => {
    const closed = new AbortController()
    const { signal } = closed
    port.on('message', () => {}).once('close', () => closed.abort())
    const { body } = call
    const upload = body !== undefined && 'pieces' in body && (body.pieces as Pieces)
    try {
      const abortable = upload && {
        body: { ...body, pieces: upload.pipeThrough(new TransformStream(), { signal }) },
      }
      const response = await transport({ ...call, ...abortable, signal })
      const pieces = toStream(response.parts()).pipeThrough(new TransformStream(), { signal })
      port.postMessage({ pieces }, [pieces])
    } catch (thrown) {
      const error = toFileError(thrown) ?? thrown
      port.postMessage({ code: errorCode(error) ?? 'control/internal', message: errorText(error) })
    }
  })
}

/** Copies each piece, because its source may reuse the memory, and because posting a view sends the whole of its buffer. */
function toStream(pieces: AsyncIterable<Uint8Array>, onError?: (error: unknown) => void): Pieces {
  async function* copies(): AsyncGenerator<Uint8Array> {
    try {
      for await (const piece of pieces) yield new Uint8Array(piece)
    } catch (error) {
      onError?.(error)
      throw error
    }
  }
  return ReadableStream.from(copies())
}
