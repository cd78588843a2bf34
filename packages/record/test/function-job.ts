/** Builds the job of a Python function as the Python package would send it, without any interpreter. It cannot be replayed. */
import { digestOf, type Fuel } from '@askee/core'
import { encodeProgramInput } from '@askee/wasi'
import { type Files, type Job, recordOf, signJob } from './support.ts'

const MODULE = Buffer.from('\0asm\x01\0\0\0')
const toUint32 = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer)

/**
 * Pickles the calls of a function on small integers, in the format of `_guest/wire.py`.
 * @param callables the opcodes of each call's callable
 */
function pickleCalls(items: readonly number[], callables: readonly string[] = []): Buffer {
  const pickle = (opcodes: string): string => `\x80\x04${opcodes}.`
  const small = (value: number): string => `K${String.fromCharCode(value)}`
  const calls = items.map((item, i) => `(${callables[i] ?? 'N'}(${small(item)}t}t`).join('')
  const body = pickle(`(N](${calls}et`) + pickle('](]e')
  const bytes = `B${toUint32(body.length).toString('latin1')}${body}`
  return Buffer.from(pickle(`(${small(0).repeat(3)}](${items.map(small).join('')}e${bytes}t`), 'latin1')
}

/** A message of `_guest/codec.py`. */
function toMessage(root: unknown, buffers: readonly Buffer[] = []): Buffer {
  const text = Buffer.from(JSON.stringify(root))
  return Buffer.concat([toUint32(text.byteLength), toUint32(0), text, ...buffers])
}

/** The output of a task whose function returns the tuple of an item's square and its name. */
function encodeSquares(items: readonly number[], value?: unknown): Buffer {
  const values = items.map((item) => toMessage(value ?? ['tuple', item * item, `item ${item}`]))
  const answers = values.map(({ byteLength }, i) => [
    'tuple',
    ['bytes', byteLength],
    '',
    '',
    ['list'],
    ['list'],
    0,
    i,
  ])
  const name = Buffer.from('.askee-answer')
  const file = Buffer.concat([toUint32(name.byteLength), name, toMessage(['list', ...answers], values)])
  return Buffer.concat([
    Buffer.of(3),
    toUint32(file.byteLength),
    file,
    Buffer.of(0),
    toUint32(4),
    toUint32(0),
  ])
}

type Batch = readonly [name: string, items: readonly number[], callables?: readonly string[]]

/** @param value what each call returns instead of a square, as in a message */
export function createFunctionJob(batches: readonly Batch[], value?: unknown): Job {
  const tasks = batches.map(([name, items, callables]) => ({
    name,
    input: encodeProgramInput({
      args: ['python', '.askee/main.py'],
      stdin: pickleCalls(items, callables),
      files: [],
      seed: new Uint8Array(8),
    }),
    result: { output: encodeSquares(items, value), trap: null, fuel: 1n as Fuel },
  }))
  const inputs = tasks.map(({ input }) => digestOf(input))
  return { module: MODULE, tasks, signed: signJob(MODULE, inputs), receipts: [] }
}

export function recordOfValue(value: unknown): Promise<Files> {
  return recordOf(createFunctionJob([['0', [1, 2]]], value), { labels: { program: 'square()' } })
}

export function recordOfFunction(...batches: Parameters<typeof createFunctionJob>[0]): Promise<Files> {
  return recordOf(createFunctionJob(batches), { labels: { program: 'square()' } })
}
