import { digestOf, systemRandom } from '@askee/core'
import { mountDatabases, openDatabase } from '@askee/store/browser'
import { expect, it } from 'vitest'
import { getAsset } from '../../src/assets.ts'
import { openBrowserBlockStore } from '../../src/storage/block-store.ts'
import { openBrowserKeyStore } from '../../src/storage/key-store.ts'

export async function createFolder(): Promise<FileSystemDirectoryHandle> {
  return (await navigator.storage.getDirectory()).getDirectoryHandle(crypto.randomUUID(), { create: true })
}

const block = (byte: number): Uint8Array => new Uint8Array(100).fill(byte)

export async function registerStorageTests(): Promise<void> {
  await mountDatabases(await createFolder(), getAsset('tab-sqlite.wasm'))

  it('CON-2 the block store evicts only unpinned blocks, and refuses what does not fit', async () => {
    const blocks = await openBrowserBlockStore(await createFolder(), 250)
    const [first, second] = [await blocks.put(block(1)), await blocks.put(block(2))]
    blocks.pin(first)
    blocks.pin(await blocks.put(block(3)))
    expect([await blocks.remove(first), await blocks.remove(second), blocks.size()]).toEqual([
      'pinned',
      'absent',
      200,
    ])
    await expect(blocks.put(block(4))).rejects.toMatchObject({ code: 'blocks/full' })
  })

  it('CMP-9 the block store reopens its blocks, and replaces one that was left incomplete', async () => {
    const folder = await createFolder()
    const whole = await (await openBrowserBlockStore(folder, 250)).put(block(1))
    await folder.getFileHandle(digestOf(block(2)), { create: true })
    const blocks = await openBrowserBlockStore(folder, 250)
    expect(await blocks.readRange(whole, 98, 5)).toEqual(Uint8Array.of(1, 1))
    expect(await blocks.get(await blocks.put(block(2)))).toEqual(block(2))
  })

  it('CON-7 a database keeps what was committed, and nothing of a failed transaction', () => {
    const migrations = [{ version: 1, sql: 'CREATE TABLE times (at INTEGER UNIQUE) STRICT' }]
    const database = openDatabase('test', migrations)
    const insert = database.transaction((...times: number[]) => {
      for (const at of times) database.prepare('INSERT INTO times VALUES (?)').run(at)
    })
    expect(() => insert(1, 1)).toThrow('UNIQUE')
    insert(2 ** 50)
    database.close()
    expect(openDatabase('test', migrations).prepare('SELECT at FROM times').all()).toEqual([{ at: 2 ** 50 }])
  })

  it('CON-1 the key store creates a secret once, and forgets a destroyed one', async () => {
    const keys = openBrowserKeyStore(systemRandom)
    const [first, second] = await Promise.all([keys.secret('a', 32), keys.secret('a', 32)])
    expect(first).toEqual(second)
    await keys.destroy('a')
    expect(await keys.names()).toEqual([])
  })
}
