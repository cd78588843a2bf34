import { request as begin, type ClientRequest, type RequestOptions } from 'node:http'

export type { IncomingMessage } from 'node:http'

/**
 * Electron 9 stalls a connection opened between two turns of its event loop until another event arrives; delays of seven seconds were
 * measured. A `setTimeout` wakes the loop.
 */
export function request(options: RequestOptions, answer: Parameters<typeof begin>[1]): ClientRequest {
  const request = begin(options, answer)
  setTimeout(() => undefined, 0)
  return request
}
