import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Agent, DEFAULT_AGENT_INIT, startAgent } from '@askee/agent'
import { type ControlClient, createControlClient, type VolunteerView } from '@askee/client'
import { DAY, HOUR } from '@askee/core/units'
import { resolveCampaignTerms } from '@askee/jobs'
import type { Executor } from '@askee/sandbox'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { describeStanding } from '../../../apps/cli/src/commands/project/volunteers-standing.ts'
import { formatWorkState } from '../../../apps/cli/src/commands/volunteer/work-state.ts'
import { NO_OPERATION } from '../../../apps/cli/src/simulate/design/tasks.ts'
import { withOutcome } from '../../../apps/cli/src/simulate/faults/executor.ts'

interface Machine extends Agent {
  readonly client: ControlClient
}

const folder = mkdtempSync(join(tmpdir(), 'askee-two-years-'))
const machines = new Map<string, Machine>()
const realNow = Date.now
let day = 0
// libp2p expires addresses by `Date.now`, so a clock port would hide that.
vi.spyOn(Date, 'now').mockImplementation(() => realNow() + day * DAY)
let hasBadMemory = false
let home = 'home'
let publicLink = ''

afterAll(async () => {
  for (const machine of machines.values()) await machine.stop()
  rmSync(folder, { recursive: true, force: true })
})

const get = (name: string): Machine => machines.get(name) as Machine
const project = (): ControlClient => get('project').client
const volunteers = (): Machine[] => ['lab', home].flatMap((name) => machines.get(name) ?? [])

function withBadMemory(executor: Executor): Executor {
  return {
    ...executor,
    execute: async (request) =>
      withOutcome(await executor.execute(request), (outcome) =>
        outcome.kind === 'completed' && hasBadMemory
          ? { ...outcome, result: { ...outcome.result, output: Uint8Array.of(1) } }
          : outcome,
      ),
  }
}

let projectHost = '127.0.0.1'

/** No agent has a bootstrap peer, so each finds the others only by what it has stored. */
async function start(name: string): Promise<void> {
  const init = {
    ...DEFAULT_AGENT_INIT,
    dataDirectory: join(folder, name),
    listen: [`/ip4/${name === 'project' ? projectHost : '127.0.0.1'}/tcp/0`],
    network: 'local',
    localDiscovery: 'off',
    executor: 'portable',
    logLevel: 'silent',
  } as const
  const agent = await startAgent(init, name === 'home' ? { executor: withBadMemory } : {})
  machines.set(name, { ...agent, client: createControlClient(agent.socket) })
}

async function stop(...names: string[]): Promise<void> {
  for (const name of names) {
    await get(name).stop()
    machines.delete(name)
  }
}

async function invite(limits?: { maxMachines: number }): Promise<string> {
  const terms = { name: 'Reef Atlas', purpose: 'Map reefs', kinds: ['scientific-compute' as const] }
  return (await project().createInvitation({ ...terms, ...(limits && { private: limits }) })).link
}

async function agree({ client }: Machine, link: string): Promise<void> {
  const { id } = await client.join(link)
  await client.agree(id, (await client.review(id, {})).textDigest)
}

/** Answers each question about an expiry with one click. Returns whether every consent could be continued. */
async function keepHelping({ client }: Machine): Promise<boolean> {
  const asked = await client.expiringConsents()
  for (const { id, continuesForMs } of asked)
    if (continuesForMs !== null) expect(await client.continueConsent(id)).toMatchObject({ live: true })
  return asked.every(({ continuesForMs }) => continuesForMs !== null)
}

/** Lets days pass. The owners of running machines keep helping, with a new invitation once no renewal is left. */
async function pass(days: number): Promise<void> {
  for (let left = days; left > 0; left--) {
    day++
    for (const volunteer of volunteers())
      if (!(await keepHelping(volunteer)) && machines.has('project')) await agree(volunteer, await invite())
  }
}

const why = async ({ client }: Machine): Promise<string> =>
  formatWorkState(await client.state())
    .slice(1)
    .join(' ')

async function row({ node }: Pick<Machine, 'node'>): Promise<VolunteerView | undefined> {
  return (await project().volunteers({ search: node })).volunteers[0]
}

async function standingOf(machine: Machine): Promise<string | undefined> {
  const standing = (await row(machine))?.standing
  return standing && describeStanding(standing)
}

/** A strict job needs the votes of both volunteers. The purpose comes from the invitation, as in `askee run`. */
async function submit(tasks = 4, assurance: 'strict' | 'audited' = 'strict'): Promise<string> {
  const { purpose, kind } = await resolveCampaignTerms(project(), {})
  const { id } = await project().submit({
    purpose,
    kind,
    module: await project().putBlock(NO_OPERATION),
    inputs: Array.from({ length: tasks }, (_, i) => ({ base64: btoa(`${day}/${i}`) })),
    resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
    f: 1,
    assurance,
    deadlineMs: HOUR,
    minReputation: 0,
  })
  return id
}

/** Waits for the right results, and then for both sides to report that all is well. */
async function expectSuccess(submitted?: string): Promise<void> {
  const id = submitted ?? (await submit())
  const report = await get('project').requester.wait(id as never, AbortSignal.timeout(180_000))
  expect(report.tasks.map(({ result }) => result?.output.byteLength)).toEqual(report.tasks.map(() => 0))
  for (const volunteer of volunteers()) {
    expect(report.credit.has(volunteer.node)).toBe(true)
    await expect.poll(() => why(volunteer)).toBe('No project has work for this computer now.')
    await expect.poll(async () => (await row(volunteer))?.state).toBe('no-task')
    expect(await standingOf(volunteer)).toBe('it is admitted')
  }
  expect((await project().volunteers()).totals.volunteers).toBe(2)
}

async function expectUnreachable(): Promise<void> {
  for (const volunteer of volunteers())
    await expect.poll(() => why(volunteer)).toMatch(/^No project that you allowed can be reached now/)
}

describe('a project and two volunteers over two years', () => {
  it('CON-9 have one consent each, although one agrees twice', async () => {
    for (const name of ['project', 'lab', 'home']) await start(name)
    publicLink = await invite()
    for (const name of ['lab', 'home', 'home']) await agree(get(name), publicLink)
    expect((await get('home').client.status()).consents.live).toHaveLength(1)
    await expectSuccess()
  })

  it('CON-9 work again after a volunteer was away for two weeks', async () => {
    const away = get('home')
    await stop('home')
    await pass(15)
    await expect.poll(async () => (await row(away))?.state).toBe('offline')
    await start('home')
    await expectSuccess()
  })

  it('CON-9 work again after the project was away for two weeks', async () => {
    await stop('project')
    await pass(16)
    await expectUnreachable()
    await start('project')
    await expectSuccess()
  })

  it('CON-9 keep working after the invitation has expired', async () => {
    await pass(14)
    expect(await project().invitations()).toEqual([])
    await expect(get('lab').client.join(publicLink)).rejects.toMatchObject({ code: 'invitation/expired' })
    await expectSuccess()
  })

  it('CON-9 keep working after a renewal', async () => {
    await pass(60)
    for (const { client } of volunteers())
      expect((await client.consents()).filter(({ live }) => live)).toMatchObject([{ phase: 'renewed' }])
    await expectSuccess()
  })

  it('CON-9 continue with one click after a volunteer was away for three months', async () => {
    const before = await row(get('home'))
    await stop('home')
    await pass(110)
    await start('home')
    expect(await why(get('home'))).toMatch(/^Your consent has expired. To go on helping: askee consent renew/)
    expect(await row(get('home'))).toMatchObject({ state: 'consent-ended', taskTimeMs: before?.taskTimeMs })
    expect(await keepHelping(get('home'))).toBe(true)
    await expectSuccess()
  })

  it('CON-9 work again after the project was away for three months', async () => {
    await stop('project')
    await pass(92)
    await expectUnreachable()
    await start('project')
    await expectSuccess()
  })

  it('CON-9 find each other after the project has moved while all were off', async () => {
    await stop('lab', 'home', 'project')
    await pass(20)
    projectHost = '127.0.0.2'
    for (const name of ['lab', 'home', 'project']) await start(name)
    await pass(1)
    await expectSuccess()
  })

  it('TRU-7 both see a quarantine, and the probation after the repair', async () => {
    await pass(100)
    hasBadMemory = true
    const faulty = get('home')
    // The referee may end a job before the faulty machine has voted.
    while ((await row(faulty))?.state !== 'excluded')
      await get('project').requester.ended((await submit(40, 'audited')) as never)
    await expect
      .poll(() => why(faulty))
      .toMatch(/^"Reef Atlas": .* a wrong result. Test its memory.* The exclusion ends/)
    expect(await standingOf(faulty)).toMatch(/^it gets no work until .* wrong result.* volunteers readmit /)
    const [told] = (await faulty.client.participation()).projects
    expect(told?.standing?.until).toBeGreaterThan(Date.now() + 6 * DAY)

    hasBadMemory = false
    const { standing } = await project().changeVolunteer(faulty.node, { readmit: true })
    expect(standing?.status).toBe('probation')
    await expect.poll(() => why(faulty)).toMatch(/project readmitted this computer, and checks each/)
    await expectSuccess(await submit(11))
  })

  it('PER-7 recognize a volunteer on a new machine, and retire the old one', async () => {
    await pass(100)
    await expectSuccess()
    const old = get('home')
    await project().changeVolunteer(old.node, { label: 'kitchen', decision: 'approved' })
    await project().setAdmission({ mode: 'approved' })
    await project().changeVolunteer(get('lab').node, { decision: 'approved' })
    const shares = await old.client.splitPersonality({ total: 5, threshold: 3 })
    const [earned, hours] = [await project().trustHistory(old.node), (await row(old))?.taskTimeMs]
    const { credit } = (await old.client.status()).worker
    await stop('home')
    await pass(100)

    home = 'new home'
    await start(home)
    const { client, node } = get(home)
    await client.restorePersonality(shares.slice(0, 3))
    expect(await why(get(home))).toMatch(/^No project has your consent/)
    await agree(get(home), await invite())
    await expect
      .poll(() => row(get(home)))
      .toMatchObject({ label: 'kitchen', approved: true, taskTimeMs: hours })
    expect((await project().trustHistory(node)).seen.right).toBe(earned.seen.right)
    await expect.poll(async () => (await client.status()).worker.credit).toEqual(credit)
    expect((await client.projects())[0]?.totals.tasks).toBe(earned.seen.finished)
    await expectSuccess()

    await start('home')
    await agree(get('home'), await invite())
    await expect.poll(() => row(old)).toMatchObject({ label: 'kitchen', approved: true })
    await agree(get(home), await invite())
    await expect.poll(() => why(get('home'))).toMatch(/project retired this computer/)
    expect(await row(old)).toBeUndefined()
    await stop('home')
  })

  it('CON-9 still work after two years, until a volunteer ends its consent', async () => {
    await pass(731 - day)
    await expectSuccess()
    const { client } = get('lab')
    const [live] = (await client.status()).consents.live
    await client.revoke(live?.id ?? '', 'enough')
    expect(await why(get('lab'))).toMatch(/^No project has your consent/)
    expect(await client.expiringConsents()).toEqual([])
    await expect.poll(async () => (await row(get('lab')))?.state).toBe('consent-ended')
  })
})
