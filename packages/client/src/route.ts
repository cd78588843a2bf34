/** Types and builders for defining control API routes. The routes themselves are in `api/`. */
import type { z } from 'zod'
import type { ResponseBody, StreamedBody } from './transport.ts'

/** A request body's format: a JSON schema, or binary data that the agent reads whole (`bytes`) or as a `stream`. */
export type BodyFormat = z.ZodType | 'bytes' | 'stream'

/** The format of a response: a schema for JSON, binary data, plain text, server-sent `events`, or JSON `lines`. */
export type ResponseFormat = z.ZodType | 'bytes' | 'text' | 'events' | 'lines'

/** One route of the control API. The agent's validation, the OpenAPI document and the client are derived from it. */
export interface Route<
  Path extends string = string,
  Query extends z.ZodObject | undefined = z.ZodObject | undefined,
  Body extends BodyFormat | undefined = BodyFormat | undefined,
  Response extends ResponseFormat | undefined = ResponseFormat | undefined,
  Method = unknown,
> {
  readonly method: 'GET' | 'POST'
  /** The URL path, in which `:name` marks a parameter. */
  readonly path: Path
  /** One line for the OpenAPI document and the API reference. */
  readonly summary: string
  readonly query?: Query
  readonly body?: Body
  /** Whether a missing body counts as `{}`. */
  readonly isBodyOptional?: boolean
  /** Maximum size of the request body. Default: the server's limit for JSON bodies. */
  readonly maxBodyBytes?: number
  /** The response format. Omitted for a route that responds with 204. */
  readonly response?: Response
  /** Builds the client's method. By default the method takes the path parameters in order, then the body. */
  client?(send: Send<Path, Query, Body, Response>): Method
}

type ParamNames<Path> = Path extends `${string}:${infer Name}/${infer Rest}`
  ? [Name, ...ParamNames<Rest>]
  : Path extends `${string}:${infer Name}`
    ? [Name]
    : []

/** The values of a path's parameters, by name. */
export type PathParams<Path> = Readonly<Record<ParamNames<Path>[number], string>>

type BodyInput<Body> = Body extends z.ZodType
  ? z.input<Body>
  : Body extends 'bytes'
    ? Uint8Array
    : StreamedBody

type Result<Response> = Response extends z.ZodType
  ? Promise<z.output<Response>>
  : Response extends undefined
    ? Promise<void>
    : Promise<ResponseBody>

/** Sends one request to a route. A JSON response is parsed; any other is returned unread. */
type Send<Path, Query, Body, Response> = (
  request: { readonly signal?: AbortSignal | undefined } & (ParamNames<Path> extends []
    ? unknown
    : { readonly params: PathParams<Path> }) &
    (Query extends z.ZodObject ? { readonly query: QueryInput<keyof Query['shape']> } : unknown) &
    (Body extends undefined ? unknown : { readonly body: BodyInput<Body> }),
) => Result<Response>

type QueryInput<Name extends PropertyKey> = { readonly [_ in Name]?: string | number | undefined }

type Strings<Names> = { [_ in keyof Names]: string }

type DefaultMethod<Path, Body, Response> = (
  ...args: [...Strings<ParamNames<Path>>, ...(Body extends undefined ? [] : [request: BodyInput<Body>])]
) => Result<Response>

function routeBuilder(method: Route['method']) {
  return <
    Path extends string,
    Query extends z.ZodObject | undefined = undefined,
    Body extends BodyFormat | undefined = undefined,
    Response extends ResponseFormat | undefined = undefined,
    Method = DefaultMethod<Path, Body, Response>,
  >(
    path: Path,
    definition: Omit<Route<Path, Query, Body, Response, Method>, 'method' | 'path'>,
  ): Route<Path, Query, Body, Response, Method> => ({ method, path, ...definition })
}

export const get = routeBuilder('GET')
export const post = routeBuilder('POST')

/** The names of a path's parameters, in order. */
export function paramNames(path: string): string[] {
  return path.split('/').flatMap((segment) => (segment.startsWith(':') ? [segment.slice(1)] : []))
}
