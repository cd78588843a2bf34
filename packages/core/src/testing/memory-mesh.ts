import { systemClock, systemTimers } from '../adapters/system.ts'
import { AskeeError } from '../errors.ts'
import type { Milliseconds, NodeId } from '../ids.ts'
import type { Clock } from '../ports/clock.ts'
import type { Mesh } from '../ports/mesh.ts'
import type { Timers } from '../ports/timers.ts'
import { MemoryMeshNode, type MemoryMeshNodeInit, type MemoryNetworkView } from './memory-mesh-node.ts'
import type { MeshMessageKind } from './memory-transport.ts'

export interface MemoryMeshInit {
  /** Timers for delays and timeouts. Default: the system's. Pass `VirtualTime` for reproducible runs. */
  readonly timers?: Timers
  readonly clock?: Clock
  /** One-way delay of a message. By default, messages arrive in the next microtask. */
  readonly latency?: (from: NodeId, to: NodeId) => Milliseconds
}

/** Returns true if the message should be dropped. */
export type MessageDropRule = (from: NodeId, to: NodeId, kind: MeshMessageKind) => boolean

/**
 * A simulated network in one process. Every started node is connected to all nodes that it can reach. Messages are
 * copied and delivered asynchronously. Ids are opaque strings, and nothing is signed because a node cannot forge its
 * sender id.
 */
export interface MemoryMeshNetwork {
  /**
   * Creates a node without starting it.
   * @throws AskeeError `mesh/refused` if a running node has the id
   */
  node(id: NodeId, init: MemoryMeshNodeInit): Mesh
  /** Partitions the network into groups. Nodes that are not listed form one more group. */
  partition(...groups: readonly (readonly NodeId[])[]): void
  /** Ends the partition. */
  heal(): void
  /** Silently drops the messages that match `rule`. The returned function removes the rule. */
  drop(rule: MessageDropRule): () => void
}

/** Creates a simulated network whose nodes implement `Mesh`. */
export function createMemoryMeshNetwork(init: MemoryMeshInit = {}): MemoryMeshNetwork {
  const nodes = new Map<NodeId, MemoryMeshNode>()
  const rules = new Set<MessageDropRule>()
  let side = new Map<NodeId, number>()

  const connected = (a: NodeId, b: NodeId): boolean => side.get(a) === side.get(b)
  const find = (from: NodeId, to: NodeId): MemoryMeshNode | undefined => {
    const node = nodes.get(to)
    return node?.started && nodes.get(from)?.started && connected(from, to) ? node : undefined
  }
  const view: MemoryNetworkView = {
    timers: init.timers ?? systemTimers,
    clock: init.clock ?? systemClock,
    find,
    reachable: (from) =>
      [...nodes.values()].filter((node) => node.self !== from && find(from, node.self) === node),
    send(from, to, kind, arrive) {
      for (const lost of rules) if (lost(from, to, kind)) return
      const deliver = (): void => {
        if (from === to || find(from, to) !== undefined) arrive()
      }
      const delay = init.latency?.(from, to) ?? 0
      if (delay > 0) view.timers.after(delay, deliver)
      else queueMicrotask(deliver)
    },
    changed: () => {
      for (const node of nodes.values()) node.refreshPeers()
    },
  }

  return {
    node(id, nodeInit) {
      if (nodes.get(id)?.started) throw new AskeeError('mesh/refused', `the id ${id} is taken`)
      const node = new MemoryMeshNode(id, nodeInit, view)
      nodes.set(id, node)
      return node
    },
    partition(...groups) {
      side = new Map(groups.flatMap((group, index) => group.map((id): [NodeId, number] => [id, index + 1])))
      view.changed()
    },
    heal() {
      side = new Map()
      view.changed()
    },
    drop(rule) {
      rules.add(rule)
      return () => rules.delete(rule)
    },
  }
}
