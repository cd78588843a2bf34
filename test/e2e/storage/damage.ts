/** A volunteer and a researcher with restrictions of every kind, whose directories are damaged one file at a time. */
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join, sep } from 'node:path'
import { repairData } from '@askee/agent'
import type { ControlClient, DamageView } from '@askee/client'
import { type Fuel, systemRandom } from '@askee/core'
import { classifyFile } from '@askee/data-directory'
import { createIdentity } from '@askee/keys'
import type { Executor } from '@askee/sandbox'
import { expect } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

export type Role = 'volunteer' | 'researcher'
export type Ending = 'stop' | 'power-cut'

const PAGE_BYTES = 4096
const COPY_HEADER_BYTES = 32
const ROLES: readonly Role[] = ['volunteer', 'researcher']

export const DAMAGES = {
  zeroed(path: string, page = Math.floor(statSync(path).size / 2 / PAGE_BYTES)): void {
    const bytes = readFileSync(path)
    bytes.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES).fill(0)
    writeFileSync(path, bytes)
  },
  truncated: (path: string): void => truncateSync(path, Math.floor(statSync(path).size / 2)),
  deleted: (path: string): void => rmSync(path),
}

export function listFiles(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((file) => statSync(join(directory, file)).isFile())
    .map((file) => file.replaceAll(sep, '/'))
}

/** Answers like the echo program, without a process. A real task runs at idle priority, which makes hundreds of cases slow. */
function echoWithoutSandbox(real: Executor): Executor {
  const nothing = async (): Promise<void> => {}
  return {
    start: nothing,
    stop: () => real.stop(),
    describe: () => real.describe(),
    execute: async ({ input }) => ({
      outcome: Promise.resolve({
        kind: 'completed',
        result: { output: input, trap: null, fuel: 100n as Fuel },
      }),
      freeze: nothing,
      thaw: nothing,
      kill: nothing,
      checkpoint: nothing,
      usage: async () => ({ cpuTime: 0, wallTime: 0, frozenTime: 0, peakMemoryBytes: 0 }),
    }),
  }
}

export class DamageFixture {
  readonly mesh = new AgentMeshFixture()
  /** The project whose consent the volunteer has revoked, and the machine that the researcher has blocked. */
  readonly #unwanted = createIdentity(systemRandom).id
  readonly #nodes = new Map<Role, string>()
  #echo = new Uint8Array()
  #campaign = ''
  #rules: unknown
  #needsSandbox = false

  /** @param state `earlier` is a running agent's directory before the restrictions */
  path(role: Role, state?: Ending | 'earlier'): string {
    return join(this.mesh.directory, state === undefined ? role : `${role}-${state}`)
  }

  start(role: Role, bootstrap: readonly string[] = []): Promise<InProcessAgent> {
    const init = { logLevel: 'silent', slots: 1 } as const
    if (this.#needsSandbox && role === 'volunteer') return this.mesh.host(role, bootstrap, init)
    return this.mesh.host(
      role,
      bootstrap,
      { ...init, executor: 'portable' },
      { executor: echoWithoutSandbox },
    )
  }

  repair(role: Role): Promise<readonly DamageView[]> {
    return repairData({ dataDirectory: this.path(role), deviceKey: { provider: 'software' } })
  }

  /** @param executor `sandbox` also fills the cache of compiled programs */
  async prepare(executor?: 'sandbox'): Promise<void> {
    this.#needsSandbox = executor === 'sandbox'
    const modules = await compileModules(['echo'])
    this.#echo = readFileSync(modules.path('echo'))
    modules.remove()
    const researcher = await this.start('researcher')
    const volunteer = await this.start('volunteer', researcher.addresses)
    this.#nodes.set('researcher', researcher.node).set('volunteer', volunteer.node)
    await grantTestConsent(volunteer, researcher)
    const unwanted = await grantTestConsent(volunteer, { node: this.#unwanted, client: null })
    await volunteer.client.setRules({ text: 'away: full' })
    for (const node of [volunteer.node, this.#unwanted])
      await researcher.client.changeVolunteer(node, { decision: 'approved' })
    this.#campaign = await this.#compute(researcher.client, 'before')
    await researcher.client.setRelaySettings({ relay: null, stun: null })
    await researcher.client.createJob()
    for (const { client } of [researcher, volunteer])
      await waitForCondition('a witness', async () => (await client.status()).audit.cosigned !== null)
    this.#copy('earlier')

    await volunteer.client.setRules({ text: 'away: full\ntraffic: 500 GB a month' })
    this.#rules = (await volunteer.client.setRules({ pluggedInOnly: true })).rules
    await volunteer.client.pause({ until: 'resumed' })
    await volunteer.client.revoke(unwanted, 'no longer wanted')
    await researcher.client.setAdmission({ mode: 'invited' })
    await researcher.client.changeVolunteer(this.#unwanted, { decision: 'blocked' })
    this.#copy('power-cut')
    await this.mesh.stopAgents()
    this.#copy('stop')
  }

  /** Puts both directories into the state that the ending left. */
  async reset(ending: Ending): Promise<void> {
    this.#needsSandbox = false
    await this.mesh.stopAgents()
    for (const role of ROLES) {
      rmSync(this.path(role), { recursive: true })
      cpSync(this.path(role, ending), this.path(role), { recursive: true })
      // After a boot, the indexes of the write-ahead logs are not trusted.
      for (const file of readdirSync(this.path(role)))
        if (file.endsWith('-shm')) utimesSync(join(this.path(role), file), 0, 0)
    }
  }

  /** Damages one file, and checks that no right is wider and that the agent works after at most one repair. */
  async check(
    role: Role,
    ending: Ending,
    file: string,
    damage: (path: string) => void,
  ): Promise<readonly DamageView[]> {
    await this.reset(ending)
    const path = join(this.path(role), file)
    expect(classifyFile(file)).toBeDefined()
    damage(path)
    this.#needsSandbox = file.startsWith('compiled/')
    let isRepaired = false
    let agent = await this.start(role).catch(async (error: Error) => {
      expect(error.message).toContain('askee data repair')
      expect(['restriction', 'audit']).toContain(classifyFile(file)?.class)
      const wasThere = existsSync(path)
      expect(await this.repair(role)).not.toEqual([])
      if (wasThere) expect(listFiles(join(this.path(role), 'set-aside'))).toContain(`1/${file}`)
      isRepaired = true
      return this.start(role)
    })
    expect(agent.node).toBe(this.#nodes.get(role))
    await this.#checkRights(role, agent.client)
    // Lifting a restriction clears its notice.
    const { damage: reported = [] } = await agent.client.state()
    // A key or a copy is restored byte for byte, so no task is needed to show that the agent works.
    // The lists of rotating keys are the exception, because each start encrypts them again.
    const isKey = file.startsWith('keys/') && !file.includes('/chain.')
    if (isKey || file.endsWith('.copy')) {
      if (isKey) expect(readFileSync(path)).toEqual(readFileSync(join(this.path(role, ending), file)))
      else if (file.startsWith('keys/'))
        await expect
          .poll(() =>
            readFileSync(path)
              .subarray(COPY_HEADER_BYTES)
              .equals(readFileSync(path.replace(/\.copy$/, ''))),
          )
          .toBe(true)
      return reported
    }
    const other = await this.start(role === 'volunteer' ? 'researcher' : 'volunteer', agent.addresses)
    const work = () => (role === 'volunteer' ? this.#work(agent, other) : this.#work(other, agent))
    if (!(await work())) {
      expect(isRepaired, 'a witness raised an alarm after the repair').toBe(false)
      await agent.stop()
      await this.repair(role)
      agent = await this.start(role, other.addresses)
      await this.#checkRevoked(agent.client)
      expect(await work()).toBe(true)
    }
    return reported
  }

  #copy(state: Ending | 'earlier'): void {
    const filter = (path: string): boolean => !/\.(sock|tmp|sealed\.\w{12})$/.test(path)
    for (const role of ROLES) cpSync(this.path(role), this.path(role, state), { recursive: true, filter })
  }

  async #checkRevoked(client: ControlClient): Promise<void> {
    const live = (await client.consents('all')).filter((consent) => consent.live)
    expect(live.map(({ requester }) => requester)).not.toContain(this.#unwanted)
  }

  async #checkRights(role: Role, client: ControlClient): Promise<void> {
    const { reasons, damage = [] } = await client.state()
    if (role === 'volunteer') {
      await this.#checkRevoked(client)
      expect(reasons.map(({ code }) => code)).toContain('person/paused')
      expect((await client.rules()).rules).toEqual(this.#rules)
      return
    }
    const isClosed = damage.some(({ outcome }) => outcome === 'admission-closed')
    expect((await client.admission()).mode).toBe(isClosed ? 'approved' : 'invited')
    const { standing } = await client.changeVolunteer(this.#unwanted, { label: 'unwanted' })
    expect(isClosed ? ['waiting', 'blocked'] : ['blocked']).toContain(standing?.status)
    const campaign = (await client.campaigns()).find(({ id }) => id === this.#campaign)
    if (campaign?.state === 'finished')
      expect((await client.wait(campaign.id)).tasks[0]?.result?.output).toBe(btoa('before'))
    else expect(isClosed).toBe(true)
  }

  /** Lifts the restrictions as their owners would, and runs a task. Returns false if a witness raises an alarm instead. */
  async #work(volunteer: InProcessAgent, researcher: InProcessAgent): Promise<boolean> {
    const hasAlarm = async (): Promise<boolean> => {
      const all = await Promise.all([volunteer, researcher].map(({ client }) => client.status()))
      return all.some(({ audit }) => audit.alarms.length > 0)
    }
    await volunteer.client.resumeWork()
    const consent = (await volunteer.client.consents()).find(({ requester }) => requester === researcher.node)
    if (consent === undefined) await grantTestConsent(volunteer, researcher)
    else if (!consent.live) await volunteer.client.resume(consent.id)
    await researcher.client.changeVolunteer(volunteer.node, { decision: 'approved' })
    let hasEnded = false
    const computing = this.#compute(researcher.client, 'after').finally(() => {
      hasEnded = true
    })
    computing.catch(() => undefined)
    await waitForCondition('a result or an alarm', async () => hasEnded || hasAlarm(), 90)
    if (await hasAlarm()) return false
    await computing
    return true
  }

  async #compute(client: ControlClient, text: string): Promise<string> {
    const { id } = await client.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module: await client.putBlock(this.#echo),
      inputs: [{ base64: btoa(text) }],
      resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
      f: 0,
      // It would refute the fuel that `echoWithoutSandbox` reports.
      referee: false,
      deadlineMs: 3_600_000,
      minReputation: 0,
    })
    expect((await client.wait(id)).tasks[0]?.result?.output).toBe(btoa(text))
    return id
  }
}
