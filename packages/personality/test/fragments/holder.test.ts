import { errorCode, type NodeId, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { describe, expect, it } from 'vitest'
import { signFragment, verifyFragment } from '../../src/fragments/document.ts'
import { FragmentStore, MAX_STORED_FRAGMENT_BYTES } from '../../src/fragments/fragment-store.ts'
import type { FragmentKind } from '../../src/fragments/kinds.ts'
import { FRAGMENT_STORAGE_PROTOCOL } from '../../src/fragments/protocol.ts'
import { createHolderNetwork, type TestHolder } from './nodes.ts'

const NODE = 'node' as NodeId

function fragment(
  at: number,
  size = 10,
  node = NODE,
  owner = createIdentity(systemRandom),
  kind: FragmentKind = 'core',
) {
  return verifyFragment(signFragment(owner, { node, kind, at, fields: { traits: new Uint8Array(size) } }))
}

function refusal(act: () => void): string | undefined {
  try {
    act()
    return undefined
  } catch (error) {
    return errorCode(error)
  }
}

describe('the fragment holder', () => {
  it('CON-1 stores a fragment only if the user allows it and the sender is the node named in it', async () => {
    const { all, node, owner, time } = await createHolderNetwork(1)
    const [one] = [...all.values()] as [TestHolder]
    const asker = await node('asker')
    const keep = (at: number, from = asker.self) =>
      asker.request(
        one.mesh.self,
        FRAGMENT_STORAGE_PROTOCOL,
        signFragment(owner, { node: from, kind: 'core', at, fields: {} }),
      )
    one.agrees = false
    await expect(keep(1)).rejects.toMatchObject({ details: { code: 'fragments/declined' } })
    one.agrees = true
    await keep(1)
    expect(one.holder.holds().count).toBe(1)
    await expect(keep(2, 'another' as NodeId)).rejects.toMatchObject({
      details: { code: 'fragments/foreign' },
    })
    one.holder.clear()
    expect(one.holder.holds()).toEqual({ count: 0, bytes: 0 })
    await time.advance(1)
  })

  it('PER-2 drops a fragment at the end of its lifetime, even if the fragment was sent again', () => {
    const store = new FragmentStore()
    const first = fragment(5)
    store.keep(first, 0)
    expect(refusal(() => store.keep(first, 1000))).toBe('fragments/stale')
    expect(store.expire(3_599_999)).toBe(3_600_000)
    expect(store.expire(3_600_000)).toBeUndefined()
    expect([store.count, store.bytes]).toEqual([0, 0])
  })

  it('PER-2 enforces its per-node and total storage limits, evicting large fragments in favor of small ones', () => {
    const store = new FragmentStore()
    for (let i = 0; i < 6; i += 1) store.keep(fragment(i), 0)
    expect(refusal(() => store.keep(fragment(9), 0))).toBe('fragments/too-many')
    let nodes = 0
    for (; store.bytes < MAX_STORED_FRAGMENT_BYTES - 16_500; nodes += 1) {
      store.keep(fragment(1, 16_000, `node-${100 + nodes}` as NodeId), 0)
    }
    const before = store.count
    expect(refusal(() => store.keep(fragment(1, 16_000, 'last-one' as NodeId), 0))).toBe('fragments/full')
    expect(store.count).toBe(before)
    for (let i = 0; i < 300; i += 1) store.keep(fragment(1, 100, `small-${i}` as NodeId), 0)
    expect(store.bytes).toBeLessThanOrEqual(MAX_STORED_FRAGMENT_BYTES)
    expect(store.count).toBeGreaterThan(before + 250)
  })

  it('PER-2 rejects an oversized fragment', () => {
    expect(() => fragment(1, 17_000)).toThrow('expected at most')
  })
})
