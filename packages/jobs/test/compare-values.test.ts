import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { guessPythonCause } from '../src/comparison/causes.ts'
import { compareValues } from '../src/comparison/values.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-values-'))
afterAll(() => rmSync(folder, { recursive: true }))

function compare(parts: object[], doubles: number[] = [], endings = 'value value') {
  writeFileSync(join(folder, 'request.json'), JSON.stringify({ endings: endings.split(' '), parts }))
  writeFileSync(join(folder, 'doubles'), Float64Array.from(doubles))
  return compareValues(folder)
}

it.each([
  [1.001, 1, 'repeat'],
  [Number.NaN, 1, 'repeat'],
  [Infinity, -Infinity, 'repeat'],
  [1e-50, 1e-30, 'repeat'],
  [1e-15, 1e-40, 'repeat'],
  [0, 6.626e-34, 'repeat'],
  [1.6e-19, 1.602e-19, 'repeat'],
  [6.67e-11, 6.674e-11, 'repeat'],
  [3e-15, 4e-15, 'doubtful'],
  [2 ** -52, 2 ** -51, 'same'],
  [0, 5 * 2 ** -104, 'same'],
  [-3.1e-17, 1.2e-16, 'same'],
  [1e-11 + 1e-16, 1e-11, 'same'],
])('WSM-9 answers %d against %d with %s, alone, in an array and in text', async (task, native, type) => {
  const texts = [task, native, native].map((x) => `p=${x.toExponential()}`)
  for (const part of [{ values: [0, 1, 1] }, { values: [0, 1, 1], length: 1 }, { values: texts }])
    expect(await compare([part], [task, native])).toMatchObject({ type })
})

it.each([
  ['value SIGSEGV SIGSEGV', { type: 'different' }],
  ['failure nothing nothing', { type: 'different' }],
  ['value failure value', { reason: 'varies' }],
  ['value SIGKILL', { reason: 'killed' }],
  ['failure SIGSEGV', { reason: 'both-failed' }],
  ['nothing nothing', { reason: 'nothing' }],
])('WSM-9 judges the endings %s as %j', async (endings, verdict) => {
  expect(await compare([], [], endings)).toMatchObject(verdict)
})

it('WSM-9 judges no request that is malformed or too large', async () => {
  await expect(compare([{ values: [] }])).rejects.toThrow('not valid')
  await expect(compare([{ values: [0, 0, 0], length: 2 ** 50 }], [1])).rejects.toThrow('lacks numbers')
  truncateSync(join(folder, 'request.json'), 2 ** 28 + 1)
  expect(await compareValues(folder)).toMatchObject({ reason: 'too-large' })
})

it.for([
  [{ names: ['numpy'] }, 'versions of packages'],
  [{ names: ['svd', 'st_mtime'] }, 'eigenvectors'],
  [{ names: ['svd'], isTiny: true }, 'residual'],
] as const)('WSM-12 the guess at a cause follows the evidence %j', ([evidence, expected]) => {
  expect(guessPythonCause(evidence)).toContain(expected)
})
