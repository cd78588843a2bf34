import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorCode, type Random, systemRandom } from '@askee/core'
import { type AgentPaths, agentPaths, openSecrets } from '@askee/data-directory'
import { CONSENT_MIGRATIONS, openDatabase } from '@askee/store'
import { afterAll, describe, expect, it } from 'vitest'
import { acceptRestoredData } from '../../../../packages/recovery/src/node/accept-restored.ts'
import { backUpSecrets, restoreKeyBackup } from '../../../../packages/recovery/src/node/key-backup.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-older-keys-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const software = { provider: 'software' } as const
let homes = 0
const home = () => agentPaths(join(folder, `${homes++}`))
const bytes = (fill: number) => new Uint8Array(40).fill(fill)

async function open(paths: AgentPaths, random: Random = systemRandom) {
  const secrets = await openSecrets(software, paths, random)
  // Every agent does this at its start.
  openDatabase(paths.consents, CONSENT_MIGRATIONS, secrets.sealing).close()
  return secrets
}
const refused = (paths: AgentPaths) => open(paths).then(() => 'opened', errorCode)
const fileOf = (paths: AgentPaths, name: string) => join(paths.secrets, `${name}.secret`)

/** Creates a data directory and copies its key store. Then, in the original, changes one secret, deletes one and adds one. */
async function setUpChangedKeys() {
  const paths = home()
  const { keyStore } = await open(paths)
  await keyStore.replace('mode', bytes(1))
  await keyStore.replace('gone', bytes(1))
  const copy = `${paths.keys}.copy`
  cpSync(paths.keys, copy, { recursive: true })
  cpSync(paths.generations, `${copy}.generations`)
  await keyStore.replace('mode', bytes(2))
  await keyStore.destroy('gone')
  await keyStore.replace('late', bytes(3))
  await open(paths)
  const oldFile = (name: string) => readFileSync(join(copy, 'secrets', `${name}.secret`))
  return { paths, copy, oldFile }
}

describe('the key store of a data directory', () => {
  it('STO-1 is refused if a secret’s file is outdated or missing, or if a deleted one has been put back', async () => {
    const { paths, oldFile } = await setUpChangedKeys()
    const mode = fileOf(paths, 'mode')
    const newest = readFileSync(mode)
    writeFileSync(mode, oldFile('mode'))
    const refusal = await open(paths).catch((error) => error)
    expect(errorCode(refusal)).toBe('store/rolled-back')
    expect(refusal.message).toContain('mode.secret differs from what was last written')
    rmSync(mode)
    expect((await open(paths).catch((error) => error)).message).toContain('mode.secret has disappeared')
    writeFileSync(mode, newest)
    expect(await refused(paths)).toBe('opened')

    writeFileSync(fileOf(paths, 'gone'), oldFile('gone'))
    expect(await refused(paths)).toBe('store/rolled-back')
    rmSync(fileOf(paths, 'gone'))
    expect(await refused(paths)).toBe('opened')
  })

  it('STO-1 is refused if it was rolled back entirely, together with the generations file', async () => {
    const { paths, copy } = await setUpChangedKeys()
    rmSync(paths.keys, { recursive: true })
    cpSync(copy, paths.keys, { recursive: true })
    expect(await refused(paths)).toBe('store/rolled-back')
    cpSync(`${copy}.generations`, paths.generations)
    const refusal = await open(paths).catch((error) => error)
    expect(errorCode(refusal)).toBe('store/rolled-back')
    expect(refusal.message).toContain('generations is older than consents.db')
  })

  it('STO-1 distinguishes a damaged secret from a rolled-back one', async () => {
    const { paths } = await setUpChangedKeys()
    const damaged = readFileSync(fileOf(paths, 'mode'))
    damaged[damaged.byteLength - 1]! ^= 1
    writeFileSync(fileOf(paths, 'mode'), damaged)
    expect(await refused(paths)).toMatch(/^keys\//)
  })

  it('STO-2 still opens if a crash interrupted the writing of a secret', async () => {
    const { paths } = await setUpChangedKeys()
    let recorded: Buffer | undefined
    const watched = (then: () => void): Random => ({
      ...systemRandom,
      bytes(length) {
        // A temporary name: the change is recorded, but the file is not in place yet.
        if (length === 8) then()
        return systemRandom.bytes(length)
      },
    })
    const { keyStore: doomed } = await open(
      paths,
      watched(() => {
        throw new Error('the process ends here')
      }),
    )
    await expect(doomed.replace('mode', bytes(7))).rejects.toThrow('ends here')
    const noting = watched(() => {
      recorded = readFileSync(paths.generations)
    })
    const { keyStore } = await open(paths, noting)
    expect(await keyStore.read('mode')).toEqual(bytes(2))
    await keyStore.replace('mode', bytes(8))
    writeFileSync(paths.generations, recorded as Buffer)
    expect(await (await open(paths)).keyStore.read('mode')).toEqual(bytes(8))
  })

  it('STO-1 opens with new rotating keys after the user accepts a restored copy', async () => {
    const { paths, copy } = await setUpChangedKeys()
    rmSync(paths.keys, { recursive: true })
    cpSync(copy, paths.keys, { recursive: true })
    const accepted = await acceptRestoredData({
      dataDirectory: paths.directory,
      deviceKey: software,
      reason: 'the disk was replaced',
      confirm: async (found) => {
        expect(found).toEqual([{ name: 'keys', finding: 'older' }])
        return true
      },
    })
    expect(accepted?.databases).toEqual([{ name: 'keys', finding: 'older' }])
    const { keyStore } = await open(paths)
    expect(await keyStore.read('mode')).toEqual(bytes(1))
    expect((await keyStore.names()).filter((name) => name.startsWith('chain.'))).not.toEqual([])
    // The acceptance applies once, so the next copy is refused again.
    await keyStore.replace('mode', bytes(5))
    writeFileSync(fileOf(paths, 'mode'), readFileSync(join(copy, 'secrets', 'mode.secret')))
    expect(await refused(paths)).toBe('store/rolled-back')
  })

  it('STO-1 is not mistaken for a rollback after it is restored from a key backup', async () => {
    const { paths } = await setUpChangedKeys()
    const { keyStore, sealing, node } = await open(paths)
    const backup = await backUpSecrets(keyStore, sealing.key, 'correct horse battery staple')
    rmSync(paths.keys, { recursive: true })
    const init = { dataDirectory: paths.directory, deviceKey: software, backup }
    await restoreKeyBackup({ ...init, passphrase: 'correct horse battery staple' })
    expect((await open(paths)).node.id).toBe(node.id)
    expect(readdirSync(paths.secrets).length).toBeGreaterThan(5)
  })

  it('STO-1 is refused if it was rolled back to a copy that predates the last restore from a key backup', async () => {
    const { paths, copy } = await setUpChangedKeys()
    const { keyStore, sealing } = await open(paths)
    await keyStore.replace(`sealing.${'0'.repeat(32)}`, bytes(1))
    rmSync(copy, { recursive: true })
    cpSync(paths.keys, copy, { recursive: true })
    const backup = await backUpSecrets(keyStore, sealing.key, 'correct horse battery staple')
    rmSync(paths.keys, { recursive: true })
    const init = { dataDirectory: paths.directory, deviceKey: software, backup }
    await restoreKeyBackup({ ...init, passphrase: 'correct horse battery staple' })
    await open(paths)
    rmSync(paths.keys, { recursive: true })
    cpSync(copy, paths.keys, { recursive: true })
    expect(await refused(paths)).toBe('store/rolled-back')
    rmSync(fileOf(paths, 'epoch'))
    expect(await refused(paths)).toBe('store/rolled-back')
  })
})
