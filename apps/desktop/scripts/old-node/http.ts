import { request as begin, type ClientRequest, type RequestOptions } from 'node:http'

export type { IncomingMessage } from 'node:http'

/**
 * Like `http.request`, but also wakes the event loop with a timer. In Electron 9, a connection that is opened while the
 * loop is idle stalls until the next event. Delays of seven seconds were measured.
 */
export function request(options: RequestOptions, answer: Parameters<typeof begin>[2]): ClientRequest {
  const request = begin(options, answer)
  setTimeout(() => undefined, 0)
  return request
}
