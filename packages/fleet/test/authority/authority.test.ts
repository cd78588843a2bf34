import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorCode, systemClock, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { createCertificateRequest, fromPem, readRevocationList } from '@askee/keys/authority'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  type AuthorityInit,
  initAuthority,
  openAuthority,
  recoverAuthority,
  verifyIssuedCertificate,
} from '../../src/authority/index.ts'

let folder = ''
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee-authority-'))
})
afterEach(() => {
  vi.useRealTimers()
  rmSync(folder, { recursive: true })
})

const authorityInit = (): AuthorityInit => ({
  directory: join(folder, 'house'),
  deviceKey: { provider: 'software' },
})
const codeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'none',
    (error: unknown) => errorCode(error) ?? String(error),
  )

describe('a certificate authority', () => {
  it('KEY-3 issues certificates that grant the allowed capabilities and stay valid until they are revoked', async () => {
    const init = authorityInit()
    await initAuthority({ ...init, name: 'Test House' })
    const node = createIdentity(systemRandom)
    const want = { capabilities: ['compute', 'operate'] as const, hours: 24 }
    const request = createCertificateRequest(node, { ...want, now: systemClock.now() })
    const { pem, serial } = await openAuthority(init, (open) => open.issue(request, ['compute', 'witness']))
    const found = { node: node.id, serial, capabilities: ['compute'] }
    expect(await verifyIssuedCertificate(init.directory, pem)).toMatchObject(found)
    expect(await codeOf(verifyIssuedCertificate(init.directory, pem, 'operate'))).toBe(
      'certificate/capability',
    )
    const other = await openAuthority(init, (open) => open.issue(request, []))
    await openAuthority(init, (open) => open.revoke(serial, 'compromised'))
    expect(await codeOf(verifyIssuedCertificate(init.directory, pem))).toBe('certificate/revoked')
    // Republished lists still contain this revocation and no other.
    await openAuthority(init, (open) => open.publishLists())
    expect(await codeOf(verifyIssuedCertificate(init.directory, pem))).toBe('certificate/revoked')
    expect(await verifyIssuedCertificate(init.directory, other.pem)).toMatchObject({ capabilities: [] })
  })

  it('KEY-3 is created only by `initAuthority`, and only once per folder', async () => {
    const init = authorityInit()
    expect(await codeOf(openAuthority(init, (open) => open.publishLists()))).toBe('agent/no-authority')
    expect(existsSync(init.directory)).toBe(false)
    await initAuthority({ ...init, name: 'Test House' })
    expect(await codeOf(initAuthority({ ...init, name: 'Another' }))).toBe('agent/authority-exists')
    expect(
      readdirSync(init.directory)
        .filter((name) => name.endsWith('.pem'))
        .sort(),
    ).toEqual(['intermediate-list.pem', 'intermediate.pem', 'root-list.pem', 'root.pem'])
    expect(await codeOf(openAuthority(init, (open) => open.revoke('x', 'ended')))).toBe('certificate/serial')
    // One operation at a time, so that no list number is used twice.
    const inside = openAuthority(init, () => codeOf(openAuthority(init, (open) => open.publishLists())))
    expect(await inside).toBe('store/in-use')
  })

  const issue = ({ directory, deviceKey }: AuthorityInit) => {
    const want = { capabilities: [], hours: 24, now: systemClock.now() }
    const request = createCertificateRequest(createIdentity(systemRandom), want)
    return openAuthority({ directory, deviceKey }, (open) => open.issue(request, []))
  }
  const STATE = 'keys/secrets/authority-intermediate-state.secret'
  const LIST = 'intermediate-list.pem'
  const at = ({ directory }: AuthorityInit, name: string): string => join(directory, name)
  const listIn = (init: AuthorityInit) =>
    readRevocationList(
      fromPem(readFileSync(at(init, LIST), 'latin1'), 'X509 CRL'),
      fromPem(readFileSync(at(init, 'intermediate.pem'), 'latin1'), 'CERTIFICATE'),
    )

  it('KEY-3 loses no revocation when its stored state is missing or outdated', async () => {
    const init = authorityInit()
    await initAuthority({ ...init, name: 'Test House' })
    const [first, second] = [await issue(init), await issue(init)]
    copyFileSync(at(init, LIST), join(folder, 'list-1'))
    await openAuthority(init, (open) => open.revoke(first.serial, 'compromised'))
    copyFileSync(at(init, LIST), join(folder, 'list-2'))
    copyFileSync(at(init, STATE), join(folder, 'state-2'))
    await openAuthority(init, (open) => open.revoke(second.serial, 'ended'))
    const { number } = listIn(init)
    const works = () => codeOf(openAuthority(init, (open) => open.publishLists()))
    const serials = () =>
      listIn(init)
        .revoked.map(({ serial }) => serial)
        .sort()
    const both = [first.serial, second.serial].sort()

    // An outdated state: the newer signed list is authoritative.
    copyFileSync(join(folder, 'state-2'), at(init, STATE))
    expect(await works()).toBe('none')
    expect(serials()).toEqual(both)
    expect(listIn(init).number).toBe(number + 1)
    copyFileSync(at(init, LIST), join(folder, 'list-3'))

    // An outdated list, a foreign list, and no list.
    const spoilt: [string, () => void][] = [
      ['older', () => copyFileSync(join(folder, 'list-2'), at(init, LIST))],
      ['much older', () => copyFileSync(join(folder, 'list-1'), at(init, LIST))],
      ['of the root', () => copyFileSync(at(init, 'root-list.pem'), at(init, LIST))],
      ['cut off', () => writeFileSync(at(init, LIST), readFileSync(at(init, LIST)).subarray(0, 200))],
      ['gone', () => rmSync(at(init, LIST))],
    ]
    for (const [what, spoil] of spoilt) {
      spoil()
      expect(await works(), what).toBe('agent/authority-list-older')
      expect(await codeOf(recoverAuthority(init)), what).toBe('agent/authority-list-older')
      copyFileSync(join(folder, 'list-3'), at(init, LIST))
    }

    // The state is lost: refused until the operator confirms that the list is the newest.
    rmSync(at(init, STATE))
    expect(await works()).toBe('agent/authority-state-missing')
    expect(await codeOf(issue(init))).toBe('agent/authority-state-missing')
    const recovered = await recoverAuthority(init)
    expect(recovered.intermediate.revoked).toBe(2)
    expect(recovered.root.revoked).toBe(0)
    expect(serials()).toEqual(both)
    // The number exceeds any that was published in between.
    expect(listIn(init).number).toBeGreaterThan(number + 1000)
    expect(await works()).toBe('none')
    expect(await codeOf(verifyIssuedCertificate(init.directory, first.pem))).toBe('certificate/revoked')

    // No list is left anywhere.
    rmSync(at(init, LIST))
    expect(await codeOf(recoverAuthority(init))).toBe('agent/authority-list-older')
    const before = (await recoverAuthority({ ...init, loss: 'accept' })).intermediate
    expect(before.revoked).toBe(0)
    expect(await codeOf(verifyIssuedCertificate(init.directory, first.pem))).toBe('none')
  })

  it('KEY-3 keeps every revocation when it is recovered after losing its root certificate file', async () => {
    const init = authorityInit()
    await initAuthority({ ...init, name: 'Test House' })
    const { serial, pem } = await issue(init)
    await openAuthority(init, (open) => open.revoke(serial, 'compromised'))
    copyFileSync(at(init, LIST), join(folder, 'list'))
    rmSync(at(init, 'root.pem'))
    await expect(openAuthority(init, (open) => open.publishLists())).rejects.toThrow(/authority recover/)
    expect(await codeOf(initAuthority({ ...init, name: 'Test House' }))).toBe('agent/authority-keys-held')
    const take = (name: string) => codeOf(initAuthority({ ...init, name, keys: 'take' }))
    // The existing files belong to another name.
    expect(await take('Other House')).toBe('agent/authority-key')
    rmSync(at(init, LIST))
    expect(await take('Test House')).toBe('agent/authority-list-older')
    copyFileSync(join(folder, 'list'), at(init, LIST))
    rmSync(at(init, STATE))
    expect(await take('Test House')).toBe('none')
    expect(await codeOf(verifyIssuedCertificate(init.directory, pem))).toBe('certificate/revoked')
  })

  it('KEY-3 treats a revocation list with a future date as not yet valid', async () => {
    const init = authorityInit()
    await initAuthority({ ...init, name: 'Test House' })
    const { serial } = await issue(init)
    const ahead = async (use: () => Promise<unknown>) => {
      vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 172_800_000 })
      await use()
      vi.useRealTimers()
    }
    // Issuing also republishes the intermediate's list.
    await ahead(() => openAuthority(init, (open) => open.revoke(serial, 'ended')))
    expect(await codeOf(issue(init).then(({ pem }) => verifyIssuedCertificate(init.directory, pem)))).toBe(
      'none',
    )
    // The root's list is not republished, so the error asks for it.
    await ahead(() => openAuthority(init, (open) => open.publishLists()))
    expect(await codeOf(issue(init))).toBe('agent/authority-root-list')
    await openAuthority(init, (open) => open.publishLists())
    expect(await codeOf(issue(init).then(({ pem }) => verifyIssuedCertificate(init.directory, pem)))).toBe(
      'none',
    )
  })

  it('KEY-3 accepts a serial number in upper case with colons', async () => {
    const init = authorityInit()
    await initAuthority({ ...init, name: 'Test House' })
    for (const print of [
      (serial: string) => serial.toUpperCase(),
      (serial: string) => (serial.toUpperCase().match(/../g) as string[]).join(':'),
    ]) {
      const { serial, pem } = await issue(init)
      await openAuthority(init, (open) => open.revoke(print(serial), 'ended'))
      expect(await codeOf(verifyIssuedCertificate(init.directory, pem))).toBe('certificate/revoked')
    }
  })

  it('KEY-3 recovers from a crash between publishing a list and storing its state', async () => {
    const init = authorityInit()
    await initAuthority({ ...init, name: 'Test House' })
    const { serial, pem } = await issue(init)
    copyFileSync(at(init, STATE), join(folder, 'state'))
    await openAuthority(init, (open) => open.revoke(serial, 'ended'))
    // Only the list was written.
    copyFileSync(join(folder, 'state'), at(init, STATE))
    await issue(init)
    await openAuthority(init, (open) => open.publishLists())
    expect(await codeOf(verifyIssuedCertificate(init.directory, pem))).toBe('certificate/revoked')
  })

  it('KEY-3 works only with its own keys, and refuses those of another authority', async () => {
    const init = authorityInit()
    await initAuthority({ ...init, name: 'Test House' })
    // A folder in which only the keys remain.
    const second = { ...init, directory: join(folder, 'second') }
    mkdirSync(second.directory)
    cpSync(at(init, 'keys'), at(second, 'keys'), { recursive: true })
    const again = () => codeOf(initAuthority({ ...second, name: 'Test House' }))
    expect(await again()).toBe('agent/authority-keys-held')
    expect(readdirSync(second.directory).filter((name) => name.endsWith('.pem'))).toEqual([])
    // Even on request, it is refused while the key store records published lists.
    const take = () => initAuthority({ ...second, name: 'Test House', keys: 'take' })
    expect(await codeOf(take())).toBe('agent/authority-list-older')
    for (const which of ['root', 'intermediate'])
      rmSync(at(second, `keys/secrets/authority-${which}-state.secret`))
    await take()
    expect(listIn(second).number).toBeGreaterThan(listIn(init).number + 1000)

    const other = { ...init, directory: join(folder, 'other') }
    await initAuthority({ ...other, name: 'Test House' })
    rmSync(at(other, 'keys'), { recursive: true })
    expect(await codeOf(openAuthority(other, (open) => open.publishLists()))).toBe(
      'agent/authority-state-missing',
    )
    expect(await codeOf(recoverAuthority(other))).toBe('keys/no-key')
    cpSync(at(init, 'keys'), at(other, 'keys'), { recursive: true })
    for (const name of ['root-list.pem', LIST]) copyFileSync(at(init, name), at(other, name))
    expect(await codeOf(recoverAuthority({ ...other, loss: 'accept' }))).toBe('agent/authority-key')
  })

  it('KEY-3 needs the root key only to publish the root’s revocation list', async () => {
    const init = authorityInit()
    await initAuthority({ ...init, name: 'Test House' })
    const root = at(init, 'keys/secrets/authority-root.secret')
    copyFileSync(root, join(folder, 'root-key'))
    rmSync(root)
    const { serial, pem } = await issue(init)
    await openAuthority(init, (open) => open.revoke(serial, 'ended'))
    expect(await codeOf(verifyIssuedCertificate(init.directory, pem))).toBe('certificate/revoked')
    expect(await codeOf(openAuthority(init, (open) => open.publishLists()))).toBe('keys/no-key')
    // It does not issue a certificate that would fail verification.
    rmSync(at(init, 'root-list.pem'))
    expect(await codeOf(issue(init))).toBe('agent/authority-root-list')
    copyFileSync(join(folder, 'root-key'), root)
    const last = serial.at(-1)
    const typed = serial.slice(0, -1) + (last === '1' ? '2' : '1')
    expect(await codeOf(openAuthority(init, (open) => open.revoke(typed, 'ended')))).toBe(
      'certificate/unknown-serial',
    )
  })
})
