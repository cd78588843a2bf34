/**
 * The route table of the agent's control API, and the typed client derived from it. Bundlers for a browser resolve
 * this package to `browser.ts` instead.
 */

import { dirname } from 'node:path'
import type { Duplex } from 'node:stream'
import { type ControlClient, createClient } from './client.ts'
import { controlAddress } from './control-address.ts'
import { createRemoteTransport, createSocketTransport } from './http.ts'
import type { NoticeListener } from './watchdog.ts'

export { AGENT_LOG_FILE, openAgentLog, rotateAgentLog } from './agent-log.ts'
export {
  AGENT_PROCESS_FILE,
  type AgentProcess,
  type AgentProcessRecord,
  explainAbsence,
  explainDeath,
  explainMove,
  explainSilence,
  findAgentProcess,
  formatKillCommand,
  isMissing,
} from './agent-process.ts'
export * from './browser.ts'
export { createClient } from './client.ts'
export { controlAddress } from './control-address.ts'
export { createSocketTransport } from './http.ts'
export { readOwnedFile } from './owned-file.ts'
export { inspectProcess } from './process-info.ts'
export * from './repair-markers.ts'
export { listenForStopSignal, sendStopSignal } from './stop-signal.ts'

/**
 * Creates a client for the agent's control socket at this path. On Windows it uses the corresponding named pipe.
 * @param signal ends all of the client's requests, and refuses later ones
 * @param onNotice receives a message if the agent was moved, or while requests wait for one that does not answer
 */
export function createControlClient(
  socket: string,
  signal?: AbortSignal,
  onNotice?: NoticeListener,
): ControlClient {
  const transport = createSocketTransport(controlAddress(socket), dirname(socket), onNotice)
  if (signal === undefined) return createClient(transport)
  return createClient(async (call) => {
    signal.throwIfAborted()
    return transport({ ...call, signal: call.signal ? AbortSignal.any([call.signal, signal]) : signal })
  })
}

/** Creates a client for the agent on `host`. `connect` opens a connection to that agent's control socket. */
export function createRemoteClient(
  host: string,
  connect: () => Promise<Duplex>,
  onNotice?: NoticeListener,
): ControlClient {
  return createClient(createRemoteTransport(host, connect, onNotice))
}
export { estimateTransferTime } from './transfer-time.ts'
export type { HttpCall, ResponseBody, Transport } from './transport.ts'
