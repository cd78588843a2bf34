import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AuditEvent, errorCode, systemClock, systemRandom } from '@askee/core'
import { agentPaths, openSecrets, type UnlockedNodeKeys } from '@askee/data-directory'
import { certifyNode, createIdentity, type Identity, signAdoption, verifyAdoption } from '@askee/keys'
import { afterAll, describe, expect, it } from 'vitest'
import { backUpSecrets, restoreKeyBackup } from '../../../../../packages/recovery/src/node/key-backup.ts'
import { openOwnerRoot } from '../../../src/features/keys/owner-root.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-owner-root-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const PASSPHRASE = 'correct horse battery staple'
const deviceKey = { provider: 'software' } as const
let homes = 0
const home = (): string => join(folder, `${homes++}`)
const secretsOf = (directory: string) => openSecrets(deviceKey, agentPaths(directory), systemRandom)

async function ownerRootOf({ node, keyStore }: UnlockedNodeKeys) {
  const acts: AuditEvent[] = []
  const audit = {
    append: async (act: AuditEvent) => ({ index: acts.push(act) - 1, leaf: '' }),
  }
  return {
    acts,
    part: await openOwnerRoot({ identity: node, store: keyStore, audit, clock: systemClock }),
  }
}

describe('the binding to an owner root', () => {
  const root = createIdentity(systemRandom)

  it('KEY-1 survives a restore from a key backup', async () => {
    const secrets = await secretsOf(home())
    const { part, acts } = await ownerRootOf(secrets)
    expect(part.tie()).toBe(null)
    const adoption = await part.adopt(root.id)
    expect(verifyAdoption(adoption)).toEqual({ node: secrets.node.id, root: root.id })
    const tie = { root: root.id, certifiedAt: 5 }
    expect(await part.keep(certifyNode(root, secrets.node.id, 5), adoption)).toEqual(tie)
    expect(part.tie()).toEqual(tie)
    expect(acts.map(({ action }) => action)).toEqual(['key.root-adopted'])

    const backup = await backUpSecrets(secrets.keyStore, secrets.sealing.key, PASSPHRASE)
    const dataDirectory = home()
    await restoreKeyBackup({ dataDirectory, deviceKey, backup, passphrase: PASSPHRASE })
    expect((await ownerRootOf(await secretsOf(dataDirectory))).part.tie()).toEqual(tie)
  })

  it('KEY-1 is refused if it names another node or root', async () => {
    const secrets = await secretsOf(home())
    const { part } = await ownerRootOf(secrets)
    const [other, otherRoot] = [createIdentity(systemRandom), createIdentity(systemRandom)]
    const adoption = await part.adopt(root.id)
    const certificate = certifyNode(root, secrets.node.id, 5)
    const adopted = (node: Identity, by: Identity) => signAdoption(node, by.id, 5)
    const table = [
      [certifyNode(root, other.id, 5), adoption, 'agent/owner-root'],
      [certifyNode(otherRoot, secrets.node.id, 5), adoption, 'agent/owner-root'],
      [certificate, adopted(other, root), 'agent/owner-root'],
      [certificate, adopted(secrets.node, otherRoot), 'agent/owner-root'],
      [adoption, certificate, 'signature/invalid'],
      [certificate.subarray(1), adoption, 'codec/malformed'],
    ] as const
    for (const [given, by, code] of table) {
      const outcome = await part.keep(given, by).then(
        () => 'kept',
        (error: unknown) => errorCode(error),
      )
      expect(outcome).toBe(code)
    }
    expect(part.tie()).toBe(null)
    await expect(part.adopt('no id' as never)).rejects.toThrow()
  })
})
