import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { HOUR, MINUTE } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { describe, expect, it } from 'vitest'
import { signFragment } from '../../src/fragments/document.ts'
import {
  createFragmentHolder,
  createLastingHolder,
  FRAGMENT_STORAGE_PROTOCOL,
  type FragmentKind,
  type FragmentProject,
  LastingFragmentClient,
  type LastingFragmentRow,
  type LastingFragmentTable,
  MAX_PROJECT_LASTING_BYTES,
  signLastingFragment,
} from '../../src/fragments/index.ts'
import { type LastingFragment, MAX_LASTING_FRAGMENT_BYTES } from '../../src/fragments/lasting/document.ts'
import { keyOf, ProjectLastingStore, sizeOf } from '../../src/fragments/lasting/project-store.ts'
import { createHolderNetwork } from './nodes.ts'

const { signal } = new AbortController()
const isVolunteer = (node = 'volunteer'): boolean => node.startsWith('volunteer')
const PRIVATE_PROJECT: FragmentProject = { admits: isVolunteer, knows: isVolunteer }
const OPEN_PROJECT: FragmentProject = { admits: () => true, knows: isVolunteer }

function createTable(): LastingFragmentTable {
  const rows = new Map<string, LastingFragmentRow>()
  return {
    read: () => [...rows.values()],
    write(changed, deleted) {
      for (const key of deleted) rows.delete(key)
      for (const row of changed) rows.set(row.key, row)
    },
  }
}

describe('a project', () => {
  it('PER-2 holds one core fragment of each volunteer for its lifetime, and nothing else', async () => {
    const { node, time } = await createHolderNetwork(0)
    const mesh = await node('project')
    const base = { mesh, clock: time, timers: time }
    const holder = createFragmentHolder({ ...base, mayKeep: () => false, project: PRIVATE_PROJECT })
    await holder.start()
    const [volunteer, stranger] = [await node('volunteer'), await node('stranger')]
    const keep = (from: typeof mesh, kind: FragmentKind) =>
      from.request(
        mesh.self,
        FRAGMENT_STORAGE_PROTOCOL,
        signFragment(createIdentity(systemRandom), { node: from.self, kind, at: 1, fields: {} }),
      )
    const declined = { details: { code: 'fragments/declined' } }
    await expect(keep(stranger, 'core')).rejects.toMatchObject(declined)
    await expect(keep(volunteer, 'relationships')).rejects.toMatchObject(declined)
    await keep(volunteer, 'core')
    await keep(volunteer, 'core')
    holder.enforcePermission()
    expect(holder.holds().count).toBe(1)
    await time.advance(HOUR)
    expect(holder.holds()).toEqual({ count: 0, bytes: 0 })
  })

  it('PER-8 has room for the largest lasting fragments of 1,000 volunteers, among strangers who fill it', async () => {
    const time = new VirtualTime()
    const store = new ProjectLastingStore(createTable(), OPEN_PROJECT, time)
    const bytes = new Uint8Array(MAX_LASTING_FRAGMENT_BYTES)
    const largest = (owner: string): LastingFragment => ({
      owner: owner as NodeId,
      at: 0,
      sealed: bytes,
      bytes,
    })
    const keep = (node: string, owner = node) => store.keep(largest(owner), node as NodeId)
    const flood = (name: string) => () => {
      for (let i = 0; i < 2000; i++) keep(`${name}-${i}`)
    }
    const volunteers = Array.from({ length: 1000 }, (_, i) => `volunteer-${i}`)
    expect(flood('early')).toThrow('no room')
    for (let round = 0; round < 4; round++) {
      for (const node of volunteers) keep(node)
      expect(flood('late')).toThrow('no room')
      await time.advance(6 * HOUR)
    }
    // The strangers' fragments become the most recent ones.
    for (const { sender } of store.all()) if (!isVolunteer(sender)) keep(sender)
    expect(() => {
      for (let i = 0; i < 30; i++) keep('volunteer-greedy', `owner-${i}`)
    }).toThrow('no room')
    // Only the greedy volunteer's excess can make room now.
    volunteers.push('volunteer-last')
    keep('volunteer-last')
    expect(volunteers.filter((node) => store.get(keyOf(largest(node))) === undefined)).toEqual([])
    expect(store.all().reduce((sum, one) => sum + sizeOf(one), 0)).toBeLessThanOrEqual(
      MAX_PROJECT_LASTING_BYTES,
    )
  })

  const fragmentOf = (owner: string, at = 0): LastingFragment => {
    const bytes = new Uint8Array(MAX_LASTING_FRAGMENT_BYTES)
    return { owner: owner as NodeId, at, sealed: bytes, bytes }
  }

  it('PER-8 keeps a volunteer’s own fragment among the replicas that it sends before and after it', () => {
    const store = new ProjectLastingStore(createTable(), OPEN_PROJECT, new VirtualTime())
    for (const owner of [...'abcde', 'own', ...'fghij']) store.keep(fragmentOf(owner), 'volunteer' as NodeId)
    expect(store.all().map(({ fragment }) => fragment.owner)).toContain('own')
    expect(() => {
      for (let i = 0; i < 17; i++) store.keep(fragmentOf(`owner-${i}`), 'stranger' as NodeId)
    }).toThrow('at most 16')
  })

  it('PER-8 charges a fragment to the restored volunteer instead of its retired node', () => {
    const store = new ProjectLastingStore(createTable(), OPEN_PROJECT, new VirtualTime())
    for (const [at, node] of ['retired', 'volunteer-restored', 'stranger', 'volunteer-holder'].entries())
      store.keep(fragmentOf('own', at), node as NodeId)
    expect(store.all().map(({ sender }) => sender)).toEqual(['volunteer-restored'])
  })

  it('PER-8 keeps lasting fragments across a restart, including those in the file of other fragments', async () => {
    const { node, time } = await createHolderNetwork(0)
    const mesh = await node('project')
    const sign = () => signLastingFragment(createIdentity(systemRandom), time.now(), Uint8Array.of(1))
    const fragments = [sign(), sign(), sign()] as const
    let stored = [{ bytes: fragments[0].bytes, sender: 'volunteer-0', overdueHours: 0 }]
    const components = {
      mesh,
      file: { read: () => stored, write: (all: typeof stored) => void stored.splice(0, 9, ...all) },
      permission: () => 'none' as const,
      project: { ...PRIVATE_PROJECT, table: createTable() },
      clock: time,
      timers: time,
      logger: silentLogger,
    }
    const first = createLastingHolder(components)
    await first.start()
    const client = new LastingFragmentClient(await node('volunteer-1'), time)
    await client.place(fragments[1], [mesh.self], signal)
    await new LastingFragmentClient(await node('stranger'), time).place(fragments[2], [mesh.self], signal)
    await time.advance(MINUTE)
    await first.stop()
    stored = []
    await createLastingHolder(components).start()
    const found = await Promise.all(fragments.map(({ owner }) => client.fetch(owner, [mesh.self], signal)))
    expect(found.map(({ length }) => length)).toEqual([1, 1, 0])
  })
})
