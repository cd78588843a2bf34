import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { closeWhenSynced, commitInBackground, openDatabase, whenSynced } from '../src/index.ts'
import { createTestFolder } from './support/folder.ts'

const folder = createTestFolder()

it('STO-3 commits without waiting for a slow disk, and shares one sync among the commits that arrive meanwhile', async () => {
  const database = openDatabase(join(folder, 'a.db'), [{ version: 1, sql: 'CREATE TABLE notes (n)' }])
  await using handle = await open(import.meta.filename)
  const syncs: (() => void)[] = []
  const spy = vi
    .spyOn(Object.getPrototypeOf(handle), 'datasync')
    .mockImplementation(() => new Promise<void>((resolve) => syncs.push(resolve)))
  onTestFinished(() => spy.mockRestore())
  const mode = () => database.pragma('synchronous', { simple: true })
  const commit = () =>
    commitInBackground(database, () => {
      database.exec('INSERT INTO notes VALUES (1)')
      return mode()
    })
  const [normal, full] = [1, 2]
  expect([commit(), mode()]).toEqual([normal, full])
  await vi.waitUntil(() => syncs.length === 1, 30_000)
  commit()
  commit()
  const done = vi.fn()
  const synced = whenSynced(database).then(done)
  syncs[0]!()
  await vi.waitUntil(() => syncs.length === 2, 30_000)
  expect(done).not.toHaveBeenCalled()
  syncs[1]!()
  await synced

  commit()
  const closed = closeWhenSynced(database)
  await vi.waitUntil(() => syncs.length === 3, 30_000)
  expect(database.open).toBe(true)
  syncs[2]!()
  await closed
  expect(database.open).toBe(false)
})
