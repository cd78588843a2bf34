import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH, askee } from '../../fixtures/askee.ts'
import { canMountDisks } from '../../fixtures/small-disk.ts'

/** An id from the range of systemd's dynamic users. */
const SERVICE = 61_234
const mayBeService =
  canMountDisks &&
  spawnSync(process.execPath, [ASKEE_BIN_PATH, '--version'], { uid: SERVICE, gid: SERVICE, cwd: '/' })
    .status === 0

describe.skipIf(!mayBeService)('root, in the data of a unit with DynamicUser=yes,', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-unit-'))
  const at = (name: string): string => join(folder, name)
  const data = ['--data', at('askee')]
  const unlock = ['--device-key', 'passphrase', '--passphrase-file', at('passphrase')]
  const listRootsFiles = () => execFileSync('find', [at('private/askee'), '-user', '0'], { encoding: 'utf8' })
  const plantLink = (name: string): void => {
    rmSync(at(`askee/${name}`), { force: true })
    symlinkSync(at('victim'), at(`askee/${name}`))
    lchownSync(at(`askee/${name}`), SERVICE, SERVICE)
  }

  beforeAll(async () => {
    chmodSync(folder, 0o755)
    mkdirSync(at('private/askee'), { recursive: true })
    chmodSync(at('private/askee'), 0o700)
    symlinkSync('private/askee', at('askee'))
    for (const name of ['passphrase', 'next', 'victim'])
      writeFileSync(at(name), `the long text of ${name}`, { mode: 0o600 })
    for (const name of ['private/askee', 'passphrase']) chownSync(at(name), SERVICE, SERVICE)
    const options = ['--network', 'local', '--no-mdns', '--listen', '/ip4/127.0.0.1/tcp/0', ...unlock]
    expect(await askee(['start', ...data, ...options])).toMatchObject({ code: 0 })
    expect(await askee(['stop', ...data])).toMatchObject({ code: 0 })
    // As outside the unit, the service can read neither its data nor its passphrase.
    chmodSync(at('private'), 0o700)
    chownSync(at('passphrase'), 0, 0)
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  it('OPS-9 repairs it as the service’s user, and follows none of its links', async () => {
    writeFileSync(at('askee/witness.db'), 'damaged'.repeat(1000))
    plantLink('lock-host')
    const { code, stdout } = await askee(['data', 'repair', ...data, ...unlock])
    expect([code, stdout]).toEqual([0, expect.stringContaining('The data is repaired')])
    expect(listRootsFiles()).toBe('')
    expect(readFileSync(at('victim'), 'utf8')).toBe('the long text of victim')
  })

  it('OPS-9 reads no passphrase through a link of the service', async () => {
    plantLink('planted')
    const files = ['--device-key', 'passphrase', '--passphrase-file', at('askee/planted')]
    const { stderr } = await askee(['data', 'repair', ...data, ...files])
    expect(stderr).toMatch(/cannot\s+read\s+\S*planted/)
    rmSync(at('askee/planted'))
  })

  it('OPS-9 does not empty the target of a lock that is a link', async () => {
    const { isDataDirectoryLocked } = await import('@askee/agent')
    plantLink('lock')
    expect(() => isDataDirectoryLocked(at('askee'))).toThrow('does not follow')
    expect(readFileSync(at('victim'), 'utf8')).toBe('the long text of victim')
    rmSync(at('askee/lock'))
  })

  it('OPS-9 starts no agent outside the unit', async () => {
    expect((await askee(['start', ...data])).stderr).toMatch(/Start\s+the\s+unit/)
  })

  it('OPS-9 changes the passphrase, and then leaves with the new one', async () => {
    const files = ['--passphrase-file', at('passphrase'), '--new-passphrase-file', at('next')]
    expect(await askee(['keys', 'passphrase', ...data, ...files])).toMatchObject({ code: 0 })
    expect(listRootsFiles()).toBe('')
    const next = ['--passphrase-file', relative('.', at('next'))]
    const { stdout } = await askee(['leave', '--erase', ...data, ...next, '--json'])
    expect(JSON.parse(stdout)).toEqual({ consents: 0, told: 0, left: [] })
    expect(readdirSync(at('askee'))).toEqual([])
  })
})
