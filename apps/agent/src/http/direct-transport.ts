import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { HttpCall, ResponseBody, Route, Transport } from '@askee/client'
import { fromUtf8, utf8 } from '@askee/core'
import { createHandlerRequest, StreamedResponse } from './register-routes.ts'

type Handler = (request: unknown) => unknown

/** The handlers of all features, for the agent's own jobs. They cannot call a handler that takes Fastify's reply. */
export class DirectRoutes {
  readonly #handlers = new Map<string, { readonly route: Route; readonly handler: Handler }>()

  add(handlers: object, table: Readonly<Record<string, Route>> = {}): void {
    for (const [name, handler] of Object.entries(handlers) as [string, Handler][]) {
      const route = table[name] as Route
      this.#handlers.set(`${route.method} ${route.path}`, { route, handler })
    }
  }

  /** Calls a route's handler. Bodies are encoded and validated as over HTTP, so that both ways give the same answers. */
  readonly transport: Transport = async (call) => {
    const { path, params, query } = call.route ?? { path: call.path }
    const found = this.#handlers.get(`${call.method} ${path}`)
    if (found === undefined) throw new Error(`no feature handles ${path}`)
    const headers = { 'content-length': call.body && String(call.body.length) }
    const request = { params, query, headers, body: decodeBody(call) }
    const signal = (): AbortSignal => call.signal ?? new AbortController().signal
    return toResponseBody(await found.handler(createHandlerRequest(found.route, request, signal)))
  }
}

function decodeBody({ body, contentType }: HttpCall): unknown {
  if (body === undefined) return undefined
  if ('pieces' in body) return Readable.from(body.pieces, { objectMode: false })
  return contentType === undefined ? JSON.parse(fromUtf8(body)) : Buffer.from(body)
}

function toResponseBody(result: unknown): ResponseBody {
  const stream =
    result instanceof StreamedResponse
      ? result.stream
      : Readable.from([result instanceof Uint8Array ? result : utf8(JSON.stringify(result) ?? '')])
  return { bytes: () => buffer(stream), parts: () => stream }
}
