import { type BlockStore, type Mesh, type NodeId, silentLogger } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import type { Identity } from '@askee/keys'
import { BlockFetcher } from '../../../../network/src/blocks/fetching.ts'
import { BlockServer, type BlockServerInit } from '../../../../network/src/blocks/serving.ts'
import { Cluster } from './cluster.ts'

interface Uplink {
  mbps: number
  /** The bytes of blocks that the node has sent. */
  sent: number
  busyUntil: number
}

/** A cluster whose blocks travel by the product's transfer code, through an uplink for each node. Messages take no time. */
export class LineCluster extends Cluster {
  readonly #uplinks = new Map<NodeId, Uplink>()
  readonly #services = new Map<NodeId, BlockServerInit>()

  uplink(node = this.requesterIdentity.id): Uplink {
    if (!this.#uplinks.has(node)) this.#uplinks.set(node, { mbps: 1, sent: 0, busyUntil: 0 })
    return this.#uplinks.get(node) as Uplink
  }

  override async node(identity: Identity, blocks: BlockStore = createMemoryBlockStore()): Promise<Mesh> {
    const mesh = await super.node(identity, blocks)
    const { time } = this
    const parts = { blocks, clock: time, timers: time, logger: silentLogger, offences: { penalize() {} } }
    const service = () => this.#services.get(mesh.self)
    new BlockServer(parts, {
      mayFetch: (...block) => service()?.mayFetch?.(...block) ?? false,
      paceServing: async (...piece) => service()?.paceServing?.(...piece),
      onServing: (...piece) => service()?.onServing?.(...piece),
    }).open(mesh)
    const request: Mesh['request'] = async (to, protocol, body, options) => {
      const response = await mesh.request(to, protocol, body, options)
      const uplink = this.uplink(to)
      uplink.sent += response.byteLength
      uplink.busyUntil = Math.max(uplink.busyUntil, time.now()) + response.byteLength / (125 * uplink.mbps)
      await time.sleep(Math.ceil(uplink.busyUntil - time.now()), options?.signal)
      return response
    }
    const fetcher = new BlockFetcher({ ...parts, request, isConnected: (peer) => mesh.isConnected(peer) })
    mesh.getBlock = (digest, options) => fetcher.get(digest, { ...options, compressed: false })
    mesh.downloadBlock = (digest, options) => fetcher.download(digest, { ...options, compressed: false })
    return mesh
  }

  override async requester(...args: Parameters<Cluster['requester']>) {
    const requester = await super.requester(...args)
    this.#services.set(requester.mesh.self, requester)
    return requester
  }

  override async volunteer(...args: Parameters<Cluster['volunteer']>) {
    const volunteer = await super.volunteer(...args)
    this.#services.set(volunteer.id, volunteer.worker)
    return volunteer
  }
}
