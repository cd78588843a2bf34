import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { writeDurably } from '../src/durable-file.ts'
import { lockDirectory, openDatabase } from '../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-hindrances-'))
const isRoot = process.geteuid?.() === 0
afterAll(() => rmSync(folder, { recursive: true }))

function refusalOf(body: () => unknown): string {
  try {
    body()
    return 'none'
  } catch (error) {
    const { code, message } = error as { code: string; message: string }
    return `${code} ${message}`
  }
}

describe.skipIf(process.platform !== 'linux' || !isRoot)('a full disk (needs root on Linux)', () => {
  const disk = join(folder, 'disk')
  beforeAll(() => {
    mkdirSync(disk)
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=200k', 'tmpfs', disk])
  })
  afterAll(() => {
    execFileSync('umount', ['--lazy', disk])
  })
  const fill = (name: string, left: number): void => {
    const { bavail, bsize } = statfsSync(disk)
    writeFileSync(join(disk, name), Buffer.alloc(bavail * bsize - left))
  }

  it('STO-2 is reported with the affected path when opening a database or writing a file, but a lock needs no space', () => {
    const release = lockDirectory(disk)
    expect(refusalOf(() => lockDirectory(disk))).toMatch(/^store\/in-use /)
    release()
    rmSync(join(disk, 'lock'))
    // The file fits but its WAL index does not, which SQLite reports as an I/O error.
    fill('much', 24 * 1024)
    const schema = [{ version: 1, sql: 'CREATE TABLE a (b)' }]
    expect(refusalOf(() => openDatabase(join(disk, 'small.db'), schema))).toMatch(
      /^file\/disk-full .*small\.db: the disk is full/,
    )
    fill('rest', 0)
    expect(refusalOf(() => lockDirectory(disk)())).toBe('none')
    expect(refusalOf(() => writeDurably(join(disk, 'key'), new Uint8Array(5000)))).toMatch(
      /^file\/disk-full .*key: the disk is full/,
    )
  })
})

describe('file errors', () => {
  it('STO-2 say that a path is a folder when a file was expected', () => {
    mkdirSync(join(folder, 'taken', 'lock'), { recursive: true })
    expect(refusalOf(() => lockDirectory(join(folder, 'taken')))).toMatch(/^file\/is-a-folder .*lock: /)
  })
})
