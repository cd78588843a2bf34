import { GIB } from '@askee/core/units'
import { resolveConnectionLimit } from '@askee/network'
import type { NodeIndex } from './world.ts'

/** The machine of a simulated requester. It has systemd's default limit on open files. */
const REQUESTER_MACHINE = { memoryBytes: 16 * GIB, fileDescriptors: 524_288 }

/** The configured limit, or else the product's default on a simulated requester's machine. */
export function connectionLimitOf(configured: number | undefined): number {
  return resolveConnectionLimit(configured, REQUESTER_MACHINE).limit
}

/** A requester's connections to its volunteers. A volunteer that finds none free gets one as soon as another disconnects. */
export class ConnectionTable {
  /** The largest number of simultaneous connections so far. */
  peak = 0
  /** Volunteers that were refused at least once. */
  readonly refused = new Set<NodeIndex>()
  readonly limit: number
  readonly #connected = new Set<NodeIndex>()
  readonly #waiting = new Set<NodeIndex>()

  constructor(limit: number) {
    this.limit = limit
  }

  connect(node: NodeIndex): void {
    if (this.#connected.has(node)) return
    if (this.#connected.size < this.limit) this.peak = Math.max(this.peak, this.#connected.add(node).size)
    else {
      this.#waiting.add(node)
      this.refused.add(node)
    }
  }

  /** @returns the volunteer that gets the freed connection, if one was waiting */
  disconnect(node: NodeIndex): NodeIndex | undefined {
    this.#waiting.delete(node)
    if (!this.#connected.delete(node)) return undefined
    const [next] = this.#waiting
    if (next === undefined) return undefined
    this.#waiting.delete(next)
    this.#connected.add(next)
    return next
  }

  isWaiting(node: NodeIndex): boolean {
    return this.#waiting.has(node)
  }
}
