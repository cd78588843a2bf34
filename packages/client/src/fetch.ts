import { AskeeError } from '@askee/core'
import { type ControlClient, createClient } from './client.ts'
import { type HttpCall, toAskeeError } from './transport.ts'

/**
 * Creates the control API client that the dashboard uses in a browser.
 * @param token the token that the agent returned in exchange for a login code
 */
export function createBrowserClient(token: string): ControlClient {
  return createClient(async ({ method, path, body, contentType = 'application/json', signal }) => {
    const response = await fetch(path, {
      method,
      headers: { authorization: `Bearer ${token}`, ...(body && { 'content-type': contentType }) },
      ...(body && { body: await bodyOf(body) }),
      ...(signal && { signal }),
      cache: 'no-store',
      redirect: 'error',
    }).catch((cause: unknown) => {
      if (signal?.aborted === true) throw signal.reason
      throw new AskeeError('client/unreachable', 'the agent does not answer', {}, { cause })
    })
    const bytes = async (): Promise<Uint8Array> => new Uint8Array(await response.arrayBuffer())
    if (!response.ok) throw toAskeeError(await bytes(), response.status)
    return { bytes, parts: () => partsOf(response) }
  })
}

/** Buffers a streamed body, because not every browser can send a stream. A `blob` is sent without buffering. */
async function bodyOf(body: NonNullable<HttpCall['body']>): Promise<Uint8Array<ArrayBuffer> | Blob> {
  if (body instanceof Uint8Array) return new Uint8Array(body)
  if ('blob' in body && body.blob instanceof Blob) return body.blob
  const parts: Uint8Array<ArrayBuffer>[] = []
  for await (const piece of body.pieces) parts.push(new Uint8Array(piece))
  return new Blob(parts)
}

/** Reads a response in chunks. Not every browser can iterate over a stream directly. */
async function* partsOf(response: Response): AsyncGenerator<Uint8Array> {
  const reader = response.body?.getReader()
  if (reader === undefined) return
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value
  } finally {
    await reader.cancel().catch(() => undefined)
  }
}
