/** The story's real computers, and what people do with them. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import { errorCode } from '@askee/core'
import { MIB } from '@askee/core/units'
import { waitForCommandExit } from '../../../fixtures/askee.ts'
import { Deployment } from '../../../fixtures/internet/deployment.ts'
import { type RunningAgent, waitForCondition } from '../../../fixtures/mesh.ts'
import { mountSmallDisk, type SmallDisk } from '../../../fixtures/small-disk.ts'
import { DAMAGES } from '../../storage/damage.ts'
import {
  limitsOf,
  type Model,
  type Name,
  PROJECTS,
  type ProjectName,
  TRAFFIC_GB,
  type VolunteerName,
} from './model.ts'

/** The paths of the `askee` commands. */
export interface Programs {
  readonly current: string
  readonly released: string
}

export const PURPOSE = 'A survey'
/** The purpose of the server's second invitation, which only the guest gets. */
export const GUEST_PURPOSE = 'Squares'

const HOSTS: Readonly<Record<Name, string>> = {
  server: 'public1',
  lab: 'home1',
  desk: 'desk',
  ann: 'home2',
  bob: 'home3',
  liar: 'home4',
  friend: 'home5',
  guest: 'home6',
}
const THIEF_HOST = 'home7'
const LAB_NAME = 'lab.example'
const DISK_BYTES = 96 * MIB

const homeOf = (name: Name): number => Number(HOSTS[name].slice('home'.length))

export class World {
  /** The identity that a thief has used. */
  copiedNode: string | undefined
  /** Each volunteer's first recovery code, and the personality that it had then. */
  readonly codes = new Map<VolunteerName, { readonly code: string; readonly personality: string }>()
  readonly #model: Model
  readonly #programs: Programs
  readonly #deployment: Deployment
  readonly #agents = new Map<Name, RunningAgent>()
  readonly #disks = new Map<Name, SmallDisk>()
  readonly #unmounts: (() => void)[] = []
  readonly #invitations = new Map<ProjectName, string>()
  #guestLink = ''
  /** The last byte of the address that a router got last. */
  #lastAddress = 200
  readonly #movedHomes = new Map<Name, string>()

  constructor(model: Model, programs: Programs) {
    this.#model = model
    this.#programs = programs
    this.#deployment = new Deployment({
      command: programs.current,
      homes: 7,
      routers: (home) => (home === 3 ? 'symmetric' : 'port-preserving'),
      desks: [HOSTS.desk],
    })
  }

  async start(): Promise<void> {
    const { lab, volunteers } = this.#model
    this.#deployment.agents.net.forwardAll(1)
    if (lab.hasName) this.#deployment.agents.net.forwardAll(homeOf('bob'))
    this.#deployment.setAddress(LAB_NAME, this.#addressOf('lab'))
    for (const { name } of [lab, ...volunteers])
      this.#disks.set(
        name,
        mountSmallDisk(this.dataOf(name), DISK_BYTES, (unmount) => this.#unmounts.push(unmount)),
      )
    const names = (Object.keys(HOSTS) as Name[]).filter((name) => name !== 'guest')
    await Promise.all(names.map((name) => this.#launch(name)))
    for (const name of PROJECTS) {
      const { code, link } = await this.client(name).createInvitation({
        name,
        purpose: PURPOSE,
        kinds: ['scientific-compute'],
        ...(name === 'lab' && lab.isPrivate && { private: {} }),
      })
      this.#invitations.set(name, name === 'lab' && lab.hasName ? link : code)
    }
    for (const { name } of volunteers) await this.#setTraffic(name, TRAFFIC_GB)
  }

  async remove(): Promise<void> {
    for (const unmount of this.#unmounts) unmount()
    await this.#deployment.remove()
  }

  /** Saves what each running agent has logged, because a replay need not fail again. Returns the folder. */
  saveLogs(name: string): string {
    const folder = resolve('dist/logs', name)
    mkdirSync(folder, { recursive: true })
    for (const [computer, host] of Object.entries(HOSTS))
      writeFileSync(join(folder, `${computer}.log`), this.#deployment.agents.logs.get(host)?.join('\n') ?? '')
    return folder
  }

  get names(): Name[] {
    return [...this.#agents.keys()]
  }

  /** The `askee` command of the present version. */
  get command(): string {
    return this.#programs.current
  }

  client(name: Name): ControlClient {
    return this.#agent(name).client
  }

  /** The id of the person's present computer. */
  node(name: Name): string {
    return this.#agent(name).node
  }

  nameOf(node: string): Name | undefined {
    return [...this.#agents].find(([, agent]) => agent.node === node)?.[0]
  }

  dataOf(name: Name): string {
    return this.pathOf(HOSTS[name])
  }

  /** A path beside the data directories, which is removed with them. */
  pathOf(name: string): string {
    return this.#deployment.agents.dataOf(name)
  }

  /** Runs a command of the present version, which must succeed. */
  async askee(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await waitForCommandExit(
      spawn(process.execPath, [this.#programs.current, ...args], { stdio: ['ignore', 'pipe', 'pipe'] }),
    )
    assert.equal(code, 0, `askee ${args.join(' ')}: ${stdout}${stderr}`)
    return stdout
  }

  /** The guest starts a new agent, and the server gives it the short link of an invitation. */
  async install(): Promise<void> {
    await this.#launch('guest')
    await this.#setTraffic('guest', TRAFFIC_GB)
    const invitation = { name: 'server', purpose: GUEST_PURPOSE, kinds: ['scientific-compute' as const] }
    const { page } = await this.client('server').createInvitation(invitation)
    this.#guestLink = page ?? assert.fail('the server has no page for its invitation')
  }

  /** Opens the server's link with the command, which shows the terms and agrees only to their digest. */
  async joinByLink(name: VolunteerName): Promise<void> {
    const { ramMbMax, bandwidthMbpsMax } = limitsOf(name)
    const command = ['join', this.#guestLink, `--ram-mb=${ramMbMax}`, `--bandwidth-mbps=${bandwidthMbpsMax}`]
    const listConsents = async (): Promise<string[]> =>
      (await this.client(name).consents()).flatMap(({ requester, id, phase }) =>
        requester === this.node('server') ? `${id} ${phase}` : [],
      )
    const before = await listConsents()
    const shown = await this.#deployment.run(HOSTS[name], ...command, '--json')
    const digest = shown.stdout.match(/[0-9a-f]{64}/g)?.at(-1) ?? assert.fail(shown.stdout + shown.stderr)
    assert.deepEqual(await listConsents(), before, 'showing the terms has changed a consent')
    const { code, stderr } = await this.#deployment.run(HOSTS[name], ...command, '--accept-terms', digest)
    assert.equal(code, 0, stderr)
    await this.#makeCode(name)
  }

  async join(
    name: VolunteerName,
    project: ProjectName,
    by: 'invitation' | 'pairing' | 'offer',
  ): Promise<void> {
    const client = this.client(name)
    const { id } =
      by === 'offer'
        ? await this.findConsent(name, project, 'invited')
        : await client.join(
            by === 'pairing' ? await this.#pair(name) : (this.#invitations.get(project) as string),
          )
    // A restored invitation must remember the limits by itself.
    const { text } = await client.review(id, by === 'offer' ? {} : limitsOf(name))
    await client.agree(id, digestOfConsentText(text))
    await this.#makeCode(name)
  }

  async revoke(name: VolunteerName, project: ProjectName): Promise<void> {
    await this.client(name).revoke((await this.findConsent(name, project, 'granted')).id, 'enough', true)
  }

  /** Also undoes what a repair has restricted. */
  async resume(name: VolunteerName, lostTrafficGb?: number): Promise<void> {
    if (lostTrafficGb !== undefined) await this.#setTraffic(name, lostTrafficGb)
    await this.resumeConsents(name)
    await this.client(name).resumeWork()
  }

  async resumeConsents(name: VolunteerName): Promise<void> {
    const client = this.client(name)
    for (const { id, phase } of await client.consents()) if (phase === 'suspended') await client.resume(id)
  }

  async decide(names: readonly VolunteerName[], decision: 'approved' | 'blocked'): Promise<void> {
    for (const name of names) await this.client('lab').changeVolunteer(this.node(name), { decision })
  }

  fillDisk(name: Name): void {
    this.#disks.get(name)?.fill()
  }

  freeDisk(name: Name): void {
    this.#disks.get(name)?.free()
  }

  /** The agent comes back with the version that the model has. */
  async restart(name: Name, how: 'stop' | 'kill'): Promise<void> {
    await this.#agent(name)[how]()
    await this.#launch(name)
  }

  /** Gives the home a new public address while its agent is stopped. */
  async move(name: Name): Promise<void> {
    await this.#agent(name).stop()
    const last = ++this.#lastAddress
    this.#deployment.agents.net.move(homeOf(name), last)
    this.#movedHomes.set(name, `20.0.0.${last}`)
    await this.#launch(name)
  }

  /** The lab's DNS name follows only after the lab has dialed bob at the address that it has saved. */
  async moveLab(): Promise<void> {
    const isConnected = async (): Promise<boolean> =>
      (await this.client('lab').status()).peers.includes(this.node('bob'))
    await waitForCondition('a connection to bob', isConnected)
    await this.move('lab')
    await waitForCondition('a connection from the new address to bob', isConnected)
    this.#deployment.setAddress(LAB_NAME, this.#addressOf('lab'))
  }

  /** Copies the disk to the thief's computer, while the agent is stopped. */
  async copyDisk(name: VolunteerName): Promise<void> {
    await this.#agent(name).stop()
    const filter = (path: string): boolean => !path.endsWith('.sock')
    cpSync(this.dataOf(name), this.pathOf(THIEF_HOST), { recursive: true, filter })
    this.copiedNode = this.node(name)
    await this.#launch(name)
  }

  startCopy(): Promise<RunningAgent> {
    return this.#deployment.agent(THIEF_HOST, ['--unattended'])
  }

  async repair(name: Name, files: readonly string[]): Promise<void> {
    await this.#agent(name).stop()
    for (const file of files) {
      const path = join(this.dataOf(name), file)
      assert(!existsSync(`${path}-wal`), `${file} has a log, which may mend it`)
      DAMAGES.zeroed(path, 0)
    }
    await this.askee('data', 'repair', '--data', this.dataOf(name))
    await this.#launch(name)
  }

  /** Replaces the computer with a new one in the same home, whose user may first set stricter rules. */
  async restore(name: VolunteerName, trafficGb?: number): Promise<void> {
    await this.#agent(name).kill()
    for (const entry of readdirSync(this.dataOf(name)))
      rmSync(join(this.dataOf(name), entry), { recursive: true })
    await this.#launch(name)
    if (trafficGb !== undefined) await this.#setTraffic(name, trafficGb)
    const { code = '' } = this.codes.get(name) ?? {}
    // A restore is refused until the old computer's behavior fragment has expired.
    const attempt = (): Promise<unknown> =>
      this.client(name)
        .restoreComputer({ code })
        .catch((error: unknown) =>
          errorCode(error) === 'personality/alive' ? sleep(3000).then(attempt) : Promise.reject(error),
        )
    await attempt()
  }

  async findConsent(name: Name, project: ProjectName, phase: string): Promise<{ readonly id: string }> {
    const consents = await this.client(name).consents('all')
    const found = consents.find((one) => one.requester === this.node(project) && one.phase === phase)
    return found ?? assert.fail(`${name} has no consent for ${project} that is ${phase}`)
  }

  #addressOf(name: Name): string {
    return this.#movedHomes.get(name) ?? `20.0.0.${100 + homeOf(name)}`
  }

  #agent(name: Name): RunningAgent {
    return this.#agents.get(name) as RunningAgent
  }

  async #launch(name: Name): Promise<void> {
    const [deployment, host] = [this.#deployment, HOSTS[name]]
    const { lab, volunteers } = this.#model
    const { isOld = false } = [lab, ...volunteers].find((one) => one.name === name) ?? {}
    const program = isOld ? this.#programs.released : this.#programs.current
    const address = name === 'lab' && lab.hasName ? `/dns4/${LAB_NAME}` : `/ip4/${this.#addressOf(name)}`
    const forwardedPort = ['--listen', '/ip4/0.0.0.0/tcp/4001', '--announce', `${address}/tcp/4001`]
    // Without `--unattended`, volunteers would wait for the other tests to leave the CPUs.
    const options = name === 'lab' ? forwardedPort : ['--unattended']
    if (name === 'bob' && lab.hasName) options.push(...forwardedPort)
    const launch = (): Promise<RunningAgent> => {
      if (name === 'server') return deployment.serve()
      if (name === 'liar') return deployment.liar(host)
      return deployment.agents.launch(host, [program, 'agent', ...options])
    }
    this.#agents.set(name, await launch())
  }

  #setTraffic(name: Name, gigabytes: number): Promise<unknown> {
    return this.client(name).setRules({ text: `traffic: ${gigabytes} GB a month` })
  }

  async #pair(name: Name): Promise<string> {
    const { code } = await this.client('lab').startPairing({})
    return (await this.client(name).redeemPairingCode({ code, name })).link
  }

  /** A volunteer makes one recovery code, after the first consent. */
  async #makeCode(name: VolunteerName): Promise<void> {
    if (this.codes.has(name)) return
    const client = this.client(name)
    const [{ code }, { id: personality }] = [await client.recoveryCode(), await client.personality()]
    // A link beside the code adds its addresses, which outlast the lab's move.
    const link = this.#model.lab.hasName ? ` ${this.#invitations.get('lab')}` : ''
    this.codes.set(name, { code: code + link, personality })
  }
}
