import { BoundedMap, type Milliseconds, type NodeId } from '@askee/core'
import type { ConsentClaims } from '../token/claims.ts'

/** Maximum queued lookups per node. Further lookups are dropped, and tried again when the token is next presented. */
const MAX_QUEUED_PER_NODE = 64
/** Maximum length of each of the two lookup queues: one for tokens that were looked up before, and one for new tokens. */
const MAX_QUEUED = 4096
/** Concurrent lookups reserved for tokens that were looked up before, so that a flood of new tokens cannot starve them. */
const RESERVED_PERMITS = 2
/** For how many nodes the times of past lookups are remembered. The tokens of a forgotten node are simply looked up again. */
const NODES = 4096
const TOKENS_OF_NODE = 64

/** The priority of a token's lookup: `known` if the token was looked up before, otherwise `new`. */
export type LookupPriority = 'known' | 'new'

/** A round-robin queue by node, so that a node with many requests delays only itself. */
class Queue {
  readonly #byNode = new Map<NodeId, (() => void)[]>()
  #length = 0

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

/** A semaphore for lookups. It serves previously seen tokens first, and nodes in round-robin order. */
export class FairSemaphore {
  readonly #max: number
  readonly #known = new Queue()
  readonly #new = new Queue()
  #active = 0

  constructor(max: number) {
    this.#max = max
  }

  /** Resolves when the caller may start its lookup; it must then call `release`. Returns undefined if the queue is full. */
  acquire(node: NodeId, priority: LookupPriority): Promise<void> | undefined {
    const queue = priority === 'known' ? this.#known : this.#new
    let begin = (): void => {}
    const permit = new Promise<void>((resolve) => {
      begin = resolve
    })
    if (!queue.add(node, begin)) return undefined
    this.#next()
    return permit
  }

  release(): void {
    this.#active--
    this.#next()
  }

  #next(): void {
    while (this.#active < this.#max) {
      const isLast = this.#active >= this.#max - RESERVED_PERMITS
      const begin = this.#known.next() ?? (isLast ? undefined : this.#new.next())
      if (begin === undefined) return
      this.#active++
      begin()
    }
  }
}

type TokenKey = Pick<ConsentClaims, 'issuer' | 'id' | 'subject'>

/** When each token's revocation was last looked up. Each node has its own quota and cannot evict another node's entries. */
export class LastLookupTimes {
  readonly #byNode = new BoundedMap<NodeId, Map<string, Milliseconds>>(NODES)

  /** Monotonic time of the last lookup, if any. */
  at({ issuer, id, subject }: TokenKey): Milliseconds | undefined {
    return this.#byNode.get(subject)?.get(`${issuer} ${id}`)
  }

  note({ issuer, id, subject }: TokenKey, now: Milliseconds): void {
    const own = this.#byNode.get(subject) ?? new BoundedMap<string, Milliseconds>(TOKENS_OF_NODE)
    this.#byNode.set(subject, own)
    // Issuers choose token ids, so an id is unique only for one issuer.
    own.set(`${issuer} ${id}`, now)
  }
}
