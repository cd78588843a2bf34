import type { Mesh, Milliseconds, NodeId } from '@askee/core'
import { MemoryMeshNode, type MemoryMeshNodeInit } from '@askee/core/testing'
import { SECOND } from '@askee/core/units'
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
}

interface Endpoint {
  readonly node: MemoryMeshNode
  readonly process: SimulatedProcess
  readonly link: Link
  /** The peers that this process believes to be connected. */
  readonly peers: Map<NodeId, Connection>
}

interface Connection {
  readonly ends: readonly [Endpoint, Endpoint]
  /** Messages that TCP retransmits when the outage ends. */
  readonly delayed: (() => void)[]
  isOpen: boolean
  cancelTimeout: (() => void) | undefined
}

/**
 * The transport between one requester and its volunteers, beneath the in-memory mesh. A connection is reliable, as TCP is: an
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
  /** The volunteers that have no connection, and those that have or are dialing one. */
  readonly #waiting = new Set<Endpoint>()
  readonly #connections = new Map<Endpoint, Connection | 'dialing'>()
  #requester: Endpoint | undefined

  constructor(world: World, maxConnections = Number.POSITIVE_INFINITY) {
    this.#world = world
    this.#maxConnections = maxConnections
  }

  /** Creates the mesh of a process. It gets connections between `attach` and `detach`. */
  createMesh(id: NodeId, process: SimulatedProcess, link: Link, init: MemoryMeshNodeInit): Mesh {
    const peers = new Map<NodeId, Connection>()
    const peerOf = ({ ends }: Connection): MemoryMeshNode => ends[ends[0].link === link ? 1 : 0].node
    const node: MemoryMeshNode = new MemoryMeshNode(id, init, {
      clock: process,
      timers: process,
      reachable: () => [...peers.values()].map(peerOf),
      find: (_, to) => (peers.has(to) ? peerOf(peers.get(to) as Connection) : undefined),
      send: (from, to, _, arrive) => this.#send(peers.get(from === id ? to : from), to, arrive),
      changed() {},
    })
    node.started = true
    this.#endpoints.set(link, { node, process, link, peers })
    const request = node.request.bind(node)
    node.request = async (to, protocol, body, options) => {
      const isRequester = this.#requester?.node === node
      this.#world.logMessage(body)
      if (isRequester) this.onMessage?.(to, protocol, body)
      const response = await request(to, protocol, body, options)
      this.#world.logMessage(response)
      if (!isRequester) this.onMessage?.(id, protocol, response)
      return response
    }
    const publish = node.publish.bind(node)
    node.publish = (topic, body) => {
      if (this.#requester?.node === node) this.onMessage?.(undefined, topic, body)
      return publish(topic, body)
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
    if (role === 'requester') this.#requester = endpoint
    else this.#waiting.add(endpoint)
    this.update(link)
  }

  /** Closes the connections of a process that has ended. */
  detach(link: Link): void {
    const endpoint = this.#endpoints.get(link)
    if (endpoint === undefined) return
    for (const connection of this.#connectionsOf(endpoint)) this.#close(connection)
    this.#endpoints.delete(link)
    this.#waiting.delete(endpoint)
    if (endpoint === this.#requester) this.#requester = undefined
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
    this.#dial(endpoint === this.#requester ? this.#waiting : [endpoint])
  }

  #connectionsOf(endpoint: Endpoint): Connection[] {
    const all =
      endpoint === this.#requester ? [...this.#connections.values()] : [this.#connections.get(endpoint)]
    return all.filter((connection) => typeof connection === 'object')
  }

  #dial(volunteers: Iterable<Endpoint>): void {
    const { time, random, tick } = this.#world
    if (this.#requester?.link.outages !== 0) return
    for (const volunteer of volunteers) {
      if (volunteer.link.outages > 0 || !this.#waiting.has(volunteer)) continue
      if (this.#connections.size >= this.#maxConnections) {
        this.refused.add(volunteer.link)
        continue
      }
      this.#waiting.delete(volunteer)
      this.#connections.set(volunteer, 'dialing')
      time.after(random.below(Math.min(MAX_DIAL_TIME, 3 * tick)), () => this.#connect(volunteer))
    }
  }

  #connect(volunteer: Endpoint): void {
    const requester = this.#requester
    if (!volunteer.process.isAlive || volunteer.link.outages > 0 || requester?.link.outages !== 0) {
      this.#release(volunteer)
      return
    }
    const ends = [requester, volunteer] as const
    const connection: Connection = { ends, delayed: [], isOpen: true, cancelTimeout: undefined }
    this.#connections.set(volunteer, connection)
    this.peakConnections = Math.max(this.peakConnections, this.#connections.size)
    notifyEnds(connection, (peers, peer) => peers.set(peer, connection))
  }

  #close(connection: Connection): void {
    connection.isOpen = false
    connection.cancelTimeout?.()
    notifyEnds(connection, (peers, peer) => peers.delete(peer))
    this.#release(connection.ends[1])
  }

  /** Frees a volunteer's connection, for which it and others may be waiting. */
  #release(volunteer: Endpoint): void {
    const wasFull = this.#connections.size >= this.#maxConnections
    this.#connections.delete(volunteer)
    if (volunteer.process.isAlive) this.#waiting.add(volunteer)
    this.#dial(wasFull ? this.#waiting : [volunteer])
  }

  #send(connection: Connection | undefined, to: NodeId, arrive: () => void): void {
    if (!connection?.isOpen) return
    const [requester, volunteer] = connection.ends
    const latency = requester.link.latency + volunteer.link.latency
    this.#world.time.after(latency + this.#world.random.below(latency), () => {
      if (!connection.isOpen) return
      if (isCut(connection)) connection.delayed.push(() => this.#send(connection, to, arrive))
      else (requester.node.self === to ? requester : volunteer).process.deliver(arrive)
    })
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
