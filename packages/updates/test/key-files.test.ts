import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { expect, it } from 'vitest'
import { changeKeysPassphrase, generateReleaseKeyFiles, unlockReleaseKeys } from '../src/maintain/index.ts'

it('UPD-1 release keys unlock only with their current passphrase', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-release-keys-'))
  try {
    const paths = await generateReleaseKeyFiles(folder, 'secret', systemRandom)
    expect(paths).toHaveLength(8)
    // Each key costs a key derivation in each step. The first and the last have different roles.
    for (const path of paths.slice(1, -1)) rmSync(path)
    const guess = unlockReleaseKeys(folder, 'guess', systemRandom)
    await expect(guess).rejects.toMatchObject({ code: 'keys/wrong-passphrase' })
    expect(await changeKeysPassphrase(folder, 'secret', 'next', systemRandom)).toHaveLength(2)
    const { keys, publicKeys } = await unlockReleaseKeys(folder, 'next', systemRandom)
    expect(keys.map(({ role, identity }) => ({ role, publicKey: Buffer.from(identity.publicKey) }))).toEqual(
      publicKeys,
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
})
