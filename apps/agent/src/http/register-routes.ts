import { Readable } from 'node:stream'
import { type PathParams, ROUTES, type Route, type Routes } from '@askee/client'
import { AskeeError, parse } from '@askee/core'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { z } from 'zod'

const BINARY = 'application/octet-stream'
/** The default size limit of a binary request body. */
const MAX_BINARY_BYTES = 64 * 1024 * 1024

/** The handlers of a route table, under the names of their routes. */
export type RouteHandlers<Table extends Record<keyof Table, Route>> = {
  readonly [Name in keyof Table]: Handler<Table[Name]>
}

/** A response body that is too large for memory, or that is produced over time. */
export class StreamedResponse {
  readonly stream: Readable
  readonly headers: Readonly<Record<string, string | number>>

  constructor(type: string, pieces: AsyncIterable<Uint8Array | string>, length?: number) {
    this.stream = pieces instanceof Readable ? pieces : Readable.from(pieces, { objectMode: false })
    this.headers = { 'content-type': type, ...(length !== undefined && { 'content-length': length }) }
  }
}

/** A route's handler. It returns the response body, or the Fastify reply if the handler sends the response itself. */
type Handler<R extends Route> = (
  request: HandlerRequest<R>,
  reply: FastifyReply,
) => Awaitable<Output<R['response']> | StreamedResponse | FastifyReply>

/**
 * The request that a handler receives. `query` and `body` are validated lazily, so that a handler can first report an
 * unknown ID or an open audit alarm. Reading an invalid value throws AskeeError `codec/schema`.
 */
interface HandlerRequest<R extends Route> {
  readonly params: PathParams<R['path']>
  readonly headers: FastifyRequest['headers']
  readonly query: Input<NonNullable<R['query']>>
  readonly body: Input<NonNullable<R['body']>>
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal
}

type Input<Format> = Format extends z.ZodType
  ? z.output<Format>
  : (Format extends 'bytes' ? Buffer : Readable) | undefined

type Output<Format> = [NonNullable<Format>] extends [never]
  ? undefined
  : Format extends z.ZodType
    ? DeepReadonly<z.input<Format>>
    : Format extends 'bytes'
      ? Uint8Array
      : never

type DeepReadonly<T> = unknown extends T ? T : { readonly [Key in keyof T]: DeepReadonly<T[Key]> }
type Awaitable<T> = T | Promise<T>
type UntypedHandler = (request: unknown, reply: FastifyReply) => unknown

/** Serves each handler at the method and path that the route table gives for its name. */
export function registerRoutes(
  server: FastifyInstance,
  handlers: Partial<RouteHandlers<Routes>>,
  table: Readonly<Record<string, Route>> = ROUTES,
): void {
  if (!server.hasContentTypeParser(BINARY)) {
    const options = { parseAs: 'buffer', bodyLimit: MAX_BINARY_BYTES } as const
    server.addContentTypeParser(BINARY, options, (_, body, done) => done(null, body))
  }
  for (const [name, handler] of Object.entries(handlers) as [string, UntypedHandler][]) {
    const route = table[name] as Route
    if (route.body !== 'stream') {
      registerRoute(server, route, handler)
      continue
    }
    // Fastify scopes body parsers by plugin.
    server.register(async (scope) => {
      scope.removeContentTypeParser(BINARY)
      scope.addContentTypeParser(BINARY, (_, payload, done) => done(null, payload))
      registerRoute(scope, route, handler)
    })
  }
}

function registerRoute(server: FastifyInstance, route: Route, handler: UntypedHandler): void {
  server.route({
    method: route.method,
    url: route.path,
    ...(route.maxBodyBytes !== undefined && { bodyLimit: route.maxBodyBytes }),
    async handler(raw, reply) {
      const request = createHandlerRequest(route, raw, () => createDisconnectSignal(reply))
      const result = await handler(request, reply)
      if (route.response === undefined) return reply.status(204).send()
      if (result instanceof StreamedResponse) return reply.headers(result.headers).send(result.stream)
      if (!(result instanceof Uint8Array)) return result
      return reply.type(BINARY).send(Buffer.from(result.buffer, result.byteOffset, result.byteLength))
    },
  })
}

export function createHandlerRequest(
  route: Route,
  { params, headers, query, body }: Record<'params' | 'headers' | 'query' | 'body', unknown>,
  createSignal: () => AbortSignal,
): unknown {
  return {
    params,
    headers,
    get query() {
      return route.query && parse(query, route.query)
    },
    get body() {
      return parseBody(route, body)
    },
    get signal() {
      return createSignal()
    },
  }
}

function parseBody({ body: format, isBodyOptional }: Route, body: unknown): unknown {
  if (format === undefined) return undefined
  if (format === 'stream') return body instanceof Readable ? body : undefined
  if (format !== 'bytes') return parse(isBodyOptional ? (body ?? {}) : body, format)
  if (body === undefined || Buffer.isBuffer(body)) return body
  throw new AskeeError('control/bad-request', `expected ${BINARY}`)
}

function createDisconnectSignal(reply: FastifyReply): AbortSignal {
  const gone = new AbortController()
  reply.raw.once('close', () => gone.abort(new AskeeError('control/gone', 'the client went away')))
  return gone.signal
}
