import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encode, type Fuel, shellQuote, silentLogger, systemClock } from '@askee/core'
import { HOUR } from '@askee/core/units'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  generateEvents,
  MINUTE,
  PASSWORD_GUESSING,
  SHOP_TRAFFIC,
  toJsonLines,
} from '../../../../../packages/behavior/test/events.ts'
import { createNullExecutor, EMPTY_MODULE } from '../../../../../packages/requester/bench/coordination.ts'
import { runAskeeInReusedProcess } from '../../../../../test/fixtures/askee.ts'
import { AgentMeshFixture, type HostedAgent, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import { SUSPICION_PROTOCOL } from '../../../src/features/alarms/suspicion-protocol.ts'
import {
  createJoinCode,
  encodeJoinCode,
  initFleet,
  openFleetFolder,
  parseJoinCode,
  publishPolicy,
  serveFleet,
} from '../../../src/features/fleet/index.ts'
import { systemEnvironment } from '../../../src/runtime/environment.ts'

const PURPOSE = 'counting corals'
const POLL = { timeout: 60_000, interval: 100 }

/** The hours that are added to the clocks of all agents. */
let hoursAhead = 0
const clock = { now: () => systemClock.now() + hoursAhead * HOUR, monotonic: () => systemClock.monotonic() }
let mesh: AgentMeshFixture
let jobs = 0

beforeEach(() => {
  hoursAhead = 0
  mesh = new AgentMeshFixture(PORTABLE_AND_SILENT, { ...systemEnvironment, clock })
})
afterEach(() => mesh.stop())

const start = (name: string, peer?: HostedAgent): Promise<HostedAgent> =>
  mesh.host(name, peer?.addresses, {}, { executor: createNullExecutor })

function submit({ requester }: HostedAgent): ReturnType<HostedAgent['requester']['submit']> {
  jobs++
  return requester.submit({
    purpose: PURPOSE,
    kind: 'scientific-compute',
    module: EMPTY_MODULE,
    inputs: Array.from({ length: 40 }, (_, i) => Uint8Array.of(i, jobs)),
    resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 16, wallTime: 60_000 },
    f: 0,
    deadline: 600_000,
    minReputation: 0,
  })
}

async function compute(project: HostedAgent): Promise<void> {
  await project.requester.wait(await submit(project))
}

async function invite(project: HostedAgent): Promise<string> {
  const invitation = { name: 'Reef Lab', purpose: PURPOSE, kinds: ['scientific-compute' as const] }
  return (await project.client.createInvitation(invitation)).link
}

async function accept({ client }: HostedAgent, link: string): Promise<string> {
  const { id } = await client.join(link)
  const { textDigest } = await client.review(id, {})
  return (await client.agree(id, textDigest)).id
}

/** Copies a stopped agent's keys and data, but not the secrets that it shares with its partners. */
function steal(name: string): void {
  cpSync(join(mesh.directory, name), join(mesh.directory, 'thief'), { recursive: true })
  rmSync(join(mesh.directory, 'thief', 'remembered', 'partners.sealed'))
}

/** Starts a thief of the project's key, and returns when the volunteer has raised its alarm. */
async function attack(volunteer: HostedAgent): Promise<HostedAgent> {
  steal('project')
  const thief = await start('thief', volunteer)
  await submit(thief)
  await expect.poll(() => volunteer.client.alarms(), POLL).toMatchObject([{ kind: 'project-impostor' }])
  return thief
}

/** A project and a volunteer that have known each other for a day. */
async function acquaint(): Promise<{ project: HostedAgent; volunteer: HostedAgent; consent: string }> {
  const [project, volunteer] = [await start('project'), await start('volunteer')]
  await volunteer.client.setMachineName({ name: 'Kitchen' })
  const consent = await accept(volunteer, await invite(project))
  await compute(project)
  hoursAhead = 25
  return { project, volunteer, consent }
}

describe('a volunteer that suspects its project', () => {
  it('BEH-7 starts no task and gives no thanks, also after a restart and eight days, until its owner dismisses the alarm', async () => {
    const { project, volunteer, consent } = await acquaint()
    await project.stop()
    let thief = await attack(volunteer)
    const [alarm] = await volunteer.client.alarms()
    expect(alarm).toMatchObject({ node: project.node, name: 'Reef Lab', answers: ['real', 'false'] })
    const states = volunteer.worker.status().leases.map(({ state }) => state)
    expect(states.filter((state) => ['queued', 'fetching', 'running'].includes(state))).toEqual([])
    expect(await volunteer.client.metrics()).toContain('askee_alarms{kind="project-impostor"} 1')
    expect((await volunteer.client.state()).reasons[0]?.code).toBe('consent/impostor')
    expect(await volunteer.client.projects()).toMatchObject([{ live: false, jobs: [] }])
    await expect(volunteer.client.resume(consent)).rejects.toMatchObject({ code: 'consent/impostor' })

    await Promise.all([volunteer.stop(), thief.stop()])
    hoursAhead += 8 * 24
    const restarted = await start('volunteer')
    thief = await start('thief', restarted)
    expect((await restarted.client.status()).alarms).toEqual([alarm])
    expect(await restarted.client.consent(consent)).toMatchObject({ phase: 'suspended' })

    expect(await restarted.client.answerAlarm(alarm?.id ?? '', { answer: 'false' })).toEqual([])
    await compute(thief)
    expect(await restarted.client.alarms()).toEqual([])
  })

  it('BEH-7 refuses the stolen key after a confirmed alarm, and works for the project’s new identity', async () => {
    const { project, volunteer, consent } = await acquaint()
    await project.stop()
    const thief = await attack(volunteer)
    const [alarm] = await volunteer.client.alarms()
    expect(await volunteer.client.answerAlarm(alarm?.id ?? '', { answer: 'real' })).toEqual([])
    expect(await volunteer.client.consent(consent)).toMatchObject({ phase: 'revoked' })
    await expect(accept(volunteer, await invite(thief))).rejects.toMatchObject({ code: 'consent/impostor' })

    const successor = await start('successor')
    await accept(volunteer, await invite(successor))
    await compute(successor)
    expect(await volunteer.client.alarms()).toEqual([])
  })

  it('BEH-7 does not take the project for a volunteer because it follows the project’s notices', async () => {
    const { project, volunteer } = await acquaint()
    await volunteer.client.follow(project.node)
    await project.stop()
    await attack(volunteer)
    expect(
      await volunteer.client.answerAlarm(`project-impostor-${project.node}`, { answer: 'real' }),
    ).toEqual([])
  })

  it('BEH-7 keeps its finished work', async () => {
    const { project, volunteer, consent } = await acquaint()
    await project.stop()
    const storedBytes = async () => (await volunteer.client.consent(consent)).storage?.usedBytes ?? 0
    const before = await storedBytes()
    await attack(volunteer)
    expect(before).toBeGreaterThan(0)
    expect(await storedBytes()).toBeGreaterThanOrEqual(before)
    expect((await volunteer.client.projects())[0]?.totals?.tasks).toBeGreaterThanOrEqual(40)
  })

  it('BEH-7 still asks its owner after the consent has expired', async () => {
    const { project, volunteer, consent } = await acquaint()
    await project.stop()
    const thief = await attack(volunteer)
    await Promise.all([volunteer.stop(), thief.stop()])
    hoursAhead += 170 * 24
    const restarted = await start('volunteer')
    await expect.poll(() => restarted.client.consent(consent), POLL).toMatchObject({ phase: 'expired' })
    const [alarm] = await restarted.client.alarms()
    expect(alarm?.kind).toBe('project-impostor')

    expect(await restarted.client.answerAlarm(alarm?.id ?? '', { answer: 'real' })).toEqual([])
    await restarted.stop()
    const { client } = await start('volunteer')
    expect(await client.alarms()).toEqual([])
    await expect(client.renew(consent, {})).rejects.toMatchObject({ code: 'consent/impostor' })
  })

  it('BEH-7 keeps working for a project whose key the impostor lacks, even if it has that project’s name', async () => {
    const { project, volunteer } = await acquaint()
    const namesake = await start('namesake')
    await accept(volunteer, await invite(namesake))
    await compute(namesake)
    hoursAhead += 25
    await project.stop()
    await attack(volunteer)
    await compute(namesake)
    expect(await volunteer.client.alarms()).toMatchObject([{ node: project.node }])
  })

  it('BEH-7 OPS-1 reports the alarm to its fleet, and follows the operator’s dismissal', async () => {
    // The fleet's server uses the system's clock, so the agents begin a day behind it.
    hoursAhead = -25
    const [project, volunteer] = [await start('project'), await start('volunteer')]
    const link = await invite(project)
    await accept(volunteer, link)
    await compute(project)
    hoursAhead = 0
    const fleet = { directory: join(mesh.directory, 'fleet'), deviceKey: { provider: 'software' as const } }
    await initFleet({ ...fleet, name: 'University', at: '127.0.0.1:1' })
    const server = await serveFleet({ ...fleet, host: '127.0.0.1', port: 0 }, silentLogger)
    try {
      const code = encodeJoinCode({
        ...parseJoinCode(createJoinCode(fleet.directory, 1, 1)),
        at: `127.0.0.1:${server.port}`,
      })
      await publishPolicy(fleet, { rules: null, invitations: [link], peers: [] })
      await volunteer.client.joinFleet(code)
      await project.stop()
      const thief = await attack(volunteer)
      await volunteer.client.syncFleet()
      const [machine] = openFleetFolder(fleet.directory).machines()
      expect(machine?.report?.problems.join()).toContain(`askee fleet dismiss DIRECTORY ${project.node}`)

      const listed = await runAskeeInReusedProcess(['fleet', 'machines', fleet.directory])
      expect(listed.stdout + listed.stderr).toContain(
        `askee fleet dismiss ${shellQuote(fleet.directory)} ${project.node}`,
      )
      const refused = await runAskeeInReusedProcess(['fleet', 'dismiss', fleet.directory, volunteer.node])
      expect(refused.stderr).toContain('is no project of the policy')
      expect(openFleetFolder(fleet.directory).dismissals()).toBeUndefined()

      await runAskeeInReusedProcess(['fleet', 'dismiss', fleet.directory, project.node])
      await volunteer.client.syncFleet()
      expect(await volunteer.client.alarms()).toEqual([])
      await compute(thief)
    } finally {
      await server.close()
    }
  })
})

describe('a project whose volunteer suspects it', () => {
  /** The project returns after a thief has raised its volunteer's alarm. */
  async function receiveReport(): Promise<{ project: HostedAgent; volunteer: HostedAgent }> {
    const { project: before, volunteer } = await acquaint()
    await before.stop()
    await (await attack(volunteer)).stop()
    const project = await start('project', volunteer)
    const expected = { kind: 'suspicion-report', node: volunteer.node }
    await expect.poll(() => project.client.alarms(), POLL).toMatchObject([expected])
    return { project, volunteer }
  }

  const report = (from: HostedAgent, to: HostedAgent, since: number | null): Promise<Uint8Array> =>
    from.mesh.request(to.node, SUSPICION_PROTOCOL, encode({ since }))
  const statesOf = async ({ client }: HostedAgent): Promise<string[]> =>
    (await client.volunteers()).volunteers.map(({ state }) => state)

  it('BEH-7 MON-4 lists the report until the volunteer dismisses its alarm', async () => {
    const { project, volunteer } = await receiveReport()
    expect(await statesOf(project)).toEqual(['suspects-project'])
    await volunteer.client.answerAlarm(`project-impostor-${project.node}`, { answer: 'false' })
    await expect.poll(() => project.client.alarms(), POLL).toEqual([])
    expect(await statesOf(project)).not.toContain('suspects-project')
    await compute(project)
  })

  it('BEH-7 works on with others, and does not reopen a dismissed report after a restart', async () => {
    const { project, volunteer } = await receiveReport()
    await accept(await start('other'), await invite(project))
    await compute(project)
    expect(
      await project.client.answerAlarm(`suspicion-report-${volunteer.node}`, { answer: 'false' }),
    ).toEqual([])
    await project.stop()
    hoursAhead += 48
    const restarted = await start('project', volunteer)
    await expect.poll(() => statesOf(restarted), POLL).toContain('suspects-project')
    expect(await restarted.client.alarms()).toEqual([])
  })

  it('BEH-7 accepts one report a day from a volunteer, and none from an unknown or a blocked peer', async () => {
    const { project, volunteer } = await acquaint()
    const unknown = await start('unknown')
    await unknown.client.dial(project.addresses[0] ?? '')
    await report(unknown, project, 1)
    expect(await project.client.alarms()).toEqual([])

    const id = `suspicion-report-${volunteer.node}`
    for (const since of [1, 2]) await report(volunteer, project, since)
    expect(await project.client.alarms()).toMatchObject([{ id, name: 'Kitchen' }])
    expect(await project.client.answerAlarm(id, { answer: 'false' })).toEqual([])
    for (const since of [null, 3]) await report(volunteer, project, since)
    expect(await project.client.alarms()).toEqual([])

    hoursAhead += 25
    await report(volunteer, project, 1)
    expect(await project.client.alarms()).toEqual([])
    await report(volunteer, project, 3)
    expect(await project.client.answerAlarm(id, { answer: 'real' })).toEqual([])

    hoursAhead += 25
    project.requester.admission.change(volunteer.node, { decision: 'blocked' })
    await report(volunteer, project, 4)
    expect(await project.client.alarms()).toEqual([])
  })
})

describe('a project that suspects a volunteer', () => {
  /** Starts a thief of the volunteer's key, and returns when the project has raised its alarm. */
  async function suspectVolunteer(): Promise<{ project: HostedAgent; thief: HostedAgent; id: string }> {
    const { project, volunteer } = await acquaint()
    await volunteer.stop()
    steal('volunteer')
    const thief = await start('thief')
    await thief.client.setMachineName({ name: null })
    await thief.client.dial(project.addresses[0] ?? '')
    await Promise.all([submit(project), submit(project)])
    const expected = { kind: 'volunteer-impostor', node: volunteer.node, name: 'Kitchen' }
    await expect.poll(() => project.client.alarms(), POLL).toMatchObject([expected])
    return { project, thief, id: `volunteer-impostor-${volunteer.node}` }
  }

  it('BEH-7 names it, and blocks it if the alarm is real', async () => {
    const { project, thief, id } = await suspectVolunteer()
    expect(await project.client.behavior()).toMatchObject([{ name: 'Kitchen' }])
    expect(await project.client.answerAlarm(id, { answer: 'real' })).toEqual([])
    expect(project.requester.admission.statusOf(thief.node)).toBe('blocked')
    await expect(project.client.answerAlarm(id, { answer: 'false' })).rejects.toMatchObject({
      code: 'alarms/unknown',
    })
  })

  it('BEH-7 keeps the alarm when the thief moves the standing with the stolen recovery secret', async () => {
    const { project, thief, id } = await suspectVolunteer()
    const { admission } = project.requester
    const shares = await thief.client.splitPersonality({ total: 5, threshold: 3 })
    await thief.stop()
    const next = await start('next')
    await next.client.restorePersonality(shares.slice(0, 3))
    await accept(next, await invite(project))
    await expect.poll(() => admission.holderOf(thief.node), POLL).toBe(next.node)

    expect(await project.client.alarms()).toMatchObject([
      { id, details: [expect.any(String), expect.stringContaining(next.node)] },
    ])
    expect(await project.client.answerAlarm(id, { answer: 'real' })).toEqual([])
    expect(admission.statusOf(next.node)).toBe('blocked')
  })

  it('BEH-7 closes the alarm when the researcher moves the standing', async () => {
    const { project, thief } = await suspectVolunteer()
    const owner = await start('owner')
    await accept(owner, await invite(project))
    await project.client.changeVolunteer(owner.node, { replaces: thief.node })
    expect(await project.client.alarms()).toEqual([])
  })

  it('BEH-7 does not offer the stolen identity a way back after the researcher has moved its standing', async () => {
    const { project, volunteer } = await acquaint()
    const owner = await start('owner')
    await accept(owner, await invite(project))
    await project.client.changeVolunteer(owner.node, { replaces: volunteer.node })
    const listCodes = async () => (await volunteer.client.state()).reasons.map(({ code }) => code)
    await expect.poll(listCodes, POLL).toContainEqual(expect.stringMatching(/^admission/))
    expect(await listCodes()).toContain('admission/blocked')
  })

  it('BEH-7 lists no demotion beside the alarm, because its dismissal would close both', async () => {
    const { project, thief, id } = await suspectVolunteer()
    const [folder, now] = [join(mesh.directory, 'logs'), clock.now()]
    const events = [
      ...generateEvents('shop', now - 360 * MINUTE, now, () => SHOP_TRAFFIC),
      ...generateEvents('shop', now - 20 * MINUTE, now, () => PASSWORD_GUESSING),
    ]
    mkdirSync(folder)
    writeFileSync(join(folder, 'events.jsonl'), toJsonLines(events))
    await project.client.attachTelemetry({ folder, sources: [{ source: 'shop', node: thief.node }] })
    expect(await project.client.behavior()).toMatchObject([{ tier: 3 }])
    expect(await project.client.alarms()).toMatchObject([{ id }])
  })
})
