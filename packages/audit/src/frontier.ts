import {
  EMPTY_TREE_ROOT_HASH,
  type Hash,
  hashInteriorNode,
  hashNewlyCompletedSubtrees,
  type SubtreeHashSource,
} from './merkle.ts'

/**
 * An append-only Merkle tree that stores only the newest complete subtree of each level. That is enough to
 * add leaves and compute the root, in 32 bytes per level.
 */
export class MerkleFrontier {
  readonly #newest: Hash[] = []
  readonly #subtrees: SubtreeHashSource = { at: (level) => this.#newest[level] as Hash }
  #size = 0

  get size(): number {
    return this.#size
  }

  /** @returns the hashes of the subtrees that this leaf completes, from the leaf upwards */
  add(leaf: Hash): Hash[] {
    const completed = hashNewlyCompletedSubtrees(this.#size, leaf, this.#subtrees)
    for (const [level, hash] of completed.entries()) this.#newest[level] = hash
    this.#size++
    return completed
  }

  root(): Hash {
    let root: Hash | undefined
    for (let level = 0, rest = this.#size; rest > 0; level++, rest = Math.floor(rest / 2)) {
      if (rest % 2 === 0) continue
      const left = this.#newest[level] as Hash
      root = root === undefined ? left : hashInteriorNode(left, root)
    }
    return root ?? EMPTY_TREE_ROOT_HASH
  }
}
