import {
  chownSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { lockWithPassphrase, openPassphraseDeviceKey, unlockWithPassphrase } from '@askee/keys'
import { afterAll, describe, expect, it } from 'vitest'
import { changeKeyPassphrase } from '../src/commands/keys/backup.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-passphrase-'))
afterAll(() => rmSync(folder, { recursive: true }))

function fileOf(name: string, contents: string | Uint8Array): string {
  writeFileSync(join(folder, name), contents, { mode: 0o600 })
  return join(folder, name)
}

const latin1 = fileOf('latin1', Buffer.from('caf\u00e9\n', 'latin1'))
const decomposed = fileOf('utf16', Buffer.from('\ufeffcafe\u0301\r\n', 'utf16le'))
/** The garbled passphrase that earlier versions read from a Latin-1 file, because they decoded the file as UTF-8. */
const LOSSY = 'caf\ufffd'

const change = (
  passphraseFile: string,
  newPassphraseFile: string,
  target: { data?: string; backup?: string },
) => changeKeyPassphrase({ passphraseFile, newPassphraseFile, data: folder, ...target })

describe('askee keys passphrase', () => {
  it('KEY-2 replaces a passphrase that an earlier version misread from a Latin-1 file, and keeps the device key', async () => {
    const data = join(folder, 'data')
    const path = join(data, 'keys', 'device.passphrase')
    const open = (text: string) =>
      openPassphraseDeviceKey({ path, passphrase: async () => text, random: systemRandom })
    const wrapped = await (await open(LOSSY)).wrap(Uint8Array.of(1), 'test')
    writeFileSync(`${path}.0123456789abcdef.partial`, 'left by a killed change')
    await change(latin1, decomposed, { data })
    expect(await (await open('caf\u00e9')).unwrap(wrapped, 'test')).toEqual(Uint8Array.of(1))
    await expect(open(LOSSY)).rejects.toMatchObject({ code: 'keys/wrong-passphrase' })
    expect(readdirSync(join(data, 'keys'))).toEqual(['device.passphrase'])
  })

  // On Windows an ordinary user cannot link to a file.
  it.skipIf(process.platform === 'win32')(
    'KEY-2 changes the passphrase of the real backup file when given a symbolic link to it',
    async () => {
      const context = 'askee/key-backup/1'
      const backup = fileOf(
        'backup',
        await lockWithPassphrase(Uint8Array.of(2), LOSSY, context, systemRandom),
      )
      symlinkSync(backup, join(folder, 'link'))
      await change(latin1, decomposed, { backup: join(folder, 'link') })
      const opened = await unlockWithPassphrase(readFileSync(backup), 'caf\u00e9', context, systemRandom)
      expect(opened).toEqual(Uint8Array.of(2))
    },
  )

  it.runIf(process.geteuid?.() === 0)(
    'KEY-2 does not change a backup file’s owner when run with sudo (needs root)',
    async () => {
      const locked = await lockWithPassphrase(Uint8Array.of(2), LOSSY, 'askee/key-backup/1', systemRandom)
      const backup = fileOf('owned', locked)
      chownSync(backup, 65534, 65533)
      await change(latin1, decomposed, { backup })
      expect(statSync(backup)).toMatchObject({ uid: 65534, gid: 65533, mode: 0o100600 })
    },
  )

  it('KEY-2 refuses a new passphrase that is not valid Unicode', async () => {
    await expect(change(decomposed, latin1, { backup: latin1 })).rejects.toThrow('new file in UTF-8')
  })

  it('KEY-2 fails if the data directory is not protected by a passphrase', async () => {
    await expect(change(latin1, decomposed, { data: folder })).rejects.toThrow('has no passphrase')
  })
})
