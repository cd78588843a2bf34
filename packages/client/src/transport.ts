import { AskeeError, fromUtf8 } from '@askee/core'
import { problemSchema } from './api/common.ts'

/** A body that comes in pieces. */
export interface Stream {
  /** Of all pieces together. Bytes. */
  readonly length: number
  readonly pieces: AsyncIterable<Uint8Array>
}

export interface HttpCall {
  readonly method: 'GET' | 'POST'
  readonly path: string
  readonly body?: Uint8Array | Stream
  /** Default: application/json. */
  readonly contentType?: string
  readonly signal?: AbortSignal
}

/** The agent's answer, to be read once. */
export interface Answer {
  /** All of it. */
  bytes(): Promise<Uint8Array>
  /** As it arrives. */
  parts(): AsyncIterable<Uint8Array>
}

/**
 * One exchange with the agent; resolves when the answer begins.
 * @throws AskeeError `client/unreachable`, or the agent's own code when it answers with a problem
 */
export type Transport = (call: HttpCall) => Promise<Answer>

/** Data fields of a server-sent event stream (WHATWG HTML, "Server-sent events"), one by one. */
export async function* eventData(parts: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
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

/** Lines of text, one by one. */
export async function* lines(parts: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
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

/** The error that an answer with `status` stands for. */
export function problemOf(body: Uint8Array, status: number): AskeeError {
  try {
    const problem = problemSchema.parse(JSON.parse(fromUtf8(body)))
    return new AskeeError(problem.code, problem.detail, { status })
  } catch {
    return new AskeeError('client/answer', `the agent answered with status ${status}`, { status })
  }
}
