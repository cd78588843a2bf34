import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ControlClient } from '@askee/client'
import { digestOf } from '@askee/core'
import { expect, it, onTestFinished } from 'vitest'
import { fetchFunctionResults, isFunctionJob } from '../../src/python/function-results.ts'
import { decodePythonValue, formatPythonValue } from '../../src/python/values.ts'
import type { JobPart } from '../../src/results/fetch.ts'

function withLength(bytes: number, ...parts: Uint8Array[]): Buffer {
  const length = Buffer.alloc(bytes)
  length.writeUInt32LE(parts[0]?.byteLength ?? 0)
  return Buffer.concat([length, ...parts])
}

/** A message of `_guest/codec.py`. */
const message = (json: string, ...buffers: Uint8Array[]): Buffer =>
  withLength(8, Buffer.from(json), ...buffers)

/**
 * The output of a task whose calls have returned these values, or raised an exception for `undefined`.
 * @param fieldCount the number of each answer's fields, by default all
 */
function taskOutput(
  values: (string | undefined)[],
  files: Record<string, string> = {},
  fieldCount?: number,
): Buffer {
  const encoded = values.map((json) => (json === undefined ? undefined : message(json)))
  const raised = ['dict', 'summary', 'ValueError: \u001b', 'traceback', 'Traceback']
  const answers = encoded.map((value, callIndex) => {
    const outcome = value === undefined ? raised : ['bytes', value.length]
    const fields = {
      outcome,
      stdout: '',
      stderr: '',
      warnings: ['list'],
      streams: ['list'],
      draws: 0,
      callIndex,
    }
    return ['tuple', ...Object.values(fields).slice(0, fieldCount)]
  })
  const answer = message(JSON.stringify(['list', ...answers]), ...encoded.filter((one) => one !== undefined))
  const records = Object.entries({ ...files, '.askee-answer': answer }).flatMap(([path, content]) => [
    Buffer.of(3),
    withLength(4, withLength(4, Buffer.from(path), Buffer.from(content))),
  ])
  return Buffer.concat([...records, Buffer.of(0, 4, 0, 0, 0, values.includes(undefined) ? 70 : 0, 0, 0, 0)])
}

function createFolder(outputs: Buffer[]) {
  const folder = mkdtempSync(join(tmpdir(), 'askee-function-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const client = {
    campaigns: async () => [],
    async *results() {
      for (const [index, output] of outputs.entries())
        yield {
          type: 'accepted',
          index,
          trap: null,
          digest: digestOf(output),
          output: output.toString('base64'),
        }
    },
  } as unknown as ControlClient
  const fetch = (...names: string[]) => {
    const campaign = { id: 'a', job: { program: 'work()' } } as JobPart['campaign']
    const parts = [{ campaign, format: 'program' as const, names: new Map(names.entries()), isNamed: true }]
    expect(isFunctionJob(parts)).toBe(true)
    return fetchFunctionResults(client, parts, folder, () => {})
  }
  const at = (name: string): string => join(folder, name)
  return { fetch, at, read: (name: string) => readFileSync(at(name), 'utf8') }
}

it.each([
  [
    '["dict","a NaN",["tuple",NaN,9007199254740993],1,["int","-0x10"]]',
    '{"a NaN": ["NaN", 9007199254740993], "1": -16}',
    false,
  ],
  ['["array","|u1",["tuple",2,2],["bytearray",4]]', '[[1, 2], [3, 4]]', false],
  [
    '["list",["bytes",1],["model",["bytes",2]],["scalar",["array","|u1",["tuple"],["bytearray",1]]]]',
    '["<bytes>", "<model>", 4]',
    true,
  ],
  ['["array","|u1",["tuple",1000000000,0],["bytearray",0]]', '[]', false],
  ['["list",-0.0]', '[-0.0]', false],
  ['["dict",1,"a","1","b"]', '{"1": "a", "1": "b"}', true],
])('CMP-24 shows the Python value %s as JSON', (json, text, isPartial) => {
  const { value } = decodePythonValue(message(json, Buffer.of(1, 2, 3, 4)))
  expect(formatPythonValue(value)).toEqual({ text, isPartial })
})

it('WSM-12 writes the numbers that JSON lacks as numbers in the table', async () => {
  const { fetch, read } = createFolder([taskOutput(['["float","NaN"]', '["float","-Infinity"]'])])
  await fetch('0')
  expect(read('results.csv')).toContain('0,ok,NaN,0.out,\n1,ok,-inf,1.out,\n')
})

it("CMP-24 writes each item's value, files and row, and fails only the item with a malformed value", async () => {
  const { fetch, read } = createFolder([
    taskOutput(['"=1+1"', undefined, '["bytes",9]', '["sparse"]'], { '.askee-calls/0/plot.txt': 'plot' }),
  ])
  await fetch('0', '5')
  expect(read('results.csv').split('\n')).toEqual([
    'item,status,value,output,error',
    "0,ok,'=1+1,0.out,",
    expect.stringMatching(/^1,failed,,1\.err,ValueError: \\/),
    "2,failed,,2.err,the volunteer's answer is not valid data",
    '3,ok,"""<sparse>""",3.out,',
    '4,no result,,,',
    '5,no result,,,',
    '',
  ])
  expect(['0.out', '0.files/plot.txt', '1.err', '3.files/.askee-value'].map(read)).toEqual([
    '"=1+1"\n',
    'plot',
    'Traceback',
    message('["sparse"]').toString(),
  ])
})

it('CMP-24 writes tabs and line breaks of a string to the table, but no escape sequence', async () => {
  const { fetch, read } = createFolder([taskOutput([String.raw`"a\tb\nc\u001b"`])])
  await fetch('0')
  expect(read('results.csv')).toContain('0,ok,"a\tb\nc\\u{1b}",0.out,')
})

it("CMP-24 follows items that a later run has moved or removed, and leaves the user's files alone", async () => {
  const { fetch, at, read } = createFolder([taskOutput(['10', '11', '12'])])
  await fetch('0')
  await fetch('x1,1-0')
  expect([read('0.out'), read('1.out'), existsSync(at('2.out'))]).toEqual(['12\n', '11\n', false])
  for (const name of ['1.out', '7.out']) writeFileSync(at(name), 'mine')
  await fetch('x1,1-0')
  await expect(fetch('x2,7')).rejects.toThrow('name a new or empty folder')
  expect(['1.out', '7.out'].map(read)).toEqual(['mine', 'mine'])
})

it("CMP-24 finds an item's files by its position if a stored answer does not state its index", async () => {
  const { fetch, read } = createFolder([taskOutput(['10', '11'], { '.askee-calls/5/plot.txt': 'plot' }, 5)])
  await fetch('4')
  expect(['4.out', '5.out', '5.files/plot.txt'].map(read)).toEqual(['10\n', '11\n', 'plot'])
})
