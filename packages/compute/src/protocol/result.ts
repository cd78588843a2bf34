import { type Digest, digestBytes, domainHash, type Fuel, type LeaseId, type NodeId, utf8 } from '@askee/core'
import type { TrapCode } from '@askee/wasm'

/** The result that a receipt claims, with the output given as a digest. */
export interface ResultClaim {
  readonly module: Digest
  readonly input: Digest
  readonly output: Digest
  readonly trap: TrapCode | null
  readonly fuel: Fuel
}

/**
 * The digest that a worker commits to. It covers the output's digest instead of its bytes, so a signed commitment and
 * receipt are enough to prove a broken commitment.
 */
export function claimDigest({ module, input, output, trap, fuel }: ResultClaim): Digest {
  return domainHash('askee/claim/1', utf8([module, input, output, trap ?? '', fuel].join('/')))
}

/**
 * The commitment that a worker sends before any result is revealed. The nonce hides a guessable result. The node and
 * lease ids make a copied commitment useless to another node.
 * @param nonce 32 bytes
 */
export function commitmentOf(claim: Digest, nonce: Uint8Array, node: NodeId, lease: LeaseId): Digest {
  return domainHash('askee/commit/1', digestBytes(claim), nonce, utf8(node), utf8(lease))
}
