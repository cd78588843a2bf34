/**
 * Floor 8: the typed client of the agent's control API, for the command line and every other shell. The schemas are the
 * API's only description; the agent validates with the same ones. Bundlers for a browser get `browser.ts` under the same name.
 */
import { type ControlClient, createClient } from './client.ts'
import { controlAddress } from './control-address.ts'
import { socketTransport } from './http.ts'

export * from './browser.ts'
export { controlAddress } from './control-address.ts'

/** @param socket path of the agent's control socket; on Windows the pipe that stands for it is taken */
export function createControlClient(socket: string): ControlClient {
  return createClient(socketTransport(controlAddress(socket)))
}
