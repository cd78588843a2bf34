import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AskeeError } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import { readSecretFile, unlockWithPassphraseFile } from '../src/secret-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-secret-file-'))
afterAll(() => rmSync(folder, { recursive: true }))

let count = 0
function fileOf(contents: string | Uint8Array): string {
  const path = join(folder, `${count++}`)
  writeFileSync(path, contents, { mode: 0o600 })
  return path
}

const TEXT = ' моя фраза é '
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
const WINDOWS_1251 = Buffer.from('eceeff20f4f0e0e7e00a', 'hex')

describe('readSecretFile', () => {
  it.each([
    ['UTF-8', TEXT],
    ['UTF-8 with a byte order mark and CRLF', `\ufeff${TEXT}\r\nsecond line`],
    ['UTF-8 before a line in another encoding', Buffer.concat([Buffer.from(`${TEXT}\n`), WINDOWS_1251])],
    ['UTF-16LE as PowerShell writes it', utf16(`\ufeff${TEXT}\r\n`)],
    ['UTF-16BE', utf16(`\ufeff${TEXT}\n`).swap16()],
    ['UTF-16LE without a byte order mark', utf16(`${TEXT}\n`)],
  ])('KEY-2 reads the same secret from %s', async (_name, contents) => {
    expect(await readSecretFile(fileOf(contents))).toBe(TEXT)
  })

  it.each([
    ['Windows-1251', WINDOWS_1251],
    ['UTF-16LE without a byte order mark or a zero byte', utf16('мояЊфраза')],
    ['UTF-32', Buffer.from('fffe00006100000062000000', 'hex')],
    ['UTF-16 with a lone surrogate', utf16('\ufeffa\ud800b')],
  ])('KEY-2 refuses a secret in %s instead of dropping characters', async (_name, contents) => {
    await expect(readSecretFile(fileOf(contents))).rejects.toThrow(/Keep it unchanged.*askee keys passphrase/)
  })
})

describe('unlockWithPassphraseFile', () => {
  async function warningsOf(lockedWith: string, contents: string | Uint8Array): Promise<string[]> {
    const warnings: string[] = []
    const unlock = async (passphrase: string): Promise<void> => {
      if (passphrase !== lockedWith) throw new AskeeError('keys/wrong-passphrase', 'wrong')
    }
    await unlockWithPassphraseFile(fileOf(contents), unlock, (warning) => warnings.push(warning))
    return warnings
  }

  it('KEY-2 gives no warning when the passphrase in the file unlocks the keys at the first try', async () => {
    expect(await warningsOf(TEXT, `\ufeff${TEXT}\r\n`)).toEqual([])
  })

  it.each([
    ['a byte order mark', '\ufeffabc', '\ufeffabc\n', 'byte order mark'],
    ['a byte order mark that was since removed', '\ufeffabc', 'abc\n', 'byte order mark'],
    ['Windows-1251', '\ufffd\ufffd\ufffd \ufffd\ufffd\ufffd\ufffd\ufffd', WINDOWS_1251, 'other passphrases'],
    ['UTF-16 that it read as UTF-8', '<\x04>\x04O\x04', utf16('мояЊфраза'), 'encoding'],
    ['UTF-16', '\ufffd\ufffda\0\r\0', utf16('\ufeffa\r\n'), 'other passphrases'],
  ])(
    'KEY-2 unlocks keys with a warning if an earlier version locked them using a passphrase file with %s',
    async (_name, locked, contents, text) => {
      expect(await warningsOf(locked, contents)).toEqual([expect.stringContaining(text)])
    },
  )

  it('KEY-2 suggests a UTF-8 copy of the passphrase file when a file in another encoding fails to unlock the keys', async () => {
    await expect(warningsOf('моя фраза', WINDOWS_1251)).rejects.toThrow('try a copy in UTF-8')
  })

  it('KEY-2 suggests an encoding problem only if the rejected passphrase has non-ASCII characters', async () => {
    await expect(warningsOf('geh\ufffdim', 'gehäim')).rejects.toThrow('original encoding')
    await expect(warningsOf('secret', 'other')).rejects.toThrow(/^wrong$/)
  })
})
