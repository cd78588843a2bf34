import { afterAll, beforeAll, expect, it } from 'vitest'
import { AgentMeshFixture, type InProcessAgent, waitForCondition } from '../../../../../test/fixtures/mesh.ts'

const STUN = '127.0.0.1:3478'
const mesh = new AgentMeshFixture()
let researcher: InProcessAgent
let volunteer: InProcessAgent
beforeAll(async () => {
  researcher = await mesh.host('researcher', [], { stun: STUN })
  volunteer = await mesh.host('volunteer')
})
afterAll(() => mesh.stop())

const invite = ({ client } = researcher) =>
  client.createInvitation({ purpose: 'corals', kinds: ['scientific-compute'] })
const stunServers = async () => (await volunteer.client.status()).stunServers
const review = async (link: string) => volunteer.client.review((await volunteer.client.join(link)).id, {})

it.each(['link', 'code'] as const)(
  'NET-9 uses the STUN server of a %s only while the consent lasts',
  async (form) => {
    const { id, text, textDigest } = await review(`Join <${(await invite())[form]}> 2 minutes`)
    expect(text).toContain(`STUN server:    ${STUN} (`)
    expect(await stunServers()).toEqual([])
    await volunteer.client.agree(id, textDigest)
    expect(await stunServers()).toEqual([STUN])
    await volunteer.stop()
    volunteer = await mesh.host('volunteer')
    expect(await stunServers()).toEqual([STUN])
    await volunteer.client.revoke(id, 'done')
    expect(await stunServers()).toEqual([])
  },
)

it('NET-9 does not use the STUN server of an invitation that waits in the inbox', async () => {
  const { code } = await volunteer.client.openInbox()
  await researcher.client.sendInvitation({ to: code, invitation: (await invite()).id })
  await volunteer.stop()
  volunteer = await mesh.host('volunteer')
  const [waiting] = (await volunteer.client.inbox()).waiting
  expect((await volunteer.client.review(waiting?.id ?? '', {})).intermediaries?.stun).toBe(STUN)
  expect(await stunServers()).toEqual([])
})

it('NET-9 the terms name the relay of an invitation', async () => {
  const [bare = ''] = (await invite()).link.split('?')
  const peer = `peer=/ip4/127.0.0.1/tcp/1/p2p/${volunteer.node}/p2p-circuit/p2p/${researcher.node}`
  expect((await review(`${bare}?${peer}`)).text).toContain('Relay:          127.0.0.1 (')
})

it('NET-9 stores valid relay settings across a restart', async () => {
  const settings = { relay: researcher.addresses[0] as string, stun: '127.0.0.1:3479' }
  const first = await mesh.host('settings', [], { stun: STUN })
  await first.client.setRelaySettings(settings)
  await expect(first.client.setRelaySettings({ relay: 'relay', stun: null })).rejects.toMatchObject({
    code: 'mesh/invalid-address',
  })
  await expect(first.client.setRelaySettings({ relay: null, stun: 'no port' })).rejects.toThrow()
  await first.stop()
  const second = await mesh.host('settings', [], { stun: STUN })
  expect(await second.client.relaySettings()).toEqual(settings)
  expect((await invite(second)).link).toContain(`?stun=${settings.stun}&`)
  await waitForCondition(
    'the relay is connected',
    async () => (await second.client.status()).firstPeers?.[0]?.state === 'connected',
  )
})

it('NET-9 a second link cannot swap the STUN server of terms that were shown or accepted', async () => {
  const { link } = await invite()
  const swap = () => volunteer.client.join(link.replace(STUN, '127.0.0.1:3479'))
  const shown = await review(link)
  await swap()
  await expect(volunteer.client.agree(shown.id, shown.textDigest)).rejects.toMatchObject({
    code: 'consent/text',
  })
  const { id, textDigest } = await review(link)
  await volunteer.client.agree(id, textDigest)
  await swap().catch(() => undefined)
  await volunteer.stop()
  volunteer = await mesh.host('volunteer')
  expect(await stunServers()).toEqual([STUN])
})
