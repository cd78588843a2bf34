/** Limits and timeouts of the network package, each with its reason. */
import { DAY, HOUR, KIB, MIB, MINUTE, SECOND } from '@askee/core/units'

/** Askee's DHT protocol id, which keeps it separate from other Kademlia networks. kad-dht uses the string verbatim. */
export const DHT_PROTOCOL = '/askee/kad/1.0.0'
/** First segment of every DHT key. kad-dht uses it to choose Askee's record validator and selector. */
export const DHT_NAMESPACE = 'askee'
/** Protocol id of the stream that multiplexes small requests. */
export const REQUEST_PROTOCOL = '/askee/request/1'
/** Protocol id of the stream for large bodies, which is separate so that they do not delay small requests. */
export const BULK_REQUEST_PROTOCOL = '/askee/request-bulk/1'
/** Askee's own mDNS service name, so that other libp2p programs on the local network are not dialled. */
export const MDNS_SERVICE = '_askee._udp.local'
/** The interval between mDNS queries doubles from 1 s up to this, because every node answers each query to all nodes. */
export const MAX_MDNS_QUERY_INTERVAL_MS = 10 * MINUTE
/** Rate limit for mDNS responses. */
export const MDNS_RESPONSE_RATE = { burst: 10, perSecond: 0.2 }

/** Machine memory per connection. A connection uses a small part of it, so that a full node leaves most memory to others. */
export const MEMORY_PER_CONNECTION_BYTES = 1.5 * MIB
/** File descriptors that connections may not use: those of handshakes, the journal, blocks and tasks. */
export const RESERVED_FILE_DESCRIPTORS = 1024
/** Ceiling of the default connection limit. Beyond it, one thread and Node's default heap are the limit, not the machine. */
export const MAX_DEFAULT_CONNECTIONS = 20_000
/** Streams that a connection may carry in each direction besides relayed connections. This is yamux's default limit. */
export const MAX_PROTOCOL_STREAMS = 1000
/**
 * Streams that may arrive together with the end of a handshake. Everything that waited for the dial opens its stream at once, and
 * a computer that is being restored can exceed libp2p's default of 10.
 */
export const MAX_EARLY_STREAMS = 256
/** Maximum concurrent dials. More would flood a home router's connection table. */
export const MAX_PARALLEL_DIALS = 20
/** Maximum concurrent inbound handshakes. With more, the last would not finish before its dialer gives up. */
export const MAX_INBOUND_HANDSHAKES = 160
/** The same while the node's CPU is saturated. Each new peer brings more work, such as a session and an offer. */
export const MAX_INBOUND_HANDSHAKES_OVERLOADED = 32
/** How many of them any addresses may take, enough for a classroom. The rest are shared, so that a few addresses cannot take all. */
export const UNRESERVED_INBOUND_HANDSHAKES = 100
/** Concurrent handshakes per address once the unreserved ones are taken. */
export const GUARANTEED_HANDSHAKES_PER_ADDRESS = 2
/** How long a connection that exceeds these limits stays open, so that the dialer can read the refusal. */
export const BUSY_REPLY_TIMEOUT_MS = SECOND
/** Rate limit for new connections from one address. The burst admits a classroom of 100 behind one router twice over. */
export const INBOUND_RATE_PER_ADDRESS = { burst: 200, perSecond: 10 }
/** Rate limit for new connections through one relay, which carries a whole project and limits each address itself. */
export const INBOUND_RATE_PER_RELAY = { burst: 1000, perSecond: 100 }
/** The node keeps dialling while it has fewer peers than this: gossipsub's mesh degree (D = 6) plus two spares. */
export const MIN_CONNECTED_PEERS = 8
/** The same while the node settles in a large network. Those who join after it usually supply the rest. */
export const MIN_PEERS_WHILE_SETTLING = 5
/** Idle connections to spare peers, which are needed only for gossip, are closed while a node has more than this many. */
export const TARGET_SPARE_PEERS = 10
/** With more spare peers than this, a node is crowded: it closes even those connections that were in use a moment ago. */
export const CROWDED_SPARE_PEERS = 14
/** A node without a pinned peer agrees to close a connection only if this many remain. */
export const MIN_PEERS_AFTER_RELEASE = 3
/** Maximum concurrent requests to close a connection. */
export const MAX_CONCURRENT_RELEASES = 64
/** Times of the connection trimmer, in multiples of the redial interval. */
export const RELEASE_PERIODS = {
  /** Pause between two checks of the connections: 0.25 s. */
  pause: 0.05,
  /** Idle time before a spare connection is closed: 3 min, which is longer than the interval of periodic requests. */
  idle: 36,
  /** The same on a crowded node: 0.25 s. */
  idleWhenCrowded: 0.05,
  /** Pause before a peer that needs its connection is asked again: 10 min. */
  needed: 120,
} as const
/** How long a peer whose connection was closed by agreement is not dialled as a spare peer. */
export const RELEASED_PEER_BACKOFF_MS = HOUR
/** Timeout of the request that precedes closing a connection. */
export const CONNECTION_NOTICE_TIMEOUT_MS = 5 * SECOND
/** Time for a newcomer to a full node to receive a campaign and offer work, in multiples of the redial interval: 30 s. */
export const PROBATION_PERIODS = 6
/** Maximum newcomers that a full node holds above its limit. */
export const MAX_PEERS_ON_PROBATION = 256
/** Requests do not dial a peer that refused a connection as busy for one to two times this long. */
export const BUSY_PEER_BACKOFF_MS = 15 * SECOND
/** Initial backoff after a full node has turned this one away, in multiples of the redial interval: 1 min. */
export const FULL_PEER_BACKOFF_PERIODS = 12
/** Minimum interval between warnings that the node is full. */
export const FULL_WARNING_INTERVAL_MS = 10 * MINUTE
/** Peers are evicted by number, never by age, which a wrong clock would distort. libp2p's defaults are 6 h and 1 h. */
export const PEER_RETENTION_MS = Number.POSITIVE_INFINITY
/** Maximum peers persisted, at about 1 KiB each. */
export const MAX_STORED_PEERS = 2000
/** Debounce delay for writing the peer store to disk. */
export const PEER_STORE_WRITE_DELAY_MS = 2 * SECOND
/** Additional delay for each connected or stored peer, because each write rewrites the whole file. */
export const PEER_STORE_WRITE_DELAY_PER_PEER_MS = 25
/** Delay before the first write of the peer store. It is short, so that a crash soon after start-up loses no known peers. */
export const PEER_STORE_FIRST_WRITE_DELAY_MS = 300

/** Default listen addresses: a free port on all interfaces. The chosen port is reused after a restart. */
export const DEFAULT_LISTEN_ADDRESSES = ['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0'] as const
/** Maximum size of the peer store file, for both writing and reading. */
export const MAX_PEER_STORE_BYTES = 64 * MIB
/** Space in the peer store file for this node's own records. If they exceed it, only the newest are saved. */
export const MAX_OWN_RECORDS_BYTES = 24 * MIB
/** Maximum size of a peer store entry. An honest entry with addresses and protocols takes about 1 KiB. */
export const MAX_PEER_ENTRY_BYTES = 16 * KIB

/** Interval at which the peer manager redials missing peers. */
export const REDIAL_INTERVAL_MS = 5 * SECOND
/** Initial backoff after a failed dial. It doubles on each failure. */
export const INITIAL_REDIAL_BACKOFF_MS = 2 * SECOND
/** Maximum dial backoff. A peer that was offline overnight is found again within this time. */
export const MAX_REDIAL_BACKOFF_MS = 10 * MINUTE
/** Maximum backoff for a pinned peer's first failures, so that its peers are back within a minute of a short outage. */
export const SHORT_OUTAGE_BACKOFF_MS = 40 * SECOND
/** The number of failures for which that maximum applies. They take about ten minutes. */
export const SHORT_OUTAGE_FAILURES = 24
/** Maximum backoff for those failures while the node's own line seems to be down. `SHORT_OUTAGE_BACKOFF_MS` applies afterwards. */
export const OFFLINE_BACKOFF_MS = 8 * SECOND
/** Maximum peers dialled in one redial round. */
export const REDIALS_PER_ROUND = 5
/** A dial fails if none of the peer's addresses responds for this long. */
export const DIAL_TIMEOUT_MS = 10 * SECOND
/** The same for one address. A relay often has two. If it stalls both, there is still time to try the other relay. */
export const ADDRESS_TIMEOUT_MS = 3300
/** Time limit of a dial that keeps making progress. A dial through a relay takes about ten round trips. */
export const MAX_DIAL_TIME_MS = 40 * SECOND
/** Timeout of one identify exchange, which takes two round trips and may queue behind other data. */
export const IDENTIFY_TIMEOUT_MS = 20 * SECOND
export const IDENTIFY_ATTEMPTS = 3
/** If a timer fires this late, the machine is assumed to have been asleep. */
export const SLEEP_DETECTION_THRESHOLD_MS = 20 * SECOND
/** After the machine wakes from sleep, a connection that does not answer a ping within this time is considered dead. */
export const WAKE_PING_TIMEOUT_MS = 5 * SECOND
/** Additional time for each connection, because the responses queue behind the messages that arrived meanwhile. */
export const WAKE_PING_TIMEOUT_PER_CONNECTION_MS = 10
/** Ping interval per connection, short enough to detect a dead connection and reconnect within a minute. */
export const CONNECTION_PING_INTERVAL_MS = 20 * SECOND
/** Connections that need no quick check are pinged in one of this many rounds: every 4 min. */
export const RARE_PING_ROUNDS = 12
/** Interval of yamux's keep-alive pings. It is long because only the first is needed; `monitorConnections` sends the rest. */
export const MUXER_PING_INTERVAL_MS = DAY
/** A pinged connection is dead if it delivers nothing for this long. That tolerates a stalled line or machine. */
export const CONNECTION_PING_TIMEOUT_MS = 20 * SECOND
/** The same for a direct connection whose peer has connected again, and so has probably lost it. */
export const SUPERSEDED_PING_TIMEOUT_MS = 8 * SECOND

/**
 * Interval at which kad-dht looks up this node's own id. The interval is long because each such lookup opens many connections.
 * With kad-dht's default (after 1 s, then every 5 min), a network that needed 294 connections ended up with 2,014.
 */
export const DHT_SELF_QUERY_INTERVAL_MS = HOUR
/** Number of replicas of a record, and the bucket size (Kademlia's k). */
export const DHT_REPLICATION_FACTOR = 20
/** Maximum number of disconnected peers that stay in the routing table. */
export const MAX_DEPARTED_DHT_PEERS = 1000
/** Timeout of a whole DHT operation, including its wait for `MAX_DHT_DIALS` behind other operations. */
export const DHT_TIMEOUT_MS = 40 * SECOND
/** Timeout of each step of a DHT message, which bounds the delay that a dead peer adds to a lookup. */
export const DHT_STEP_TIMEOUT_MS = 3 * SECOND
/** Time limit of a DHT message. With a new connection, it takes six round trips. */
export const DHT_MESSAGE_TIMEOUT_MS = 12 * SECOND
/** Maximum concurrent DHT messages that need a new connection. */
export const MAX_DHT_DIALS = 8
/** How long such a message counts against `MAX_DHT_DIALS` on a crowded node, unless a connection closes sooner. */
export const DHT_CONNECTION_HOLD_MS = SECOND
/** Number of closest nodes to which a new node introduces itself, so that lookups of nearby keys find it. */
export const DHT_NEIGHBORS = 4
/** A node that joins a large network postpones routine DHT lookups by one to three times this long. */
export const MIN_SETTLING_TIME_MS = 5 * MINUTE
/** How long a node that has not asked for more peers assumes a large network after its first connection. */
export const SIZE_UNKNOWN_TIME_MS = 15 * SECOND
/** Maximum records stored for other nodes: 4,096 of up to 8 KiB take 32 MiB. */
export const MAX_STORED_RECORDS = 4096
/** Maximum records stored per owner, many times what an honest node publishes. */
export const MAX_RECORDS_PER_OWNER = 64
/** Rate limit for DHT messages per peer. A lookup queries a peer two or three times. */
export const DHT_REQUESTS_PER_SECOND = 50
export const DHT_REQUEST_BURST = 500
/**
 * Rate limit for DHT puts per peer. Each put costs up to three signature checks of 0.1 ms. The burst allows for a node
 * that republishes all its records at start-up.
 */
export const DHT_PUTS_PER_SECOND = 5
export const DHT_PUT_BURST = 2 * MAX_RECORDS_PER_OWNER
/** A record is dropped if its owner has not republished it within this time. kad-dht only checks this on read. */
export const RECORD_TTL_MS = 48 * HOUR
/** A record is republished after a random time between this and `MAX_REPUBLISH_INTERVAL_MS`, to spread the load. */
export const MIN_REPUBLISH_INTERVAL_MS = 12 * HOUR
export const MAX_REPUBLISH_INTERVAL_MS = 22 * HOUR
/** Interval at which expired records are removed and due records are republished. */
export const RECORD_MAINTENANCE_INTERVAL_MS = HOUR
/** Delay before the first record maintenance, so that peers have been found by then. */
export const RECORD_MAINTENANCE_INITIAL_DELAY_MS = 2 * MINUTE

/** Default request timeout, from the call to the response. */
export const REQUEST_TIMEOUT_MS = 10 * SECOND
/** Longest timeout that a peer may set for its request to this node. */
export const MAX_REQUEST_TIMEOUT_MS = 10 * MINUTE
/** Default limit on the size of a response. */
export const DEFAULT_MAX_RESPONSE_BYTES = MIB
/** Maximum frame size: the largest body plus its header. */
export const MAX_FRAME_BYTES = 64 * MIB + KIB
/** Bodies above this size use the bulk stream. At 100 Mbit/s, a body of 64 KiB delays other requests by 5 ms. */
export const BULK_REQUEST_THRESHOLD_BYTES = 64 * KIB
/** A stream stops reading requests while more than this many response bytes are unsent. */
export const MAX_WRITE_BACKLOG_BYTES = 2 * MIB
/** Maximum concurrent requests handled per stream, across all protocols. */
export const MAX_CONCURRENT_REQUESTS = 1024
/** Maximum total size of one peer's requests being received or handled. A larger request is accepted if it is alone. */
export const MAX_PEER_INBOUND_BYTES = 16 * MIB
/** Maximum total size of all peers' requests that are being received or handled. The value suits a laptop's memory. */
export const MAX_TOTAL_INBOUND_BYTES = 256 * MIB
/** Request bytes that each peer may use even when `MAX_TOTAL_INBOUND_BYTES` is reached, so that a few peers cannot starve the rest. */
export const GUARANTEED_PEER_INBOUND_BYTES = 2 * MIB
/** A stream is aborted if a frame makes no progress for this long. The connection monitor detects an outage sooner. */
export const FRAME_TIMEOUT_MS = MINUTE
/** The bytes of a frame that count as progress, so that a trickle cannot tie up memory. */
export const FRAME_PROGRESS_BYTES = 32 * KIB
/** Maximum request streams per connection: one for small bodies, one for bulk, and a replacement for each. */
export const MAX_REQUEST_STREAMS = 4

/** Penalty points at which a peer is disconnected and blocked. */
export const PENALTY_BAN_THRESHOLD = 100
/** Penalty points forgiven per second, which offsets 20 requests per second over the rate limit. */
export const PENALTY_DECAY_PER_SECOND = 5
/** Penalty for a malformed frame. Four in quick succession block the peer. */
export const MALFORMED_FRAME_PENALTY = 30
/** Penalty for an oversized response, or for a block that does not match its digest. */
export const BAD_RESPONSE_PENALTY = 30
/** Penalty for each request over the rate limit. About 400 at once, or a steady 100 per second, block the peer. */
export const RATE_LIMIT_EXCEEDED_PENALTY = 0.25
/** Penalty for a chunk request over the byte limit. A peer that retries every 200 ms, as Askee does, is never blocked. */
export const BYTE_LIMIT_EXCEEDED_PENALTY = 0.05
/** Penalty for an oversized request or an unsupported protocol. It is low because an honest peer may ask one that is starting. */
export const REFUSED_REQUEST_PENALTY = 2
export const PEER_BAN_MS = 10 * MINUTE
/** Maximum number of blocked peers tracked. */
export const MAX_BLOCKED_PEERS = 4096

/** Largest gossip message; larger bodies travel as blocks. */
export const MAX_GOSSIP_BYTES = 64 * KIB
/**
 * Maximum size of one gossipsub RPC. A peer sends all messages that this node missed in one RPC, so the limit fits 500 of the
 * largest campaign announcements. If a peer exceeds the limit, gossipsub ignores that peer for the rest of the connection.
 */
export const MAX_GOSSIP_RPC_BYTES = 4 * MIB

/** Maximum bytes of a block transferred per request. */
export const BLOCK_CHUNK_BYTES = MIB
/** Default limit on the size of a fetched block. */
export const DEFAULT_MAX_BLOCK_BYTES = 64 * MIB
/** Hard limit on the size of a block, equal to the largest allowed task output. */
export const HARD_MAX_BLOCK_BYTES = 1024 * MIB
/** Timeout of a request for a piece. A piece takes a fraction of a second, but its provider may delay it for 20 s. */
export const BLOCK_PIECE_TIMEOUT_MS = MINUTE
/** How long a download continues while a connected provider does not respond at all. */
export const BLOCK_RETRY_PERIOD_MS = 5 * MINUTE
/** Initial backoff after a rate-limited chunk request. It doubles on each retry. */
export const INITIAL_BLOCK_BACKOFF_MS = 200
export const MAX_BLOCK_BACKOFF_MS = 4 * SECOND
/** Maximum average rate of block data served to one peer. It only stops floods; consents set the real bandwidth limits. */
export const BLOCK_BYTES_PER_SECOND = 256 * MIB
/** Burst size for block data served to one peer. */
export const BLOCK_BURST_BYTES = 256 * MIB
/** Extra bytes that each chunk request counts against the byte rate limit, for the cost of opening a file and replying. */
export const BLOCK_REQUEST_COST_BYTES = 4 * KIB

/** Rate limit for STUN responses, across all clients. A connection attempt needs a few. */
export const STUN_RATE_LIMIT = { perSecond: 200, burst: 1000 }
/** Timeout of an attempt to connect directly to a peer that is reached through a relay, including the wait in the dial queue. */
export const DIRECT_DIAL_TIMEOUT_MS = 30 * SECOND
