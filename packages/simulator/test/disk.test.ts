import { expect, it } from 'vitest'
import { SimulatedDisk } from '../src/mesh/disk.ts'

const MIGRATIONS = [{ version: 1, sql: 'CREATE TABLE notes (text TEXT)' }]

function open(disk: SimulatedDisk) {
  const database = disk.openDatabase('notes', MIGRATIONS)
  const insert = database.prepare('INSERT INTO notes VALUES (?)')
  return {
    database,
    add: database.transaction((text: string) => insert.run(text)),
    read: () => database.prepare('SELECT text FROM notes').pluck().all(),
  }
}

it('SIM-3 a database outlives its process, which writes nothing after its end', () => {
  const disk = new SimulatedDisk()
  const first = open(disk)
  first.add('before')
  disk.endProcess()
  first.add('after')
  first.database.close()
  expect(open(disk).read()).toEqual(['before'])
})

it('SIM-3 a full disk refuses rows and blocks until it has space again', async () => {
  const disk = new SimulatedDisk()
  const { add, read } = open(disk)
  disk.isFull = true
  expect(() => add('lost')).toThrow('disk is full')
  await expect(disk.openBlocks('blocks').put(Uint8Array.of(1))).rejects.toThrow('disk is full')
  disk.isFull = false
  add('stored')
  expect(read()).toEqual(['stored'])
})
