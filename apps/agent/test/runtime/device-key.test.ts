import {
  chmodSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { errorCode, systemRandom } from '@askee/core'
import { agentPaths, openDeviceKey, readSecretFile, resolveKeychainAccounts } from '@askee/data-directory'
import { lockDirectory } from '@askee/store'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { DEFAULT_AGENT_INIT, startAgent } from '../../src/index.ts'

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'askee-key-')))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const software = { provider: 'software' } as const
const PARTIALS = ['device.key.0123456789abcdef.partial', 'device.passphrase.0123456789abcdef.partial']

describe('the device key of an agent', () => {
  it('KEY-2 the cleanup after a kill -9 deletes only temporary key files', async () => {
    const paths = agentPaths(join(folder, 'partials'))
    const key = await openDeviceKey(software, paths, systemRandom)
    const wrapped = await key.wrap(Uint8Array.of(1), 'a')
    await key.close()
    // Killed before and after the key was linked to its final name. Afterwards both names refer to one file.
    writeFileSync(join(paths.keys, PARTIALS[1] as string), 'half')
    linkSync(paths.deviceKey, join(paths.keys, PARTIALS[0] as string))
    writeFileSync(join(paths.keys, 'device.key.copy'), 'kept by its owner')
    const again = await openDeviceKey(software, paths, systemRandom)
    expect(readdirSync(paths.keys).sort()).toEqual(['device.key', 'device.key.copy'])
    expect(await again.unwrap(wrapped, 'a')).toEqual(Uint8Array.of(1))
    await again.close()
  })

  it('KEY-2 a temporary key file that another process may be writing is kept', async () => {
    const dataDirectory = join(folder, 'busy')
    const { keys } = agentPaths(dataDirectory)
    const release = lockDirectory(dataDirectory)
    mkdirSync(keys)
    const partial = join(keys, PARTIALS[0] as string)
    writeFileSync(partial, 'being written')
    const started = startAgent({ ...DEFAULT_AGENT_INIT, dataDirectory, logLevel: 'silent' })
    expect(await started.catch((error) => errorCode(error))).toBe('store/in-use')
    expect(existsSync(partial)).toBe(true)
    release()
  })

  it('KEY-2 a missing passphrase is reported if the data directory needs one', async () => {
    const paths = agentPaths(join(folder, 'passphrase'))
    const passphraseFile = join(folder, 'secret')
    writeFileSync(passphraseFile, 'correct horse battery staple', { mode: 0o600 })
    const key = await openDeviceKey({ provider: 'passphrase', passphraseFile }, paths, systemRandom)
    await key.close()
    mkdirSync(paths.secrets, { recursive: true })
    writeFileSync(join(paths.secrets, 'a.secret'), '')
    await expect(openDeviceKey(software, paths, systemRandom)).rejects.toThrow('--device-key passphrase')
  })

  it.skipIf(process.platform === 'win32')(
    'OPS-1 a group-readable secret file is accepted only if it is a systemd credential',
    async () => {
      const credential = join(folder, 'credential')
      writeFileSync(credential, 'correct horse\n')
      chmodSync(credential, 0o440)
      await expect(readSecretFile(credential)).rejects.toThrow('can be read by others')
      vi.stubEnv('CREDENTIALS_DIRECTORY', folder)
      await expect(readSecretFile(credential)).resolves.toBe('correct horse')
      chmodSync(credential, 0o444)
      await expect(readSecretFile(credential)).rejects.toThrow('can be read by others')
      vi.unstubAllEnvs()
    },
  )

  it('KEY-2 uses the same keychain entry for all paths that lead to the same data directory', async () => {
    const real = join(folder, 'data')
    mkdirSync(real)
    symlinkSync(real, join(folder, 'link'), 'junction')
    const typed = [real, `${real}/`, join(folder, 'link'), relative(process.cwd(), real), `${folder}/./data`]
    for (const directory of typed) {
      const none = { account: real, formerAccounts: [] }
      // Without secrets, an old entry belongs to an earlier directory with the same name.
      expect([directory, await resolveKeychainAccounts(agentPaths(directory))]).toEqual([directory, none])
    }
    mkdirSync(join(real, 'keys', 'secrets'), { recursive: true })
    writeFileSync(join(real, 'keys', 'secrets', 'node.secret'), '')
    const accounts = await Promise.all(
      typed.map((directory) => resolveKeychainAccounts(agentPaths(directory))),
    )
    expect(accounts.map(({ formerAccounts }) => formerAccounts)).toEqual([
      [],
      [`${real}/`],
      [join(folder, 'link')],
      [relative(process.cwd(), real)],
      [`${folder}/./data`],
    ])
  })
})
