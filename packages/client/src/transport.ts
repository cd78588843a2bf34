import { AskeeError, fromUtf8 } from '@askee/core'
import { problemDetailsSchema } from './api/common.ts'

export interface StreamedBody {
  /** The total size in bytes. */
  readonly length: number
  readonly pieces: AsyncIterable<Uint8Array>
}

export interface HttpCall {
  readonly method: 'GET' | 'POST'
  readonly path: string
  /** The parts from which `path` was built, for a transport that has no router. */
  readonly route?: {
    readonly path: string
    readonly params: Readonly<Record<string, string>>
    readonly query: Readonly<Record<string, string>>
  }
  readonly body?: Uint8Array | StreamedBody
  /** The body's media type. Default: application/json. */
  readonly contentType?: string
  readonly signal?: AbortSignal
}

/** A response body, which can be read only once. */
export interface ResponseBody {
  bytes(): Promise<Uint8Array>
  /** Yields the body in chunks. */
  parts(): AsyncIterable<Uint8Array>
}

/**
 * Sends one request, and resolves when the response's headers arrive.
 * @throws AskeeError `client/unreachable`, or the code of the agent's error response
 */
export type Transport = (call: HttpCall) => Promise<ResponseBody>

/** Yields the data of each server-sent event (WHATWG HTML, "Server-sent events"). */
export async function* readServerSentEvents(parts: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let pending = ''
  for await (const part of parts) {
    pending += decoder.decode(part, { stream: true })
    for (let end = pending.indexOf('\n\n'); end >= 0; end = pending.indexOf('\n\n')) {
      const data = pending
        .slice(0, end)
        .split('\n')
        .filter((line) => line.startsWith('data: '))
        .map((line) => line.slice(6))
      pending = pending.slice(end + 2)
      if (data.length > 0) yield data.join('\n')
    }
  }
}

/** Yields each complete line of text. */
export async function* decodeLines(parts: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let pending = ''
  for await (const part of parts) {
    const [first = '', ...rest] = decoder.decode(part, { stream: true }).split('\n')
    pending += first
    for (const next of rest) {
      yield pending
      pending = next
    }
  }
}

/** Converts an error response to an AskeeError. */
export function toAskeeError(body: Uint8Array, status: number): AskeeError {
  try {
    const problem = problemDetailsSchema.parse(JSON.parse(fromUtf8(body)))
    const { code, detail, reason } = problem
    return new AskeeError(code, detail, { status, ...(reason && { reason }) })
  } catch {
    return new AskeeError('client/answer', `the agent answered with status ${status}`, { status })
  }
}
