/**
 * Writes to a store until it is killed, printing each acknowledged write, such as `row 7` or `field 3`. Arguments:
 * store folder, device key file, first number, mode (`write` or `encrypt`).
 */
import { writeSync } from 'node:fs'
import { join } from 'node:path'
import { advanceGeneration, openDatabase } from '../../src/index.ts'
import { addField, addRow, openTestStore, ROWS_TABLE_MIGRATIONS } from './whole-store.ts'

const [directory, device, first, mode] = process.argv.slice(2) as [string, string, string, string]
const print = (text: string): void => void writeSync(1, `${text}\n`)

print('start')
if (mode === 'encrypt') {
  openDatabase(join(directory, 'plain.db'), ROWS_TABLE_MIGRATIONS, {
    key: new Uint8Array(32).fill(7),
    plain: 'encrypt',
  })
  print('done')
} else {
  const store = await openTestStore(directory, device)
  print('open')
  for (let i = Number(first); ; i++) {
    addRow(store, i)
    print(`row ${i}`)
    if (i % 3 === 0) {
      addField(store, `${i}`)
      print(`field ${i}`)
    }
    if (i % 7 === 0) advanceGeneration(store.rows)
    if (i % 11 === 0) await store.vault.rotate()
    if (i % 13 === 0) await store.blocks.put(new Uint8Array(1000).fill(i))
  }
}
