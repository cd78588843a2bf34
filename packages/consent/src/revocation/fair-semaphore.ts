import type { NodeId } from '@askee/core'

/** Maximum queued lookups per node. Further lookups are dropped, and tried again when the token is next presented. */
const MAX_QUEUED_PER_NODE = 64
/** Maximum length of each of the two lookup queues: one for tokens that were looked up before, and one for new tokens. */
const MAX_QUEUED = 16_384
/** Concurrent lookups reserved for tokens that were looked up before, so that a flood of new tokens cannot starve them. */
const RESERVED_PERMITS = 2

/** A round-robin queue by node, so that a node with many requests delays only itself. */
class Queue {
  readonly #byNode = new Map<NodeId, (() => void)[]>()
  #length = 0

  get isEmpty(): boolean {
    return this.#length === 0
  }

  /** Returns false if the queue is full. */
  add(node: NodeId, begin: () => void): boolean {
    const own = this.#byNode.get(node) ?? []
    if (this.#length >= MAX_QUEUED || own.length >= MAX_QUEUED_PER_NODE) return false
    own.push(begin)
    this.#byNode.set(node, own)
    this.#length++
    return true
  }

  next(): (() => void) | undefined {
    const [first] = this.#byNode
    if (first === undefined) return undefined
    const [node, own] = first
    const begin = own.shift()
    this.#length--
    this.#byNode.delete(node)
    if (own.length > 0) this.#byNode.set(node, own)
    return begin
  }
}

/**
 * A semaphore for lookups. Unlike a first-in, first-out semaphore, which one node could fill, it serves previously seen and
 * new tokens in turn, and nodes in round-robin order.
 */
export class FairSemaphore {
  readonly #max: number
  readonly #known = new Queue()
  readonly #new = new Queue()
  #active = 0
  #activeNew = 0
  #wasKnown = false

  constructor(max: number) {
    this.#max = max
  }

  /**
   * Resolves when the caller may start its lookup; it must then call `release`. Returns undefined if the queue is full.
   * @param isKnown whether the token was looked up before
   */
  acquire(node: NodeId, isKnown: boolean): Promise<void> | undefined {
    const { promise: permit, resolve } = Promise.withResolvers<void>()
    if (!(isKnown ? this.#known : this.#new).add(node, resolve)) return undefined
    this.#next()
    return permit
  }

  /** @param isKnown as in `acquire` */
  release(isKnown: boolean): void {
    if (!isKnown) this.#activeNew--
    this.#active--
    this.#next()
  }

  #next(): void {
    while (this.#active < this.#max) {
      const isLast = this.#activeNew >= this.#max - RESERVED_PERMITS
      const isNewNext = !isLast && !this.#new.isEmpty && (this.#wasKnown || this.#known.isEmpty)
      const begin = (isNewNext ? this.#new : this.#known).next()
      if (begin === undefined) return
      this.#wasKnown = !isNewNext
      this.#active++
      if (isNewNext) this.#activeNew++
      begin()
    }
  }
}
