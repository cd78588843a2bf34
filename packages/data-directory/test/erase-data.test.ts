import fs, {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { errorCode } from '@askee/core'
import { lockDirectory } from '@askee/store'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { eraseData, isDataDirectory } from '../src/erase-data.ts'

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'askee-erase-'))
})
afterEach(() => rmSync(root, { recursive: true, force: true }))

it('DSK-2 erases everything that an agent wrote, even if the directory path is too long for a socket', () => {
  const directory = join(root, 'd'.repeat(100))
  mkdirSync(join(directory, 'keys'), { recursive: true })
  // The last two are left by kill -9 and hold keys of open windows.
  for (const name of ['credit.db-wal', 'control.sock', 'runtime.json', 'runtime.json.next']) {
    writeFileSync(join(directory, name), '')
  }
  expect(eraseData(directory)).toEqual([])
  expect(existsSync(directory)).toBe(false)
})

it('DSK-2 prevents an agent from starting in a data directory that is being erased', () => {
  mkdirSync(join(root, 'keys'))
  const remove = fs.rmSync
  const refusals: string[] = []
  fs.rmSync = (path, options) => {
    if (path === join(root, 'keys')) {
      try {
        lockDirectory(root)()
      } catch (error) {
        refusals.push(errorCode(error) ?? '')
      }
    }
    remove(path, options)
  }
  syncBuiltinESMExports()
  try {
    expect(eraseData(root)).toEqual([])
  } finally {
    fs.rmSync = remove
    syncBuiltinESMExports()
  }
  expect(refusals).toEqual(['store/in-use'])
})

it.each(['./v', 'v/', 'v/../v', 'link', 'link/'])(
  'DSK-2 erases the data directory when its path is given as %s',
  (spelling) => {
    mkdirSync(join(root, 'v/keys'), { recursive: true })
    if (spelling.startsWith('link')) symlinkSync('v', join(root, 'link'), 'junction')
    const before = process.cwd()
    process.chdir(root)
    try {
      expect(eraseData(spelling)).toEqual([])
    } finally {
      process.chdir(before)
    }
    expect(existsSync(join(root, 'v/keys'))).toBe(false)
  },
)

it('DSK-2 fails and names the link target when the keys are behind a symbolic link', () => {
  mkdirSync(join(root, 'v/blocks'), { recursive: true })
  mkdirSync(join(root, 'stick'))
  symlinkSync('../stick', join(root, 'v/keys'), 'junction')
  expect(() => eraseData(join(root, 'v'))).toThrow(/was not erased: .*v[\\/]keys\..* rm -r .*stick['"]?$/)
  expect(readdirSync(join(root, 'v'))).toEqual(['keys'])
})

it.each([
  [['keys/node.key', 'results/run.csv'], false],
  [['keys/node.key', 'generations'], false],
  [['keys/store.key', 'generations/1.csv'], false],
  [['keys/store.key', 'generations'], true],
  [['keys/store.key', 'keys/device.passphrase'], true],
  [['keys/node.key', 'consents.db', 'audit.db'], true],
])('DSK-2 given a folder with the files %j, isDataDirectory returns %s', (files, expected) => {
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), '')
  }
  expect(isDataDirectory(root)).toBe(expected)
})
