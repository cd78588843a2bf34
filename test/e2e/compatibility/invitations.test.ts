import { expect, it, onTestFinished } from 'vitest'
import { AgentMeshFixture, waitForCondition } from '../../fixtures/mesh.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'

it.skipIf(releasedVersionSkipReason() !== undefined)(
  "NET-9 the last release and an agent with a STUN server accept each other's links and codes",
  async () => {
    const released = await buildReleasedVersion()
    const mesh = new AgentMeshFixture()
    onTestFinished(() => mesh.stop())
    const older = await mesh.start('older', [], [], released.main)
    const newer = await mesh.start('newer', [], ['--stun', '127.0.0.1:3478'])
    for (const [researcher, { client }] of [
      [newer, older],
      [older, newer],
    ] as const) {
      for (const form of ['link', 'code'] as const) {
        const invitation = await researcher.client.createInvitation({
          purpose: form,
          kinds: ['scientific-compute'],
        })
        expect(invitation.link.includes('stun=')).toBe(researcher === newer)
        const { id } = await client.join(invitation[form])
        expect(await client.agree(id, (await client.review(id, {})).textDigest)).toMatchObject({ live: true })
        await waitForCondition('a connection', async () =>
          (await client.status()).peers.includes(researcher.node),
        )
      }
      if (researcher === newer)
        await waitForCondition('the volunteer before any job', async () =>
          (await newer.client.volunteers()).volunteers.some(({ node }) => node === older.node),
        )
      const { code } = await researcher.client.startPairing({})
      const port = researcher.addresses[0]?.split('/')[4]
      const { link } = await client.redeemPairingCode({ code: `${code}@127.0.0.1:${port}` })
      const { id } = await client.join(link)
      await client.agree(id, (await client.review(id, {})).textDigest)
      await waitForCondition(
        'the pairing',
        async () => (await researcher.client.pairing()).offer?.state === 'joined',
      )
    }
  },
)
