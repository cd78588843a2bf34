import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative, sep } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { expandInputs } from '../src/inputs/patterns.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-input-files-'))
afterAll(() => rmSync(directory, { recursive: true }))

/** Windows allows no `*` in a file's name. */
const STARRED = process.platform === 'win32' ? [] : ['x/y/*.txt']
for (const name of [
  'may/01.txt',
  'may/02.txt',
  'may/.hidden.txt',
  'run [1]/a.txt',
  ...STARRED,
  'x/y/z.txt',
]) {
  mkdirSync(dirname(join(directory, name)), { recursive: true })
  writeFileSync(join(directory, name), '')
}

const expand = async (...names: string[]): Promise<string[]> =>
  (await expandInputs(names.map((name) => join(directory, name)))).map((path) =>
    relative(directory, path).replaceAll(sep, '/'),
  )

it.each([
  ['may/*.txt', ['may/01.txt', 'may/02.txt']],
  ['may/{02..01}.txt', ['may/02.txt', 'may/01.txt']],
  ['x/{y..y}/z.txt', ['x/y/z.txt']],
  ['may/0{2..1..2}.txt', ['may/02.txt']],
  ['run [1]/*.txt', ['run [1]/a.txt']],
  ['x/**/z.txt', ['x/y/z.txt']],
  ...STARRED.map((name): [string, string[]] => [name, [name]]),
])('CMP-9 expands the input pattern %s', async (pattern, files) => {
  expect(await expand(pattern)).toEqual(files)
})

it('CMP-9 expands a pattern through a linked folder', async () => {
  symlinkSync(join(directory, 'may'), join(directory, 'linked'), 'junction')
  expect(await expand('*/01.txt')).toEqual(['linked/01.txt', 'may/01.txt'])
  expect(await expand('{may,linked}/?2.*')).toEqual(['may/02.txt', 'linked/02.txt'])
})

it.each([
  ['jnue/*.txt', /no file matches .*jnue/],
  ['may/*.{csv,tsv}', /no file matches .*csv,tsv/],
  ['may/03.txt', /03\.txt: there is no such file/],
  ['x', /x: it is a directory/],
])('CMP-9 reports the bad input %s even if another input is valid', async (name, message) => {
  await expect(expand('may/01.txt', name)).rejects.toThrow(message)
})

it.each([
  ['may/*.{txt,tsv}', /no file matches [^{,]*may[\\/]\*\.tsv\. /],
  ['may/{01..03}.txt', /no file matches [^{,]*03\.txt\. /],
])('WSM-12 refuses %s, because one alternative in its braces matches no file', async (pattern, message) => {
  await expect(expand(pattern)).rejects.toThrow(message)
})

it.runIf(process.platform === 'linux').each(['x/*/z.txt', 'x/**/z.txt'])(
  'WSM-12 refuses the pattern %s if it reaches a folder whose name is not valid UTF-8',
  async (pattern) => {
    mkdirSync(Buffer.concat([Buffer.from(join(directory, 'x/caf')), Buffer.of(0xe9)]), { recursive: true })
    await expect(expand(pattern)).rejects.toThrow(/x\/caf.*not in UTF-8/)
  },
)

it.skipIf(process.platform === 'win32')(
  'WSM-12 refuses a pattern that reaches an unreadable folder, other than lost+found',
  async () => {
    const locked = ['may/lost+found', 'run [1]/secret'].map((name) => join(directory, name))
    for (const folder of locked) mkdirSync(folder, 0)
    chmodSync(directory, 0o755)
    // Root can read every folder.
    const user = process.geteuid?.() ?? 0
    process.seteuid?.(user || 65534)
    try {
      expect(await expand('may/**/*.txt')).toEqual(['may/01.txt', 'may/02.txt'])
      await expect(expand('run [1]/**/*.txt')).rejects.toThrow(/secret may hold inputs, but cannot be read/)
    } finally {
      process.seteuid?.(user)
      for (const folder of locked) chmodSync(folder, 0o700)
    }
  },
)
