import { AskeeError, bytesEqual, sha256 } from '@askee/core'

/** A 32-byte SHA-256 hash. */
export type Hash = Uint8Array

const LEAF = Uint8Array.of(0)
const NODE = Uint8Array.of(1)

export const EMPTY_TREE_ROOT_HASH: Hash = hashOf()

/** The Merkle tree hash of one entry (RFC 6962, section 2.1). */
export function leafHash(entry: Uint8Array): Hash {
  return hashOf(LEAF, entry)
}

export function hashInteriorNode(left: Hash, right: Hash): Hash {
  return hashOf(NODE, left, right)
}

function hashOf(...parts: readonly Uint8Array[]): Hash {
  return new Uint8Array(sha256(...parts))
}

/**
 * Looks up the hashes of a Merkle tree's complete subtrees. Level 0 is the leaves, and `at(level, i)` is the hash of
 * the `i`-th run of 2^level leaves.
 */
export interface SubtreeHashSource {
  at(level: number, index: number): Hash
}

/** The hashes of the subtrees that become complete when leaf `index` is appended, starting with the leaf itself. */
export function hashNewlyCompletedSubtrees(index: number, leaf: Hash, subtrees: SubtreeHashSource): Hash[] {
  const completed = [leaf]
  for (let level = 0, at = index; at % 2 === 1; level++, at = (at - 1) / 2) {
    completed.push(hashInteriorNode(subtrees.at(level, at - 1), completed[level] as Hash))
  }
  return completed
}

/** The Merkle root of the first `size` leaves. It reads O(log size) hashes. */
export function merkleRootHash(size: number, subtrees: SubtreeHashSource): Hash {
  checkSize(size)
  return size === 0 ? EMPTY_TREE_ROOT_HASH : rangeHash(0, size, subtrees)
}

/** The Merkle hash of `count` leaves from `start`, where `start` must be a multiple of the smallest power of two ≥ `count`. */
function rangeHash(start: number, count: number, subtrees: SubtreeHashSource): Hash {
  const level = Math.log2(count)
  if (Number.isInteger(level)) return subtrees.at(level, start / count)
  const left = greatestPowerBelow(count)
  return hashInteriorNode(rangeHash(start, left, subtrees), rangeHash(start + left, count - left, subtrees))
}

/**
 * The Merkle inclusion proof of leaf `index`, from its sibling up to the root (RFC 6962, section 2.1.1).
 * @throws AskeeError `audit/range`
 */
export function inclusionProof(index: number, size: number, subtrees: SubtreeHashSource): Hash[] {
  checkSize(size)
  if (!(Number.isSafeInteger(index) && index >= 0 && index < size)) {
    throw new AskeeError('audit/range', `expected an entry below ${size}, received ${index}`)
  }
  const path = (start: number, count: number): Hash[] => {
    if (count === 1) return []
    const left = greatestPowerBelow(count)
    return index < start + left
      ? [...path(start, left), rangeHash(start + left, count - left, subtrees)]
      : [...path(start + left, count - left), rangeHash(start, left, subtrees)]
  }
  return path(0, size)
}

/**
 * The Merkle proof that the tree of `first` leaves is a prefix of the tree of `second` (RFC 6962, section 2.1.2).
 * @throws AskeeError `audit/range`
 */
export function consistencyProof(first: number, second: number, subtrees: SubtreeHashSource): Hash[] {
  checkSize(second)
  if (!(Number.isSafeInteger(first) && first >= 0 && first <= second)) {
    throw new AskeeError('audit/range', `expected a size of at most ${second}, received ${first}`)
  }
  const subproof = (start: number, count: number): Hash[] => {
    // The verifier already has the hash of the range that starts at 0: it is the first tree's root.
    if (first === start + count) return start === 0 ? [] : [rangeHash(start, count, subtrees)]
    const left = greatestPowerBelow(count)
    return first <= start + left
      ? [...subproof(start, left), rangeHash(start + left, count - left, subtrees)]
      : [...subproof(start + left, count - left), rangeHash(start, left, subtrees)]
  }
  return first === 0 ? [] : subproof(0, second)
}

/** Maximum number of hashes in a Merkle proof, enough for a tree of 2^53 leaves. */
export const MAX_PROOF_HASHES = 64

/** Whether `leaf` is entry `index` of the tree of `size` leaves with this root (RFC 9162, section 2.1.3.2). */
export function verifyInclusion(
  leaf: Hash,
  index: number,
  size: number,
  proof: readonly Hash[],
  root: Hash,
): boolean {
  if (!isSize(index) || !isSize(size) || index >= size || proof.length > MAX_PROOF_HASHES) return false
  let at = index
  let last = size - 1
  let hash = leaf
  for (const sibling of proof) {
    if (last === 0) return false
    if (at % 2 === 1 || at === last) {
      hash = hashInteriorNode(sibling, hash)
      while (at % 2 === 0 && at !== 0) [at, last] = [at / 2, Math.floor(last / 2)]
    } else {
      hash = hashInteriorNode(hash, sibling)
    }
    at = Math.floor(at / 2)
    last = Math.floor(last / 2)
  }
  return last === 0 && bytesEqual(hash, root)
}

/** Whether `proof` shows that the tree of `first` leaves is a prefix of the tree of `second` (RFC 9162, section 2.1.4.2). */
export function verifyConsistency(
  first: number,
  firstRoot: Hash,
  second: number,
  secondRoot: Hash,
  proof: readonly Hash[],
): boolean {
  if (!isSize(first) || !isSize(second) || first > second || proof.length > MAX_PROOF_HASHES) return false
  if (first === second) return proof.length === 0 && bytesEqual(firstRoot, secondRoot)
  if (first === 0) return proof.length === 0 && bytesEqual(firstRoot, EMPTY_TREE_ROOT_HASH)
  const [begin, ...rest] = Number.isInteger(Math.log2(first)) ? [firstRoot, ...proof] : proof
  if (begin === undefined) return false
  let at = first - 1
  let last = second - 1
  while (at % 2 === 1) [at, last] = [(at - 1) / 2, Math.floor(last / 2)]
  let old = begin
  let now = begin
  for (const sibling of rest) {
    if (last === 0) return false
    if (at % 2 === 1 || at === last) {
      old = hashInteriorNode(sibling, old)
      now = hashInteriorNode(sibling, now)
      while (at % 2 === 0 && at !== 0) [at, last] = [at / 2, Math.floor(last / 2)]
    } else {
      now = hashInteriorNode(now, sibling)
    }
    at = Math.floor(at / 2)
    last = Math.floor(last / 2)
  }
  return last === 0 && bytesEqual(old, firstRoot) && bytesEqual(now, secondRoot)
}

function isSize(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0
}

function checkSize(size: number): void {
  if (!isSize(size)) throw new AskeeError('audit/range', `expected a tree's size, received ${size}`)
}

/** The greatest power of two that is less than `count`. Requires `count` ≥ 2. */
function greatestPowerBelow(count: number): number {
  let power = 1
  while (power * 2 < count) power *= 2
  return power
}
