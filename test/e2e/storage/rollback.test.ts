import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { AlarmView, EventView } from '@askee/client'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  submitPrimesCampaign,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const DEADLINE_MS = 1_200_000

let mesh = new AgentMeshFixture()
beforeEach(() => {
  mesh = new AgentMeshFixture()
})
afterEach(() => mesh.stop())

const inMesh = (name: string): string => join(mesh.directory, name)
const audit = (name: string, ...args: string[]) =>
  runAskeeInReusedProcess(['audit', ...args, '--data', inMesh(name)])
const acts = async (agent: RunningAgent, about: string) =>
  (await agent.client.auditLog({ about, limit: 1000 })).entries.filter(({ action }) =>
    action.startsWith('audit.'),
  )

/** Waits until `by` witnesses have cosigned the agent's audit log up to its current end. */
async function witnessed(agent: Pick<RunningAgent, 'client'>, by: number): Promise<void> {
  await waitForCondition('connected', async () => (await agent.client.status()).peers.length >= by)
  await waitForCondition('cosigned', async () => {
    const { verdict, latest } = await agent.client.verifyAudit()
    if (verdict === 'whole' && (latest?.cosignedBy.length ?? 0) >= by) return true
    await new Promise((resolve) => setTimeout(resolve, 2_000))
    return false
  })
}

async function alarmOf(events: AsyncGenerator<EventView>): Promise<EventView | undefined> {
  for await (const event of events) if (event.type === 'audit-alarm') return event
  return undefined
}

describe('a node that is rolled back to an older state', () => {
  it(
    'STO-1 does no work until its owner accepts the older state, even if all its files were rolled back together',
    async () => {
      const one = await mesh.start('one')
      const two = await mesh.start('two', one.addresses)
      const both = [...one.addresses, ...two.addresses]
      const before = await mesh.start('node', both)
      await grantTestConsent(before, one)
      // The log activity of unknown peers does not add events to this log.
      await grantTestConsent(one, before)
      await witnessed(before, 2)
      await before.stop()
      cpSync(inMesh('node'), inMesh('copy'), { recursive: true })

      const after = await mesh.start('node', both)
      const [consent] = await after.client.consents()
      await after.client.revoke(consent?.id ?? '', 'no longer')
      await witnessed(after, 2)
      await after.stop()

      // Restore all files, including the keys and the generations file, so that they are consistent.
      rmSync(inMesh('node'), { recursive: true })
      cpSync(inMesh('copy'), inMesh('node'), { recursive: true })
      // Remove the peer store; otherwise the node would reconnect and detect the rollback at once.
      rmSync(inMesh('node/peers'), { recursive: true })
      const node = await mesh.start('node')
      expect((await node.client.status()).audit.alarms).toEqual([])
      const alarm = alarmOf(node.client.events())
      await node.client.dial(one.addresses[0] as string)
      expect(await alarm).toMatchObject({ code: expect.stringMatching(/^audit\/(rolled-back|forked)$/) })

      const { audit: held } = await node.client.status()
      expect(held.state).toBe('held')
      expect([one.node, two.node]).toContain(held.alarms[0]?.witness)
      const status = await askee(['status', '--data', inMesh('node')])
      expect(status.stdout).toMatch(/^ALARM {5}.*(\n {10}.*)*audit\/(rolled-back|forked)/m)
      const verified = await audit('node', 'verify', '--json')
      expect(verified.code).toBe(1)
      const { verdict, alarms } = JSON.parse(verified.stdout)
      expect([verdict, alarms[0]]).toEqual(['changed', held.alarms[0]])
      expect((await acts(node, 'audit-log')).at(-1)).toMatchObject({ action: 'audit.alarm' })
      // In the old copy the revoked consent is active until the revocation arrives from the mesh. No work runs under
      // it, and no new consent can be granted.
      expect((await node.client.consents())[0]?.id).toBe(consent?.id)
      await expect(grantTestConsent(node, two)).rejects.toMatchObject({ code: held.alarms[0]?.code })

      await node.kill()
      const again = await mesh.start('node', both)
      const { audit: still } = await again.client.status()
      expect(still.state).toBe('held')
      expect(still.alarms[0]).toEqual(held.alarms[0])
      const accepted = await audit('node', 'accept', '--reason', 'a copy was put back', '--json')
      const { audit: anew, suspended } = JSON.parse(accepted.stdout)
      expect(anew).toMatchObject({ alarms: [], began: { reason: 'a copy was put back' } })
      // The consent is suspended unless its revocation has already arrived.
      expect([[], [consent?.id]]).toContainEqual(suspended)
      const [back] = await again.client.consents()
      expect(back).toMatchObject({ live: false, phase: expect.stringMatching(/^(suspended|revoked)$/) })
      await witnessed(again, 2)
      expect((await acts(one, again.node)).at(-1)).toMatchObject({
        action: 'audit.peer-began-anew',
        content: { reason: 'a copy was put back', log: anew.began.log },
      })
      if (back?.phase === 'suspended') await again.client.revoke(back.id, 'still no longer')
      await grantTestConsent(again, two)
      expect((await audit('node', 'accept', '--reason', 'x', '--json')).stdout).toContain('nothing-to-accept')
    },
    DEADLINE_MS,
  )

  it(
    'AUD-1 begins a new audit log and tells its peers, if only its keys were restored',
    async () => {
      const peer = await mesh.start('peer')
      // A log without errors but also without witnesses is not reported as OK.
      expect((await peer.client.status()).audit).toMatchObject({ state: 'unwitnessed', cosigned: null })
      const alone = await audit('peer', 'verify')
      expect(alone).toMatchObject({ code: 4, stdout: expect.stringContaining('NOT CONFIRMED') })
      expect(alone.stdout).not.toContain('nothing was changed')
      const node = await mesh.start('node', peer.addresses)
      await grantTestConsent(peer, node)
      await witnessed(node, 1)
      const secret = inMesh('passphrase')
      writeFileSync(secret, 'correct horse battery staple\n', { mode: 0o600 })
      const file = inMesh('keys.backup')
      const keys = (name: string, ...args: string[]) =>
        askee(['keys', ...args, '--passphrase-file', secret, '--data', inMesh(name)])
      expect((await keys('node', 'backup', file)).code).toBe(0)
      await node.stop()
      expect((await keys('new', 'restore', file)).code).toBe(0)

      const restored = await mesh.start('new', peer.addresses)
      expect(restored.node).toBe(node.node)
      await waitForCondition('found', async () => (await restored.client.status()).audit.state === 'held')
      expect((await restored.client.status()).audit.alarms).toMatchObject([
        { code: 'audit/log-anew', witness: peer.node },
      ])
      await restored.client.acceptAudit({ reason: 'the disk was lost' })
      await witnessed(restored, 1)
      expect((await acts(peer, restored.node)).at(-1)).toMatchObject({ action: 'audit.peer-began-anew' })

      await restored.stop()
      const later = await mesh.start('new', peer.addresses)
      await witnessed(later, 1)
      expect((await later.client.status()).audit).toMatchObject({ state: 'good', alarms: [] })
    },
    DEADLINE_MS,
  )
})

describe('a copy of a disk whose user accepts its alarm', () => {
  type Agent = Awaited<ReturnType<AgentMeshFixture['host']>>
  const alarmsOf = async ({ client }: Agent) =>
    (await client.alarms()).filter(({ kind }) => /identity|audit/.test(kind))
  const alarmed = async (agent: Agent, kind: string) => {
    await waitForCondition(kind, async () => (await alarmsOf(agent)).some((alarm) => alarm.kind === kind))
    return (await alarmsOf(agent))[0] as AlarmView
  }
  const standingAt = async ({ client }: Agent, node: string) =>
    (await client.changeVolunteer(node, {})).standing?.status

  async function runTask(project: Agent): Promise<void> {
    const id = await submitPrimesCampaign(project, { tasks: 1 })
    await waitForCondition(
      'computed',
      async () => (await project.client.campaign(id)).tasks[0]?.state === 'accepted',
    )
  }

  /** Copies an agent's disk, lets the agent continue its log and stop, and starts the copy with a new log. */
  async function takeOver(name: string, agent: Agent, partner: Agent): Promise<Agent> {
    await agent.stop()
    cpSync(inMesh(name), inMesh('copy'), { recursive: true })
    const original = await mesh.host(name, partner.addresses)
    // Each verification appends an entry.
    for (let i = 0; i < 2; i++) await witnessed(original, 1)
    await original.stop()
    const copy = await mesh.host('copy', partner.addresses)
    await alarmed(copy, 'audit')
    const { suspended } = await copy.client.acceptAudit({ reason: 'restored' })
    for (const id of suspended) await copy.client.resume(id)
    await witnessed(copy, 1)
    // So far, this is an innocent restore.
    expect([await alarmsOf(copy), await alarmsOf(partner)]).toEqual([[], []])
    return copy
  }

  it(
    'BEH-7 is reported to the original and the project, whose owner moves the standing out of its reach',
    async () => {
      const project = await mesh.host('project')
      const volunteer = await mesh.hostVolunteer('volunteer', project)
      await runTask(project)
      const copy = await takeOver('volunteer', volunteer, project)
      // The disk holds the recovery code, which therefore cannot identify the owner.
      const { code } = await copy.client.recoveryCode()
      await copy.stop()

      const original = await mesh.host('volunteer', project.addresses)
      const own = await alarmed(original, 'own-identity')
      expect(own.details.join(' ')).toMatch(/began at \d{4}-.* UTC, for this reason: "restored".*stolen/)
      expect((await askee(['why', '--data', inMesh('volunteer')])).stdout).not.toMatch(/erase|lost/)
      expect(await original.client.answerAlarm(own.id, { answer: 'real' })).toContainEqual(own)
      const reported = await alarmed(project, 'partner-identity')
      await original.stop()

      const again = await mesh.host('copy', project.addresses)
      await again.client.answerAlarm((await alarmed(again, 'own-identity')).id, { answer: 'false' })
      for (const { id } of await again.client.consents()) await again.client.resume(id)
      expect([await alarmsOf(project), await standingAt(project, volunteer.node)]).toEqual([
        [reported],
        'blocked',
      ])

      const renewed = await mesh.hostVolunteer('renewed', project)
      const moved = await askee([
        'volunteers',
        'move',
        volunteer.node,
        renewed.node,
        '--data',
        inMesh('project'),
      ])
      expect([moved.code, await alarmsOf(project)]).toEqual([0, []])
      await runTask(project)
      const finished = async () => (await project.client.trustHistory(renewed.node)).seen.finished
      await waitForCondition('credited with both tasks', async () => (await finished()) === 2)
      expect((await again.client.status()).worker).toMatchObject({ completed: 0 })
      await again.stop()

      const thief = await mesh.host('thief', project.addresses)
      await thief.client.restoreComputer({ code, withoutFragment: true })
      await grantTestConsent(thief, project)
      await waitForCondition('applied', async () => (await thief.client.participation()).projects.length > 0)
      expect(await standingAt(project, renewed.node)).toBe('admitted')
      expect(await standingAt(project, volunteer.node)).toBe('retired')
    },
    DEADLINE_MS,
  )

  it(
    'BEH-7 is reported to the project even after the thief has moved the standing with the recovery code',
    async () => {
      const first = await mesh.host('project')
      const volunteer = await mesh.hostVolunteer('volunteer', first)
      await runTask(first)
      const copy = await takeOver('volunteer', volunteer, first)
      const { code } = await copy.client.recoveryCode()
      await copy.stop()
      const thief = await mesh.host('thief', first.addresses)
      await thief.client.restoreComputer({ code, withoutFragment: true })
      await grantTestConsent(thief, first)
      await waitForCondition('moved', async () => (await standingAt(first, volunteer.node)) === 'retired')
      await first.stop()

      const project = await mesh.host('project')
      await mesh.host('volunteer', project.addresses)
      await alarmed(project, 'partner-identity')
      expect(await standingAt(project, thief.node)).toBe('blocked')
    },
    DEADLINE_MS,
  )

  it.each([
    ['false', 'admitted'],
    ['unblock', 'admitted'],
    ['real', 'blocked'],
  ] as const)(
    "BEH-7 is decided by the project's owner with %s, which leaves the identity %s",
    async (answer, status) => {
      const project = await mesh.host('project')
      const volunteer = await mesh.hostVolunteer('volunteer', project)
      await runTask(project)
      await (await takeOver('volunteer', volunteer, project)).stop()
      await mesh.host('volunteer', project.addresses)
      const { id } = await alarmed(project, 'partner-identity')
      if (answer === 'unblock') await project.client.changeVolunteer(volunteer.node, { decision: null })
      else await project.client.answerAlarm(id, { answer })
      expect(await alarmsOf(project)).toEqual([])
      // The original also reports that it has stopped, which the admission status leaves out.
      expect((await project.client.volunteers({})).volunteers).toMatchObject([{ admission: status }])
    },
    DEADLINE_MS,
  )

  it(
    "BEH-7 stops a volunteer's work for a project when the original returns, until the volunteer's owner decides",
    async () => {
      const project = await mesh.host('project')
      const volunteer = await mesh.hostVolunteer('volunteer', project)
      await runTask(project)
      await (await takeOver('project', project, volunteer)).stop()

      const original = await mesh.host('project', volunteer.addresses)
      const own = await alarmed(original, 'own-identity')
      const reported = await alarmed(volunteer, 'partner-identity')
      const [consent] = await volunteer.client.consents()
      expect(consent?.phase).toBe('suspended')
      await expect(volunteer.client.resume(consent?.id ?? '')).rejects.toMatchObject({
        code: 'consent/impostor',
      })

      await original.client.answerAlarm(own.id, { answer: 'false' })
      await volunteer.client.answerAlarm(reported.id, { answer: 'false' })
      await runTask(original)
      expect([await alarmsOf(original), await alarmsOf(volunteer)]).toEqual([[], []])
    },
    DEADLINE_MS,
  )
})
