import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient, invitationRequestSchema } from '@askee/client'
import { signConsentManifest } from '@askee/consent'
import { silentLogger, systemRandom, toHex } from '@askee/core'
import { parseRulesFile } from '@askee/idle/governor/rules'
import { createIdentity } from '@askee/keys'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import {
  encodeJoinCode,
  parseJoinCode,
  signFleetAlert,
  verifyFleetAlert,
} from '../../../../../packages/fleet/src/documents.ts'
import {
  changeFleetAddress,
  createJoinCode,
  initFleet,
  openFleetFolder,
  publishAlert,
  publishPolicy,
  removeMachine,
} from '../../../../../packages/fleet/src/folder.ts'
import { createNullExecutor } from '../../../../../packages/requester/bench/coordination.ts'
import { runAskeeInReusedProcess } from '../../../../../test/fixtures/askee.ts'
import { toConsentTerms } from '../../../src/features/consents/terms.ts'
import { type RunningFleetServer, serveFleet } from '../../../src/features/fleet/index.ts'
import { type Agent, DEFAULT_AGENT_INIT, startAgent } from '../../../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-membership-'))
const directory = join(folder, 'fleet')
const codeFile = join(folder, 'code')
const operator = { directory, deviceKey: { provider: 'software' } } as const
const LOCAL = {
  listen: ['/ip4/127.0.0.1/tcp/0'],
  network: 'local',
  localDiscovery: 'off',
  executor: 'portable',
  logLevel: 'silent',
} as const

function invitationLink(now = Date.now()): string {
  const researcher = createIdentity(systemRandom)
  const { validForMs, ...terms } = invitationRequestSchema.parse({
    purpose: 'primes',
    kinds: ['scientific-compute'],
  })
  const id = toHex(systemRandom.bytes(16))
  const asked = {
    id,
    now,
    requester: researcher.id,
    terms: toConsentTerms({ ...terms, bandwidthMbpsMax: terms.bandwidthMbpsMax ?? 10 }),
    validFor: validForMs,
  }
  return `askee://join/1/${signConsentManifest(researcher, asked)}`
}

describe('a machine of a fleet', () => {
  let service: RunningFleetServer
  let agent: Agent
  const client = () => createControlClient(agent.socket)
  const startIn = (name: string): Promise<Agent> =>
    startAgent(
      {
        ...DEFAULT_AGENT_INIT,
        ...LOCAL,
        dataDirectory: join(folder, name),
        fleetCodeFile: codeFile,
      },
      { executor: createNullExecutor },
    )
  const start = async (): Promise<void> => {
    agent = await startIn('agent')
  }
  const fleet = (command: string, ...args: string[]) =>
    runAskeeInReusedProcess(['fleet', command, directory, ...args])
  const policy = () => openFleetFolder(directory).policy()?.policy
  const departures = async (): Promise<string> => {
    await client().syncFleet()
    return (await fleet('machines')).stderr
  }
  const newCode = (): string => {
    const code = encodeJoinCode({
      ...parseJoinCode(createJoinCode(directory, 5, 24)),
      at: `127.0.0.1:${service.port}`,
    })
    writeFileSync(codeFile, `${code}\n`)
    return code
  }
  /** Applies a policy with these invitations, and returns the number of live consents. */
  const liveUnder = async (...invitations: string[]): Promise<number> => {
    await publishPolicy(operator, { rules: null, invitations, peers: [] })
    await client().syncFleet()
    return (await client().consents()).filter(({ live }) => live).length
  }
  beforeAll(async () => {
    await initFleet({ ...operator, name: 'University', at: 'fleet.example.org:7443' })
    service = await serveFleet({ ...operator, host: '127.0.0.1', port: 0 }, silentLogger)
    newCode()
    await start()
  })
  afterAll(async () => {
    await agent.stop()
    await service.close()
    rmSync(folder, { recursive: true })
  })

  it('TRU-6 follows a requester while the policy lists its invitation', async () => {
    await liveUnder(invitationLink())
    expect((await client().zoneNotices()).following).toMatchObject([{ source: 'fleet' }])
    await liveUnder()
    expect((await client().zoneNotices()).following).toEqual([])
  })

  it('CMP-16 is admitted by a project that names its fleet’s root, and by no other', async () => {
    const init = { ...DEFAULT_AGENT_INIT, ...LOCAL, dataDirectory: join(folder, 'project') }
    const project = await startAgent(init, { executor: createNullExecutor })
    onTestFinished(() => project.stop())
    const researcher = createControlClient(project.socket)
    const admit = (fleet: string) =>
      researcher.setAdmission({ mode: 'fleet', fleetRoot: readFileSync(join(fleet, 'root.pem'), 'utf8') })
    const answer = () => expect.poll(async () => (await client().participation()).projects[0]?.status)
    await expect(researcher.setAdmission({ mode: 'fleet' })).rejects.toMatchObject({
      code: 'admission/no-fleet',
    })
    const other = join(folder, 'other-fleet')
    await initFleet({ ...operator, directory: other, name: 'University', at: 'fleet.example.org:7443' })

    await admit(other)
    await liveUnder(
      (await researcher.createInvitation({ purpose: 'primes', kinds: ['scientific-compute'] })).link,
    )
    await answer().toBe('fleet-only')
    await admit(directory)
    await answer().toBe('admitted')
    expect((await researcher.volunteers()).volunteers).toMatchObject([{ node: agent.node, own: true }])
    await admit(other)
    await answer().toBe('fleet-only')
    await liveUnder()
  })

  it('OPS-1 consents again to an invitation that returns to the fleet policy, unless the user had revoked the consent', async () => {
    const link = invitationLink()
    expect(await liveUnder(link)).toBe(1)
    expect(await liveUnder()).toBe(0)
    expect(await liveUnder(link)).toBe(1)

    const [consent] = (await client().consents()).filter(({ live }) => live)
    await client().revoke(consent!.id, 'not here')
    expect(await liveUnder(link)).toBe(0)
    expect(await liveUnder()).toBe(0)
    expect(await liveUnder(link)).toBe(0)
    expect((await client().fleet()).fleet?.problems).toEqual([expect.stringContaining('it is revoked')])
  })

  it('OPS-1 does not revoke a consent that the user had granted before the fleet policy listed the same invitation', async () => {
    const link = invitationLink()
    const { id } = await client().invite(link.slice('askee://join/1/'.length))
    await client().agree(id, (await client().review(id, {})).textDigest)
    expect(await liveUnder(link)).toBe(1)
    expect(await liveUnder()).toBe(1)
    await client().revoke(id, 'no longer')
    expect(await liveUnder(link)).toBe(0)
  })

  const modeAfter = async (action?: 'enter' | 'leave'): Promise<string> => {
    if (action !== undefined) await publishAlert(operator, { action, reason: 'drill' })
    await client().syncFleet()
    return (await client().mode()).mode
  }

  it('MSG-2 stays in paranoid mode from one fleet alert to the next, across a restart and a replayed alert', async () => {
    const file = join(directory, 'fleet', 'alert.signed')
    expect(await modeAfter('leave')).toBe('normal')
    const earlier = readFileSync(file)
    await fleet('alert', 'enter', '--reason', 'stolen laptop')
    expect(await modeAfter()).toBe('paranoid')
    expect((await client().fleet()).fleet?.alert?.reason).toBe('stolen laptop')
    writeFileSync(file, earlier)
    await agent.stop()
    await start()
    expect(await departures()).toContain('has not received the alert to leave')
    expect(await modeAfter()).toBe('paranoid')
    expect(await modeAfter('leave')).toBe('normal')
    expect(await departures()).not.toContain('paranoid')
  })

  it('MSG-2 shows the operator’s reason for an alert in status and why, and not how to overrule it', async () => {
    await fleet('alert', 'enter', '--reason', 'a laptop was stolen')
    await modeAfter()
    for (const command of ['status', 'why']) {
      const { stdout } = await runAskeeInReusedProcess([command, '--control', agent.socket])
      expect(stdout).toContain('"a laptop was stolen"')
      expect(stdout).not.toContain('paranoid leave')
    }
    await modeAfter('leave')
  })

  it('MSG-2 lets the user overrule a fleet alert in both directions, and reports that to the operator', async () => {
    await modeAfter('enter')
    await client().paranoid({ action: 'leave', reason: 'checked' })
    expect(await departures()).toContain('Somebody ended paranoid mode')
    await client().paranoid({ action: 'enter', reason: 'my own worry' })
    expect(await modeAfter('leave')).toBe('paranoid')
    await client().paranoid({ action: 'leave', reason: 'over' })
  })

  it('MSG-2 rejects a fleet alert that another key signed', () => {
    const forged = signFleetAlert(createIdentity(systemRandom), { action: 'enter', at: 1, reason: '' })
    expect(() => verifyFleetAlert(forged, openFleetFolder(directory).service)).toThrow(
      expect.objectContaining({ code: expect.stringMatching(/^signature/) }),
    )
  })

  it('OPS-1 reports its own rules and a pause as departures, until they end', async () => {
    const content = { rules: 'Mon-Fri: 22:00-6:00', invitations: [], peers: [] }
    await publishPolicy(operator, content)
    expect(await departures()).toContain('0 depart')
    await client().setRules({ rules: parseRulesFile('Mon-Sun: all day') })
    await runAskeeInReusedProcess(['pause', '--control', agent.socket])
    expect(await departures()).toMatch(/replaced the policy's rules.*paused it.*1 departs/s)
    await runAskeeInReusedProcess(['resume', '--control', agent.socket])
    await publishPolicy(operator, content)
    expect(await departures()).toContain('0 depart')
  })

  it('OPS-1 gets a policy of which the operator changed one part, after seeing the terms', async () => {
    const [link, peer] = [invitationLink(), agent.mesh.addresses()[0] as string]
    const rules = 'away: full'
    await publishPolicy(operator, { rules, invitations: [], peers: [] })
    const { stderr } = await fleet('policy', '--add-invitation', link)
    expect(stderr).toMatch(/purpose +primes.*each task .* MiB/s)
    await fleet('policy', '--peer', peer)
    expect(policy()).toMatchObject({ rules, invitations: [link], peers: [peer] })
    await fleet('policy', '--no-peer', '--remove-invitation', /invitation (\w+):/.exec(stderr)?.[1] ?? '')
    expect(policy()).toMatchObject({ rules, invitations: [], peers: [] })
  })

  it('OPS-1 gets no policy with an expired, forged or withdrawn invitation', async () => {
    const before = policy()
    const { id, code } = await client().createInvitation({ purpose: 'primes', kinds: ['scientific-compute'] })
    await runAskeeInReusedProcess(['invite', 'withdraw', id.slice(0, 8), '--control', agent.socket])
    const forged = invitationLink().slice(0, -86) + invitationLink().slice(-86)
    for (const [error, link] of Object.entries({ expired: invitationLink(1e12), forged, unknown: code }))
      expect((await fleet('policy', '--invitation', link)).stderr).toContain(`invitation/${error}`)
    expect(policy()).toEqual(before)
  })

  it('OPS-1 gets the full link of an invitation that the operator gave as a picture or an id', async () => {
    const [picture, link] = [join(folder, 'code.png'), invitationLink()]
    const { stdout } = await runAskeeInReusedProcess([
      'invite',
      'create',
      '--purpose',
      'p',
      '--png',
      picture,
      '--control',
      agent.socket,
    ])
    const { id } = await client().join(link)
    const { stderr } = await fleet(
      'policy',
      '--invitation',
      picture,
      '--invitation',
      id,
      '--data',
      join(folder, 'agent'),
    )
    expect(policy()?.invitations, stderr).toEqual([stdout.trim(), link])
    await liveUnder()
  })

  it('OPS-1 becomes a separate machine if it is a clone, once it has a code that was not revoked', async () => {
    await agent.stop()
    cpSync(join(folder, 'agent'), join(folder, 'clone'), { recursive: true })
    await start()
    expect(await departures()).not.toContain('Copies')
    const codes = async () => JSON.parse((await fleet('codes', '--json')).stdout)
    const [{ id, left }] = await codes()
    await fleet('revoke', id.slice(0, 8))
    expect([left, await codes()]).toEqual([4, []])
    let clone = await startIn('clone')
    onTestFinished(() => clone.stop())
    const sync = () => createControlClient(clone.socket).syncFleet()
    await sync()
    expect(await departures()).toContain('Copies of it recently ran on')

    // Each of these alone keeps the node: an invitation, a consent of the user, and rules that the policy lacks.
    const cloneClient = createControlClient(clone.socket)
    const setPolicy = (rules: string | null) => publishPolicy(operator, { rules, invitations: [], peers: [] })
    const expectToStay = async (): Promise<void> => {
      await sync()
      expect(existsSync(join(folder, 'clone/cloned'))).toBe(false)
      await client().syncFleet()
    }
    await setPolicy('away: full')
    await expectToStay()
    newCode()
    await expectToStay()
    for (const one of await cloneClient.invitations()) await cloneClient.withdrawInvitation(one.id)
    const own = await cloneClient.join(invitationLink())
    await cloneClient.agree(own.id, (await cloneClient.review(own.id, {})).textDigest)
    await setPolicy(null)
    await expectToStay()
    await cloneClient.revoke(own.id, 'no longer')
    await setPolicy('away: full')
    await expectToStay()

    await sync()
    expect(await clone.stopRequested).toBe('restart')
    await clone.stop()
    clone = await startIn('clone')
    await sync()
    expect(
      openFleetFolder(directory)
        .machines()
        .map(({ node }) => node)
        .sort(),
    ).toEqual([agent.node, clone.node].sort())
    expect(existsSync(join(folder, 'clone/cloned/1/keys'))).toBe(true)
    // The last copy keeps the node.
    await client().syncFleet()
    expect(existsSync(join(folder, 'agent/cloned'))).toBe(false)
    expect(() => removeMachine(directory, hostname())).toThrow('More than one')
    removeMachine(directory, clone.node)
  })

  it('OPS-1 switches to the fleet’s new address once the server responds there', async () => {
    // Below the ephemeral range, so that nothing takes the port before the server does.
    const port = 20_000 + (process.pid % 10_000)
    const next = `127.0.0.1:${port}`
    const before = `127.0.0.1:${service.port}`
    changeFleetAddress(directory, next)
    expect((await client().syncFleet()).fleet).toMatchObject({
      at: before,
      problems: expect.arrayContaining([expect.stringContaining(`moved to ${next}`)]),
    })
    const there = await serveFleet({ ...operator, host: '127.0.0.1', port }, silentLogger)
    expect((await client().syncFleet()).fleet).toMatchObject({ at: next })
    await service.close()
    service = there
    expect((await client().syncFleet()).fleet?.problems.join()).not.toContain('moved')
  })

  it('OPS-1 rejoins after a removal only with a new join code', async () => {
    removeMachine(directory, hostname())
    expect(await client().syncFleet()).toEqual({ fleet: null })
    await agent.stop()
    await start()
    await expect(client().syncFleet()).rejects.toMatchObject({ code: 'fleet/none' })

    newCode()
    await agent.stop()
    await start()
    expect((await client().syncFleet()).fleet).toMatchObject({ name: 'University' })
  })

  it('OPS-1 CLI-1 gets exit code 1 from `askee fleet sync` when the fleet server does not respond', async () => {
    await client().joinFleet(newCode())
    const sync = ['fleet', 'sync', '--control', agent.socket]
    expect(await runAskeeInReusedProcess(sync)).toMatchObject({ code: 0 })
    await service.close()
    expect(await runAskeeInReusedProcess(sync)).toMatchObject({ code: 1 })
  })
})
