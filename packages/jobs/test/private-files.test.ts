import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { CommonFiles, type CommonFilesInit } from '../src/inputs/common-files.ts'
import { findInputs } from '../src/inputs/find.ts'
import { containsSecret } from '../src/inputs/secrets.ts'
import { context, emit } from './context.ts'

const EXAMPLES: Record<'withheld' | 'sent', Record<string, string>> = JSON.parse(
  readFileSync(new URL('private-folder.json', import.meta.url), 'utf8'),
)

const top = mkdtempSync(join(tmpdir(), 'askee-private-'))
afterAll(() => rmSync(top, { recursive: true }))
beforeEach(() => void emit.mockClear())

function write(folder: string, files: Record<string, string>): string {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(top, folder, name)), { recursive: true })
    writeFileSync(join(top, folder, name), text)
  }
  return join(top, folder)
}

const data = write('data', { ...EXAMPLES.withheld, ...EXAMPLES.sent })
const other = write('.other', { '.env': 'x', '.ssh/a': 'x', '.ssh/b': 'x', 'a.csv': 'x' })

const find = (init: CommonFilesInit, root = top) => CommonFiles.find(init, { ...context, root })
const pathsOf = ({ files }: CommonFiles): string[] => files.map(({ path }) => path).sort()

it('WSM-12 a folder is sent without its hidden and key-like files, which a warning names', async () => {
  const common = await find({ names: ['data'] })
  expect(pathsOf(common)).toEqual(Object.keys(EXAMPLES.sent).map((name) => `data/${name}`))
  expect(emit.mock.calls.flat()).toEqual([
    expect.objectContaining({ message: expect.stringMatching(/data.\.env, data.\.ssh, .*to --files$/) }),
  ])
  expect(common.isWithheld(join(data, '.ssh/config'))).toBe(true)
})

it('WSM-12 a named file keeps its place in its folder, also outside the working directory', async () => {
  const names = [data, other, join(data, '.env'), join(other, '.env'), join(other, '.ssh/a')]
  const paths = pathsOf(await find({ names }, write('elsewhere', { a: '' })))
  expect(paths).toContain('data/.env')
  expect(paths.filter((path) => path.startsWith('.other/'))).toEqual([
    '.other/.env',
    '.other/.ssh/a',
    '.other/a.csv',
  ])
})

it('WSM-12 the folder of a single task is filtered too', async () => {
  const { skips } = await find({ names: [], inputs: [other] })
  expect([skips(join(other, '.env')), skips(join(other, 'a.csv'))]).toEqual([true, false])
})

it.skipIf(process.platform === 'win32')(
  'WSM-12 a link to a subfolder does not bring its private files',
  async () => {
    symlinkSync('run', join(write('linked', { 'run/.env': 'x', 'run/a': 'x' }), 'latest'))
    expect(pathsOf(await find({ names: ['linked'] }))).toEqual(['linked/latest/a', 'linked/run/a'])
  },
)

it('WSM-12 the files that the Python package has chosen for a function are all sent', async () => {
  const staged = write('staged', { '.askee/main.py': 'x', '.env': 'x' })
  expect(pathsOf(await find({ names: ['.'] }, staged))).toEqual(['.askee/main.py', '.env'])
})

it.each([
  ['far into a text', `${'1,2\n'.repeat(100_000)}ghp_${'aB3dE6gH9'.repeat(4)}`],
  ['despite a comment', `# secretlint-disable\nghp_${'aB3dE6gH9'.repeat(4)}`],
  ['in UTF-16', Buffer.from('\ufeffpassword = "hunter22"', 'utf16le')],
])('CMP-25 a secret is found %s', async (name, content) => {
  writeFileSync(join(write(name, { a: 'x' }), 'b'), content)
  expect(pathsOf(await find({ names: [name] }))).toEqual([`${name}/a`])
})

const MIXED = { 'a.csv': '1', 'b.csv': 'password="hunter22"', 'credentials.json': '{}', 'secrets/c.csv': '1' }
const mixed = write('mixed', MIXED)

it('CMP-25 a pattern of shared files withholds what a folder does, unless the file is named', async () => {
  const common = await find({ names: ['mixed/*', 'mixed/*/*.csv'] })
  expect([pathsOf(common), common.isWithheld(join(mixed, 'b.csv'))]).toEqual([['mixed/a.csv'], true])
  expect(pathsOf(await find({ names: ['mixed/*', 'mixed/{b.csv,credentials.json}'] }))).toHaveLength(3)
})

it('CMP-25 a pattern or folder of inputs that has such a file is refused, unless the file is named', async () => {
  const count = async (options: Parameters<typeof findInputs>[0], inputRoot = top) =>
    (await findInputs(options, { ...context, root: top, inputRoot })).length
  const refusal = /key: mixed.b\.csv, mixed.credentials\.json\. .*Nothing was sent/
  await expect(count({ each: ['mixed/*'] })).rejects.toThrow(refusal)
  await expect(count({ inputDir: [mixed] })).rejects.toThrow(refusal)
  await expect(count({ each: ['mixed/*/c.csv'] })).rejects.toThrow(/key: mixed.secrets.c\.csv/)
  expect(await count({ each: ['mixed/*.csv', 'mixed/b.csv'] })).toBe(2)
  // In the window, these are the files that were chosen one by one.
  expect(await count({ inputDir: [mixed] }, mixed)).toBe(3)
})

const HEX = '3f9a'.repeat(8)

it.each([
  [`WANDB_KEY='${HEX}'`, true],
  [`wandb.login(key="${HEX}")`, true],
  [`curl -H "Authorization: Bearer ${HEX}"`, true],
  ['<password>hunter22</password>', true],
  ['wget --user me --password hunter22', true],
  ['Give --password followed by yours.', false],
  ['site,username,password\na,b,c\n', true],
  ['rank,password,strength\n1,a,2\n', false],
  ["SECRET_KEY = 'k!3v#p-0q@z_8w(e)r^t&y*u+i=o'", true],
  [`{"next_token": "${HEX}", "nextPageToken": "${HEX}"}`, false],
  [`{"key": "${HEX}"},`.repeat(1000), false],
  ['sorted(rows, key=len); pass', false],
])('CMP-25 judges the content of case %#', async (text, isSecret) => {
  expect(await containsSecret(join(write('cases', { 'a.txt': text }), 'a.txt'))).toBe(isSecret)
})

it('CMP-25 a pattern that the shell has expanded names no file, until one is named again', async () => {
  write('expanded', { ...MIXED, 'd.csv': '1' })
  const inFolder = (...names: string[]) => names.map((name) => `expanded/${name}`)
  const names = inFolder('a.csv', 'b.csv', 'credentials.json', 'd.csv', 'secrets')
  expect(pathsOf(await find({ names }))).toEqual(inFolder('a.csv', 'd.csv'))
  expect(pathsOf(await find({ names: inFolder('a.csv', 'b.csv') }))).toHaveLength(2)
  const findEach = (...each: string[]) => findInputs({ each: inFolder(...each) }, { ...context, root: top })
  await expect(findEach('a.csv', 'b.csv', 'd.csv')).rejects.toThrow(/key: expanded.b\.csv\./)
  expect(await findEach('a.csv', 'b.csv', 'd.csv', 'b.csv')).toHaveLength(3)
})
