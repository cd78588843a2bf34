import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  submitPrimesCampaign,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const DEADLINE_MS = 1_200_000

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())

const inMesh = (name: string): string => join(mesh.directory, name)
const personality = async (...args: string[]) =>
  JSON.parse((await askee(['personality', ...args, '--json'])).stdout)

async function work(requester: RunningAgent): Promise<void> {
  await requester.client.wait(await submitPrimesCampaign(requester))
}

describe('askee personality', () => {
  it(
    'PER-6 restores a personality on a new machine from three of five shares, and a former partner recognizes it',
    async () => {
      const friend = await mesh.start('friend')
      await friend.client.exchangeFragments({ setting: 'on' })
      const lost = await mesh.start('lost', friend.addresses)
      await grantTestConsent(lost, friend)
      await work(friend)
      const before = await lost.client.personality()
      const knew = await friend.client.partner(lost.node)
      expect(knew.trust).toBeGreaterThan(0.5)
      await waitForCondition(
        'they know each other',
        async () => (await friend.client.partner(lost.node)).personality !== null,
      )
      const { files } = await personality('shares', inMesh('shares'), '--data', inMesh('lost'))
      expect(files).toHaveLength(5)
      await waitForCondition('it is kept', async () => {
        const { own } = (await lost.client.personality()).fragments
        return own.every(({ holders }) => holders.includes(friend.node))
      })

      const again = await mesh.start('again', friend.addresses)
      const restore = (...picked: number[]) =>
        personality('restore', ...picked.flatMap((i) => ['--share', files[i]]), '--data', inMesh('again'))
      expect((await restore(0, 4)).error.code).toBe('keys/shares-too-few')
      // Run the campaigns one at a time.
      await work(friend)
      await waitForCondition('it is seen to act', async () => {
        const [, , behavior] = (await lost.client.personality()).fragments.own
        return (behavior?.at ?? 0) > Date.now() - 10_000
      })
      expect((await restore(0, 2, 4)).error.code).toBe('personality/alive')
      const last = await friend.client.partner(lost.node)
      await lost.kill()
      rmSync(inMesh('lost'), { recursive: true })
      await waitForCondition(
        'it is not alive any more',
        async () => (await restore(0, 2, 4)).error === undefined,
      )

      const recovery = async () => (await again.client.personality()).recovery
      await waitForCondition('it is remembered', async () => (await recovery())?.outcome === 'restored')
      const { id, hash, birth, traits, quirks } = before
      expect(await again.client.personality()).toMatchObject({ id, hash, birth, traits, quirks })
      const knows = await friend.client.partner(again.node)
      expect(knows).toMatchObject({
        personality: id,
        since: knew.since,
        counts: { ...last.counts, returned: 1 },
      })
      expect((await friend.client.partners()).map(({ node }) => node)).toEqual([again.node])
      // The node's history with this peer was restored from the fragment that the peer stored.
      expect((await again.client.partner(friend.node)).counts.asked).toBeGreaterThan(0)
      expect((await restore(0, 2, 4)).id).toBe(id)
      const shares = files.slice(0, 3).flatMap((file: string) => ['--share', file])
      const refused = await personality('restore', ...shares, '--data', inMesh('friend'))
      expect(refused.error.code).toBe('personality/in-use')
    },
    DEADLINE_MS,
  )
})
