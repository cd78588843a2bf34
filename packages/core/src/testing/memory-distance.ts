import { createHash } from 'node:crypto'
import { utf8 } from '../bytes.ts'

/** Sorts `nodes` by the XOR distance between the SHA-256 of their id and of the key, nearest first. */
export function sortByXorDistance<T extends { readonly self: string }>(
  nodes: readonly T[],
  key: Uint8Array,
): T[] {
  const hash = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest()
  const target = hash(key)
  return nodes
    .map((node) => ({ node, distance: hash(utf8(node.self)).map((byte, i) => byte ^ (target[i] as number)) }))
    .sort((a, b) => Buffer.compare(a.distance, b.distance))
    .map(({ node }) => node)
}
