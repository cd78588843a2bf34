import { readFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'

it.skipIf(releasedVersionSkipReason() !== undefined)(
  'DSK-10 OPS-7 a volunteer follows a project’s job if either of them runs the last release',
  async () => {
    const mesh = new AgentMeshFixture()
    const modules = await compileModules(['echo'])
    onTestFinished(() => mesh.stop().then(modules.remove))
    const { main } = await buildReleasedVersion()
    const released = await mesh.start('released', [], ['--unattended', '--executor', 'portable'], main)
    const current = await mesh.host('current', released.addresses, { executor: 'portable' })
    const help = async (volunteer: InProcessAgent, project: InProcessAgent): Promise<void> => {
      const consent = await grantTestConsent(volunteer, project)
      const { id } = await project.client.submit({
        purpose: TEST_CONSENT_PURPOSE,
        kind: 'scientific-compute',
        module: await project.client.putBlock(readFileSync(modules.path('echo'))),
        inputs: [{ base64: btoa('word') }],
        resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
        f: 0,
        deadlineMs: 600_000,
        minReputation: 0,
      })
      await project.client.wait(id)
      await expect
        .poll(() => volunteer.client.refreshProjects(), { interval: 1000, timeout: 120_000 })
        .toMatchObject([{ jobs: [{ progress: { state: 'finished', done: 1 } }] }])
      await expect
        .poll(() => volunteer.client.projects(), { timeout: 120_000 })
        .toMatchObject([{ lastVote: { index: 0, verdict: 'accepted' } }])
      const named = await volunteer.client.setCreditName(consent, { name: 'Ada' })
      expect(named).toEqual({ name: 'Ada', isDelivered: true })
    }
    await Promise.all([help(released, current), help(current, released)])
  },
)
