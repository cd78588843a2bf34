import { AskeeError, errorCode, fromUtf8, utf8 } from '@askee/core'
import { assertSupportedAgent } from './agent-version.ts'
import { type CampaignOverviewView, campaignOverviewSchema } from './api/campaigns.ts'
import { paramNames, type Route } from './route.ts'
import { ROUTES, type Routes } from './routes.ts'
import type { HttpCall, StreamedBody, Transport } from './transport.ts'

type RouteMethods = { [Name in keyof Routes]: ReturnType<NonNullable<Routes[Name]['client']>> }

/** One method for each route. Methods throw AskeeError: `client/unreachable`, `client/no-answer`, `client/answer`, `client/older-agent`, or the agent's error code. */
export interface ControlClient extends RouteMethods {
  /** Like `cancelCampaign`, but returns the campaign without its outputs. */
  cancelled(id: string, reason: string): Promise<CampaignOverviewView>
}

interface RouteRequest {
  readonly params?: Readonly<Record<string, unknown>>
  readonly query?: Readonly<Record<string, unknown>>
  readonly body?: unknown
  readonly signal?: AbortSignal | undefined
}

/** Derives the client from the route table. */
export function createClient(transport: Transport): ControlClient {
  const methods = Object.entries<Route>(ROUTES).map(([name, route]) => [name, methodFor(transport, route)])
  const cancelled: Route = { ...ROUTES.cancelCampaign, response: campaignOverviewSchema }
  return {
    ...Object.fromEntries(methods),
    cancelled: (id, reason) =>
      send(transport, cancelled, { params: { id }, body: { reason, outputs: 'omitted' } }),
  } as ControlClient
}

function methodFor(transport: Transport, route: Route): unknown {
  // The route's own types check each adapter where it is defined.
  if (route.client) return route.client((request) => send(transport, route, request) as Promise<unknown>)
  const names = paramNames(route.path)
  return (...args: unknown[]) =>
    send(transport, route, {
      params: Object.fromEntries(names.map((name, i) => [name, args[i]])),
      body: args[names.length],
    })
}

/** The errors that an agent causes if it lacks a route or a field. */
const MISMATCH_CODES = new Set<unknown>(['control/not-found', 'codec/schema', 'client/answer'])

/** An outdated agent is refused only once a request fails or reads its status, so that it can still be paused and stopped. */
async function send(transport: Transport, route: Route, request: RouteRequest): Promise<unknown> {
  try {
    return await exchange(transport, route, request)
  } catch (error) {
    if (route !== ROUTES.status && MISMATCH_CODES.has(errorCode(error)))
      await exchange(transport, ROUTES.status, { signal: request.signal }).catch((refusal: unknown) => {
        if (errorCode(refusal) === 'client/older-agent') throw refusal
      })
    throw error
  }
}

async function exchange(transport: Transport, route: Route, request: RouteRequest): Promise<unknown> {
  const answer = await transport({
    method: route.method,
    ...locate(route, request),
    ...encodeBody(route, request.body),
    ...(request.signal && { signal: request.signal }),
  })
  if (typeof route.response === 'string') return answer
  const text = fromUtf8(await answer.bytes())
  if (route.response === undefined) return undefined
  const json: unknown = text === '' ? undefined : JSON.parse(text)
  if (route === ROUTES.status) assertSupportedAgent(json)
  const parsed = route.response.safeParse(json)
  if (parsed.success) return parsed.data
  const message = 'the agent speaks another version of the control API'
  throw new AskeeError('client/answer', message, {}, { cause: parsed.error })
}

function locate(route: Route, request: RouteRequest): Pick<HttpCall, 'path' | 'route'> {
  const [params, query] = [toStrings(request.params), toStrings(request.query)]
  const path = route.path.replace(/:(\w+)/g, (_, name: string) => encodeURIComponent(String(params[name])))
  const pairs = Object.entries(query).map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
  return {
    path: pairs.length === 0 ? path : `${path}?${pairs.join('&')}`,
    route: { path: route.path, params, query },
  }
}

function toStrings(values: Readonly<Record<string, unknown>> = {}): Record<string, string> {
  return Object.fromEntries(
    Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]])),
  )
}

function encodeBody(route: Route, body: unknown): Pick<HttpCall, 'body' | 'contentType'> {
  if (route.body === undefined || body === undefined) return {}
  return typeof route.body === 'string'
    ? { body: body as Uint8Array | StreamedBody, contentType: 'application/octet-stream' }
    : { body: utf8(JSON.stringify(body)) }
}
