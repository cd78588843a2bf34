import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { createIdentity, encodePaperKey } from '@askee/keys'
import { afterAll, expect, it } from 'vitest'
import { createBackupCipher, findNewestBackup, openFolderTarget, writeGeneration } from '../../src/index.ts'
import { backUpSecrets } from '../../src/node/key-backup.ts'
import { restoreFromBackup, restoreNode } from '../../src/node/restore.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-restore-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const key = createIdentity(systemRandom)
const sealing = createBackupCipher(key, systemRandom)
const deviceKey = { provider: 'memory', key: systemRandom.bytes(32) } as const

it('REC-1 a restore skips the backup hosting quotas and leaves existing files untouched', async () => {
  const disk = join(folder, 'disk')
  mkdirSync(disk)
  const place = openFolderTarget(disk, key.id)
  const lost = await openSecrets(deviceKey, agentPaths(join(folder, 'lost')), systemRandom)
  const source = (name: string, bytes: Uint8Array) => ({
    name,
    async *read() {
      yield bytes
    },
  })
  await writeGeneration({
    place,
    sealing,
    at: 1,
    node: lost.node.id,
    machine: { id: 'lost', since: 0 },
    sources: [
      source('keys', await backUpSecrets(lost.keyStore, lost.sealing.key, encodePaperKey(key))),
      source('remembered/keeping.sealed', Uint8Array.of(1)),
      source('remembered/rules.sealed', Uint8Array.of(2)),
    ],
  })

  // Longer than the limit for socket paths, which is fine because no socket is opened.
  const dataDirectory = join(folder, 'n'.repeat(120))
  const restored = await restoreNode({ dataDirectory, deviceKey, key, places: [disk] })
  expect(restored).toMatchObject({
    node: lost.node.id,
    problems: [expect.stringContaining('askee recovery keep-for COMPUTER')],
  })
  expect(readdirSync(join(dataDirectory, 'remembered')).sort()).toEqual([
    'backups.sealed',
    'backups.sealed.copy',
    'rules.sealed',
  ])
  // The device key is not stored beside the restored keys.
  expect(readdirSync(join(dataDirectory, 'keys')).sort()).toEqual(['secrets', 'store.key', 'store.key.copy'])

  const found = await findNewestBackup([place], sealing)
  const into = (name: string) => ({ dataDirectory: join(folder, name), deviceKey, key, places: [disk] })
  // An agent started there during the search for backups.
  mkdirSync(join(folder, 'taken'))
  writeFileSync(join(folder, 'taken', 'audit.db'), 'of another agent')
  await expect(restoreFromBackup(found, into('taken'))).rejects.toMatchObject({
    code: 'agent/restore-occupied',
  })
  expect(readdirSync(join(folder, 'taken'))).toEqual(['audit.db'])

  const entries = [{ name: 'database/audit.db', bytes: 1e15, pieces: new Uint8Array(0) }]
  const tooLarge = { ...found, generation: { ...found.generation, entries } }
  await expect(restoreFromBackup(tooLarge, into('small'))).rejects.toMatchObject({ code: 'file/disk-full' })
  expect(existsSync(join(folder, 'small'))).toBe(false)
})
