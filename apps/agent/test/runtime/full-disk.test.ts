import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { MIB } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { AgentMeshFixture, grantTestConsent } from '../../../../test/fixtures/mesh.ts'
import { canMountDisks, mountSmallDisk } from '../../../../test/fixtures/small-disk.ts'

const mesh = new AgentMeshFixture({ executor: 'portable', logLevel: 'silent' })
afterAll(() => mesh.stop())

it.skipIf(!canMountDisks)(
  'GOV-10 a pause and a revocation survive a restart on a disk that another program keeps full (needs root on Linux)',
  async () => {
    const disk = mountSmallDisk(join(mesh.directory, 'small'), 24 * MIB)
    const first = await mesh.host('small')
    onTestFinished(first.stop)
    const consent = await grantTestConsent(
      first,
      { node: createIdentity(systemRandom).id, client: null },
      { storageGbMax: 0.01 },
    )
    disk.fill()
    await first.client.pause({ until: 'resumed' })
    disk.fill()
    await first.client.revoke(consent, 'no space')
    disk.fill()
    await first.stop()
    disk.fill()
    const second = await mesh.host('small')
    onTestFinished(second.stop)
    expect(await second.client.consents()).toMatchObject([{ phase: 'revoked' }])
    expect((await second.client.state()).reasons).toContainEqual(
      expect.objectContaining({ code: 'person/paused' }),
    )
  },
)

it.skipIf(!canMountDisks)(
  'GOV-10 an upload that does not fit is refused, and leaves nothing (needs root on Linux)',
  async () => {
    const disk = mountSmallDisk(join(mesh.directory, 'uploads'), 16 * MIB)
    const { client, stop } = await mesh.host('uploads')
    onTestFinished(stop)
    const { id } = await client.createJob()
    const large = new Uint8Array(20 * MIB)
    await expect(client.addJobFile(id, 'inputs', 'large', new Blob([large]))).rejects.toMatchObject({
      code: 'file/disk-full',
    })
    await expect(client.putBlock(large)).rejects.toMatchObject({ code: 'blocks/full' })
    expect(disk.freeBytes()).toBeGreaterThan(10 * MIB)
  },
)
