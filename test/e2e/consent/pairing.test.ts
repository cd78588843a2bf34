import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { runAskeeInReusedProcess as askee } from '../../fixtures/askee.ts'
import { AgentMeshFixture, type InProcessAgent, waitForCondition } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
let desk: InProcessAgent
let attic: InProcessAgent

const folders = (): string[] => ['practice', '.askee-try'].map((name) => join(mesh.directory, 'desk', name))

beforeAll(async () => {
  for (const folder of folders()) mkdirSync(folder, { recursive: true, mode: 0o700 })
  desk = await mesh.host('desk')
  attic = await mesh.host('attic')
})
afterAll(() => mesh.stop())

const withAddress = (code: string): string => `${code}@127.0.0.1:${desk.addresses[0]?.split('/')[4]}`

it('DSK-9 a start removes what a practice left, but not a user’s folder named practice', () => {
  expect(folders().map(existsSync)).toEqual([true, false])
})

it('CLI-3 a pipe gets the released line for an empty list of jobs', async () => {
  const { stdout } = await askee(['jobs', '--data', join(mesh.directory, 'attic')])
  expect(stdout.trim()).toBe('no campaigns yet')
})

it('DSK-9 a new code ends the previous one and its invitation, and changes no mode', async () => {
  await expect(desk.client.startExampleJob({})).rejects.toMatchObject({ code: 'job/no-invitation' })
  const old = await desk.client.startPairing({})
  const { code } = await desk.client.startPairing({})
  await expect(attic.client.redeemPairingCode({ code: withAddress(old.code) })).rejects.toMatchObject({
    code: 'pairing/refused',
  })
  await expect(desk.client.redeemPairingCode({ code })).rejects.toMatchObject({ code: 'pairing/own' })
  expect(await desk.client.invitations()).toMatchObject([{ private: { own: true, maxMachines: 1 } }])
  await desk.client.cancelPairing()
  expect(await desk.client.invitations()).toEqual([])
  expect((await desk.client.admission()).mode).toBe('any-invitation')
})

it('DSK-9 a code adds a computer to an existing project, which learns its name only after the agreement', async () => {
  await desk.client.createInvitation({ purpose: 'counting whales', kinds: ['data-processing'] })
  await desk.client.setAdmission({ mode: 'approved' })
  const { code } = JSON.parse(
    (await askee(['pair', '--json', '--data', join(mesh.directory, 'desk')])).stdout,
  )
  const command = ['join', withAddress(code), '--name', 'Attic', '--data', join(mesh.directory, 'attic')]
  const { stderr } = await askee(command)
  expect(stderr).toMatch(/counting whales.*appear there as "Attic"/s)
  expect((await desk.client.pairing()).offer).toMatchObject({ state: 'reviewing', computer: { name: null } })

  const [, hash = ''] = /Hash of these terms: (\w+)/.exec(stderr) ?? []
  expect((await askee([...command, '--accept-terms', hash])).code).toBe(0)
  expect((await desk.client.pairing()).offer).toMatchObject({ state: 'joined', computer: { name: 'Attic' } })
  await desk.client.cancelPairing()
  const { id } = await desk.client.startExampleJob({})
  await waitForCondition('the example ends', async () => (await desk.client.job(id)).state === 'ended')
  expect(await desk.client.job(id)).toMatchObject({ collected: 4, failed: 0 })
})

it('DSK-9 the results of a lowered job state its new verification', async () => {
  await attic.client.pause({ until: 'resumed' })
  const { id } = await desk.client.startExampleJob({})
  await waitForCondition('the job is sent', async () => (await desk.client.job(id)).campaigns.length > 0)
  const [campaign = ''] = (await desk.client.job(id)).campaigns
  await desk.client.scheduleCampaign(campaign, { f: 0 })
  await attic.client.resumeWork()
  const [first] = await Array.fromAsync(desk.client.results(campaign))
  expect(first).toMatchObject({ type: 'accepted', lowered: { f: 0, engines: 'any' } })
})
