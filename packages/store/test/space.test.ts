import { statSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '@askee/core'
import { expect, it } from 'vitest'
import { createBlockStore, freezeDatabaseFiles, openDatabase, reclaimSpace } from '../src/index.ts'
import { createTestFolder } from './support/folder.ts'

const folder = createTestFolder()

it('OPS-4 an encrypted database shrinks after each deletion, but not while a backup reads it', () => {
  const [path, key] = [join(folder, 'a.db'), new Uint8Array(32)]
  const open = () =>
    openDatabase(path, [{ version: 1, sql: "CREATE TABLE t (v); INSERT INTO t VALUES ('kept')" }], { key })
  for (let round = 0; round < 2; round++) {
    const database = open()
    database.exec('INSERT INTO t VALUES (zeroblob(2000000)); DELETE FROM t WHERE length(v) > 9')
    const [backup] = freezeDatabaseFiles([path], key)
    Array.from(reclaimSpace(database))
    expect(statSync(path).size).toBeGreaterThan(2e6)
    backup?.release()
    Array.from(reclaimSpace(database))
    expect(statSync(path).size + statSync(`${path}-wal`).size).toBeLessThan(1e5)
    expect(database.prepare('SELECT v FROM t').pluck().all()).toEqual(['kept'])
    database.close()
  }
})

it('OPS-4 a reservation evicts cached blocks, but no pinned one', async () => {
  const store = await createBlockStore(
    { clock: systemClock },
    { directory: join(folder, 'blocks'), maxBytes: 1e6 },
  )
  const put = (byte: number) => store.put(new Uint8Array(3e5).fill(byte))
  const [pinned, cached] = [await put(1), await put(2)]
  store.pin(pinned)
  expect(store.reserve(6e5)).toBeGreaterThan(0)
  await expect(put(3)).rejects.toMatchObject({ code: 'blocks/full' })
  expect([await store.has(pinned), await store.has(cached)]).toEqual([true, false])
  expect(store.reserve(8e5)).toBeLessThan(0)
})
