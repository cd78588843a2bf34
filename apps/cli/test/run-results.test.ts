import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ControlClient, ResultView } from '@askee/client'
import { concat, digestOf, utf8 } from '@askee/core'
import type { PreparedTask } from '@askee/wasi'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Collector } from '../src/commands/run/collect.ts'
import type { RunOptions } from '../src/commands/run/index.ts'
import { runOnMesh } from '../src/commands/run/mesh.ts'
import { RunRecord } from '../src/commands/run/record.ts'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'askee-run-results-'))
})
afterEach(() => rmSync(directory, { recursive: true }))

/** One record of a program's output. */
function part(kind: number, content: Uint8Array): Uint8Array {
  const head = new Uint8Array(5)
  head[0] = kind
  new DataView(head.buffer).setUint32(1, content.byteLength, true)
  return concat(head, content)
}
const file = (path: string, text: string): Uint8Array =>
  part(3, concat(new Uint8Array(new Uint32Array([utf8(path).length]).buffer), utf8(path), utf8(text)))
const ended = (text: string): Uint8Array => concat(part(1, utf8(text)), part(0, new Uint8Array(4)))

/** An agent whose campaign `c` has these results. */
function agentWith(outputs: readonly Uint8Array[]): ControlClient {
  async function* results(): AsyncGenerator<ResultView> {
    for (const [index, output] of outputs.entries()) {
      const base64 = Buffer.from(output).toString('base64')
      yield { type: 'accepted', index, trap: null, digest: 'd', output: base64 }
    }
  }
  return { results } as Partial<ControlClient> as ControlClient
}

async function collect(outputs: readonly Uint8Array[]): Promise<(string | null | undefined)[]> {
  const record = await RunRecord.open(directory)
  const wanted = outputs.map((_, index) => ({ name: `${index}`, key: 'k' }))
  wanted.forEach(({ name, key }, index) => {
    if (record.get(name, key) === undefined) record.set(name, { key, campaign: 'c', index })
  })
  await new Collector(wanted, 'program', directory, record).follow(agentWith(outputs), 'c')
  return wanted.map(({ name, key }) => record.get(name, key)?.failure)
}

describe('results of askee run', () => {
  it('CMP-9 are written though another one cannot be read, or has files that no disk takes', async () => {
    const long = 'n'.repeat(300)
    const outputs = [
      Uint8Array.of(9, 0, 0, 0, 0),
      concat(file('a', 'A'), file('a/b', 'B'), ended('one')),
      concat(file(long, 'A'), file('c', 'C'), ended('two')),
      concat(file('../../d', 'D'), ended('')),
      ended('three'),
    ]
    expect(await collect(outputs)).toEqual([
      expect.stringContaining('something else'),
      expect.stringContaining('1.files/a/b was not written'),
      expect.stringContaining('the name is too long'),
      expect.stringContaining('something else'),
      null,
    ])
    const text = (name: string): string => readFileSync(join(directory, name), 'utf8')
    expect(['1.out', '2.out', '2.files/c', '4.out'].map(text)).toEqual(['one', 'two', 'C', 'three'])
  })

  it('CMP-9 are fetched again when they were deleted', async () => {
    expect(await collect([ended('one')])).toEqual([null])
    rmSync(join(directory, '0.out'))
    expect(await collect([ended('one')])).toEqual([null])
    expect(existsSync(join(directory, '0.out'))).toBe(true)
  })

  it('CMP-9 take the place of those of an earlier run, whole, and of no other file', async () => {
    const record = await RunRecord.open(directory)
    const there = ['0.out', '0.err', '1.out', 'notes.txt']
    for (const name of there) writeFileSync(join(directory, name), name)
    mkdirSync(join(directory, '0.files'))
    record.set('0', { key: 'k', campaign: 'c', index: 0 })
    await expect(record.makeRoom(['0', '1'])).rejects.toThrow(
      /1\.out already exists.* Nothing was sent or changed/,
    )
    expect(readdirSync(directory).sort()).toEqual(['0.files', ...there].sort())
    await record.makeRoom(['0', '2'])
    expect(readdirSync(directory)).toEqual(['1.out', 'notes.txt'])
  })

  it('CMP-10 are of inputs that the agent has room for, each sent once', async () => {
    const sent: string[] = []
    const agentOf = (maxBytes: number): ControlClient =>
      ({
        ...agentWith([utf8('a'), utf8('b')]),
        status: async () => ({ storage: { bytes: 0, maxBytes } }),
        sendBlock: async (digest: string) => void sent.push(digest),
        putBlock: async () => 'module',
        submit: async () => ({ id: 'c' }),
        overview: async () => ({ state: 'finished', tasks: [] }),
      }) as unknown as ControlClient
    const inputs = ['one', 'two'].map((name) => {
      writeFileSync(join(directory, name), name)
      return { name, path: join(directory, name) }
    })
    const task = {
      module: utf8('module'),
      source: 's',
      kind: 'task',
      admission: { memory: null },
    } as PreparedTask
    const start = { program: 'p', args: [], files: [] }
    const run = { start, task, inputs, work: { purpose: '', kind: 'ml-training' } } as const
    const options = {
      outputDir: join(directory, 'out'),
      f: 0,
      fuel: 1,
      memoryMb: 1,
      outputKb: 1,
      wallSeconds: 1,
    }
    const at = (maxBytes: number) => runOnMesh(agentOf(maxBytes), run, options as RunOptions)
    await expect(at(5)).rejects.toThrow(/larger --storage-gb.* Nothing was sent/)
    const nowhere = { ...options, outputDir: join(directory, 'one') }
    await expect(runOnMesh(agentOf(6), run, nowhere as RunOptions)).rejects.toThrow(/EEXIST|ENOTDIR/)
    expect(sent).toEqual([])
    await at(6)
    await at(6)
    // Another version of Askee made another module of the same program.
    const upgraded = { ...run, task: { ...task, module: utf8('module, version 2') } }
    await runOnMesh(agentOf(6), upgraded, { ...options } as RunOptions)
    expect(sent).toEqual(['one', 'two'].map((name) => digestOf(utf8(name))))
    expect(readFileSync(join(directory, 'out/two.out'), 'utf8')).toBe('b')
    // Another promise is another result.
    await runOnMesh(agentOf(6), run, { ...options, f: 1 } as RunOptions)
    expect(sent).toHaveLength(4)
  })
})
