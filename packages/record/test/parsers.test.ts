import { errorCode } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { inMemory } from '../src/bytes.ts'
import { FRAME, layoutOf, readFrame } from '../src/format/layout.ts'
import { listZipEntries, type ZipEntry } from '../src/zip/reader.ts'
import { SIGNATURES, ZipWriter } from '../src/zip/writer.ts'
import { inputOf } from './support.ts'

const RUNS = { seed: 24, numRuns: chooseCaseCount(500, 20_000) }
const refusal = { code: 'record/invalid' }
const changes = fc.array(fc.tuple(fc.nat(), fc.oneof(fc.nat(255), fc.constantFrom(0, 255))), {
  minLength: 1,
  maxLength: 4,
})

function change(bytes: Uint8Array, list: readonly (readonly [number, number])[]): Buffer {
  const copy = Buffer.from(bytes)
  for (const [at, value] of list) copy[at % copy.byteLength] = value
  return copy
}

async function pack(...paths: readonly string[]): Promise<Buffer> {
  const zip = new ZipWriter(new Date(0))
  const chunks: Uint8Array[] = []
  for (const path of paths) {
    const content = Buffer.from(path.endsWith('/') ? '' : path)
    chunks.push(...(await Array.fromAsync(zip.entry(path, content.byteLength, 0, [content]))))
  }
  return Buffer.concat([...chunks, ...zip.end()])
}

const list = (archive: Buffer): Promise<ZipEntry[]> => Array.fromAsync(listZipEntries(inMemory(archive)))

it('CMP-24 a damaged archive is refused, or lists the same places', async () => {
  const archive = await pack('one', 'folder/', 'folder/two')
  const placesOf = (entries: ZipEntry[]) => entries.map(({ offset, size }) => [offset, size])
  const places = placesOf(await list(archive))
  const property = fc.property(changes, async (changed) => {
    const found = await list(change(archive, changed)).then(placesOf, errorCode)
    expect([places, refusal.code]).toContainEqual(found)
  })
  await fc.assert(property, RUNS)
})

it('CMP-24 refuses an archive whose end could lead another program to other files', async () => {
  const archive = await pack('one', 'two')
  const end = archive.byteLength - 22
  const wide = Buffer.alloc(76)
  wide.writeUInt32LE(SIGNATURES.end64, 0)
  wide.writeUInt32LE(SIGNATURES.locator64, 56)
  const values = {
    4: 44,
    24: 2,
    32: 2,
    40: archive.readUInt32LE(end + 12),
    48: archive.readUInt32LE(end + 16),
    64: end,
  }
  for (const [at, value] of Object.entries(values)) wide.writeUInt32LE(value, Number(at))
  const large = Buffer.concat([archive.subarray(0, end), wide, archive.subarray(end)])
  for (const one of [archive, large]) {
    expect(await list(one)).toHaveLength(2)
    for (const field of [4, 8, 10, 12, 16, 20])
      await expect(list(change(one, [[one.byteLength - 22 + field, 1]])), `${field}`).rejects.toMatchObject(
        refusal,
      )
  }
})

it('CMP-24 treats an uncompressed file with two different sizes as damaged', async () => {
  const archive = await pack('one')
  const directory = archive.readUInt32LE(archive.byteLength - 6)
  const sizeFields = [22, directory + 24].map((at) => [at, 255] as const)
  await expect(list(change(archive, sizeFields))).rejects.toThrow('incomplete or damaged')
})

it('CMP-24 refuses an empty folder outside the record', async () => {
  await expect(list(await pack('../up/'))).rejects.toMatchObject(refusal)
})

it('CMP-24 splits a damaged input or output into parts that join again, or not at all', async () => {
  // Standard output, a file, standard output again, and the exit code.
  const output = Buffer.from('01020000006869030700000001000000616263010100000021000400000003000000', 'hex')
  const samples = { input: inputOf('one'), output }
  const split = async (kind: keyof typeof samples, data: Uint8Array) => {
    const frame = await readFrame(kind, inMemory(data))
    return { frame, layout: frame && layoutOf(kind, data.byteLength, frame) }
  }
  for (const kind of ['input', 'output'] as const) {
    expect((await split(kind, samples[kind])).layout).toBeDefined()
    const property = fc.property(changes, async (changed) => {
      const data = change(samples[kind], changed)
      const { frame, layout } = await split(kind, data)
      if (frame === undefined || layout === undefined) return
      let at = 0
      for (const { source, offset, length } of layout.segments()) {
        const size = source === FRAME ? frame.byteLength : layout.files[source]?.size
        expect(offset + length).toBeLessThanOrEqual(size as number)
        if (source === FRAME) expect(data.compare(frame, offset, offset + length, at, at + length)).toBe(0)
        at += length
      }
      expect(at).toBe(data.byteLength)
    })
    await fc.assert(property, RUNS)
  }
})
