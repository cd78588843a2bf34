import { digestOfResultClaim } from '@askee/compute-protocol/result'
import { type Digest, digestOf, type Fuel, utf8 } from '@askee/core'
import type { CoordinatorEffect } from '../../src/coordinator/state/events.ts'

export const FAKE_DOCUMENT_DIGEST = digestOf(utf8('document'))
export const TEST_COMMITMENT_NONCE = '07'.repeat(32)

/** Returns the output digest and claim digest for a result with this output. */
export function digestsForOutput(output: string): { output: Digest; claim: Digest } {
  const digest = digestOf(utf8(output))
  const claim = digestOfResultClaim({
    module: FAKE_DOCUMENT_DIGEST,
    input: FAKE_DOCUMENT_DIGEST,
    output: digest,
    trap: null,
    fuel: 5n as Fuel,
  })
  return { output: digest, claim }
}

/** Returns a fake digest for the node's signed receipts. */
export function fakeReceiptsDigest(node: string): Digest {
  return digestOf(utf8(`receipts of ${node}`))
}

export function effectTypes(effects: readonly CoordinatorEffect[]): string[] {
  return effects.map(({ type }) => type)
}
