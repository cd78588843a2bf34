import { type Identify, type IdentifyPushComponents, identify } from '@libp2p/identify'
import type { Connection } from '@libp2p/interface'
import { IDENTIFY_ATTEMPTS, IDENTIFY_TIMEOUT_MS } from './defaults.ts'
import { type AddressFilter, splitByAudience } from './patches/private-addresses.ts'

/** libp2p's identify service with retries. Without its result, a connection gets no gossip, reservation or direct upgrade. */
export function identifyWithRetries(components: IdentifyPushComponents, isShared: AddressFilter): Identify {
  const init = { runOnLimitedConnection: true, runOnConnectionOpen: false, timeout: IDENTIFY_TIMEOUT_MS }
  const service = splitByAudience(identify(init), isShared)(components)
  const attempt = (connection: Connection, left: number): void => {
    if (left > 0 && connection.status === 'open')
      service.identify(connection).catch(() => attempt(connection, left - 1))
  }
  components.events.addEventListener('connection:open', ({ detail }) => attempt(detail, IDENTIFY_ATTEMPTS))
  return service
}
