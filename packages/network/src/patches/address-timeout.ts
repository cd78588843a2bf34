import { systemClock, systemTimers } from '@askee/core'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { ADDRESS_TIMEOUT_MS } from '../defaults.ts'
import { type DialProgressOptions, withDialDeadline } from '../dial-deadline.ts'

interface Internals {
  readonly transportManager: {
    dial(address: Multiaddr, options?: Partial<DialProgressOptions>): Promise<Connection>
  }
}

/** A libp2p service that abandons an address when it stops responding. libp2p's own timeout covers the whole handshake. */
export function abandonSilentAddresses(components: object): object {
  const { transportManager } = components as Internals
  const dial = transportManager.dial.bind(transportManager)
  transportManager.dial = (address, options) => {
    // DNS, TCP, TLS and the HTTP upgrade take four round trips, and report no progress.
    const steps = /\/(tls|wss)(\/|$)/.test(`${address}`) ? 2 : 1
    return withDialDeadline(
      { clock: systemClock, timers: systemTimers },
      (progress) => dial(address, { ...options, ...progress }),
      options,
      steps * ADDRESS_TIMEOUT_MS,
    )
  }
  return {}
}
