import { execFileSync, spawn } from 'node:child_process'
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
import { basename, join } from 'node:path'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterAll, expect, it } from 'vitest'
import { findInputs } from '../src/inputs/find.ts'
import { context, emit } from './context.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-run-inputs-'))
afterAll(() => rmSync(directory, { recursive: true }))

for (const name of ['a.csv', 'b.csv', 'b.out', 'a.csv.out', 'a.csv.err', '.DS_Store', '.askee-run.json'])
  writeFileSync(join(directory, name), '')
mkdirSync(join(directory, 'empty'))

const names = async (options: Parameters<typeof findInputs>[0]) =>
  (await findInputs(options, context)).map(({ path }) => basename(path ?? ''))

it('CMP-9 does not treat hidden files or earlier results as inputs', async () => {
  const all = ['a.csv', 'a.csv.err', 'a.csv.out', 'b.csv', 'b.out']
  // No run has written them yet.
  expect(await names({ inputDir: [directory], outputDir: directory })).toEqual(all)
  writeFileSync(join(directory, '.askee-run.json'), '{"a.csv":{"key":"k","campaign":"c","index":0}}')
  const inputs = ['a.csv', 'b.csv', 'b.out']
  expect(await names({ inputDir: [directory], outputDir: directory })).toEqual(inputs)
  expect(await names({ each: [join(directory, '*.*')], outputDir: directory })).toEqual(inputs)
  // Outside of the output folder they are ordinary inputs.
  expect(await names({ inputDir: [directory], outputDir: join(directory, 'empty') })).toEqual(all)
})

it('CMP-9 explains why there are no inputs', async () => {
  const empty = join(directory, 'empty')
  await expect(findInputs({ inputDir: [directory, empty] }, context)).rejects.toThrow(/has no file in it/)
  await expect(findInputs({ each: [join(empty, '*.csv')] }, context)).rejects.toThrow(
    /no file matches .*\*\.csv/,
  )
})

// On Windows an ordinary user cannot link to a file.
it.skipIf(process.platform === 'win32')(
  'CMP-9 accepts a symbolic link as an input only if its target exists',
  async () => {
    const linked = join(directory, 'linked')
    mkdirSync(linked)
    symlinkSync(join(directory, 'a.csv'), join(linked, 'a.csv'))
    symlinkSync(directory, join(linked, 'folder'))
    symlinkSync(join(directory, 'gone'), join(linked, 'gone.csv'))
    expect(await names({ inputDir: [linked] })).toEqual(['a.csv', 'gone.csv'])
    expect(await names({ each: [join(linked, '*')] })).toEqual(['a.csv', 'gone.csv'])
    const [there, typo, latin] = ['a.csv', 'c.csv', 'm\u{fffd}ll.csv'].map((name) => join(directory, name))
    await expect(findInputs({ each: [there, typo] as string[] }, context)).rejects.toThrow(
      /c\.csv: there is no such/,
    )
    await expect(findInputs({ each: [there, latin] as string[] }, context)).rejects.toThrow(
      /not in UTF-8\. Rename it/,
    )
  },
)

it('CMP-9 refuses a file that is too large, without reading it', async () => {
  const path = join(directory, 'large')
  writeFileSync(path, '')
  truncateSync(path, 5e9)
  const [input] = await findInputs({ each: [path] }, context)
  expect(input?.read).toThrow(/Split it into several/)
})

it('CMP-9 reads standard input only if it is redirected from a file', async () => {
  const file = join(directory, 'a.csv')
  writeFileSync(file, 'from the shell')
  const module = new URL('../src/inputs/find.ts', import.meta.url)
  const script = `const { findInputs } = await import('${module}')
    const [input] = await findInputs({}, { emit() {}, usesStdio: true })
    process.stdout.write(input.read())`
  const outputWith = (stdin: number | 'pipe'): Promise<string> => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: [stdin, 'pipe', 'inherit'],
    })
    return text(child.stdout as Readable)
  }
  const descriptor = openSync(file, 'r')
  expect(await outputWith(descriptor)).toBe('from the shell')
  closeSync(descriptor)
  expect(await outputWith('pipe')).toBe('')
})

it('CMP-9 warns about a folder that is listed among input files', async () => {
  emit.mockClear()
  expect(await names({ each: [join(directory, 'a.csv'), join(directory, 'empty')] })).toEqual(['a.csv'])
  expect(emit).toHaveBeenCalledWith(
    expect.objectContaining({ type: 'warning', message: expect.stringMatching(/skipped 1 folder: .*empty/) }),
  )
})

it.skipIf(process.platform === 'win32')(
  'CMP-9 caches the content of a named pipe, so that it can be read repeatedly',
  async () => {
    const pipe = join(directory, '.pipe')
    execFileSync('sh', ['-c', 'mkfifo "$0"', pipe])
    spawn('sh', ['-c', 'printf piped > "$0"', pipe])
    const [input] = await findInputs({ each: [pipe] }, context)
    expect([input?.read(), input?.read()].map(String)).toEqual(['piped', 'piped'])
  },
)
