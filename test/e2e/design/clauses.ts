import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { openTestDisplay, type TestDisplay } from '@askee/idle/freezer/testing'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { listLeafDescendants, readMainThreadCpuTime } from '../../../packages/sandbox/bench/processes.ts'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { waitForCommandExit } from '../../fixtures/askee.ts'
import { acceptInvitation, Deployment, type DeploymentInit } from '../../fixtures/internet/deployment.ts'
import type { RunningAgent } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'
import { installPackage } from '../../fixtures/package.ts'

type Role = 'a' | 'b' | 'desktop' | 'laptop' | 'liar'

export interface Setting extends Omit<DeploymentInit, 'command'> {
  /** The host of each computer. `a` and `b` are projects, and `spare` replaces the laptop. */
  readonly hosts: Record<Role | 'spare', string>
  startProjects(deployment: Deployment): Promise<[RunningAgent, RunningAgent]>
}

/** The laptop's owner lets it work after three seconds, whatever else this busy machine does. */
const EAGER_RULES =
  'away: full\naway after: 3 s\nprocessor: off\nnetwork: off\nmemory: off\nbattery: off\ntemperature: off\nmetered: work'
const PATIENCE = { timeout: 180_000, interval: 250 }
/** Nanoseconds of CPU time, which none of an agent's helper processes needs. */
const BUSY = 2_000_000_000n
const WORDS = ['one', 'two', 'three', 'four']

/** Checks each clause of the design in turn, on the installed package. An agent gets only the options that the manual asks for. */
export function defineDesignTests({ hosts, startProjects, ...init }: Setting): void {
  let command: string
  let deployment: Deployment
  let display: TestDisplay
  let modules: CompiledTestModules
  let stopRaising: () => void
  let agents: Record<Role, RunningAgent>
  let endless: string

  async function askee(role: Role, ...args: string[]): Promise<string> {
    const data = ['--data', deployment.agents.dataOf(hosts[role])]
    const { stdout, stderr } = await waitForCommandExit(
      spawn(command, [...args, ...data], { stdio: ['ignore', 'pipe', 'pipe'] }),
    )
    return stdout + stderr
  }
  async function invite(project: 'a' | 'b', ...volunteers: Role[]): Promise<void> {
    const { code } = await agents[project].client.createInvitation({
      name: `Project ${project}`,
      purpose: 'A survey',
      kinds: ['scientific-compute'],
    })
    for (const role of volunteers) await acceptInvitation(agents[role], code)
  }
  async function submit(
    project: 'a' | 'b',
    module: string,
    inputs: readonly string[],
    { f = 1, fuel = '1000000' } = {},
  ) {
    const { client } = agents[project]
    const { id } = await client.submit({
      purpose: 'A survey',
      kind: 'scientific-compute',
      module: await client.putBlock(readFileSync(modules.path(module))),
      inputs: inputs.map((input) => ({ base64: btoa(input) })),
      resources: { fuel, memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 600_000 },
      f,
      deadlineMs: 3_600_000,
      minReputation: 0,
    })
    return id
  }
  const listBusyTasks = (): number[] =>
    listLeafDescendants(agents.laptop.pid).filter((pid) => (readMainThreadCpuTime(pid) ?? 0n) > BUSY)
  const trustOf = async (project: 'a' | 'b', role: Role) =>
    (await agents[project].client.trust()).find(({ node }) => node === agents[role].node)
  async function holdersOf(role: Role, kind: string): Promise<string[]> {
    const { own } = (await agents[role].client.personality()).fragments
    const holders = own.find((one) => one.kind === kind)?.holders ?? []
    return Object.entries(agents).flatMap(([name, { node }]) => (holders.includes(node) ? [name] : []))
  }

  beforeAll(async () => {
    command = join(installPackage(), 'bin/askee')
    deployment = new Deployment({ ...init, command })
    stopRaising = raiseNestedSandboxPriority()
    display = await openTestDisplay()
    modules = await compileModules(['echo', 'endless'])
    const [[a, b], desktop, laptop, liar] = await Promise.all([
      startProjects(deployment),
      deployment.agent(hosts.desktop, ['--unattended']),
      deployment.agent(hosts.laptop, [], { DISPLAY: display.name }),
      deployment.liar(hosts.liar),
    ])
    agents = { a, b, desktop, laptop, liar }
  })
  afterAll(async () => {
    await deployment?.remove()
    stopRaising?.()
    display?.close()
    modules?.remove()
  })

  it('SIM-6 a volunteer reads a QR code, and consents only by agreeing to its terms', async () => {
    const picture = modules.file('code.png', new Uint8Array())
    await askee('b', 'invite', 'create', '--name', 'Project b', '--purpose', 'A survey', '--png', picture)
    const shown = await askee('laptop', 'join', picture)
    expect((await agents.laptop.client.status()).consents.live).toEqual([])
    await askee(
      'laptop',
      'join',
      picture,
      '--accept-terms',
      /--accept-terms (\w{64})/.exec(shown)?.[1] ?? shown,
    )
    expect((await agents.laptop.client.status()).consents.live).toMatchObject([{ requester: agents.b.node }])
  })

  it('SIM-6 a computer works only while its user is away, and freezes the task at input', async () => {
    const { client } = agents.laptop
    const state = async () => {
      const { reasons, running } = await client.state()
      return { isInUse: reasons.some(({ code }) => code === 'rules/user-active'), tasks: running.length }
    }
    endless = await submit('b', 'endless', [''], { f: 0, fuel: '9000000000000000' })
    await display.touch()
    await expect.poll(state, PATIENCE).toEqual({ isInUse: true, tasks: 0 })
    await client.setRules({ text: EAGER_RULES })
    await expect.poll(state, PATIENCE).toEqual({ isInUse: false, tasks: 1 })
    await expect.poll(listBusyTasks, PATIENCE).toHaveLength(1)
    await expect
      .poll(() => display.touch().then(() => client.state()), PATIENCE)
      .toMatchObject({ reasons: [{ code: 'rules/user-active', action: 'freeze' }], running: [{}] })
  })

  it('SIM-6 a revocation kills the task, and the project refuses the consent', async () => {
    const { client } = agents.laptop
    const id = (await client.status()).consents.live[0]?.id as string
    const token = await client.consentToken(id)
    expect(await agents.b.client.verifyConsent({ token })).toMatchObject({ valid: true })
    expect(listBusyTasks()).toHaveLength(1)
    await client.revoke(id, 'a test')
    await expect.poll(listBusyTasks, PATIENCE).toEqual([])
    await expect
      .poll(() => agents.b.client.verifyConsent({ token }), PATIENCE)
      .toMatchObject({ valid: false })
    await agents.b.client.cancelCampaign(endless, 'a test')
  })

  it('SIM-6 replicas outvote a liar, whom the project quarantines', async () => {
    await invite('b', 'liar')
    await invite('a', 'desktop', 'laptop', 'liar')
    // A job can end before the liar has offered to work.
    for (
      let round = 0;
      !['quarantined', 'isolated'].includes((await trustOf('a', 'liar'))?.zone ?? '');
      round++
    ) {
      expect(round).toBeLessThan(20)
      const inputs = WORDS.map((word) => `${word} ${round}`)
      const { tasks } = await agents.a.client.wait(await submit('a', 'echo', inputs))
      expect(tasks.map(({ result }) => atob(result?.output ?? ''))).toEqual(inputs)
    }
  })

  it('SIM-6 tasks run in a sandbox, which stops one that does not end', async () => {
    const { tasks } = await agents.a.client.wait(await submit('a', 'endless', ['']))
    expect(tasks[0]?.result?.trap).toBe('out-of-fuel')
    expect((await agents.desktop.client.status()).executor).toMatchObject({
      name: 'native',
      tier: 'contained',
    })
  })

  it('SIM-6 every fragment has holders, and the project has only the core one', async () => {
    await expect.poll(() => holdersOf('desktop', 'behavior'), PATIENCE).toContain('laptop')
    await expect
      .poll(() => holdersOf('desktop', 'core'), PATIENCE)
      .toEqual(expect.arrayContaining(['a', 'laptop']))
    await expect.poll(() => holdersOf('desktop', 'relationships'), PATIENCE).toContain('laptop')
    expect(await holdersOf('desktop', 'relationships')).not.toContain('a')
  })

  it('SIM-6 gossip warns another project’s owner, and counts once the owner follows', async () => {
    const { a, b, liar } = agents
    // A project learns of a volunteer when it offers to work. The task needs a second one, so no lie shows yet.
    await submit('b', 'echo', ['one'])
    await expect
      .poll(async () => (await b.client.volunteerWarnings()).warnings, PATIENCE)
      .toMatchObject([{ issuer: a.node, volunteers: [liar.node], isWorking: true }])
    expect(await askee('b', 'status')).toContain('trust follow')
    await askee('b', 'trust', 'follow', a.node)
    await expect.poll(() => trustOf('b', 'liar'), PATIENCE).toMatchObject({ zone: 'quarantined' })
    await invite('b', 'desktop')
    await expect.poll(async () => (await trustOf('b', 'desktop'))?.heard?.right, PATIENCE).toBeGreaterThan(0)
  })

  it('SIM-6 partners authenticate each other’s behavior, and peers witness the audit log', async () => {
    const { a, desktop } = agents
    await expect
      .poll(() => a.client.behavior(), PATIENCE)
      .toContainEqual(expect.objectContaining({ peer: desktop.node, phase: 'baseline' }))
    await expect
      .poll(async () => (await desktop.client.status()).audit.cosigned?.by.length, PATIENCE)
      .toBeGreaterThan(1)
  })

  it('SIM-6 volunteers open no WebRTC connection to each other', async () => {
    const { paths = [] } = await agents.desktop.client.status()
    expect(paths.map(({ node }) => node)).toContain(agents.a.node)
    expect(paths.filter(({ reason }) => reason === 'hole-punched')).toEqual([])
  })

  it('SIM-6 a new computer finds records and fragments in the DHT, even without the project’s copies', async () => {
    const { a, desktop, laptop } = agents
    const { id } = await laptop.client.personality()
    await expect.poll(() => holdersOf('laptop', 'core'), PATIENCE).toContain('desktop')
    const { code, holders } = await laptop.client.recoveryCode()
    expect(holders).toEqual(expect.arrayContaining([a.node, desktop.node]))
    await laptop.kill()
    await a.client.exchangeFragments({ setting: 'off' })
    const { computer, core, projects } = await deployment.restore(hosts.spare, code)
    expect({ core, projects }).toEqual({ core: true, projects: [a.node] })
    expect((await computer.client.personality()).id).toBe(id)
    await expect
      .poll(() => computer.client.personalityOf(desktop.node), PATIENCE)
      .toMatchObject({ id: (await desktop.client.personality()).id })
  })

  if (init.campus === undefined) return

  it('SIM-6 a project keeps its volunteer when either gets a new address while both are off', async () => {
    await Promise.all([agents.b.kill(), agents.liar.kill()])
    for (const mover of ['a', 'desktop'] as const) {
      await Promise.all([agents.a.stop(), agents.desktop.stop()])
      deployment.agents.net.renumber(hosts[mover], 77)
      const [a, desktop] = await Promise.all([
        deployment.agent(hosts.a),
        deployment.agent(hosts.desktop, ['--unattended']),
      ])
      agents = { ...agents, a, desktop }
      const id = await submit('a', 'echo', [mover], { f: 0 })
      await expect.poll(async () => (await a.client.campaign(id)).tasks[0]?.state, PATIENCE).toBe('accepted')
    }
  })
}
