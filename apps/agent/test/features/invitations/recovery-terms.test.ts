import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { ControlClient, InvitationRequest } from '@askee/client'
import { systemRandom } from '@askee/core'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { AgentMeshFixture, type HostedAgent, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'

const ASK = { purpose: 'A survey', kinds: ['scientific-compute'] } satisfies InvitationRequest
const HOUR = 3_600_000

let mesh: AgentMeshFixture
let project: HostedAgent
let volunteer: HostedAgent
beforeEach(async () => {
  mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
  project = await mesh.host('project')
  volunteer = await mesh.host('volunteer', project.addresses)
})
afterEach(() => mesh.stop())

async function agree({ id }: { id: string }): Promise<void> {
  const { text, textDigest } = await volunteer.client.review(id, {})
  expect(text).toMatch(/^Recovery: .*the requester keeps yours/m)
  await volunteer.client.agree(id, textDigest)
}
const listHolders = async (): Promise<string[]> => (await volunteer.client.recoveryCode()).holders
const open = async (link: string) => agree(await volunteer.client.join(link))
const redeem = async (code: string) => open((await volunteer.client.redeemPairingCode({ code })).link)

/** `askee serve`, `askee lend`, a fleet's policy and the practice project all use the link or its QR code. */
const WAYS: Record<string, (project: ControlClient) => Promise<void>> = {
  'a link': async (client) => open((await client.createInvitation(ASK)).link),
  'a private QR code': async (client) => open((await client.createInvitation({ ...ASK, private: {} })).code),
  'a pairing code': async (client) => redeem((await client.startPairing({})).code),
  async 'a long pairing code'(client) {
    const { code } = await client.startPairing({})
    await redeem(`${code}@127.0.0.1:${project.addresses[0]?.split('/')[4]}`)
  },
  async 'a signed offer'(client) {
    const limits = {
      cpuPercentMax: 25,
      ramMbMax: 256,
      storageGbMax: 1,
      bandwidthMbpsMax: 1,
      maxDurationHours: 1,
      minReputation: 0,
    }
    const manifest = await client.signManifest({ ...ASK, ...limits, lifetimeMs: HOUR, validForMs: HOUR })
    await agree(await volunteer.client.invite(manifest))
  },
  async 'a withdrawn invitation without recovery terms'(client) {
    const { id, link } = await client.createInvitation(ASK)
    await open(link)
    await client.withdrawInvitation(id)
    await project.stop()
    const paths = agentPaths(join(mesh.directory, 'project'))
    const { sealing } = await openSecrets({ provider: 'software' }, paths, systemRandom)
    sealing.generations.recordStateDigest('recovery-terms', undefined)
    for (const end of ['', '.copy']) rmSync(join(paths.remembered, `recovery-terms.sealed${end}`))
    project = await mesh.host('project')
    await volunteer.mesh.dial(project.addresses[0] as string)
  },
}

it.each(Object.entries(WAYS))(
  'PER-8 a project keeps the fragment of a volunteer who came by %s',
  async (_, invite) => {
    await invite(project.client)
    await expect.poll(listHolders).toEqual([project.node])
  },
)

it('PER-8 a computer that has invited nobody keeps no fragment as a project', async () => {
  const other = await mesh.host('other')
  await open((await other.client.createInvitation(ASK)).link)
  await expect.poll(listHolders).toEqual([other.node])
  expect(volunteer.mesh.isConnected(project.node as never)).toBe(true)
})
