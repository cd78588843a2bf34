import { type Digest, digestToBytes, domainHash, type Fuel, utf8 } from '@askee/core'
import { INSTRUMENTATION_PASS_VERSION } from './constants.ts'
import type { TrapCode } from './trap.ts'

/** A task's result, with the module and input that produced it. */
export interface ResultDigestFields {
  /** Digest of the module before the pass. */
  readonly module: Digest
  readonly input: Digest
  readonly output: Uint8Array
  readonly trap: TrapCode | null
  /** Fuel used: in [0, 2^63). */
  readonly fuel: Fuel
}

/**
 * Hashes a result. Two results have the same digest if and only if their module, input, output, trap, fuel and
 * `INSTRUMENTATION_PASS_VERSION` are all equal.
 * @deprecated Not part of the protocol: replicas commit to `digestOfResultClaim` of @askee/compute.
 */
export function resultDigest({ module, input, output, trap, fuel }: ResultDigestFields): Digest {
  const version = new Uint8Array(4)
  new DataView(version.buffer).setUint32(0, INSTRUMENTATION_PASS_VERSION)
  const used = new Uint8Array(8)
  new DataView(used.buffer).setBigUint64(0, fuel)
  const parts = [version, digestToBytes(module), digestToBytes(input), output, utf8(trap ?? ''), used]
  return domainHash('askee/result', ...parts)
}
