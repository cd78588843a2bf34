import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { utf8 } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import { adviseOnAbsolutePaths } from '../src/results/absolute-paths.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-paths-'))
afterAll(() => rmSync(folder, { recursive: true }))
mkdirSync(join(folder, '.ssh'))
for (const name of ['table.dat', 'main.c', '.ssh/key']) writeFileSync(join(folder, name), '')
const table = join(folder, 'table.dat')

const advise = (stderr: string, module = '', sent: string[] = []) =>
  adviseOnAbsolutePaths({ stdout: utf8(''), stderr: utf8(stderr) }, utf8(module), sent)

describe.skipIf(process.platform === 'win32')('the advice on absolute paths', () => {
  it.for([
    [`cannot open ${table}.`, ''],
    [`${table}: No such file or directory`, `\0${folder}\0`],
    ['cannot open the table', `\0${table}\0`],
  ])('WSM-10 names the file that a task lacks, and the option (%#)', ([stderr = '', module]) => {
    expect(advise(stderr, module)?.split(' add ')[1]).toBe(`--absolute-files ${table}`)
  })

  it('WSM-10 leaves out sent, missing, hidden, system and source files', () => {
    expect(advise(table, '', [`${folder}/`])).toBeUndefined()
    for (const path of [
      `${folder}/gone`,
      `${folder}/.ssh/key`,
      `${folder}/main.c:3`,
      '/etc/passwd',
      '/dev/null',
    ])
      expect(advise(`cannot open ${path}`), path).toBeUndefined()
  })
})
