/** Limits and timeouts of relays, each with its reason. */
import { HOUR, MIB, SECOND } from '@askee/core/units'

/** Number of relays on which a node behind NAT holds a reservation, so that it stays reachable while one restarts. */
export const RELAY_RESERVATION_COUNT = 2
/** If a relayed request has no response after this time, the peer is pinged. Most peers respond sooner. */
export const RELAY_PROBE_DELAY_MS = SECOND
/** If a pinged peer sends nothing over its relay for this long, another relay is tried. Pending requests keep waiting. */
export const RELAY_PROBE_TIMEOUT_MS = 2 * SECOND
/** Maximum reservations on a relay. Each costs about 0.2 MB. */
export const MAX_RELAY_RESERVATIONS = 64
/** Data limit of a relayed connection, in both directions together. The peers reconnect when it is reached. */
export const RELAY_DATA_LIMIT_BYTES = 1024 * MIB
/** Duration limit of a relayed connection. One must be set, or libp2p would treat the connection as a direct one. */
export const RELAY_DURATION_LIMIT_MS = 12 * HOUR
