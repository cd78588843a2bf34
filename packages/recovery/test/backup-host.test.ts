import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, type Mesh, systemRandom, toHex } from '@askee/core'
import { createMemoryMeshNetwork, overrideMethods, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { fileDiskBytes } from '@askee/store'
import { afterAll, expect, it } from 'vitest'
import { canMountDisks, mountSmallDisk } from '../../../test/fixtures/small-disk.ts'
import {
  type BackupTarget,
  createBackupCipher,
  createBackupHost,
  findNewestBackup,
  openPeerTarget,
  readBackupEntry,
  writeGeneration,
} from '../src/index.ts'
import { BACKUP_HOSTING_LIMITS } from '../src/protocol.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-keeper-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** Time stands still, so no request times out while the host writes its files. */
const time = new VirtualTime()
const timers = overrideMethods(time, { sleep: async () => {} })
const network = createMemoryMeshNetwork({ clock: time, timers })
async function newNode(): Promise<Mesh> {
  const mesh = network.node(createIdentity(systemRandom).id, { topics: new Map() })
  await mesh.start()
  return mesh
}

const key = createIdentity(systemRandom)
const sealing = createBackupCipher(key, systemRandom)
const clock: Clock = { now: () => 1_800_000_000_000, monotonic: () => 0 }

/** What `du` reports for the contents of a directory. */
function allocatedBytes(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  return names.reduce((sum, name) => sum + statSync(join(directory, name)).blocks * 512, 0)
}

async function write(owner: Mesh, place: BackupTarget, bytes: Uint8Array, day = 0) {
  const source = {
    name: 'data',
    async *read() {
      yield bytes
    },
  }
  return writeGeneration({
    place,
    sealing,
    at: clock.now() + day * 86_400_000,
    node: owner.self,
    machine: { id: 'm', since: 0 },
    sources: [source],
  })
}

it('REC-1 enforces permissions and quotas on hosted backups', async () => {
  const [holder, owner, stranger] = [await newNode(), await newNode(), await newNode()]
  const host = createBackupHost({ mesh: holder, folder })
  await host.start(new Map())
  const target = openPeerTarget({ mesh: owner, clock, timers }, holder.self, key)
  const bytes = systemRandom.bytes(300_000)
  const refused = (why: string) =>
    expect.objectContaining({ code: 'recovery/place', message: expect.stringContaining(why) })
  await expect(write(owner, target, bytes)).rejects.toEqual(refused(`askee recovery keep-for ${owner.self}`))
  await host.allow(owner.self, 200_000)
  await expect(write(owner, target, bytes)).rejects.toEqual(refused('no more room'))
  await host.allow(owner.self, 400_000)
  await write(owner, target, bytes)
  const held = host.list()[0]?.bytes ?? 0
  expect(held).toBeGreaterThanOrEqual(allocatedBytes(join(folder, owner.self)))
  expect(held).toBeLessThan(350_000)
  expect(await target.seesOwner()).toBe(false)

  expect([...(await target.generations())]).toEqual([expect.stringMatching(/^generation-/)])

  // The host's address has changed.
  const moved = `/ip4/192.0.2.1/tcp/1/p2p/${holder.self}`
  const apart = overrideMethods(owner, { isConnected: () => false })
  await expect(apart.dial(moved)).rejects.toMatchObject({ code: 'mesh/unreachable' })
  const lookedUp = openPeerTarget({ mesh: apart, clock, timers }, moved, key)
  expect(await lookedUp.generations()).toEqual(await target.generations())

  // Another node with the key can read but not write, and learns that the owner is online.
  const visitor = openPeerTarget({ mesh: stranger, clock, timers }, holder.self, key)
  const found = await findNewestBackup([visitor], sealing)
  const [entry] = found.generation.entries
  expect(Buffer.concat(await Array.fromAsync(readBackupEntry(found, sealing, entry!)))).toEqual(
    Buffer.from(bytes),
  )
  expect(await visitor.seesOwner()).toBe(true)
  const [name] = await visitor.list()
  await expect(visitor.put(name!, bytes.subarray(0, 9))).rejects.toEqual(refused('keeps nothing'))
  await expect(visitor.remove([name!])).rejects.toEqual(refused('keeps nothing'))
  await expect(
    openPeerTarget({ mesh: stranger, clock, timers }, holder.self, createIdentity(systemRandom)).list(),
  ).rejects.toEqual(refused('keeps nothing'))

  // Usage is the same after a restart, and falls when objects are removed.
  host.stop()
  const again = createBackupHost({ mesh: holder, folder })
  await again.start(new Map([[owner.self, 400_000]]))
  expect(again.list()).toEqual([{ node: owner.self, bytes: held, maxBytes: 400_000 }])
  expect(await visitor.list()).toEqual(await target.list())
  await target.remove([...(await target.list())])
  // Only empty directories remain.
  expect(again.list()[0]?.bytes).toBeLessThan(held - 300_000)
  // The other node may write a control record, as a standby does.
  await visitor.put('word', bytes.subarray(0, 9))
  expect(await target.get('word')).toEqual(bytes.subarray(0, 9))
  expect(await target.list()).toEqual(new Set())
  // That works even over quota, because the primary's lease depends on it.
  await again.allow(owner.self, 1)
  await visitor.put('word', bytes.subarray(0, 99))
  await expect(target.put(name!, bytes.subarray(0, 99))).rejects.toEqual(refused('no more room'))
  await again.allow(owner.self, 0)
  expect([again.list(), existsSync(join(folder, owner.self))]).toEqual([[], false])
  await expect(target.list()).rejects.toEqual(refused('keeps nothing'))
})

it('REC-1 keeps the disk usage correct when uploads race with a quota change or an erasure', async () => {
  const [holder, owner] = [await newNode(), await newNode()]
  const host = createBackupHost({ mesh: holder, folder })
  await host.start(new Map())
  await host.allow(owner.self, 1e9)
  const target = openPeerTarget({ mesh: owner, clock, timers }, holder.self, key)
  /** Starts as many concurrent uploads as the host allows. Resolves after the first upload, while the others are in progress. */
  const putMany = async (): Promise<{ readonly all: Promise<unknown> }> => {
    const begun = Promise.withResolvers<void>()
    const putTen = async (): Promise<void> => {
      for (let i = 0; i < 10; i++) {
        await target.put(toHex(systemRandom.bytes(32)), systemRandom.bytes(100_000))
        begun.resolve()
      }
    }
    const all = Promise.allSettled(Array.from({ length: BACKUP_HOSTING_LIMITS.concurrency }, putTen))
    await begun.promise
    return { all }
  }
  const first = await putMany()
  for (let more = 1; more <= 50; more++) await host.allow(owner.self, 1e9 + more)
  await first.all
  const entries = readdirSync(join(folder, owner.self), { recursive: true }).length
  const files = 10 * BACKUP_HOSTING_LIMITS.concurrency
  const bytes = files * fileDiskBytes(100_000) + (entries - files) * fileDiskBytes(1)
  expect(host.list()).toEqual([{ node: owner.self, bytes, maxBytes: 1e9 + 50 }])
  for (let round = 0; round < 10; round++) {
    await host.allow(owner.self, 1e9)
    const { all } = await putMany()
    await host.allow(owner.self, 0)
    await all
    expect(existsSync(join(folder, owner.self))).toBe(false)
  }
})

it.each([0, 1])(
  'REC-1 counts the real disk space of a hosted object of %i bytes against the quota',
  async (length) => {
    const [holder, owner] = [await newNode(), await newNode()]
    const host = createBackupHost({ mesh: holder, folder })
    await host.start(new Map([[owner.self, 100_000]]))
    const target = openPeerTarget({ mesh: owner, clock, timers }, holder.self, key)
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 100; i++) await target.put(toHex(systemRandom.bytes(32)), new Uint8Array(length))
    }
    await expect(fill()).rejects.toThrow('no more room')
    expect(allocatedBytes(join(folder, owner.self))).toBeLessThanOrEqual(100_000)
    expect(host.list()[0]?.bytes).toBeGreaterThan(85_000)
  },
)

it('REC-1 prunes only expired generations to make space when the quota is used up', async () => {
  const [holder, owner] = [await newNode(), await newNode()]
  const host = createBackupHost({ mesh: holder, folder })
  await host.start(new Map([[owner.self, 10_000_000]]))
  const target = openPeerTarget({ mesh: owner, clock, timers }, holder.self, key)
  const first = systemRandom.bytes(300_000)
  for (let day = 0; day < 7; day++) await write(owner, target, day === 0 ? first : Uint8Array.of(day), day)
  await host.allow(owner.self, (host.list()[0]?.bytes ?? 0) - 10_000)
  // One piece is already stored, but only the expiring generation refers to it.
  const bytes = Buffer.concat([first.subarray(0, 131_072), systemRandom.bytes(1000)])
  await write(owner, target, bytes, 7)
  await expect(write(owner, target, systemRandom.bytes(600_000), 7)).rejects.toThrow('no more room')
  expect((await target.generations()).size).toBe(7)
  const found = await findNewestBackup([target], sealing)
  const pieces = await Array.fromAsync(readBackupEntry(found, sealing, found.generation.entries[0]!))
  expect(Buffer.concat(pieces).equals(bytes)).toBe(true)
})

it.skipIf(!canMountDisks)(
  'GOV-10 hosted backups leave the disk’s reserve (needs root on Linux)',
  async () => {
    const disk = mountSmallDisk(join(folder, 'small'), 4 * 1024 * 1024)
    const [holder, owner] = [await newNode(), await newNode()]
    await createBackupHost({ mesh: holder, folder: join(folder, 'small') }).start(
      new Map([[owner.self, 1e9]]),
    )
    const target = openPeerTarget({ mesh: owner, clock, timers }, holder.self, key)
    disk.fill(400 * 1024)
    await expect(write(owner, target, systemRandom.bytes(300_000))).rejects.toThrow('free space on its disk')
    expect(disk.freeBytes()).toBeGreaterThan(200 * 1024)
  },
)
