import { digestOf, type Fuel, utf8 } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { createIdentity, signDocument } from '@askee/keys'
import { describe, expect, it } from 'vitest'
import { enginePolicyOf, type Manifest, signManifest, verifyManifest } from '../src/manifest.ts'

const identity = createIdentity(seededRandom(1))
const DIGEST = digestOf(utf8('anything'))
const plain: Manifest = {
  v: 1,
  requester: identity.id,
  purpose: 'a test',
  kind: 'scientific-compute',
  module: DIGEST,
  inputs: DIGEST,
  count: 1,
  resources: { fuel: 1n as Fuel, memoryBytes: 65_536, outputBytes: 0, wallTime: 1 },
  f: 1,
  created: 1,
  deadline: 2,
  minReputation: 0,
  nonce: new Uint8Array(16),
}

/** Signs a manifest without validating it. */
function signed(manifest: object): Uint8Array {
  return signDocument(identity, 'askee/campaign/1', manifest)
}

describe('a campaign manifest', () => {
  it('CMP-1 carries the engine policy in version 2, and defaults to any engine in version 1', () => {
    const diverse = { ...plain, v: 2, engines: 'diverse' } as const
    for (const [manifest, engines] of [
      [plain, 'any'],
      [{ ...diverse, engines: 'any' }, 'any'],
      [diverse, 'diverse'],
    ] as const) {
      const { bytes, id } = signManifest(identity, manifest)
      const read = verifyManifest(bytes)
      expect(read.manifest).toEqual(manifest)
      expect(read.id).toBe(id)
      expect(enginePolicyOf(read.manifest)).toBe(engines)
    }
  })

  it('CMP-1 is rejected if its version is unknown or its fields do not match its version', () => {
    for (const wrong of [
      { ...plain, engines: 'any' },
      { ...plain, v: 2 },
      { ...plain, v: 2, engines: 'many' },
      { ...plain, v: 3, engines: 'any' },
      { ...plain, v: 0 },
    ]) {
      expect(() => verifyManifest(signed(wrong))).toThrowError(
        expect.objectContaining({ code: 'codec/schema' }),
      )
    }
  })
})
