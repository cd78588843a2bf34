import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { digestOf } from '@askee/core'
import { expect, it } from 'vitest'
import { decodeProgramOutput, indexProgramOutput, type OutputPart, type OutputSource } from '../src/index.ts'

const MIB = 1024 * 1024
const u32 = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer)
const record = (kind: number, payload: Buffer): Buffer =>
  Buffer.concat([Buffer.of(kind), u32(payload.length), payload])
const file = (name: string, bytes: number): Buffer =>
  record(3, Buffer.concat([u32(name.length), Buffer.from(name), randomBytes(bytes)]))
const sourceOf = (output: Buffer): OutputSource => ({
  size: output.length,
  async read(offset, length) {
    expect(length).toBeLessThanOrEqual(MIB)
    return output.subarray(offset, offset + length)
  },
})
const OUTPUT = Buffer.concat([
  record(1, randomBytes(MIB - 16)),
  file('across/a-window', 10),
  ...Array.from({ length: 2000 }, (_, i) => record(1 + (i % 2), randomBytes(i))),
  record(2, randomBytes(2.5 * MIB)),
  file('empty', 0),
  file('large', 2.5 * MIB),
  record(1, randomBytes(3)),
  record(0, u32(7)),
])

it.each([OUTPUT.length, -1, -10, -MIB, -3 * MIB, 2 * MIB, 5, 0])(
  'CMP-10 an output that ends at %i has the same content when it is read in pieces',
  async (end) => {
    const output = OUTPUT.subarray(0, end)
    const whole = decodeProgramOutput(output)
    const { stdout, stderr, files, exitCode } = await indexProgramOutput(sourceOf(output))
    const summarize = async (part: OutputPart) => [part.size, digestOf(await buffer(part.read()))]
    expect(await Promise.all([stdout, stderr, ...files].map(summarize))).toEqual(
      [whole.stdout, whole.stderr, ...whole.files.map(({ bytes }) => bytes)].map((bytes) => [
        bytes.length,
        digestOf(bytes),
      ]),
    )
    expect(files.map(({ path }) => path)).toEqual(whole.files.map(({ path }) => path))
    expect(exitCode).toBe(whole.exitCode)
  },
)

it('CMP-10 the index refuses an unknown record, and a file outside the working directory', async () => {
  for (const output of [record(9, u32(0)), file('../outside', 1)])
    await expect(indexProgramOutput(sourceOf(output))).rejects.toMatchObject({ code: 'wasi/output' })
})
