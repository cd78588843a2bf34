/** The story's real computers, and what people do with them. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import { errorCode } from '@askee/core'
import { MIB } from '@askee/core/units'
import { waitForCommandExit } from '../../../fixtures/askee.ts'
import { Deployment } from '../../../fixtures/internet/deployment.ts'
import type { RunningAgent } from '../../../fixtures/mesh.ts'
import { mountSmallDisk, type SmallDisk } from '../../../fixtures/small-disk.ts'
import { DAMAGES } from '../../storage/damage.ts'
import {
  LIMITS,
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

const HOSTS: Readonly<Record<Name, string>> = {
  server: 'public1',
  lab: 'home1',
  desk: 'desk',
  ann: 'home2',
  bob: 'home3',
  liar: 'home4',
  friend: 'home5',
}
const FORWARDED_PORT = ['--listen', '/ip4/0.0.0.0/tcp/4001', '--announce', '/ip4/20.0.0.101/tcp/4001']
const DISK_BYTES = 96 * MIB

export class World {
  /** Each volunteer's first recovery code, and the personality that it had then. */
  readonly codes = new Map<VolunteerName, { readonly code: string; readonly personality: string }>()
  readonly #model: Model
  readonly #programs: Programs
  readonly #deployment: Deployment
  readonly #agents = new Map<Name, RunningAgent>()
  readonly #disks = new Map<Name, SmallDisk>()
  readonly #unmounts: (() => void)[] = []
  readonly #invitations = new Map<ProjectName, string>()

  constructor(model: Model, programs: Programs) {
    this.#model = model
    this.#programs = programs
    this.#deployment = new Deployment({
      command: programs.current,
      homes: 5,
      routers: (home) => (home === 3 ? 'symmetric' : 'port-preserving'),
      desks: [HOSTS.desk],
    })
  }

  async start(): Promise<void> {
    const { lab, volunteers } = this.#model
    this.#deployment.agents.net.forwardAll(1)
    for (const { name } of [lab, ...volunteers])
      this.#disks.set(
        name,
        mountSmallDisk(this.dataOf(name), DISK_BYTES, (unmount) => this.#unmounts.push(unmount)),
      )
    await Promise.all((Object.keys(HOSTS) as Name[]).map((name) => this.#launch(name)))
    for (const name of PROJECTS) {
      const { code } = await this.client(name).createInvitation({
        name,
        purpose: PURPOSE,
        kinds: ['scientific-compute'],
        ...(name === 'lab' && lab.isPrivate && { private: {} }),
      })
      this.#invitations.set(name, code)
    }
    for (const { name } of volunteers) await this.#setTraffic(name, TRAFFIC_GB)
  }

  async remove(): Promise<void> {
    for (const unmount of this.#unmounts) unmount()
    await this.#deployment.remove()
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
    return this.#deployment.agents.dataOf(HOSTS[name])
  }

  /** Runs a command of the present version, which must succeed. */
  async askee(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await waitForCommandExit(
      spawn(process.execPath, [this.#programs.current, ...args], { stdio: ['ignore', 'pipe', 'pipe'] }),
    )
    assert.equal(code, 0, `askee ${args.join(' ')}: ${stdout}${stderr}`)
    return stdout
  }

  /** A volunteer makes one recovery code, after the first consent. */
  async join(
    name: VolunteerName,
    project: ProjectName,
    by: 'invitation' | 'pairing' | 'offer',
  ): Promise<void> {
    const client = this.client(name)
    const { id } =
      by === 'offer'
        ? await this.#findConsent(name, project, 'invited')
        : await client.join(
            by === 'pairing' ? await this.#pair(name) : (this.#invitations.get(project) as string),
          )
    // A restored invitation must remember the limits by itself.
    const { text } = await client.review(id, by === 'offer' ? {} : LIMITS)
    await client.agree(id, digestOfConsentText(text))
    if (this.codes.has(name)) return
    const [{ code }, { id: personality }] = [await client.recoveryCode(), await client.personality()]
    this.codes.set(name, { code, personality })
  }

  async revoke(name: VolunteerName, project: ProjectName): Promise<void> {
    await this.client(name).revoke((await this.#findConsent(name, project, 'granted')).id, 'enough', true)
  }

  /** Also undoes what a repair has restricted. */
  async resume(name: VolunteerName, lostTrafficGb?: number): Promise<void> {
    const client = this.client(name)
    if (lostTrafficGb !== undefined) await this.#setTraffic(name, lostTrafficGb)
    for (const { id, phase } of await client.consents()) if (phase === 'suspended') await client.resume(id)
    await client.resumeWork()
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

  #agent(name: Name): RunningAgent {
    return this.#agents.get(name) as RunningAgent
  }

  async #launch(name: Name): Promise<void> {
    const [deployment, host] = [this.#deployment, HOSTS[name]]
    const { lab, volunteers } = this.#model
    const { isOld = false } = [lab, ...volunteers].find((one) => one.name === name) ?? {}
    const program = isOld ? this.#programs.released : this.#programs.current
    // Without `--unattended`, volunteers would wait for the other tests to leave the CPUs.
    const options = name === 'lab' ? FORWARDED_PORT : ['--unattended']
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

  async #findConsent(name: Name, project: ProjectName, phase: string): Promise<{ readonly id: string }> {
    const consents = await this.client(name).consents('all')
    const found = consents.find((one) => one.requester === this.node(project) && one.phase === phase)
    return found ?? assert.fail(`${name} has no consent for ${project} that is ${phase}`)
  }
}
