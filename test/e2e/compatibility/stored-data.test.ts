/** Opens the data that each release wrote. See test/fixtures/stored-data/README.md. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { globSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { type ConsentClause, createConsentRegistry, createTableAuditSink } from '@askee/consent'
import { createLogger, systemRandom } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { DAY, MINUTE } from '@askee/core/units'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { CONSENT_MIGRATIONS, openDatabase } from '@askee/store'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH, type FinishedCommand, waitForCommandExit } from '../../fixtures/askee.ts'
import { AgentMeshFixture, type HostedAgent, PORTABLE_AND_SILENT } from '../../fixtures/mesh.ts'
import {
  COMMANDS,
  ECHO_INPUTS,
  extractFormat,
  type Facts,
  FORMATS,
  readFacts,
  startClockAt,
} from '../../fixtures/stored-data/frozen.ts'

const KILL_IN_MIGRATION = import.meta.resolve('../../fixtures/stored-data/kill-in-migration.ts')
/** The first format whose consent text named each permission. */
const FIRST_FORMAT_WITH: Readonly<Record<ConsentClause, number>> = {
  'reliability-reports': 2,
  'saved-states': 3,
  'shared-data': 3,
  'zone-notices': 5,
  program: 7,
  'recovery-fragments': 7,
  'job-records': 8,
}

/** One format's data in a temporary folder, on computers whose clocks continue some time after the release stopped. */
class StoredData {
  readonly format: number
  readonly facts: Facts
  readonly mesh: AgentMeshFixture
  readonly clock

  constructor(format: number, pause: number) {
    this.format = format
    this.facts = readFacts(format)
    const environment = startClockAt(this.facts.stoppedAt + pause)
    this.clock = environment.clock
    this.mesh = new AgentMeshFixture(PORTABLE_AND_SILENT, environment)
    onTestFinished(() => this.mesh.stop())
    extractFormat(format, this.mesh.directory)
  }

  path(name: string): string {
    return join(this.mesh.directory, name)
  }

  /** Starts a command in the researcher's folder, with this clock. */
  start(args: readonly string[], env: NodeJS.ProcessEnv = {}): ChildProcessWithoutNullStreams {
    const offset = this.clock.now() - Date.now()
    const setClock = `data:text/javascript,const{now}=Date;Date.now=()=>now()+${offset}`
    const options = { cwd: this.path('work'), env: { ...process.env, ...env } }
    const child = spawn(process.execPath, ['--import', setClock, ASKEE_BIN_PATH, ...args], options)
    onTestFinished(() => void child.kill('SIGKILL'))
    return child
  }

  async run(args: readonly string[]): Promise<FinishedCommand> {
    const ended = await waitForCommandExit(this.start(args))
    expect(ended.code, ended.stderr).toBe(0)
    return ended
  }

  /** The content of each result file, and its inode, which changes if the file is written again. */
  listResults(): Record<string, unknown> {
    const files = globSync('*/*.out', { cwd: this.path('work') }).map((name) => this.path(`work/${name}`))
    return Object.fromEntries(files.map((file) => [file, [readFileSync(file, 'utf8'), statSync(file).ino]]))
  }

  /** Returns what each of the stopped volunteer's granted consents allows. */
  async listClauses(): Promise<string[][]> {
    const paths = agentPaths(this.path('volunteer'))
    const { sealing, owner, node } = await openSecrets({ provider: 'software' }, paths, systemRandom)
    const database = openDatabase(paths.consents, CONSENT_MIGRATIONS, sealing)
    const ports = { clock: this.clock, random: systemRandom, logger: createLogger('silent') }
    const components = { ...ports, database, volunteer: owner, audit: createTableAuditSink(database) }
    const registry = createConsentRegistry(components, { subject: node.id })
    const clauses = this.facts.volunteer.consents.map(({ id }) => registry.show(id).clauses.toSorted())
    database.close()
    return clauses
  }
}

/**
 * Starts both agents, and compares what they report with what the release reported. They use their stored ports, so two runs of
 * this file on one computer would find each other's agents, and raise an alarm.
 */
async function expectSameContent({ mesh, facts }: StoredData): Promise<[HostedAgent, HostedAgent]> {
  const [project, volunteer] = await Promise.all([mesh.host('project'), mesh.host('volunteer')])
  expect([project.node, volunteer.node]).toEqual([facts.project.node, facts.volunteer.node])
  for (const { client } of [project, volunteer]) {
    expect((await client.state()).damage).toBeUndefined()
    expect((await client.status()).audit.alarms).toEqual([])
  }

  const { campaigns, finished, unfinished } = facts.project
  expect((await project.client.campaigns()).map(({ id }) => id).sort()).toEqual(campaigns.toSorted())
  expect(await project.client.campaign(finished.id)).toMatchObject({ ...finished, state: 'finished' })
  for (const [id, count] of Object.entries(unfinished)) {
    const accepted = (await project.client.campaign(id)).tasks.filter(({ state }) => state === 'accepted')
    expect(accepted.map(({ result }) => result?.output)).toEqual(
      accepted.map(({ index }) => ECHO_INPUTS[index]),
    )
    // The project's referee may already have confirmed further results.
    expect(accepted.length).toBeGreaterThanOrEqual(count)
  }

  expect((await volunteer.client.status()).worker.credit).toEqual(facts.volunteer.credit)
  if (facts.volunteer.rules)
    expect((await volunteer.client.rules()).rules).toMatchObject(facts.volunteer.rules)
  return [project, volunteer]
}

/** Lets a new volunteer join, and checks that all unfinished work ends without replacing a finished result. */
async function expectWorkToContinue(data: StoredData): Promise<void> {
  const { format, facts, mesh } = data
  const [project, volunteer] = await expectSameContent(data)
  const { client } = project
  expect(await volunteer.client.consents('all')).toEqual(facts.volunteer.consents)
  expect((await client.invitations()).map(({ id }) => id)).toEqual([facts.project.invitation ?? []].flat())
  const before = data.listResults()
  expect(Object.keys(before)).toHaveLength(format >= 3 ? 5 : 1)

  // With f = 1, a result needs the upgraded volunteer too.
  await volunteer.client.dial(project.addresses[0] ?? '')
  expect((await client.admission()).mode).toBe('any-invitation')
  expect(project.requester.admission.statusOf(volunteer.node)).toBe('admitted')
  const [invitation] = await client.invitations()
  if (invitation === undefined) await mesh.hostVolunteer('new', project)
  else {
    const newcomer = (await mesh.host('new')).client
    const { id } = await newcomer.join(invitation.link)
    await newcomer.agree(id, (await newcomer.review(id, {})).textDigest)
  }
  for (const id of Object.keys(facts.project.unfinished)) {
    const { tasks, accused } = await client.wait(id)
    expect([tasks.map(({ result }) => result?.output), accused]).toEqual([ECHO_INPUTS, []])
  }
  const { windowJob, finished } = facts.project
  if (windowJob !== undefined)
    await expect.poll(() => client.job(windowJob)).toMatchObject({ state: 'ended', collected: 1, failed: 0 })

  // The first release had no `askee run`, and so no output folder that continues.
  const fetchAgain = ['results', finished.id, '--data', '../project', '--output-dir', 'again']
  await data.run(format === 1 ? fetchAgain : COMMANDS.each('one', 'two'))
  if (format >= 3) await data.run(COMMANDS.table)
  const [file, content] = format === 1 ? ['again/0.out', 'one'] : ['out/two.out', '> two']
  expect(data.listResults()).toEqual({
    ...before,
    [data.path(`work/${file}`)]: [content, expect.any(Number)],
  })
  expect(await client.campaigns()).toHaveLength(facts.project.campaigns.length)

  // A record names a volunteer only if its consent allows that, as the new volunteer's does.
  const [partial = ''] = Object.keys(facts.project.unfinished)
  await data.run(['record', partial, '--data', '../project', '--output', 'new.crate.zip'])
  const verify = async (record: string) => JSON.parse((await data.run(['verify', record, '--json'])).stdout)
  const keys = format >= FIRST_FORMAT_WITH['job-records'] ? 3 : 1
  expect(await verify('new.crate.zip')).toMatchObject({ verdict: 'verified', receipts: { keys } })
  if (format >= 8)
    expect(await verify('job.crate.zip')).toMatchObject({ verdict: 'verified', receipts: { verified: 2 } })

  await volunteer.stop()
  const allowed = Object.entries(FIRST_FORMAT_WITH).flatMap(([name, first]) => (first <= format ? name : []))
  expect(await data.listClauses()).toEqual([allowed.toSorted(), allowed.toSorted()])

  const { recoveryCode } = facts.volunteer
  if (recoveryCode === undefined) return
  const spare = await mesh.host('spare', project.addresses)
  await expect
    .poll(() => spare.client.checkRecovery({ code: recoveryCode }), { interval: 1000 })
    .toMatchObject({ fragment: { hasRules: true } })
}

/** Kills a start in its first migration, the next start after one migration more, and so on. Returns the number of kills. */
async function killEachMigration(data: StoredData, name: string): Promise<number> {
  const isolated = ['--listen', '/ip4/127.0.0.1/tcp/0', '--network', 'local', '--no-mdns']
  for (let kills = 0; ; kills++) {
    const env = { NODE_OPTIONS: `--import ${KILL_IN_MIGRATION}`, KILLED_MIGRATION: kills === 0 ? '1' : '2' }
    const agent = data.start(['agent', '--data', data.path(name), '--json', ...isolated], env)
    // Its first line says that it is ready.
    agent.stdout.once('data', () => agent.kill('SIGTERM'))
    const { code, stdout, stderr } = await waitForCommandExit(agent)
    if (agent.signalCode === 'SIGKILL') continue
    expect(code, stdout + stderr).toBe(0)
    return kills
  }
}

// At idle priority, tasks would hardly advance beside other tests.
beforeAll(() => raiseNestedSandboxPriority())

describe.each(FORMATS)('format %i', (format) => {
  it('STO-2 CMP-2 CON-3 CMP-25 opens whole, keeps its volunteer and its invitation, and its unfinished work continues', () =>
    expectWorkToContinue(new StoredData(format, MINUTE)))

  it('STO-2 CON-3 keeps its results ten years later, when its consents allow no work', async () => {
    const [, volunteer] = await expectSameContent(new StoredData(format, 3650 * DAY))
    expect((await volunteer.client.consents('all')).map(({ live }) => live)).toEqual([false, false])
  })
})

it.for(FORMATS.slice(0, chooseCaseCount(1, 9)))(
  'STO-2 format %i opens whole although its upgrade is killed in each migration',
  async (format) => {
    const data = new StoredData(format, MINUTE)
    const kills = await Promise.all(['project', 'volunteer'].map((name) => killEachMigration(data, name)))
    expect(kills).not.toContain(0)
    await expectWorkToContinue(data)
  },
)
