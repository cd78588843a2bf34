/**
 * The route table of the agent's control API, and the typed client derived from it. Bundlers for a browser resolve
 * this package to `browser.ts` instead.
 */

import { dirname } from 'node:path'
import type { Duplex } from 'node:stream'
import { type ControlClient, createClient } from './client.ts'
import { controlAddress } from './control-address.ts'
import { createRemoteTransport, createSocketTransport } from './http.ts'

export * from './browser.ts'
export { controlAddress } from './control-address.ts'
export { createSocketTransport } from './http.ts'
export * from './repair-markers.ts'

/**
 * Creates a client for the agent's control socket at this path. On Windows it uses the corresponding named pipe.
 * @param signal ends all of the client's requests, and refuses later ones
 */
export function createControlClient(socket: string, signal?: AbortSignal): ControlClient {
  const transport = createSocketTransport(controlAddress(socket), dirname(socket))
  if (signal === undefined) return createClient(transport)
  return createClient(async (call) => {
    signal.throwIfAborted()
    return transport({ ...call, signal: call.signal ? AbortSignal.any([call.signal, signal]) : signal })
  })
}

/** Creates a client for the agent on `host`. `connect` opens a connection to that agent's control socket. */
export function createRemoteClient(host: string, connect: () => Promise<Duplex>): ControlClient {
  return createClient(createRemoteTransport(host, connect))
}
