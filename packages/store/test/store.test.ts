import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { digestOf, errorCode } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { afterAll, describe, expect, it } from 'vitest'
import { createBlockStore, fileDiskBytes, lockDirectory, openDatabase } from '../src/index.ts'
import { removeFolder } from './support/folder.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-store-'))
afterAll(() => removeFolder(folder))

function codeOf(body: () => unknown): string | undefined {
  try {
    body()
    return undefined
  } catch (error) {
    return errorCode(error)
  }
}

describe('database', () => {
  const first = { version: 1, sql: 'CREATE TABLE a (x INTEGER) STRICT' }
  const second = { version: 2, sql: 'ALTER TABLE a ADD COLUMN y TEXT' }

  it('STO-2 runs each migration once, in order', () => {
    const path = join(folder, 'migrated.db')
    openDatabase(path, [first]).close()
    const database = openDatabase(path, [first, second])
    database.prepare('INSERT INTO a VALUES (1, ?)').run('one')
    database.close()
    expect(openDatabase(path, [first, second]).prepare('SELECT * FROM a').all()).toEqual([{ x: 1, y: 'one' }])
    expect(codeOf(() => openDatabase(path, [first]))).toBe('store/newer-schema')
    expect(codeOf(() => openDatabase(join(folder, 'gap.db'), [second]))).toBe('store/migrations')
  })

  it("STO-2 asks macOS to flush the drive's cache at every commit and WAL checkpoint", () => {
    const key = new Uint8Array(32).fill(7)
    for (const sealing of [undefined, { key }]) {
      const database = openDatabase(join(folder, `flushed-${sealing === undefined}.db`), [first], sealing)
      const flags = ['fullfsync', 'checkpoint_fullfsync']
      expect(flags.map((flag) => database.pragma(flag, { simple: true }))).toEqual([1, 1])
      database.close()
    }
  })

  it('STO-2 leaves the old schema intact when a migration fails', () => {
    const path = join(folder, 'failing.db')
    openDatabase(path, [first]).close()
    const bad = { version: 3, sql: 'CREATE TABLE b (x INTEGER); CREATE TABLE a (x INTEGER)' }
    expect(() => openDatabase(path, [first, second, bad])).toThrow(/already exists/)
    // Open it as a version that knows only the first migration.
    const tables = openDatabase(path, [first])
      .prepare("SELECT name FROM sqlite_master WHERE type = 'table'")
      .all()
    expect(tables).toEqual([{ name: 'a' }])
  })

  it('STO-2 reports a file that is not a database as damaged', () => {
    const path = join(folder, 'text.db')
    writeFileSync(path, 'not a database, but long enough to be looked at '.repeat(100))
    expect(codeOf(() => openDatabase(path, [first]))).toBe('store/damaged')
  })
})

describe('directory lock', () => {
  it('STO-2 excludes a second process until its holder is killed', async () => {
    const path = join(folder, 'locked')
    const script = `
      import { lockDirectory } from ${JSON.stringify(new URL('../src/index.ts', import.meta.url).href)}
      // Garbage collection would release the lock.
      globalThis.release = lockDirectory(${JSON.stringify(path)})
      console.log('locked')
      setInterval(() => {}, 1000)`
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    await new Promise((resolve) => child.stdout.once('data', resolve))
    expect(codeOf(() => lockDirectory(path))).toBe('store/in-use')
    child.kill('SIGKILL')
    await new Promise((resolve) => child.once('close', resolve))
    const release = lockDirectory(path)
    release()
    lockDirectory(path)()
  })
})

/** Disk space of a small block that is alone in its subdirectory. */
const SMALL_BLOCK = fileDiskBytes(1) + 4096

describe('block store', () => {
  const clock = new VirtualTime()
  let number = 0
  const open = (directory = join(folder, `blocks-${number++}`), maxBytes = 3 * SMALL_BLOCK) =>
    createBlockStore({ clock }, { directory, maxBytes })
  const block = (fill: number, length = 300) => new Uint8Array(length).fill(fill)

  it('CMP-9 returns a block by its digest, also after a restart', async () => {
    const directory = join(folder, 'again')
    const digest = await (await open(directory)).put(block(1))
    expect(digest).toBe(digestOf(block(1)))
    const store = await open(directory)
    expect(await store.has(digest)).toBe(true)
    expect(await store.get(digest)).toEqual(block(1))
    expect(await store.get(digestOf(block(9)))).toBeUndefined()
  })

  it('CMP-9 deletes a damaged block instead of returning it', async () => {
    const directory = join(folder, 'damaged')
    const store = await open(directory)
    const digest = await store.put(block(2))
    writeFileSync(join(directory, digest.slice(0, 2), digest), block(3))
    expect(await store.get(digest)).toBeUndefined()
    expect(await store.has(digest)).toBe(false)
    expect(store.size()).toBe(0)
  })

  it('CMP-9 verifies a block only once for any number of range reads', async () => {
    const directory = join(folder, 'ranges')
    const bytes = Uint8Array.from({ length: 300 }, (_, i) => i)
    const digest = await (await open(directory)).put(bytes)
    const damaged = await (await open(directory)).put(block(8))
    const path = (name: string) => join(directory, name.slice(0, 2), name)
    writeFileSync(path(damaged), block(9))
    const store = await open(directory)
    expect(await store.sizeOf(digest)).toBe(300)
    expect(await store.readRange(digest, 10, 20)).toEqual(bytes.slice(10, 30))
    expect(await store.readRange(digest, 290, 20)).toEqual(bytes.slice(290))
    expect(await store.readRange(digest, 300, 20)).toEqual(new Uint8Array(0))
    expect(await store.readRange(damaged, 0, 10)).toBeUndefined()
    expect(await store.has(damaged)).toBe(false)
    expect(await store.sizeOf(damaged)).toBeUndefined()
    // The store does not notice a change after verification; the reader of all ranges must.
    writeFileSync(path(digest), block(1))
    expect(await store.readRange(digest, 0, 3)).toEqual(Uint8Array.of(1, 1, 1))
    writeFileSync(path(digest), block(1, 5))
    expect(await store.readRange(digest, 0, 30)).toBeUndefined()
    expect(existsSync(path(digest))).toBe(false)
    expect(await store.readRange(digest, 0, 30)).toBeUndefined()
  })

  it('CMP-9 verifies a large block without blocking the event loop', async () => {
    const directory = join(folder, 'large')
    const size = 48 * 1024 * 1024
    const digest = await (await open(directory, 2 ** 30)).put(block(1, size))
    const store = await open(directory, 2 ** 30)
    let turns = 0
    const count = (): void => {
      turns++
      counter = setImmediate(count)
    }
    let counter = setImmediate(count)
    const ranges = await Promise.all([store.readRange(digest, 0, 2), store.readRange(digest, size - 2, 9)])
    clearImmediate(counter)
    expect(ranges).toEqual([block(1, 2), block(1, 2)])
    expect(turns).toBeGreaterThanOrEqual(size / 2 ** 20)
  })

  it('CON-5 keeps a block in its index if deleting its file fails', async () => {
    const directory = join(folder, 'stubborn')
    const store = await open(directory)
    const digest = await store.put(block(1, 100))
    const [file] = readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && entry.name !== 'key-check')
      .map((entry) => join(entry.parentPath, entry.name)) as [string]
    // A folder cannot be unlinked.
    rmSync(file)
    mkdirSync(file)
    await expect(store.remove(digest)).rejects.toThrow()
    expect(store.size()).toBe(SMALL_BLOCK)
    rmSync(file, { recursive: true })
    expect(await store.remove(digest)).toBe('removed')
    expect(store.size()).toBe(0)
  })

  it('CON-5 removes a block from disk unless it is pinned', async () => {
    const directory = join(folder, 'removed')
    const store = await open(directory)
    const digest = await store.put(block(1, 100))
    const unpin = store.pin(digest)
    expect(await store.remove(digest)).toBe('pinned')
    unpin()
    const left = (): string[] =>
      readdirSync(directory, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile() && entry.name !== 'key-check')
        .map((entry) => entry.name)
    expect(left()).toHaveLength(1)
    expect(await store.remove(digest)).toBe('removed')
    expect(await store.remove(digest)).toBe('absent')
    expect(left()).toEqual([])
    expect(store.size()).toBe(0)
  })

  it('CMP-9 evicts the least recently used unpinned blocks to stay within its limit', async () => {
    const store = await open()
    const a = await store.put(block(1))
    const unpin = store.pin(a)
    await clock.advance(10)
    const second = await store.put(block(2))
    await clock.advance(10)
    const third = await store.put(block(3))
    await clock.advance(10)
    await store.get(second)
    const fourth = await store.put(block(4))
    expect(await Promise.all([a, second, third, fourth].map((d) => store.has(d)))).toEqual([
      true,
      true,
      false,
      true,
    ])
    expect(store.size()).toBeLessThanOrEqual(3 * SMALL_BLOCK)
    await expect(store.put(block(5, 20_000))).rejects.toMatchObject({ code: 'blocks/full' })
    unpin()
    await store.put(block(5, 20_000))
  })

  it('CMP-9 keeps a block that is pinned while an eviction is in progress', async () => {
    const store = await open(undefined, 40 * SMALL_BLOCK)
    const held = []
    for (let i = 0; i < 40; i++) held.push(await store.put(block(i, 10)))
    const [first, last] = [held[0]!, held[19]!]
    const large = store.put(block(200, 30 * SMALL_BLOCK))
    while (await store.has(first)) await new Promise((resolve) => setImmediate(resolve))
    store.pin(last)
    expect(await store.has(last)).toBe(true)
    await large
    expect(await store.get(last)).toEqual(block(19, 10))
    expect(await store.has(held[20]!)).toBe(false)
  })

  it('CMP-9 removes partial files at startup', async () => {
    const directory = join(folder, 'crashed')
    mkdirSync(join(directory, 'aa'), { recursive: true })
    writeFileSync(join(directory, 'aa', `${'a'.repeat(64)}.0.tmp`), 'half')
    await open(directory)
    expect(readdirSync(directory)).toEqual([])
  })

  it('CMP-9 evicts by the time of last use after a restart', async () => {
    const directory = join(folder, 'order')
    const before = await open(directory)
    const digests = await Promise.all([1, 2, 3].map((fill) => before.put(block(fill))))
    for (const [i, seconds] of [30, 10, 20].entries()) {
      utimesSync(join(directory, digests[i]!.slice(0, 2), digests[i]!), seconds, seconds)
    }
    const store = await open(directory)
    await store.put(block(4))
    expect(await Promise.all(digests.map((digest) => store.has(digest)))).toEqual([true, false, true])
  })

  it('CON-5 applies puts and removals of a block in the order of the calls', async () => {
    const store = await open()
    const digest = digestOf(block(1))
    const outcomes = await Promise.all([store.put(block(1)), store.remove(digest), store.put(block(1))])
    expect(outcomes).toEqual([digest, 'removed', digest])
    expect(await store.get(digest)).toEqual(block(1))
  })

  it('CMP-9 stores a block once when many writers put it concurrently', async () => {
    const store = await open()
    const digests = await Promise.all(Array.from({ length: 20 }, () => store.put(block(7))))
    expect(new Set(digests).size).toBe(1)
    expect(store.size()).toBe(SMALL_BLOCK)
    expect(await store.get(digestOf(block(7)))).toEqual(block(7))
  })
})
