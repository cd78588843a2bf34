import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { expandInputs } from '../src/commands/input-files.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-input-files-'))
afterAll(() => rmSync(directory, { recursive: true }))

for (const name of [
  'may/01.txt',
  'may/02.txt',
  'may/.hidden.txt',
  'run [1]/a.txt',
  'x/y/*.txt',
  'x/y/z.txt',
]) {
  mkdirSync(dirname(join(directory, name)), { recursive: true })
  writeFileSync(join(directory, name), '')
}
symlinkSync(join(directory, 'may'), join(directory, 'linked'))

const expand = async (...names: string[]): Promise<string[]> =>
  (await expandInputs(names.map((name) => join(directory, name)))).map((path) => relative(directory, path))

it.each([
  ['*/01.txt', ['linked/01.txt', 'may/01.txt']],
  ['may/*.txt', ['may/01.txt', 'may/02.txt']],
  ['may/{02..01}.txt', ['may/02.txt', 'may/01.txt']],
  ['{may,linked}/?2.*', ['may/02.txt', 'linked/02.txt']],
  ['run [1]/*.txt', ['run [1]/a.txt']],
  ['x/**/z.txt', ['x/y/z.txt']],
  ['x/y/*.txt', ['x/y/*.txt']],
])('CMP-9 expands %s', async (pattern, files) => {
  expect(await expand(pattern)).toEqual(files)
})

it.each([
  ['jnue/*.txt', /no file matches .*jnue/],
  ['{may,jnue}/*.txt', /no file matches .*jnue/],
  ['may/{01..03}.txt', /03\.txt: there is no such file/],
  ['x', /x: it is a directory/],
])('CMP-9 reports %s beside a good input', async (name, message) => {
  await expect(expand('may/01.txt', name)).rejects.toThrow(message)
})
