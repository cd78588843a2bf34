import { type Digest, digestOf, utf8 } from '@askee/core'

/** Names a partial file. The hash is reversed, so that a peer cannot supply a block with the same name. */
export function partialNameOf(key: string): Digest {
  return [...digestOf(utf8(key))].reverse().join('') as Digest
}
