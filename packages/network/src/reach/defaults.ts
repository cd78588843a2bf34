/** Limits and timeouts of relays, each with its reason. */
import { HOUR, KIB, MIB, SECOND } from '@askee/core/units'

/** Number of relays on which a node behind NAT holds a reservation, so that it stays reachable while one restarts. */
export const RELAY_RESERVATION_COUNT = 2
/** If a relayed request has no response after this time, the peer is pinged. Most peers respond sooner. */
export const RELAY_PROBE_DELAY_MS = SECOND
/** If a pinged peer sends nothing over its relay for this long plus a round trip, another relay is tried. */
export const RELAY_PROBE_TIMEOUT_MS = 2 * SECOND
/** Maximum number of relays on which a node holds a reservation if it was started with more than two. A link has four addresses. */
export const MAX_NAMED_RELAYS = 4
/** How long a relay says that a reservation lasts. Peers renew it shortly before. */
export const RESERVATION_RENEWAL_MS = 2 * HOUR
/** Circuits that a relay carries for each connection of its limit: to a requester, and to sources of shared data. */
export const CIRCUITS_PER_CONNECTION = 4
/** Circuits that each peer may open even when the relay carries too many, so that a few peers cannot keep out the rest. */
export const GUARANTEED_CIRCUITS_PER_PEER = 4
/** Maximum WebRTC connections, including attempts. Each takes about 1.4 MB; further peers stay on the relay. */
export const MAX_WEBRTC_CONNECTIONS = 64
/** A new relayed connection stays on its first relay for this long, in which it usually becomes a direct one. */
export const RELAY_SPREAD_DELAY_MS = 5 * SECOND
/** A relay grants a sender no more data while this much of it waits for the receiver. */
export const RELAY_BACKLOG_BYTES = 256 * KIB
/** The data that a relay grants a sender at once. It allows about 80 Mbit/s at a round trip of 100 ms. */
export const RELAY_WINDOW_BYTES = MIB
/** Data that a WebRTC stream queues before its writer waits. libp2p's 2 MiB would hide the progress of a slow line. */
export const WEBRTC_BACKLOG_BYTES = 128 * KIB
/** Data limit of a relayed connection, in both directions together. The peers reconnect when it is reached. */
export const RELAY_DATA_LIMIT_BYTES = 1024 * MIB
/** Duration limit of a relayed connection. One must be set, or libp2p would treat the connection as a direct one. */
export const RELAY_DURATION_LIMIT_MS = 12 * HOUR
/** A circuit with a lower data limit is used only for signaling. Standard relays allow 128 KiB. */
export const MIN_WORK_CIRCUIT_BYTES = 16 * MIB
/** The same for its duration. Standard relays allow two minutes. */
export const MIN_WORK_CIRCUIT_SECONDS = 600
/** A circuit to a spare peer becomes a direct connection after this much data. Fragments need hours for that, and a transfer moments. */
export const MAX_LIGHT_CIRCUIT_BYTES = 512 * KIB
/** The TCP and STUN port of `askee serve`. It is also assumed for a relay that is known by its secure WebSocket. */
export const DEFAULT_RELAY_PORT = 4001
/** Delay before a relay that refused a reservation is asked again. */
export const REFUSED_RESERVATION_BACKOFF_MS = 60 * SECOND
