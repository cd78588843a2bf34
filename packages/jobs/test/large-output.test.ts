import { randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { digestOf } from '@askee/core'
import { expect, it, onTestFinished } from 'vitest'
import { withOutcome } from '../src/results/fetch.ts'
import { receiveOutcome } from '../src/results/large-output.ts'
import { writeOutcome } from '../src/results/outputs.ts'
import { detectResultChange } from '../src/results/verify.ts'

const u32 = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer)
const record = (kind: number, payload: Buffer): Buffer[] => [Buffer.of(kind), u32(payload.length), payload]
const [text, data, errors] = [randomBytes(9e6), randomBytes(9e6), Buffer.from('a warning')]
const PIECES = [
  ...record(1, text.subarray(0, 100)),
  ...record(2, errors),
  ...record(1, text.subarray(100)),
  ...record(3, Buffer.concat([u32(1), Buffer.from('f'), data])),
  ...record(0, u32(0)),
]

it.each([
  ['program', { 'a.err': errors, 'a.files/f': data, 'a.out': text }],
  ['task', { 'a.out': Buffer.concat(PIECES) }],
] as const)(
  'NET-8 the large output of a %s reaches its folder without being held in memory',
  async (kind, files) => {
    const directory = mkdtempSync(join(tmpdir(), 'askee-large-output-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const outcome = await receiveOutcome(kind, null, Readable.from(PIECES), directory)
    expect(files['a.out'].subarray(-4096).equals(outcome.output.stdout)).toBe(true)
    expect(writeOutcome(directory, 'a', outcome)).toBeNull()
    outcome.staged?.close()
    expect(readdirSync(directory)).toHaveLength(Object.keys(files).length)
    for (const [path, bytes] of Object.entries(files))
      expect(digestOf(readFileSync(join(directory, path)))).toBe(digestOf(bytes))
    expect(
      detectResultChange(directory, 'a', { stdout: outcome.staged!.stdoutDigest, hasFiles: false }),
    ).toBeUndefined()
  },
)

it('NET-8 a large stream is read in pieces when there is no output folder', async () => {
  const pieces = await withOutcome({ format: 'program' }, Readable.from(PIECES), null, (_, read) =>
    Array.from(read('stdout'), (piece) => piece.slice()),
  )
  expect(pieces.length).toBeGreaterThan(1)
  expect(digestOf(Buffer.concat(pieces))).toBe(digestOf(text))
})
