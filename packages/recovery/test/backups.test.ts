import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type NodeId, systemRandom, utf8 } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  assertNotSuperseded,
  type BackupSourceFile,
  type BackupTarget,
  createBackupCipher,
  type DataDirectoryIdentity,
  type FoundBackup,
  findDamagedPieces,
  findNewestBackup,
  openFolderTarget,
  readBackupEntry,
  writeGeneration,
} from '../src/index.ts'

const DAY = 86_400_000
const NODE = 'node' as NodeId

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee-backups-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const key = createIdentity(systemRandom)
const sealing = createBackupCipher(key, systemRandom)

function source(name: string, ...parts: Uint8Array[]): BackupSourceFile {
  return {
    name,
    async *read() {
      yield* parts
    },
  }
}

const HERE: DataDirectoryIdentity = { id: 'here', since: DAY }

function write(place: BackupTarget, at: number, ...sources: BackupSourceFile[]) {
  return writeGeneration({ place, sealing, at, node: NODE, machine: HERE, sources })
}

async function read(
  found: FoundBackup,
  name: string,
  onDamage?: Parameters<typeof readBackupEntry>[3],
): Promise<Buffer> {
  const entry = found.generation.entries.find((one) => one.name === name)
  if (entry === undefined) throw new Error(`${name} is not in it`)
  return Buffer.concat(await Array.fromAsync(readBackupEntry(found, sealing, entry, onDamage)))
}

function objects(at = folder): string[] {
  const files = readdirSync(at, { recursive: true, withFileTypes: true })
  return files.filter((file) => file.isFile()).map((file) => join(file.parentPath, file.name))
}

describe('backups', () => {
  it('REC-1 store files as encrypted, deduplicated pieces and restore them unchanged', async () => {
    const target = openFolderTarget(folder, key.id)
    const large = systemRandom.bytes(700_000)
    const text = utf8('a purpose that nobody else may read. '.repeat(1000))
    const first = await write(target, 1 * DAY, source('large', large), source('text', text), source('empty'))
    expect(first).toMatchObject({ at: DAY, bytes: large.byteLength + text.byteLength })
    // The random bytes do not compress; the text does.
    expect(first.sent).toBeLessThan(large.byteLength + 2500)

    large[300_000]! ^= 1
    const second = await write(target, DAY, source('large', large), source('text', text), source('empty'))
    expect(second.at).toBe(DAY + 1)
    expect(second.sent).toBeLessThan(140_000)

    const found = await findNewestBackup([target], sealing)
    expect([found.generation.at, found.generation.node, found.problems]).toEqual([second.at, NODE, []])
    expect(await read(found, 'large')).toEqual(Buffer.from(large))
    expect(await read(found, 'text')).toEqual(Buffer.from(text))
    expect(await read(found, 'empty')).toHaveLength(0)
    for (const file of objects()) expect(readFileSync(file).includes('purpose')).toBe(false)
  })

  it('REC-1 are deleted except for the newest one of each of the last seven days', async () => {
    const target = openFolderTarget(folder, key.id)
    for (let day = 1; day <= 9; day++) {
      await write(target, day * DAY, source('daily', utf8(`morning of ${day}`)))
      await write(target, day * DAY + 1000, source('daily', utf8(`evening of ${day}`)))
    }
    // For each of seven days: a generation, its table of contents and one piece.
    expect(objects()).toHaveLength(7 * 3)
    expect((await read(await findNewestBackup([target], sealing), 'daily')).toString()).toBe('evening of 9')
  })

  it('REC-1 are read from another target when one target is damaged or outdated', async () => {
    const paths = ['one', 'two'].map((name) => join(folder, name))
    const one = openFolderTarget(join(folder, 'one'), key.id)
    const two = openFolderTarget(join(folder, 'two'), key.id)
    // A missing folder is not created.
    await expect(write(one, DAY)).rejects.toMatchObject({ code: 'recovery/place' })
    for (const path of paths) mkdirSync(path)
    await write(one, DAY, source('text', utf8('old')))
    await write(two, DAY, source('text', utf8('old')))
    await write(two, 2 * DAY, source('text', utf8('new')))
    const found = await findNewestBackup([one, two], sealing)
    expect((await read(found, 'text')).toString()).toBe('new')
    expect(found.problems).toEqual([expect.stringContaining(`${paths[0]} is out of date`)])

    await write(one, 2 * DAY, source('text', utf8('new')))
    const [piece] = (await findNewestBackup([one], sealing)).generation.entries
    const name = Buffer.from(piece!.pieces).toString('hex')
    // Substitute another piece of the same owner, then flip a bit.
    const other = (await one.get(sealing.nameOf(utf8('old'))))!
    const flipped = (await one.get(name))!
    flipped[flipped.length - 1]! ^= 1
    for (const wrong of [other, flipped]) {
      await one.put(name, wrong)
      await expect(read(await findNewestBackup([one], sealing), 'text')).rejects.toMatchObject({
        code: 'recovery/damaged',
        message: expect.stringContaining(name),
      })
      expect(await findDamagedPieces(one, sealing)).toEqual([name])
      const damage: string[] = []
      const both = await findNewestBackup([one, two], sealing)
      const text = await read(both, 'text', (target) => damage.push(target.name))
      expect([text.toString(), damage]).toEqual(['new', [one.name]])
    }
    // The table of contents is a piece too.
    const { generation } = await findNewestBackup([two], sealing)
    const contents = [...generation.pieces].find((piece) => piece !== name) as string
    await one.put(contents, flipped)
    expect(await findDamagedPieces(one, sealing)).toEqual([contents])
    await one.remove([contents])
    // A target with only older backups can supply pieces too.
    await write(one, 3 * DAY, source('text', utf8('new')))
    const newer = await findNewestBackup([one, two], sealing)
    expect([newer.generation.at, (await read(newer, 'text')).toString()]).toEqual([3 * DAY, 'new'])
    const otherPeer = createBackupCipher(createIdentity(systemRandom), systemRandom)
    await expect(findNewestBackup([one], otherPeer)).rejects.toMatchObject({ code: 'recovery/nothing' })
  })
  it("REC-1 are accepted only from the most recently restored machine, whatever the machines' clocks say", async () => {
    const place = openFolderTarget(folder, key.id)
    const existing: DataDirectoryIdentity = { id: 'there', since: 2 * DAY }
    await write(place, 9 * DAY)
    const about = { place, sealing }
    expect(await assertNotSuperseded({ ...about, machine: HERE })).toBe(9 * DAY)
    await assertNotSuperseded({ ...about, machine: existing })
    await writeGeneration({ ...about, at: 3 * DAY, node: NODE, machine: existing, sources: [] })
    await assertNotSuperseded({ ...about, machine: existing })
    const elsewhere = { code: 'recovery/elsewhere', details: { since: 2 * DAY } }
    await expect(assertNotSuperseded({ ...about, machine: HERE })).rejects.toMatchObject(elsewhere)
    await expect(write(place, 10 * DAY)).rejects.toMatchObject(elsewhere)
  })

  it('REC-1 are aborted if the node is restored on another machine while they are being written', async () => {
    const place = openFolderTarget(folder, key.id)
    const about = { place, sealing, node: NODE }
    const existing: DataDirectoryIdentity = { id: 'there', since: 2 * DAY }
    const slow: BackupSourceFile = {
      name: 'slow',
      async *read() {
        await writeGeneration({ ...about, at: 3 * DAY, machine: existing, sources: [] })
        yield utf8('text')
      },
    }
    const late = writeGeneration({ ...about, at: 4 * DAY, machine: HERE, sources: [slow] })
    await expect(late).rejects.toMatchObject({ code: 'recovery/elsewhere' })
    expect((await findNewestBackup([place], sealing)).generation.machine).toEqual(existing)
  })
})
