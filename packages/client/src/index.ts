/**
 * The route table of the agent's control API, and the typed client derived from it. Bundlers for a browser resolve
 * this package to `browser.ts` instead.
 */
import { type ControlClient, createClient } from './client.ts'
import { controlAddress } from './control-address.ts'
import { createSocketTransport } from './http.ts'

export * from './browser.ts'
export { controlAddress } from './control-address.ts'

/** Creates a client for the agent's control socket at this path. On Windows it uses the corresponding named pipe. */
export function createControlClient(socket: string): ControlClient {
  return createClient(createSocketTransport(controlAddress(socket)))
}
