import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AuditEvent, errorCode, type NodeId, systemRandom as random, silentLogger } from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import { afterAll, describe, expect, it } from 'vitest'
import {
  createIdentity,
  createPeerKeyCache,
  createRevocationPublisher,
  createRevokedIdentityStore,
  type KeyStore,
  openKeyStore,
  openSoftwareDeviceKey,
  signAdoption,
  signIdentityRevocation,
  signKeyRevocation,
  verifyIdentityRevocation,
} from '../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-voids-'))
afterAll(() => rmSync(folder, { recursive: true }))

const HOUR = 3_600_000
const NOW = 1_790_000_000_000
/** A delay in milliseconds that exceeds the minimum interval between two writes of the revoked identities to disk. */
const PAUSE = 11_000
const root = createIdentity(random)

let homes = 0
/** Wraps a key store so that its writes fail while `disk.isFull` is true. */
function onDisk(store: KeyStore, disk: { readonly isFull: boolean }): KeyStore {
  return {
    ...store,
    replace: async (name, bytes) => {
      if (disk.isFull) throw new Error('no space left')
      await store.replace(name, bytes)
    },
  }
}

async function newStore(): Promise<KeyStore> {
  const name = join(folder, `${homes++}`)
  const deviceKey = await openSoftwareDeviceKey({ path: `${name}.key`, random })
  return openKeyStore({ directory: name, deviceKey, random })
}

/** Creates a node identity and its revocation by the owner root `by`. */
function newRevocation(by = root, at = NOW): { readonly node: NodeId; readonly document: Uint8Array } {
  const lost = createIdentity(random)
  return {
    node: lost.id,
    document: signIdentityRevocation(by, signAdoption(lost, by.id, at), { at, reason: 'lost' }),
  }
}

const refusal = (work: () => unknown): string => {
  try {
    work()
    return 'none'
  } catch (error) {
    return errorCode(error) ?? String(error)
  }
}

describe('revoked identities', () => {
  const open = async (store: KeyStore, time: VirtualTime, isKnown: (id: NodeId) => boolean = () => false) => {
    const peerKeys = createPeerKeyCache(time, 100, isKnown)
    const memory = createRevokedIdentityStore({ store, peerKeys, timers: time, logger: silentLogger })
    await memory.start()
    return {
      peerKeys,
      memory,
      isVoid: (node: NodeId) => refusal(() => peerKeys.assertIdentity(node)) === 'keys/identity-revoked',
    }
  }

  it('KEY-1 are not evicted by a flood from unknown peers if the user knows the revoked node or its owner root', async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const [requester, ownRoot] = [createIdentity(random), createIdentity(random)]
    const first = await open(store, time, (id) => id === requester.id || id === ownRoot.id)
    const [owned, announced, stranger] = [newRevocation(ownRoot), newRevocation(), newRevocation()]
    const ended = {
      use: 'signing',
      sequence: 0,
      kids: [] as string[],
      until: NOW,
      reason: 'compromised',
      revokedAt: NOW,
    } as const
    first.peerKeys.acceptRevocation(signKeyRevocation(requester, ended))
    first.peerKeys.acceptVoid(owned.document)
    first.peerKeys.acceptVoid(announced.document, 'person')
    first.peerKeys.acceptVoid(stranger.document)
    for (let i = 0; i < 101; i++) first.peerKeys.acceptVoid(newRevocation().document)
    const mine = [requester.id, owned.node, announced.node]
    expect(mine.map(first.isVoid)).toEqual([true, true, true])
    expect(first.isVoid(stranger.node)).toBe(false)
    await first.memory.stop()
    // This holds even when no peer is known any more.
    const again = await open(store, time)
    expect(mine.map(again.isVoid)).toEqual([true, true, true])
    expect(again.peerKeys.revokedIdentities.list('known')).toHaveLength(3)
    expect(again.peerKeys.revokedIdentities.list('strangers')).toHaveLength(100)
    await again.memory.stop()
  })

  it('KEY-1 are not evicted by a flood of revocations from known peers if the local user revoked them', async () => {
    const { peerKeys } = await open(await newStore(), new VirtualTime(NOW), () => true)
    const [strange, announced] = [newRevocation(), newRevocation()]
    const flood = (name: string): void =>
      peerKeys.recallVoid(Array.from({ length: 1001 }, (_, i) => `${name} ${i}` as NodeId))
    const isVoid = (node: NodeId): boolean => peerKeys.revokedIdentities.has(node)
    peerKeys.recallVoid([strange.node], 'strangers')
    // A revocation that was first received from the mesh can be issued locally too.
    for (const { document } of [strange, announced]) peerKeys.acceptVoid(document, 'person')
    flood('worker')
    expect([strange.node, announced.node].map(isVoid)).toEqual([true, true])
    // Only the last 32 local ones are protected; earlier ones are evicted like any other.
    for (let i = 0; i < 30; i++) peerKeys.acceptVoid(newRevocation().document, 'person')
    peerKeys.acceptVoid(strange.document, 'person')
    peerKeys.acceptVoid(newRevocation().document, 'person')
    flood('other')
    expect([strange.node, announced.node].map(isVoid)).toEqual([true, false])
    expect(peerKeys.revokedIdentities.list('known')).toHaveLength(1000)
  })

  it('STO-2 are written to disk at once, but only every ten seconds during a flood of revocations', async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const writes: string[] = []
    const counted: KeyStore = {
      ...store,
      replace: async (name, bytes) => {
        // Count the write first, because the file is visible before the call resolves.
        writes.push(name)
        await store.replace(name, bytes)
      },
    }
    const friend = createIdentity(random)
    const { peerKeys } = await open(counted, time, (id) => id === friend.id)
    const [one, two, known] = [newRevocation(), newRevocation(), newRevocation(friend)]
    /** Loads the revoked identities from disk as a new process would, without stopping the running store. */
    const found = async () => (await open(store, time)).isVoid

    peerKeys.acceptVoid(one.document)
    await eventually(async () => (await found())(one.node))
    for (let i = 0; i < 20; i++) peerKeys.acceptVoid(newRevocation().document)
    peerKeys.acceptVoid(two.document)
    peerKeys.acceptVoid(known.document)
    await eventually(async () => (await found())(known.node))
    expect(writes).toEqual(['void-nodes', 'void-known'])
    await time.advance(PAUSE)
    await eventually(async () => (await found())(two.node))
    expect(writes).toEqual(['void-nodes', 'void-known', 'void-nodes'])
  })

  it('STO-2 are stored once a full disk has space again', async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const disk = { isFull: true }
    const full = onDisk(store, disk)
    const friend = createIdentity(random)
    const { peerKeys, memory } = await open(full, time, (id) => id === friend.id)
    const { node, document } = newRevocation(friend)
    peerKeys.acceptVoid(document)
    await time.advance(PAUSE)
    disk.isFull = false
    await time.advance(PAUSE)
    await eventually(async () => (await open(store, time)).isVoid(node))
    await memory.stop()
  })

  it('STO-2 stay stored when a revoked node that was unknown becomes a known node', async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const before = await open(store, time)
    const { node, document } = newRevocation()
    before.peerKeys.acceptVoid(document)
    await before.memory.stop()
    const now = await open(store, time, (id) => id === node)
    expect(now.peerKeys.revokedIdentities.tierOf(node)).toBe('known')
    now.peerKeys.acceptVoid(newRevocation().document)
    await now.memory.stop()
    expect((await open(store, time)).isVoid(node)).toBe(true)
  })
})

describe('revoked identities when the list of known nodes is full', () => {
  it("STO-2 stay in the unknown peers' file until the known nodes' file has been written", async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const known = new Set<NodeId>()
    let isFull = false
    const full: KeyStore = {
      ...store,
      replace: async (name, bytes) => {
        if (isFull && name === 'void-known') throw new Error('no space left')
        await store.replace(name, bytes)
      },
    }
    const open = async (to: KeyStore) => {
      const peerKeys = createPeerKeyCache(time, 100, (id) => known.has(id))
      const memory = createRevokedIdentityStore({ store: to, peerKeys, timers: time, logger: silentLogger })
      await memory.start()
      return { peerKeys, memory }
    }
    const before = await open(full)
    for (let i = 0; i < 1000; i++) known.add(createIdentity(random).id)
    before.peerKeys.recallVoid(known, 'known')
    const moved = newRevocation()
    before.peerKeys.acceptVoid(moved.document)
    await before.memory.stop()

    const { peerKeys, memory } = await open(full)
    expect(peerKeys.revokedIdentities.list('known')).toHaveLength(1000)
    isFull = true
    peerKeys.acceptVoid(newRevocation().document)
    peerKeys.acceptVoid(moved.document, 'person')
    peerKeys.acceptVoid(newRevocation().document)
    expect(peerKeys.revokedIdentities.tierOf(moved.node)).toBe('known')
    await time.advance(PAUSE)
    // What a new process would read after a crash.
    expect((await open(store)).peerKeys.revokedIdentities.tierOf(moved.node)).toBe('strangers')
    isFull = false
    await memory.stop()
    expect((await open(store)).peerKeys.revokedIdentities.tierOf(moved.node)).toBe('known')
  })
})

describe('identity revocation publisher', () => {
  const open = async (store: KeyStore, time: VirtualTime, log = { isFull: false }) => {
    const announced: NodeId[] = []
    const acts: AuditEvent[] = []
    const peerKeys = createPeerKeyCache(time)
    const revocationPublisher = createRevocationPublisher({
      store,
      peerKeys,
      announcer: {
        announce: async (_, document) => void announced.push(verifyIdentityRevocation(document).node),
      },
      audit: {
        append: async (act) => {
          if (log.isFull) throw new Error('no space left')
          return { index: acts.push(act) - 1, leaf: '' }
        },
      },
      timers: time,
      random,
      logger: silentLogger,
    })
    await revocationPublisher.start()
    return { revocationPublisher, peerKeys, announced, acts }
  }

  it('KEY-1 rebroadcasts every revocation within the gossip rate limit, even if the agent runs only briefly', async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const first = await open(store, time)
    const voids = Array.from({ length: 33 }, () => newRevocation())
    for (const { document } of voids) await first.revocationPublisher.publish(document)
    await first.revocationPublisher.stop()
    const kept = new Set(voids.slice(1).map(({ node }) => node))

    const long = await open(store, time)
    expect(long.announced.length).toBe(8)
    for (let minute = 0; minute < 60; minute++) {
      const before = long.announced.length
      await time.advance(60_000)
      expect(long.announced.length - before).toBeLessThanOrEqual(1)
    }
    expect(new Set(long.announced)).toEqual(kept)
    expect(long.announced.length).toBeLessThanOrEqual(8 + 32)
    await long.revocationPublisher.stop()

    const announced = new Set<NodeId>()
    for (let run = 0; run < 200 && announced.size < kept.size; run++) {
      const short = await open(store, time)
      for (const node of short.announced) announced.add(node)
      await short.revocationPublisher.stop()
    }
    expect(announced).toEqual(kept)
  })

  it('KEY-1 reapplies every stored revocation after a restart, even if other revocations were loaded first', async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const first = await open(store, time)
    const { node, document } = newRevocation()
    await first.revocationPublisher.publish(document)
    await first.revocationPublisher.stop()
    const { revocationPublisher, peerKeys } = await open(store, time)
    peerKeys.recallVoid(
      Array.from({ length: 1001 }, (_, i) => `worker ${i}` as NodeId),
      'known',
    )
    expect(refusal(() => peerKeys.assertIdentity(node))).toBe('keys/identity-revoked')
    await revocationPublisher.stop()
  })

  it('KEY-1 keeps one entry per node, however often it is revoked', async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const { revocationPublisher } = await open(store, time)
    const lost = createIdentity(random)
    const adoption = signAdoption(lost, root.id, NOW)
    const first = newRevocation()
    await revocationPublisher.publish(first.document)
    for (let i = 0; i < 40; i++) {
      await revocationPublisher.publish(
        signIdentityRevocation(root, adoption, { at: NOW - i, reason: 'lost' }),
      )
    }
    await revocationPublisher.stop()
    const again = await open(store, time)
    expect([...again.announced].sort()).toEqual([first.node, lost.id].sort())
    await again.revocationPublisher.stop()
  })

  it('STO-2 announces a revocation on a full disk, but confirms it only once it is stored', async () => {
    const time = new VirtualTime(NOW)
    const store = await newStore()
    const disk = { isFull: true }
    const full = onDisk(store, disk)
    const log = { isFull: false }
    const { revocationPublisher, peerKeys, announced, acts } = await open(full, time, log)
    const [first, second] = [newRevocation(), newRevocation()]
    await expect(revocationPublisher.publish(first.document)).rejects.toMatchObject({
      code: 'keys/not-written',
      message: expect.stringMatching(/is void here and the mesh was told.*no space left.*Free some/),
      details: { node: first.node },
    })
    expect(announced).toEqual([first.node])
    expect(refusal(() => peerKeys.assertIdentity(first.node))).toBe('keys/identity-revoked')
    // Publishing it again also fails.
    await expect(revocationPublisher.publish(first.document)).rejects.toThrow('space')
    disk.isFull = false
    await revocationPublisher.publish(first.document)
    disk.isFull = true
    await expect(revocationPublisher.publish(second.document)).rejects.toThrow('space')
    disk.isFull = false
    log.isFull = true
    const written = () => acts.map(({ action, content }) => [action, content.node])
    expect(written()).toEqual([['key.identity-voided', first.node]])
    // The write is retried automatically.
    await time.advance(HOUR)
    expect(acts).toHaveLength(1)
    log.isFull = false
    await time.advance(HOUR)
    await eventually(() => expect(acts).toHaveLength(2))
    expect(written()[1]).toEqual(['key.identity-voided', second.node])
    await time.advance(HOUR)
    await revocationPublisher.stop()
    expect(acts).toHaveLength(2)
    const again = await open(store, time)
    expect([...again.announced].sort()).toEqual([first.node, second.node].sort())
    await again.revocationPublisher.stop()
  })

  it('KEY-1 rebroadcasts once an hour if it has only one revocation', async () => {
    const time = new VirtualTime(NOW)
    const { revocationPublisher, announced } = await open(await newStore(), time)
    const { node, document } = newRevocation()
    await revocationPublisher.publish(document)
    expect(announced).toEqual([node])
    await time.advance(HOUR)
    expect(announced).toEqual([node, node])
    await revocationPublisher.stop()
  })

  it('KEY-1 still applies and rebroadcasts stored revocations after the clock is set back', async () => {
    const store = await newStore()
    const first = await open(store, new VirtualTime(NOW))
    const { node, document } = newRevocation()
    await first.revocationPublisher.publish(document)
    await first.revocationPublisher.stop()

    const behind = new VirtualTime(NOW - 24 * HOUR)
    const { revocationPublisher, peerKeys, announced } = await open(store, behind)
    expect(refusal(() => peerKeys.assertIdentity(node))).toBe('keys/identity-revoked')
    await behind.advance(HOUR)
    expect(announced).toContain(node)
    // A new one is now future-dated and rejected, without affecting the others.
    const other = newRevocation()
    expect(refusal(() => peerKeys.acceptVoid(other.document))).toBe('keys/revocation-forged')
    await expect(revocationPublisher.publish(other.document)).rejects.toThrow('clock')
    expect(refusal(() => peerKeys.assertIdentity(other.node))).toBe('none')
    await behind.advance(24 * HOUR)
    expect(peerKeys.acceptVoid(other.document)).toBe(true)
    expect(refusal(() => peerKeys.assertIdentity(other.node))).toBe('keys/identity-revoked')
    await revocationPublisher.stop()
  })
})
