import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { deliverInvitation, listReadinessSignals, verifyReadinessCode } from '@askee/discovery'
import { afterAll, expect, it } from 'vitest'
import { mergeDomainLookupResults } from '../../../../../packages/discovery/src/domains/findings.ts'
import { runAskeeInReusedProcess } from '../../../../../test/fixtures/askee.ts'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
afterAll(() => mesh.stop())
const askee = (name: string, ...args: string[]) =>
  runAskeeInReusedProcess([...args, '--data', join(mesh.directory, name)])

it('DIS-5 a researcher asks a volunteer by QR code or domain, and the volunteer agrees or blocks', async () => {
  const [volunteer, reef, spam] = [
    await mesh.host('volunteer'),
    await mesh.host('reef'),
    await mesh.host('spam'),
  ]
  const client = createControlClient(volunteer.socket)
  const invite = (socket: string, name: string) =>
    createControlClient(socket).createInvitation({ name, purpose: 'corals', kinds: ['scientific-compute'] })
  const [ofReef, ofSpam] = [await invite(reef.socket, 'Reef Atlas'), await invite(spam.socket, 'Spam')]
  const announced = async () => {
    const { record } = await client.announce({
      domain: 'example.edu',
      peers: [...volunteer.mesh.addresses()],
    })
    return listReadinessSignals(
      mergeDomainLookupResults('example.edu', { dns: [record.value], wellknown: [] }, Date.now()),
    )
  }
  await expect(announced()).rejects.toMatchObject({ code: 'invitation/not-ready' })

  const picture = join(mesh.directory, 'ready.png')
  const { stdout: code } = await askee('volunteer', 'inbox', 'open', '--png', picture)
  const { signal } = new AbortController()
  const deliverForeign = () =>
    deliverInvitation(spam.mesh, verifyReadinessCode(code, Date.now()), ofReef.link, signal)
  await expect(deliverForeign()).rejects.toThrow('invitation/forged')
  expect((await askee('reef', 'invite', 'send', picture)).stdout).toContain(`${volunteer.node}: delivered`)
  // The response must not reveal which invitations of others the volunteer has opened.
  await expect(deliverForeign()).rejects.toThrow('invitation/forged')
  await deliverInvitation(spam.mesh, (await announced())[0]!, ofSpam.link, signal)
  expect((await askee('volunteer', 'inbox')).stdout).toContain('Reef Atlas')
  expect(await client.consents()).toEqual([])

  const { waiting } = await client.inbox()
  const idOf = (node: string): string => waiting.find(({ requester }) => requester === node)!.id
  await askee('volunteer', 'inbox', 'block', idOf(spam.node).slice(0, 8))
  expect((await askee('spam', 'invite', 'send', code)).stdout).toContain('does not take your invitations')
  await client.agree(idOf(reef.node), (await client.review(idOf(reef.node), {})).textDigest)
  expect(await client.consents()).toMatchObject([{ requester: reef.node, live: true }])

  // Sending an answered invitation again does not ask again.
  await askee('reef', 'invite', 'send', code)
  expect(await client.inbox()).toEqual({ isOpen: true, waiting: [], blocked: [spam.node] })
  expect((await client.unblockSender(spam.node)).blocked).toEqual([])
})

it('DIS-5 CMP-16 a private invitation is sent only by name, and admits a volunteer who agreed without its secret', async () => {
  const lab = createControlClient((await mesh.host('lab')).socket)
  const visitor = createControlClient((await mesh.host('visitor')).socket)
  const invitation = await lab.createInvitation({
    purpose: 'corals',
    kinds: ['scientific-compute'],
    private: {},
  })
  const { id } = await visitor.join(invitation.private!.publicLink)
  await visitor.agree(id, (await visitor.review(id, {})).textDigest)
  const { code: to } = await visitor.openInbox()

  await expect(lab.sendInvitation({ to })).rejects.toThrow('--invitation')
  await lab.sendInvitation({ to, invitation: invitation.id })
  await expect
    .poll(() => lab.invitations(), { timeout: 20_000 })
    .toMatchObject([{ private: { machines: 1 } }])
})
