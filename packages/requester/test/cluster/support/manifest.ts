import { type Manifest, type SignedManifest, signManifest } from '@askee/compute-protocol/manifest'
import { digestOf, type Fuel, type Random } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import type { Identity } from '@askee/keys'
import { EMPTY_MODULE } from './function-executor.ts'

/**
 * Signs a campaign manifest for five tasks that run the empty module. The test consents cover this campaign. The manifest
 * expires a minute after the start of virtual time.
 */
export function signTestManifest(
  identity: Identity,
  random: Random,
  {
    created = new VirtualTime().now(),
    outputBytes = 100,
    ...fields
  }: Partial<Pick<Manifest, 'purpose' | 'module' | 'count' | 'created'>> & {
    readonly outputBytes?: number
  } = {},
): SignedManifest {
  return signManifest(identity, {
    v: 1,
    requester: identity.id,
    purpose: 'tests',
    kind: 'scientific-compute',
    module: digestOf(EMPTY_MODULE),
    inputs: digestOf(new Uint8Array()),
    count: 5,
    resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes, wallTime: 1000 },
    f: 1,
    created,
    deadline: created + 60_000,
    minReputation: 0,
    nonce: random.bytes(16),
    ...fields,
  })
}
