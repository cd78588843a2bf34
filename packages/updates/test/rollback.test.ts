import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it, vi } from 'vitest'
import { copyData, restoreData } from '../src/install/data-copy.ts'
import { tryAgent } from '../src/install/trial.ts'

vi.mock('@askee/client', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  createControlClient: () => ({ status: async () => ({}) }),
}))

const folder = mkdtempSync(join(tmpdir(), 'askee-rollback-'))
afterAll(() => rmSync(folder, { recursive: true }))

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text, { mode: 0o700 })
}

it('UPD-1 restores data by renaming, which needs no free space', () => {
  const [data, copy] = [join(folder, 'data'), join(folder, 'data/updates/before')]
  const files = ['keys/secrets/node.secret', 'consents.db', 'remembered/rules.sealed']
  for (const file of files) write(join(data, file), 'old')
  copyData(data, copy)
  const inodes = files.map((file) => statSync(join(copy, file)).ino)
  for (const file of [...files, 'consents.db-wal', 'keys/added', 'blocks/a']) write(join(data, file), 'new')
  rmSync(join(data, 'remembered'), { recursive: true })
  restoreData(copy, data)
  for (const file of files) expect(readFileSync(join(data, file), 'utf8')).toBe('old')
  expect(files.map((file) => statSync(join(data, file)).ino)).toEqual(inodes)
  expect(readdirSync(data).sort()).toEqual(['blocks', 'consents.db', 'keys', 'remembered', 'updates'])
  expect(readdirSync(join(data, 'keys'))).toEqual(['secrets'])
})

it.skipIf(process.platform === 'win32')('UPD-1 rejects a version that responds and then fails', async () => {
  const program = join(folder, 'lib/apps/cli/bin/askee.js')
  write(program, '#!/bin/sh\ncat\nexit "$1"\n')
  await tryAgent(folder, ['0'])
  await expect(tryAgent(folder, ['1'])).rejects.toMatchObject({ code: 'update/does-not-run' })
})
