import { mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { canMountDisks, mountSmallDisk } from '../../../test/fixtures/small-disk.ts'
import { warnOfLogout } from '../src/background/process.ts'
import {
  applySavedOptions,
  listOptions,
  readSavedOptions,
  replaceSavedPassphraseFile,
  saveOptions,
} from '../src/background/saved-options.ts'
import { createAgentCommand } from '../src/commands/agent/agent.ts'
import { printNote } from '../src/terminal/output.ts'

vi.mock('../src/terminal/output.ts')

function createFolder(): string {
  const data = mkdtempSync(join(tmpdir(), 'askee-options-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  return data
}

function parse(line: string) {
  const command = createAgentCommand()
  command.parseOptions(line.split(' '))
  return command
}

it('OPS-9 saves paths as absolute ones, and no option that applies to one start', () => {
  const typed = parse(
    '--tls-key a.pem --pkcs11-module libp11.so --fleet-code-file c --data d --json --no-mdns',
  )
  expect(new Set(listOptions(typed, 'cli'))).toEqual(
    new Set([`--tls-key=${resolve('a.pem')}`, '--pkcs11-module=libp11.so', '--no-mdns']),
  )
})

it('OPS-9 a typed option replaces all saved values of that option, and no others', () => {
  const command = parse('--listen /ip4/127.0.0.1/tcp/1')
  applySavedOptions(command, ['--listen=/ip4/0.0.0.0/tcp/2', '--storage-gb=0.5', '--no-mdns'])
  expect(command.opts()).toMatchObject({ listen: ['/ip4/127.0.0.1/tcp/1'], storageGb: 0.5, mdns: false })
})

it.each(['--newer-limit=1', '--slots=0', '--data=/other'])('OPS-9 refuses the saved option %s', (word) => {
  expect(() => applySavedOptions(parse('--json'), [word])).toThrow('askee start --reset')
})

it('KEY-2 a start uses the file of a changed passphrase, also after it was moved over the old one', async () => {
  const data = createFolder()
  const [first = '', second = '', third = ''] = ['first', 'second', 'third'].map((name) => join(data, name))
  const readOptions = () => {
    const command = parse('--json')
    applySavedOptions(command, readSavedOptions(data))
    return command.opts()
  }
  for (const file of [second, third]) writeFileSync(file, '')
  expect(await replaceSavedPassphraseFile(data, second)).toBe(false)
  await saveOptions(data, [`--passphrase-file=${first}`, '--slots=2'])
  for (const file of [second, third]) {
    expect(await replaceSavedPassphraseFile(data, file)).toBe(true)
    expect(readOptions()).toMatchObject({ passphraseFile: file, slots: 2 })
  }
  renameSync(third, second)
  expect(readOptions()).toMatchObject({ passphraseFile: second })
})

it('OPS-9 damaged options come from their second copy, and never give way to the defaults', async () => {
  const data = createFolder()
  const file = join(data, 'agent-options.json')
  await saveOptions(data, ['--storage-gb=1'])
  writeFileSync(file, readFileSync(file, 'utf8').replace('gb=1', 'gb=9'))
  expect(readSavedOptions(data)).toEqual(['--storage-gb=1'])
  rmSync(file)
  expect(readSavedOptions(data)).toEqual(['--storage-gb=1'])
  writeFileSync(`${file}.copy`, '')
  expect(() => readSavedOptions(data)).toThrow('is damaged')
})

it.skipIf(process.platform === 'win32')('OPS-9 takes no options through a link', async () => {
  const data = createFolder()
  const file = join(data, 'agent-options.json')
  await saveOptions(data, ['--pkcs11-module=/a.so'])
  renameSync(`${file}.copy`, join(data, 'other'))
  rmSync(file)
  symlinkSync('other', file)
  expect(() => readSavedOptions(data)).toThrow('is damaged')
})

it.skipIf(!canMountDisks)('GOV-10 a lower limit is saved on a full disk (needs root on Linux)', async () => {
  const data = join(createFolder(), 'small')
  const disk = mountSmallDisk(data, 2 ** 20)
  writeFileSync(join(data, 'ballast'), Buffer.alloc(2 ** 19))
  disk.fill()
  await saveOptions(data, ['--storage-gb=1'])
  expect(readSavedOptions(data)).toEqual(['--storage-gb=1'])
})

it('OPS-9 points to the app only on Windows over ssh', () => {
  warnOfLogout('linux', { SSH_CONNECTION: 'x' })
  warnOfLogout('win32', {})
  expect(printNote).not.toHaveBeenCalled()
  warnOfLogout('win32', { SSH_CONNECTION: 'x' })
  expect(printNote).toHaveBeenCalledWith(expect.stringContaining('Askee app'))
})
