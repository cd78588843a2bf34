import { spawn } from 'node:child_process'
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterAll, expect, it } from 'vitest'
import { findInputs, inputOf } from '../src/commands/run/inputs.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-run-inputs-'))
afterAll(() => rmSync(directory, { recursive: true }))

for (const name of ['a.csv', 'b.csv', 'b.out', 'a.csv.out', 'a.csv.err', '.DS_Store', '.askee-run.json'])
  writeFileSync(join(directory, name), '')
mkdirSync(join(directory, 'empty'))

const names = async (options: Parameters<typeof findInputs>[0]) =>
  (await findInputs(options)).map(({ name }) => name)

it('CMP-9 takes the same inputs again where results lie beside them, and no hidden file', async () => {
  const inputs = ['a.csv', 'b.csv', 'b.out']
  expect(await names({ inputDir: directory, outputDir: directory })).toEqual(inputs)
  expect(await names({ each: [join(directory, '*.*')], outputDir: directory })).toEqual(inputs)
  // Results of something else, as far as this command can know.
  const all = ['a.csv', 'a.csv.err', 'a.csv.out', 'b.csv', 'b.out']
  expect(await names({ inputDir: directory, outputDir: join(directory, 'empty') })).toEqual(all)
})

it('CMP-9 says why there are no inputs', async () => {
  const empty = join(directory, 'empty')
  await expect(findInputs({ each: [empty] })).rejects.toThrow(/is a folder: name it with --input-dir/)
  await expect(findInputs({ inputDir: empty })).rejects.toThrow(/has no file in it/)
  await expect(findInputs({ each: [join(empty, '*.csv')] })).rejects.toThrow(/no file matches .*\*\.csv/)
})

it('CMP-9 leaves out no input unnoticed: links count, and a name that is nothing is an error', async () => {
  const linked = join(directory, 'linked')
  mkdirSync(linked)
  symlinkSync(join(directory, 'a.csv'), join(linked, 'a.csv'))
  symlinkSync(directory, join(linked, 'folder'))
  symlinkSync(join(directory, 'gone'), join(linked, 'gone.csv'))
  expect(await names({ inputDir: linked })).toEqual(['a.csv', 'gone.csv'])
  expect(await names({ each: [join(linked, '*')] })).toEqual(['a.csv', 'gone.csv'])
  const [there, typo, latin] = ['a.csv', 'c.csv', 'm\u{fffd}ll.csv'].map((name) => join(directory, name))
  await expect(findInputs({ each: [there, typo] as string[] })).rejects.toThrow(/c\.csv: there is no such/)
  await expect(findInputs({ each: [there, latin] as string[] })).rejects.toThrow(/not in UTF-8\. Rename it/)
})

it('CMP-9 says of a file that is too large for a task what to do, without reading it', async () => {
  const path = join(directory, 'large')
  writeFileSync(path, '')
  truncateSync(path, 5e9)
  const start = { program: 'p.wasm', args: [], files: [] }
  await expect(inputOf({ name: 'large', path }, 'program', start)).rejects.toThrow(/Split it into several/)
})

it('CMP-9 takes what the shell gives as < FILE, and does not wait for a pipe', async () => {
  const file = join(directory, 'a.csv')
  writeFileSync(file, 'from the shell')
  const module = new URL('../src/commands/run/inputs.ts', import.meta.url)
  const script = `const { findInputs, inputOf } = await import('${module}')
    const [input] = await findInputs({})
    process.stdout.write(await inputOf(input, 'task', { program: 'p', args: [], files: [] }))`
  const said = (stdin: number | 'pipe'): Promise<string> => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: [stdin, 'pipe', 'inherit'],
    })
    return text(child.stdout as Readable)
  }
  const descriptor = openSync(file, 'r')
  expect(await said(descriptor)).toBe('from the shell')
  closeSync(descriptor)
  expect(await said('pipe')).toBe('')
})
