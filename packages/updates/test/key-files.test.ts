import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { expect, it } from 'vitest'
import { changeKeysPassphrase, generateReleaseKeyFiles, unlockReleaseKeys } from '../src/maintain/index.ts'

it('UPD-1 release keys unlock only with their current passphrase', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-release-keys-'))
  try {
    expect(await generateReleaseKeyFiles(folder, 'secret', systemRandom)).toHaveLength(8)
    const guess = unlockReleaseKeys(folder, 'guess', systemRandom)
    await expect(guess).rejects.toMatchObject({ code: 'keys/wrong-passphrase' })
    expect(await changeKeysPassphrase(folder, 'secret', 'next', systemRandom)).toHaveLength(8)
    const { keys, publicKeys } = await unlockReleaseKeys(folder, 'next', systemRandom)
    expect(keys.map(({ role, identity }) => ({ role, publicKey: Buffer.from(identity.publicKey) }))).toEqual(
      publicKeys,
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
})
