import type { z } from 'zod'

/** One route of the control API, as its description shows it. */
export interface Operation {
  readonly method: 'get' | 'post'
  /** As the router has it: `/v1/consents/:id`. */
  readonly path: string
  readonly summary: string
  /** The JSON body, by the schema that the route parses it with; `bytes` is any content. */
  readonly request?: z.ZodType | 'bytes'
  readonly query?: z.ZodObject
  /** What answers; missing where nothing does. `bytes`, `text` and `events` are no JSON, `lines` are many. */
  readonly response?: z.ZodType | 'bytes' | 'text' | 'events' | 'lines'
}

export function get(
  path: string,
  summary: string,
  response: Operation['response'],
  query?: z.ZodObject,
): Operation {
  return { method: 'get', path, summary, ...(response && { response }), ...(query && { query }) }
}

export function post(
  path: string,
  summary: string,
  request: Operation['request'],
  response: Operation['response'],
): Operation {
  return { method: 'post', path, summary, ...(request && { request }), ...(response && { response }) }
}
