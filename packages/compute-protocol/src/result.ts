import {
  type Digest,
  digestToBytes,
  domainHash,
  type Fuel,
  type LeaseId,
  type NodeId,
  utf8,
} from '@askee/core'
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
 * Hashes a result for a worker's commitment. The hash covers the output's digest instead of the output itself, so a broken
 * commitment can be proven from the signed commitment and receipt alone.
 */
export function digestOfResultClaim({ module, input, output, trap, fuel }: ResultClaim): Digest {
  return domainHash('askee/claim/1', utf8([module, input, output, trap ?? '', fuel].join('/')))
}

/**
 * Computes the commitment that a worker sends before any result is revealed. The nonce keeps others from guessing the result.
 * The node id and the lease id are included so that another node cannot reuse the commitment.
 * @param nonce 32 bytes
 */
export function computeResultCommitment(
  claim: Digest,
  nonce: Uint8Array,
  node: NodeId,
  lease: LeaseId,
): Digest {
  return domainHash('askee/commit/1', digestToBytes(claim), nonce, utf8(node), utf8(lease))
}
