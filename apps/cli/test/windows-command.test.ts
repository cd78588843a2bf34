import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { installWindowsCommand } from '../bin/windows-command.js'

const BIN = 'node_modules/askee/lib/apps/cli/bin'

/** Runs the installation in a folder with these files, each of which contains its own path. */
function installAmong(...files: string[]): string {
  const prefix = mkdtempSync(join(tmpdir(), 'askee-npm-'))
  onTestFinished(() => rmSync(prefix, { recursive: true }))
  for (const file of files) {
    mkdirSync(dirname(join(prefix, file)), { recursive: true })
    writeFileSync(join(prefix, file), file)
  }
  installWindowsCommand(join(prefix, BIN))
  return prefix
}

it('CLI-1 puts askee.exe beside the batch file of a global npm installation', () => {
  const prefix = installAmong('askee.cmd', `${BIN}/askee.exe`)
  expect(readdirSync(prefix).sort()).toEqual(['askee.cmd', 'askee.exe', 'node_modules'])
  expect(readFileSync(join(prefix, 'askee.exe'), 'utf8')).toBe(`${BIN}/askee.exe`)
})

it('CLI-1 keeps an askee.exe that is there, which may be running', () => {
  const prefix = installAmong('askee.cmd', 'askee.exe', `${BIN}/askee.exe`)
  expect(readFileSync(join(prefix, 'askee.exe'), 'utf8')).toBe('askee.exe')
})

it.each([
  ['into a project that depends on Askee', [`${BIN}/askee.exe`], ['node_modules']],
  ['if the package has no askee.exe', ['askee.cmd', `${BIN}/askee.js`], ['askee.cmd', 'node_modules']],
])('CLI-1 writes nothing %s', (_, files, expected) => {
  expect(readdirSync(installAmong(...files)).sort()).toEqual(expected)
})
