import {
  type BlockStore,
  getOrInsert,
  type Mesh,
  type Milliseconds,
  type NodeId,
  silentLogger,
} from '@askee/core'
import { MemoryMeshNode, type MemoryMeshNodeInit } from '@askee/core/testing'
import { SECOND } from '@askee/core/units'
import { BlockFetcher, BlockServer, type BlockServerInit } from '@askee/network'
import type { SimulatedLine } from './line.ts'
import type { SimulatedProcess } from './process.ts'
import type { World } from './world.ts'

/** A connection that carries nothing for this long is closed, as by libp2p's pings. */
const CONNECTION_TIMEOUT: Milliseconds = 30 * SECOND
const MAX_DIAL_TIME: Milliseconds = 3 * SECOND

/** A machine's network interface. */
export interface Link {
  /** The one-way delay that this machine adds to each message. */
  readonly latency: Milliseconds
  /** The number of reasons for which no packet passes, such as sleep and partitions. */
  outages: number
  /** Either all machines have a line or none. Without lines, messages have no size and blocks arrive at once. */
  line?: SimulatedLine
}

type TransferInit = BlockServerInit & { readonly blocks: BlockStore }

interface Endpoint {
  readonly node: MemoryMeshNode
  readonly process: SimulatedProcess
  readonly link: Link
  /** The peers that this process believes to be connected. */
  readonly peers: Map<NodeId, Connection>
}

/** The connections of one requester's machine. */
interface Star {
  requester: Endpoint | undefined
  /** The volunteers that have no connection, and those that have or are dialing one. */
  readonly waiting: Set<Endpoint>
  readonly connections: Map<Endpoint, Connection | 'dialing'>
}

interface Connection {
  readonly star: Star
  readonly ends: readonly [Endpoint, Endpoint]
  /** Messages that TCP retransmits when the outage ends. */
  readonly delayed: (() => void)[]
  isOpen: boolean
  cancelTimeout: (() => void) | undefined
}

/**
 * The transport between requesters and their volunteers, beneath the in-memory mesh. A connection is reliable, as TCP is: an
 * outage delays its messages, and a long one closes it. Volunteers are not connected to each other.
 */
export class SimulatedNetwork {
  /** The most connections that the requester has had at once. */
  peakConnections = 0
  /** The volunteers that have found the requester at its connection limit. */
  readonly refused = new Set<Link>()
  /** Receives the requester's requests and gossip as it sends them, and its responses as they arrive. Gossip has no `to`. */
  onMessage: ((to: NodeId | undefined, protocol: string, body: Uint8Array) => void) | undefined
  readonly #world: World
  readonly #maxConnections: number
  readonly #endpoints = new Map<Link, Endpoint>()
  readonly #volunteers = new Set<Endpoint>()
  readonly #stars = new Map<Link, Star>()

  constructor(world: World, maxConnections = Number.POSITIVE_INFINITY) {
    this.#world = world
    this.#maxConnections = maxConnections
  }

  /** Creates the mesh of a process. It gets connections between `attach` and `detach`. */
  createMesh(
    id: NodeId,
    process: SimulatedProcess,
    link: Link,
    init: MemoryMeshNodeInit & TransferInit,
  ): Mesh {
    const peers = new Map<NodeId, Connection>()
    const peerOf = ({ ends }: Connection): MemoryMeshNode => ends[ends[0].link === link ? 1 : 0].node
    const node: MemoryMeshNode = new MemoryMeshNode(id, init, {
      clock: process,
      timers: process,
      reachable: () => [...peers.values()].map(peerOf),
      find: (_, to) => (peers.has(to) ? peerOf(peers.get(to) as Connection) : undefined),
      send: (from, to, _, arrive, bytes) => this.#send(peers.get(from === id ? to : from), to, arrive, bytes),
      changed() {},
    })
    node.started = true
    this.#endpoints.set(link, { node, process, link, peers })
    const request = node.request.bind(node)
    node.request = async (to, protocol, body, options) => {
      const isRequester = this.#stars.get(link)?.requester?.node === node
      this.#world.logMessage(body)
      if (isRequester) this.onMessage?.(to, protocol, body)
      const response = await request(to, protocol, body, options)
      this.#world.logMessage(response)
      if (!isRequester) this.onMessage?.(id, protocol, response)
      return response
    }
    const publish = node.publish.bind(node)
    node.publish = (topic, body) => {
      if (this.#stars.get(link)?.requester?.node === node) this.onMessage?.(undefined, topic, body)
      return publish(topic, body)
    }
    if (link.line !== undefined) {
      const offences = {
        penalize: (_: NodeId, __: number, reason: string) =>
          this.#world.violated(`a peer was penalized for ${reason}`),
      }
      const parts = { blocks: init.blocks, clock: process, timers: process, logger: silentLogger, offences }
      const fetcher = new BlockFetcher({ ...parts, request, isConnected: (peer) => peers.has(peer) })
      new BlockServer(parts, init).open(node)
      // Compression runs on other threads, outside of virtual time.
      node.getBlock = (digest, options) => fetcher.get(digest, { ...options, compressed: false })
      node.downloadBlock = (digest, options) => fetcher.download(digest, { ...options, compressed: false })
      return node
    }
    const getBlock = node.getBlock.bind(node)
    node.getBlock = async (digest, options) => {
      await process.sleep(4 * link.latency, options?.signal)
      while (link.outages > 0 && peers.size > 0) await process.sleep(SECOND, options?.signal)
      return getBlock(digest, options)
    }
    return node
  }

  attach(link: Link, role: 'requester' | 'volunteer'): void {
    const endpoint = this.#endpoints.get(link) as Endpoint
    if (role === 'requester') {
      const create = (): Star => ({
        requester: undefined,
        waiting: new Set(this.#volunteers),
        connections: new Map(),
      })
      getOrInsert(this.#stars, link, create).requester = endpoint
    } else {
      this.#volunteers.add(endpoint)
      for (const { waiting } of this.#stars.values()) waiting.add(endpoint)
    }
    this.update(link)
  }

  /** Closes the connections of a process that has ended. */
  detach(link: Link): void {
    const endpoint = this.#endpoints.get(link)
    if (endpoint === undefined) return
    for (const connection of this.#connectionsOf(endpoint)) this.#close(connection)
    this.#endpoints.delete(link)
    this.#volunteers.delete(endpoint)
    for (const star of this.#stars.values()) {
      star.waiting.delete(endpoint)
      if (endpoint === star.requester) star.requester = undefined
    }
  }

  /** Applies a change of the link's outages. */
  update(link: Link): void {
    const endpoint = this.#endpoints.get(link)
    if (endpoint === undefined) return
    for (const connection of this.#connectionsOf(endpoint)) {
      if (isCut(connection)) {
        const timeout = (): void => this.#close(connection)
        connection.cancelTimeout ??= this.#world.time.after(CONNECTION_TIMEOUT, timeout)
        continue
      }
      connection.cancelTimeout?.()
      connection.cancelTimeout = undefined
      for (const send of connection.delayed.splice(0)) send()
    }
    for (const star of this.#stars.values())
      this.#dial(star, endpoint === star.requester ? star.waiting : [endpoint])
  }

  #connectionsOf(endpoint: Endpoint): Connection[] {
    const all = [...this.#stars.values()].flatMap(({ requester, connections }) =>
      endpoint === requester ? [...connections.values()] : [connections.get(endpoint)],
    )
    return all.filter((connection) => typeof connection === 'object')
  }

  #dial(star: Star, volunteers: Iterable<Endpoint>): void {
    const { time, random, tick } = this.#world
    if (star.requester?.link.outages !== 0) return
    for (const volunteer of volunteers) {
      if (volunteer.link.outages > 0 || !star.waiting.has(volunteer)) continue
      if (star.connections.size >= this.#maxConnections) {
        this.refused.add(volunteer.link)
        continue
      }
      star.waiting.delete(volunteer)
      star.connections.set(volunteer, 'dialing')
      time.after(random.below(Math.min(MAX_DIAL_TIME, 3 * tick)), () => this.#connect(star, volunteer))
    }
  }

  #connect(star: Star, volunteer: Endpoint): void {
    const { requester } = star
    if (!volunteer.process.isAlive || volunteer.link.outages > 0 || requester?.link.outages !== 0) {
      this.#release(star, volunteer)
      return
    }
    const ends = [requester, volunteer] as const
    const connection: Connection = { star, ends, delayed: [], isOpen: true, cancelTimeout: undefined }
    star.connections.set(volunteer, connection)
    this.peakConnections = Math.max(this.peakConnections, star.connections.size)
    notifyEnds(connection, (peers, peer) => peers.set(peer, connection))
  }

  #close(connection: Connection): void {
    connection.isOpen = false
    connection.cancelTimeout?.()
    notifyEnds(connection, (peers, peer) => peers.delete(peer))
    this.#release(connection.star, connection.ends[1])
  }

  /** Frees a volunteer's connection, for which it and others may be waiting. */
  #release(star: Star, volunteer: Endpoint): void {
    const wasFull = star.connections.size >= this.#maxConnections
    star.connections.delete(volunteer)
    if (volunteer.process.isAlive) star.waiting.add(volunteer)
    this.#dial(star, wasFull ? star.waiting : [volunteer])
  }

  #send(connection: Connection | undefined, to: NodeId, arrive: () => void, bytes = 0): void {
    if (!connection?.isOpen) return
    const [requester, volunteer] = connection.ends
    const [sender, receiver] = requester.node.self === to ? [volunteer, requester] : [requester, volunteer]
    const { time, random } = this.#world
    const deliver = (): void => {
      if (!connection.isOpen) return
      if (isCut(connection)) connection.delayed.push(() => this.#send(connection, to, arrive, bytes))
      else receiver.process.deliver(arrive)
    }
    const cross = ({ link }: Endpoint, direction: 'up' | 'down'): Milliseconds =>
      link.line?.transmit(direction, bytes, this.#world.elapsed) ?? 0
    const latency = requester.link.latency + volunteer.link.latency
    if (sender.link.line === undefined) time.after(latency + random.below(latency), deliver)
    else time.after(cross(sender, 'up'), () => time.after(cross(receiver, 'down'), deliver))
  }
}

function isCut({ ends }: Connection): boolean {
  return ends[0].link.outages + ends[1].link.outages > 0
}

function notifyEnds({ ends }: Connection, change: (peers: Endpoint['peers'], peer: NodeId) => void): void {
  for (const [own, other] of [ends, ends.toReversed()] as [Endpoint, Endpoint][]) {
    own.process.deliver(() => {
      change(own.peers, other.node.self)
      own.node.refreshPeers()
    })
  }
}
