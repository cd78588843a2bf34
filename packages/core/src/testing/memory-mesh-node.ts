import { hash } from 'node:crypto'
import { digestOf } from '../adapters/hash.ts'
import { bytesEqual, utf8 } from '../bytes.ts'
import { encode } from '../codec.ts'
import { AskeeError } from '../errors.ts'
import type { Digest, NodeId } from '../ids.ts'
import { ListenerSet } from '../listener-set.ts'
import type { BlockStore } from '../ports/blocks.ts'
import type {
  DownloadBlockOptions,
  GetBlockOptions,
  GossipMessage,
  GossipVerdict,
  Mesh,
  ProtocolLimits,
  ProtocolName,
  RecordKey,
  RequestHandler,
  RequestOptions,
  SignedRecord,
  TopicName,
  TopicRules,
} from '../ports/mesh.ts'
import { getAuthorRateLimit, MAX_RECORD_BYTES } from '../ports/mesh.ts'
import { createTokenBucket, type TokenBucketLimiter } from '../token-bucket.ts'
import { createMemoryBlockStore } from './memory-block-store.ts'
import { InMemoryRequestService, sizeError } from './memory-mesh-requests.ts'
import type { MemoryTransport } from './memory-transport.ts'

/** Number of nodes that store a record (Kademlia's k). */
const REPLICATION = 20
/** Bytes that the signature and its envelope add to a record in the libp2p mesh. */
const SIGNATURE_BYTES = 160
/** Size of a block chunk, as in the libp2p mesh. */
const CHUNK_BYTES = 1024 * 1024
const DEFAULT_BLOCK_BYTES = 64 * 1024 * 1024

/** Valid record namespaces, as in the libp2p mesh. */
const NAMESPACE = /^[a-z0-9-]{1,32}$/
const NAME = /^[!-~]{1,128}$/

type PeerListener = (peer: NodeId, state: 'connected' | 'disconnected') => void

export interface MemoryMeshNodeInit {
  readonly topics: ReadonlyMap<TopicName, TopicRules>
  /** The node's block store. Default: a new in-memory store. */
  readonly blocks?: BlockStore
  /** Authorizes a peer to fetch a block. A refused peer gets `mesh/not-found`. Default: allow all. */
  readonly mayFetch?: (peer: NodeId, digest: Digest) => boolean
}

/** The simulated network as seen by one of its nodes. */
export interface MemoryNetworkView extends MemoryTransport {
  /** Nodes that `from` can reach now. */
  reachable(from: NodeId): MemoryMeshNode[]
  /** Returns the target node if it is started and reachable. */
  find(from: NodeId, to: NodeId): MemoryMeshNode | undefined
  /** Notifies all nodes that reachability has changed. */
  changed(): void
}

/** One node of a `MemoryMeshNetwork`. Create it with `network.node`. */
export class MemoryMeshNode implements Mesh {
  readonly self: NodeId
  started = false
  readonly #topics: ReadonlyMap<TopicName, TopicRules>
  readonly #blocks: BlockStore
  readonly #mayFetch: (peer: NodeId, digest: Digest) => boolean
  readonly #network: MemoryNetworkView
  readonly #requests: InMemoryRequestService
  /** Gossip rate limiters by topic and author. */
  readonly #authorBuckets = new Map<string, TokenBucketLimiter>()
  readonly #records = new Map<string, SignedRecord>()
  readonly #subscribers = new Map<TopicName, Set<(message: GossipMessage) => void>>()
  readonly #peerListeners = new ListenerSet<Parameters<PeerListener>>()
  #peers = new Set<NodeId>()

  constructor(self: NodeId, init: MemoryMeshNodeInit, view: MemoryNetworkView) {
    this.self = self
    this.#topics = init.topics
    this.#blocks = init.blocks ?? createMemoryBlockStore()
    this.#mayFetch = init.mayFetch ?? (() => true)
    this.#network = view
    this.#requests = new InMemoryRequestService(self, view)
  }

  async start(signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted()
    this.started = true
    this.#network.changed()
  }

  async stop(): Promise<void> {
    if (!this.started) return
    this.started = false
    this.#requests.abortAll(new AskeeError('mesh/stopped', 'the mesh was stopped'))
    this.#network.changed()
  }

  addresses(): string[] {
    return [`/memory/${this.self}/p2p/${this.self}`]
  }

  peers(): NodeId[] {
    return [...this.#peers]
  }

  isConnected(peer: NodeId): boolean {
    return this.#peers.has(peer)
  }

  onPeer(listener: PeerListener): () => void {
    return this.#peerListeners.add(listener)
  }

  /** Called by the network when reachability changed. */
  refreshPeers(): void {
    const now = new Set(this.#network.reachable(this.self).map((node) => node.self))
    const before = this.#peers
    this.#peers = now
    for (const peer of before) {
      if (now.has(peer)) continue
      this.#requests.abortPeer(peer, new AskeeError('mesh/unreachable', `the connection to ${peer} was lost`))
      this.#peerListeners.emit(peer, 'disconnected')
    }
    for (const peer of now) if (!before.has(peer)) this.#peerListeners.emit(peer, 'connected')
  }

  async dial(address: string, signal?: AbortSignal): Promise<NodeId> {
    this.#assertStarted()
    signal?.throwIfAborted()
    const id = /^\/memory\/([^/]+)\/p2p\/\1$/.exec(address)?.[1] as NodeId | undefined
    if (id === undefined || this.#network.find(this.self, id) === undefined) {
      throw new AskeeError('mesh/unreachable', `nobody answers at ${address}`)
    }
    return id
  }

  async request(
    to: NodeId,
    protocol: ProtocolName,
    body: Uint8Array,
    options: RequestOptions = {},
  ): Promise<Uint8Array> {
    this.#assertStarted()
    const peer = to === this.self ? this : this.#network.find(this.self, to)
    if (peer === undefined) throw new AskeeError('mesh/unreachable', `${to} cannot be reached`)
    return this.#requests.send(peer.#requests, protocol, Uint8Array.from(body), options)
  }

  handle(protocol: ProtocolName, limits: ProtocolLimits, handler: RequestHandler): () => void {
    return this.#requests.handle(protocol, limits, handler)
  }

  async publish(topic: TopicName, body: Uint8Array): Promise<void> {
    this.#assertStarted()
    const rules = this.#rules(topic)
    const { maxBytes } = rules
    if (body.byteLength > maxBytes) {
      throw new AskeeError(
        'mesh/too-large',
        `expected at most ${maxBytes} bytes, received ${body.byteLength}`,
      )
    }
    if (!this.#isWithinRate(topic, rules, this.self)) {
      throw new AskeeError('mesh/rate-limited', `the rules of ${topic} allow no more messages now`)
    }
    const message: GossipMessage = { from: this.self, body: Uint8Array.from(body) }
    const verdict = await validateMessage(rules, message)
    if (verdict === 'reject')
      throw new AskeeError('mesh/refused', `the rules of ${topic} refuse this message`)
    if (verdict === 'ignore') return
    this.#deliver(topic, message)
    for (const peer of this.#network.reachable(this.self)) {
      const copy = { from: this.self, body: Uint8Array.from(body) }
      this.#network.send(this.self, peer.self, 'gossip', () => void peer.#receive(topic, copy))
    }
  }

  subscribe(topic: TopicName, listener: (message: GossipMessage) => void): () => void {
    this.#rules(topic)
    const listeners = this.#subscribers.get(topic) ?? new Set()
    this.#subscribers.set(topic, listeners.add(listener))
    return () => listeners.delete(listener)
  }

  async putRecord(
    draft: Omit<SignedRecord, 'owner'>,
    options: { quorum: number; signal?: AbortSignal },
  ): Promise<{ acknowledged: number }> {
    this.#assertStarted()
    options.signal?.throwIfAborted()
    const record: SignedRecord = { ...draft, owner: this.self, value: Uint8Array.from(draft.value) }
    this.#assertValid(record)
    const key = keyOf(record)
    if (!this.#store(key, record)) {
      throw new AskeeError('mesh/stale-record', `a newer version of ${record.name} is already known here`)
    }
    const holders = this.#closest(utf8(key), REPLICATION)
    let acknowledged = 0
    for (const holder of holders) {
      this.#network.send(this.self, holder.self, 'record', () => {
        if (holder.#store(key, record)) acknowledged++
      })
    }
    await this.#settle(holders)
    if (acknowledged < options.quorum) {
      const text = `expected ${options.quorum} acknowledgements, received ${acknowledged}`
      throw new AskeeError('mesh/no-quorum', text, { acknowledged })
    }
    return { acknowledged }
  }

  async getRecord(key: RecordKey, options: { signal?: AbortSignal } = {}): Promise<SignedRecord | undefined> {
    this.#assertStarted()
    options.signal?.throwIfAborted()
    const name = keyOf(key)
    const holders = this.#closest(utf8(name), REPLICATION)
    let best = this.#stored(name)
    for (const holder of holders) {
      this.#network.send(this.self, holder.self, 'record', () => {
        const found = holder.#stored(name)
        if (found !== undefined && (best === undefined || found.sequence > best.sequence)) best = found
      })
    }
    await this.#settle(holders)
    return best
  }

  async closestPeers(
    key: Uint8Array,
    count: number,
    options: { signal?: AbortSignal } = {},
  ): Promise<NodeId[]> {
    options.signal?.throwIfAborted()
    return this.closestKnown(key, count)
  }

  closestKnown(key: Uint8Array, count: number): NodeId[] {
    this.#assertStarted()
    return this.#closest(key, count).map((node) => node.self)
  }

  /** Returns reachable nodes by the XOR distance between the SHA-256 of their id and of the key, nearest first. */
  #closest(key: Uint8Array, count: number): MemoryMeshNode[] {
    const target = hash('sha256', key, 'buffer')
    const distanceOf = (id: NodeId) =>
      hash('sha256', id, 'buffer').map((byte, i) => byte ^ (target[i] as number))
    const nodes = this.#network
      .reachable(this.self)
      .map((node) => ({ node, distance: distanceOf(node.self) }))
    nodes.sort((a, b) => Buffer.compare(a.distance, b.distance))
    return nodes.slice(0, count).map(({ node }) => node)
  }

  async putBlock(bytes: Uint8Array): Promise<Digest> {
    return this.#blocks.put(bytes)
  }

  async getBlock(digest: Digest, options: GetBlockOptions = {}): Promise<Uint8Array> {
    this.#assertStarted()
    const maxBytes = options.maxBytes ?? DEFAULT_BLOCK_BYTES
    let found = options.skipLocal ? undefined : await this.#blocks.get(digest)
    if (found !== undefined && found.byteLength <= maxBytes) await options.admit?.(found.byteLength)
    let unreachable: NodeId | undefined
    for (const id of options.providers ?? []) {
      if (found !== undefined) break
      options.signal?.throwIfAborted()
      const provider = this.#network.find(this.self, id)
      if (provider === undefined) unreachable = id
      const received = await options.pace?.(Math.min(maxBytes, CHUNK_BYTES))
      const bytes = await provider?.serveBlock(this.self, digest)
      received?.(bytes?.byteLength ?? 0)
      if (bytes === undefined) continue
      if (bytes.byteLength > maxBytes) throw sizeError(`block ${digest}`, maxBytes, bytes)
      if (digestOf(bytes) === digest) {
        await options.admit?.(bytes.byteLength)
        found = Uint8Array.from(bytes)
        if (options.keep !== false) await this.#blocks.put(found)
      }
    }
    if (found === undefined && unreachable !== undefined) {
      throw new AskeeError('mesh/unreachable', `${unreachable} cannot be reached`)
    }
    if (found === undefined) throw new AskeeError('mesh/not-found', `no node asked holds ${digest}`)
    if (found.byteLength > maxBytes) throw sizeError(`block ${digest}`, maxBytes, found)
    return found
  }

  async downloadBlock(digest: Digest, { into, ...options }: DownloadBlockOptions): Promise<void> {
    await into.put(await this.getBlock(digest, { ...options, keep: false, skipLocal: true }), digest)
  }

  /** Serves another node's `getBlock`. Returns undefined if the block is missing or the peer is not authorized. */
  async serveBlock(from: NodeId, digest: Digest): Promise<Uint8Array | undefined> {
    return this.#mayFetch(from, digest) ? this.#blocks.get(digest) : undefined
  }

  async #receive(topic: TopicName, message: GossipMessage): Promise<void> {
    const rules = this.#topics.get(topic)
    if (rules === undefined || message.body.byteLength > rules.maxBytes) return
    if (!this.#isWithinRate(topic, rules, message.from)) return
    if ((await validateMessage(rules, message)) === 'accept') this.#deliver(topic, message)
  }

  /** Counts one message against its author's rate limit. */
  #isWithinRate(topic: TopicName, rules: TopicRules, author: NodeId): boolean {
    const limit = getAuthorRateLimit(rules)
    if (limit === undefined) return true
    const key = `${topic} ${author}`
    const take = this.#authorBuckets.get(key) ?? createTokenBucket(this.#network.clock, limit)
    this.#authorBuckets.set(key, take)
    return take()
  }

  #deliver(topic: TopicName, message: GossipMessage): void {
    queueMicrotask(() => {
      if (!this.started) return
      for (const listener of this.#subscribers.get(topic) ?? []) listener(message)
    })
  }

  #rules(topic: TopicName): TopicRules {
    const rules = this.#topics.get(topic)
    if (rules === undefined) throw new AskeeError('mesh/unknown-topic', `${topic} was not declared`)
    return rules
  }

  #assertStarted(): void {
    if (!this.started) throw new AskeeError('mesh/stopped', 'the mesh is not running')
  }

  #assertValid(record: SignedRecord): void {
    const { namespace, name, sequence, expires } = record
    const invalid = (text: string): AskeeError => new AskeeError('mesh/invalid-record', text)
    if (!NAMESPACE.test(namespace) || !NAME.test(name)) {
      throw invalid('expected a namespace and a name that a key may have')
    }
    if (!Number.isSafeInteger(sequence) || sequence < 0) {
      throw invalid(`expected a sequence from 0, received ${sequence}`)
    }
    const size = encode(record).byteLength + SIGNATURE_BYTES
    if (size > MAX_RECORD_BYTES) throw invalid(`expected at most ${MAX_RECORD_BYTES} bytes, received ${size}`)
    if (expires <= this.#network.clock.now()) throw invalid('the record has expired')
  }

  /** Stores the record if it is newer than the stored version. Returns whether this node now holds the given version. */
  #store(key: string, record: SignedRecord): boolean {
    const existing = this.#stored(key)
    if (existing !== undefined && existing.sequence > record.sequence) return false
    if (existing?.sequence === record.sequence) return bytesEqual(encode(existing), encode(record))
    this.#records.set(key, record)
    return true
  }

  #stored(key: string): SignedRecord | undefined {
    const record = this.#records.get(key)
    return record !== undefined && record.expires > this.#network.clock.now() ? record : undefined
  }

  /** Makes a round trip to each of `holders`, and so waits until the messages sent to them earlier have arrived. */
  async #settle(holders: readonly MemoryMeshNode[]): Promise<void> {
    await Promise.all(holders.map((holder) => this.#requests.roundTrip(holder.self)))
  }
}

function keyOf(key: RecordKey): string {
  return `/${key.namespace}/${key.owner}/${key.name}`
}

/** Runs the topic's validator. An exception counts as `reject`. */
async function validateMessage(rules: TopicRules, message: GossipMessage): Promise<GossipVerdict> {
  try {
    return await rules.validate(message)
  } catch {
    return 'reject'
  }
}
