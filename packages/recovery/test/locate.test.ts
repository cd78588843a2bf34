import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { locateBackupFolder } from '../src/index.ts'
import { generationName } from '../src/target.ts'

const disk = mkdtempSync(join(tmpdir(), 'askee-locate-'))
afterAll(() => rmSync(disk, { recursive: true }))
const target = join(disk, 'backups')
mkdirSync(join(target, 'askee-KEY', 'ab'), { recursive: true })
writeFileSync(join(target, 'askee-KEY', generationName(1)), '')

it.each(['.', '..', 'askee-KEY', 'askee-KEY/ab'])(
  'REC-1 finds the backup target when the user names the folder %s',
  async (path) => {
    expect(await locateBackupFolder(join(target, path), 'KEY')).toBe(target)
  },
)

it('REC-1 rejects a backup folder whose name does not match the recovery key', async () => {
  await expect(locateBackupFolder(join(target, 'askee-KEY'), 'OTHER')).rejects.toThrow(
    /another recovery key.*mv /,
  )
})

it('REC-1 returns the given folder unchanged if it holds no backups of the recovery key', async () => {
  expect(await locateBackupFolder(target, 'OTHER')).toBe(target)
})
