import type { Digest, Milliseconds, NodeId } from '../ids.ts'
import type { Startable } from '../lifecycle.ts'
import type { BlockStore } from './blocks.ts'

/** Name of a request protocol, e.g. `/askee/compute/assign/1`. */
export type ProtocolName = `/askee/${string}`
/** Name of a gossip topic, e.g. `/askee/topic/campaigns/1`. */
export type TopicName = `/askee/topic/${string}`

export type MeshErrorCode =
  | 'mesh/unreachable'
  | 'mesh/timeout'
  | 'mesh/refused'
  | 'mesh/rate-limited'
  | 'mesh/paused'
  | 'mesh/too-large'
  | 'mesh/unsupported-protocol'
  | 'mesh/stale-record'
  | 'mesh/invalid-record'
  | 'mesh/no-quorum'
  | 'mesh/not-found'
  | 'mesh/stopped'
  | 'mesh/unknown-topic'

export interface MeshRequest {
  /** The sender, authenticated by the secure channel. */
  readonly from: NodeId
  readonly body: Uint8Array
  /** Aborts when the requester goes away, the deadline passes or the mesh stops. */
  readonly signal: AbortSignal
}

/** Handles a request. A thrown `AskeeError` reaches the requester as `mesh/refused` with `details.code`. */
export type RequestHandler = (request: MeshRequest) => Promise<Uint8Array>

export interface ProtocolLimits {
  readonly maxRequestBytes: number
  readonly maxResponseBytes: number
  /** Average requests per second allowed from one peer. */
  readonly ratePerSecond: number
  /** Maximum burst of requests from one peer. */
  readonly burst: number
  /** Maximum concurrent requests from one peer. */
  readonly concurrency: number
}

export interface RequestOptions {
  readonly signal?: AbortSignal
  /** Timeout from the call to the complete response. Default: 10 s. */
  readonly timeout?: Milliseconds
  /** Maximum response size. Default: 1 MiB. */
  readonly maxResponseBytes?: number
  /** Whether the request is idempotent. If so, it is resent over another relay when the first one stalls. Default: false. */
  readonly repeatable?: boolean
}

/** Default burst size per author, in seconds of the average rate. */
const AUTHOR_BURST_SECONDS = 10

/** Returns a topic's rate limit per author as token bucket parameters, or undefined if it has none. */
export function getAuthorRateLimit(rules: TopicRules): { perSecond: number; burst: number } | undefined {
  const { authorRatePerSecond: perSecond, authorBurst } = rules
  if (perSecond === undefined) return undefined
  return { perSecond, burst: authorBurst ?? Math.max(1, AUTHOR_BURST_SECONDS * perSecond) }
}

/** A smaller block is downloaded into memory, and starts over after a failure. */
export const MIN_RESUMABLE_BLOCK_BYTES = 1024 * 1024 + 1

export interface BlockProgress {
  /** The bytes that were transferred since the last report. */
  readonly added: number
  /** The bytes that the receiver has. */
  readonly bytes: number
  /** The block's size, or 0 while it is unknown. */
  readonly totalBytes: number
  /** What limits the transfer: the network, or the provider's bandwidth limit, pause or other receivers. */
  readonly limit: 'line' | 'consent' | 'paused' | 'queued' | 'stalled'
}

export interface GetBlockOptions {
  /** Nodes to fetch from, tried in order. */
  readonly providers?: readonly NodeId[]
  readonly maxBytes?: number
  readonly signal?: AbortSignal
  /** Whether a fetched block is stored locally and served to peers. Default: true. */
  readonly keep?: boolean
  /** Whether a local copy is ignored, so that a provider must prove that it has the block. Default: false. */
  readonly skipLocal?: boolean
  /** Names the partial file from which an interrupted download continues. Default: the block's digest. */
  readonly partial?: Digest
  /**
   * Returns a stored block that may differ from the wanted one, of this size, only in its first MiB. The rest is then copied from
   * it. If the result has another digest, the whole block is downloaded.
   */
  findSimilar?(bytes: number): Promise<Digest | undefined>
  /** Called at the first request, for each piece that arrives, and for each request that must be repeated. */
  onProgress?(progress: BlockProgress): void
  /**
   * Whether the block travels compressed. True is only for providers that are known to support it. By default, it is
   * compressed on slow lines.
   */
  readonly compressed?: boolean
  /**
   * Called with the block's size before it is stored. A block that is too small to resume has been verified by then. If the
   * promise rejects, the fetch is cancelled and nothing is stored.
   */
  admit?(bytes: number): Promise<void>
  /**
   * Throttles the download. Before each request, the mesh calls this with the largest possible response size and waits for
   * the result, which is a function. The mesh then calls that function with the number of bytes that it received. If
   * this throws `mesh/paused`, the mesh tries again later.
   */
  pace?(bytes: number, signal?: AbortSignal): Promise<(received: number) => void>
}

export interface DownloadBlockOptions extends Omit<GetBlockOptions, 'keep' | 'skipLocal'> {
  readonly into: BlockStore
}

/** The result of validating a gossip message: forward it, drop it, or drop it and lower the sender's score. */
export type GossipVerdict = 'accept' | 'ignore' | 'reject'

export interface GossipMessage {
  /** The message's author, authenticated by its signature. */
  readonly from: NodeId
  readonly body: Uint8Array
}

export interface TopicRules {
  readonly maxBytes: number
  /** Expected messages per second on the whole topic. Peer scoring is derived from it. */
  readonly expectedRatePerSecond: number
  /**
   * Average messages per second allowed from one author. Excess messages are ignored before `validate` runs, which
   * bounds validation cost. Publishing above this rate throws. Default: no limit.
   */
  readonly authorRatePerSecond?: number
  /** Maximum burst of messages from one author. Default: ten seconds' worth, and at least one. */
  readonly authorBurst?: number
  /**
   * Set this if subscribers reply to a message by sending a request to its author. The author then also announces its
   * addresses, so that subscribers can reach it. Default: false.
   */
  readonly answered?: boolean
  /** Validates a message before it is forwarded. An exception counts as `reject`. */
  validate(message: GossipMessage): GossipVerdict | Promise<GossipVerdict>
}

/**
 * A value in the DHT under a key that only its owner can write. The nodes closest to the key store it, and the owner's
 * signature covers every field.
 */
export interface SignedRecord extends RecordKey {
  readonly value: Uint8Array
  /** Version number. A lower one never replaces a higher one. */
  readonly sequence: number
  /** Expiry time in ms since 1970, after which the record is neither served nor accepted. */
  readonly expires: number
}

export interface RecordKey {
  readonly namespace: string
  readonly owner: NodeId
  /** The record's name, unique per owner within the namespace. */
  readonly name: string
}

/** Largest signed record, in bytes, value and signature included. */
export const MAX_RECORD_BYTES = 8192

/**
 * The peer-to-peer network interface used by all other packages. It is implemented over libp2p (`@askee/network`) and
 * in memory (`@askee/core/testing`); both pass `defineMeshAcceptanceTests`.
 */
export interface Mesh extends Startable {
  readonly self: NodeId
  /** Addresses at which others reach this node now, each ending in `/p2p/<self>`. */
  addresses(): string[]
  /** Connected peers. */
  peers(): NodeId[]
  /** Whether the peer is connected. Unlike `peers`, this takes constant time. */
  isConnected(peer: NodeId): boolean
  /** Calls `listener` whenever a peer connects or disconnects. The returned function unsubscribes. */
  onPeer(listener: (peer: NodeId, state: 'connected' | 'disconnected') => void): () => void
  /**
   * Calls `listener` when a peer's oldest connection ends while a newer one remains. The peer may have restarted, although it
   * was never disconnected. The returned function unsubscribes.
   */
  onConnectionReplaced?(listener: (peer: NodeId) => void): () => void
  /** Connects to an address and remembers the peer. */
  dial(address: string, signal?: AbortSignal): Promise<NodeId>
  /** Stops staying connected to a peer that `dial` has remembered. */
  forget?(peer: NodeId): void

  /** Sends a request to a peer and returns its response. @throws AskeeError with a MeshErrorCode */
  request(to: NodeId, protocol: ProtocolName, body: Uint8Array, options?: RequestOptions): Promise<Uint8Array>
  /** Registers a protocol handler. The returned function removes it. */
  handle(protocol: ProtocolName, limits: ProtocolLimits, handler: RequestHandler): () => void

  /**
   * Publishes a message on a topic that was declared before `start`.
   * @throws AskeeError `mesh/unknown-topic`, `mesh/too-large`, `mesh/rate-limited` above the author rate, or
   * `mesh/refused` if the topic's validator rejects it
   */
  publish(topic: TopicName, body: Uint8Array): Promise<void>
  /** Subscribes to a topic's accepted messages, including this node's own. The returned function unsubscribes. */
  subscribe(topic: TopicName, listener: (message: GossipMessage) => void): () => void

  /**
   * Signs a record and stores it at the nodes closest to its key.
   * @returns the number of other nodes that acknowledged the record
   * @throws AskeeError `mesh/no-quorum` if fewer than `quorum` nodes acknowledged it; `mesh/invalid-record`;
   *   `mesh/stale-record`
   */
  putRecord(
    record: Omit<SignedRecord, 'owner'>,
    options: { quorum: number; signal?: AbortSignal },
  ): Promise<{ acknowledged: number }>
  /** Returns the newest valid record that reachable nodes store, or undefined. */
  getRecord(key: RecordKey, options?: { signal?: AbortSignal }): Promise<SignedRecord | undefined>
  /** Returns up to `count` other nodes closest to `key`, by XOR distance of SHA-256 hashes, nearest first. */
  closestPeers(key: Uint8Array, count: number, options?: { signal?: AbortSignal }): Promise<NodeId[]>
  /** Like `closestPeers`, but uses only the local routing table. A large network may have closer nodes. */
  closestKnown(key: Uint8Array, count: number): NodeId[]

  /** Stores a block locally and serves it to authorized peers. */
  putBlock(bytes: Uint8Array): Promise<Digest>
  /**
   * Returns a block from local storage, or else from the first provider that has it, verified against its digest. It waits
   * for as long as a provider reports that it is busy or paused.
   * @throws AskeeError `mesh/not-found` if no provider has it; `mesh/too-large`; a provider's `mesh/rate-limited`,
   * `mesh/unreachable`, `mesh/timeout` or `mesh/refused`; or whatever `admit` throws
   */
  getBlock(digest: Digest, options?: GetBlockOptions): Promise<Uint8Array>
  /** Like `getBlock`, but streams the block from a provider into a store, and never holds all of it in memory. */
  downloadBlock(digest: Digest, options: DownloadBlockOptions): Promise<void>
}
