import { errorCode, errorText } from '@askee/core'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import type { Connection } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { withDeadline } from '../deadline.ts'
import { REQUEST_TIMEOUT_MS } from '../defaults.ts'
import { withDialDeadline } from '../dial-deadline.ts'
import { explainDialFailure } from '../dial-failures.ts'
import type { RelayTest, RelayTestOptions } from '../init.ts'
import type { MeshParts } from '../parts.ts'
import { mayBePrivate } from '../special-addresses.ts'
import { ConnectError } from '../transports/connect-error.ts'
import { getStunServers } from './addresses.ts'
import type { NamedRelays } from './named-relays.ts'
import { parseRelayAddress } from './relay-address.ts'
import { type Reservation, requestReservation } from './reservation-request.ts'
import { createStunSelector } from './stun.ts'

interface Components extends MeshParts<'libp2p' | 'clock' | 'timers' | 'random'> {
  readonly relays: NamedRelays
}

/** Asks a relay for a reservation, and probes the STUN servers that would be used with it. */
export async function testRelay(
  components: Components,
  text: string,
  { stun = [], signal }: RelayTestOptions = {},
): Promise<RelayTest> {
  try {
    const address = parseRelayAddress(text)
    const reservation = await components.relays.withTrial(address, () => reserve(components, address, signal))
    if (reservation === undefined) return { state: 'refused' }
    const addresses = [address, ...reservation.addresses]
    const own = getStunServers(addresses.map((one) => one.encapsulate('/p2p-circuit')))
    const answer = await createStunSelector(components, () => [...stun, ...own]).check()
    return {
      state: 'ok',
      limited: reservation.isLimited,
      public: !addresses.every(mayBePrivate),
      stun: answer === 'answers',
    }
  } catch (error) {
    signal?.throwIfAborted()
    if ((error as Error).name === 'UnsupportedProtocolError') return { state: 'not-a-relay' }
    const isMalformed = errorCode(error) === 'mesh/invalid-address'
    const cause = isMalformed ? new ConnectError('unsupported-address', errorText(error)) : error
    return { state: 'unreachable', ...explainDialFailure(cause) }
  }
}

async function reserve(
  components: Components,
  address: Multiaddr,
  signal: AbortSignal | undefined,
): Promise<Reservation | undefined> {
  const { libp2p, timers } = components
  const dial = (force: boolean): Promise<Connection> =>
    withDialDeadline(components, (options) => libp2p.dial(address, { ...options, force }), { signal })
  const connection = await dial(false)
  // libp2p returns any connection to the relay, which proves nothing about this address.
  if (!connection.remoteAddr.equals(address)) await (await dial(true)).close()
  return withDeadline(timers, REQUEST_TIMEOUT_MS, signal, async (deadline) => {
    const stream = await connection.newStream(RELAY_V2_HOP_CODEC, { signal: deadline })
    deadline.addEventListener('abort', () => stream.abort(deadline.reason))
    return requestReservation(stream).finally(() => stream.abort(new Error('the test has ended')))
  })
}
