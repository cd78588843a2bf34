import { cpSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { DAY } from '@askee/core/units'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { CONSENT_MIGRATIONS, openDatabase } from '@askee/store'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { LOST_RULES, Neighborhood } from '../../../apps/cli/src/simulate/design/lost-computer.ts'
import { NO_OPERATION } from '../../../apps/cli/src/simulate/design/tasks.ts'
import type { MemberRecord } from '../../../packages/requester/src/admission/member.ts'
import type { AdmissionRegistry } from '../../../packages/requester/src/admission/registry.ts'

type Computer = Awaited<ReturnType<Neighborhood['start']>>

/** Leaves a stopped computer's consents as if their texts had allowed nothing but running tasks. */
async function removeClauses(directory: string): Promise<void> {
  const paths = agentPaths(directory)
  const { sealing } = await openSecrets({ provider: 'software' }, paths, systemRandom)
  const database = openDatabase(paths.consents, CONSENT_MIGRATIONS, sealing)
  database.exec("UPDATE lives SET state = json_replace(state, '$.given.clauses', json_array())")
  database.close()
}

describe('a volunteer who reaches only its project', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-code-'))
  const computers = new Neighborhood(folder)
  let project: Computer
  let old: Computer
  let fresh: Computer
  let code = ''
  const members = () => project.requester.admission.members([old.node]).map(({ node }) => node)
  const countHeld = async ({ client }: Computer) => (await client.lastingFragment()).others.count

  beforeAll(async () => {
    project = await computers.start('project')
    old = await computers.start('old')
    fresh = await computers.start('new')
    await computers.join(old, 'project', { ramMbMax: 256 })
    const { id } = await project.client.submit({
      purpose: 'A survey',
      kind: 'scientific-compute',
      module: await project.client.putBlock(NO_OPERATION),
      inputs: [{ base64: '' }],
      resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
      f: 0,
      deadlineMs: DAY,
      minReputation: 0,
    })
    await project.requester.wait(id as never)
    await old.client.setRules({ rules: LOST_RULES })
  })
  afterAll(async () => {
    await computers.stop()
    rmSync(folder, { recursive: true, force: true })
  })

  it('PER-8 checks a code and shares without a change', async () => {
    await expect.poll(async () => (await project.client.partners())[0]?.personality).toBeTruthy()
    code = (await old.client.recoveryCode()).code
    const shares = [...(await old.client.splitPersonality({ total: 2, threshold: 2 }))]
    const read = () =>
      Promise.all([fresh.client.personality(), fresh.client.rules(), fresh.client.consents('all')])
    const before = await read()
    for (const secret of [{ code }, { shares }])
      expect(await fresh.client.checkRecovery(secret)).toMatchObject({
        own: false,
        fragment: { holders: 1, partners: 1 },
      })
    expect(await read()).toEqual(before)
  })

  it('PER-8 replaces no code on a computer that has neither made nor restored one', async () => {
    await expect(fresh.client.replaceRecoveryCode()).rejects.toMatchObject({ code: 'personality/no-code' })
  })

  it('PER-8 restores after 30 days, and neither moves the standing nor replaces the fragment', async () => {
    await computers.stop(['old'])
    computers.skip(30 * DAY)
    await fresh.client.restoreComputer({ code })
    expect((await fresh.client.rules()).rules).toEqual(LOST_RULES)
    expect(await fresh.client.partners()).toMatchObject([{ node: project.node }])
    // The project has been greeted.
    await expect.poll(() => project.client.partners()).toMatchObject([{ node: fresh.node }])
    await expect(fresh.client.replaceRecoveryCode()).rejects.toMatchObject({ code: 'personality/not-joined' })
    expect((await fresh.client.recoveryCode()).holders).toEqual([])
    await fresh.client.withdrawLastingFragment()
    expect([members(), await countHeld(project)]).toEqual([[old.node], 1])
  })

  it('PER-8 moves the standing at a consent, which keeps the earlier limits', async () => {
    const [{ id } = { id: '' }] = await fresh.client.consents('all')
    const { textDigest } = await fresh.client.review(id, {})
    expect(await fresh.client.agree(id, textDigest)).toMatchObject({
      limits: { ramMbMax: 256 },
    })
    await expect.poll(members).toEqual([fresh.node])
  })

  it('PER-8 keeps the new computer’s fragment when the old one publishes or withdraws', async () => {
    await fresh.client.recoveryCode()
    old = await computers.start('old')
    await old.mesh.dial(project.mesh.addresses()[0] as string)
    await old.client.withdrawLastingFragment()
    expect([await countHeld(project), (await old.client.recoveryCode()).holders]).toEqual([1, []])
  })

  it('PER-7 moves the standing back at a consent on the old computer', async () => {
    computers.skip(2000)
    await computers.join(old, 'project')
    await expect.poll(members).toEqual([old.node])
  })

  it('PER-8 is held on disk only under terms that say so, until they are revoked', async () => {
    await computers.stop(['new'])
    await removeClauses(join(folder, 'new'))
    fresh = await computers.start('new')
    await fresh.mesh.dial(project.mesh.addresses()[0] as string)
    await old.mesh.dial(fresh.mesh.addresses()[0] as string)
    expect((await old.client.recoveryCode()).holders).toEqual([project.node])
    await fresh.client.withdrawLastingFragment()
    await computers.join(fresh, 'project')
    await old.client.recoveryCode()
    expect(await countHeld(fresh)).toBe(1)
    await fresh.client.revokeAll('enough')
    await expect.poll(() => countHeld(fresh)).toBe(0)
  })
})

function createNeighborhood() {
  const folder = mkdtempSync(join(tmpdir(), 'askee-code-'))
  const computers = new Neighborhood(folder)
  onTestFinished(async () => {
    await computers.stop()
    rmSync(folder, { recursive: true, force: true })
  })
  return { folder, computers }
}

it('BEH-7 a replaced code stays revoked after its project is restored from an earlier copy', async () => {
  const { folder, computers } = createNeighborhood()
  const [data, backup] = [join(folder, 'project'), join(folder, 'backup')]
  const volunteer = await computers.start('volunteer')
  const startProject = async (): Promise<Computer> => {
    const started = await computers.start('project')
    await volunteer.mesh.dial(started.mesh.addresses()[0] as string)
    return started
  }
  const personalityAt = ({ requester }: Computer) =>
    ((requester.admission as AdmissionRegistry).lineageOf(volunteer.node) as MemberRecord).personality?.id
  let project = await startProject()
  await computers.join(volunteer, 'project')
  await expect.poll(() => project.requester.admission.members([volunteer.node])).toHaveLength(1)
  await project.client.changeVolunteer(volunteer.node, { label: 'kitchen' })
  await volunteer.client.recoveryCode()
  // The project records a member's personality at its next application.
  await computers.stop(['project'])
  project = await startProject()
  await expect.poll(() => personalityAt(project)).toBeDefined()
  const stolen = personalityAt(project)
  await computers.stop(['project'])
  cpSync(data, backup, { recursive: true })
  project = await startProject()
  expect((await volunteer.client.replaceRecoveryCode()).oldCode).toBeNull()
  const replacement = personalityAt(project)
  expect(replacement).not.toBe(stolen)

  await computers.stop(['project'])
  rmSync(data, { recursive: true })
  renameSync(backup, data)
  project = await startProject()
  await expect.poll(() => personalityAt(project)).toBe(replacement)
})

it('PER-8 a repair that finds no consents does not withdraw the fragment', async () => {
  const { folder, computers } = createNeighborhood()
  await computers.start('project')
  const volunteer = await computers.start('volunteer')
  await computers.join(volunteer, 'project')
  const { code } = await volunteer.client.recoveryCode()
  await computers.stop(['volunteer'])
  for (const file of ['consents.db', 'repair-requested']) writeFileSync(join(folder, 'volunteer', file), '')
  const { client } = await computers.start('volunteer')
  // The check connects to the holder, and showing the code publishes at once.
  await client.checkRecovery({ code })
  await client.recoveryCode()
  expect((await client.checkRecovery({ code })).fragment?.projects).toHaveLength(1)
})

describe('a volunteer of three projects', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-code-'))
  const computers = new Neighborhood(folder)
  let a: Computer
  let fresh: Computer
  let code = ''
  const listSaved = async (secret = code) =>
    (await fresh.client.checkRecovery({ code: secret })).fragment?.projects.map(({ name }) => name).sort()
  afterAll(async () => {
    await computers.stop()
    rmSync(folder, { recursive: true, force: true })
  })

  it('PER-8 loses only what it has revoked, although the holders appear after its next consent', async () => {
    a = await computers.start('a')
    await a.client.exchangeFragments({ setting: 'off' })
    const old = await computers.start('old')
    for (const name of ['b', 'c']) await computers.start(name)
    for (const name of ['a', 'b', 'c']) await computers.join(old, name)
    await old.client.setRules({ rules: LOST_RULES })
    const { id = '' } = (await old.client.consents()).find(({ name }) => name === 'c') ?? {}
    await old.client.revoke(id, 'enough')
    const made = await old.client.recoveryCode()
    expect(made.holders.map((node) => made.names?.[node])).toContain('b')
    expect(made).toMatchObject({ shortage: { reason: 'declined' }, dependsOn: null })
    code = made.code
    await computers.stop(['old', 'b', 'c'])

    await a.client.exchangeFragments({ setting: 'with-consent' })
    fresh = await computers.start('new')
    await fresh.client.restoreComputer({ code, withoutFragment: true })
    await computers.join(fresh, 'a')
    expect(await fresh.client.recoveryCode()).toMatchObject({
      holders: [a.node],
      shortage: { reason: 'few-computers', found: 1 },
      dependsOn: { node: a.node },
    })
    expect(await listSaved()).toEqual(['a'])

    await fresh.mesh.dial((await computers.start('b')).mesh.addresses()[0] as string)
    expect(await listSaved()).toEqual(['a', 'b'])
    await fresh.client.recoveryCode()
    await computers.stop(['b'])
    expect(await listSaved()).toEqual(['a', 'b'])
  })

  it('PER-8 restores its own personality, widens no rule unasked, and drops a project that it declines', async () => {
    await fresh.client.restoreComputer({ code })
    expect((await fresh.client.rules()).rules).toEqual(LOST_RULES)
    const invited = (await fresh.client.consents('all')).filter(({ phase }) => phase === 'invited')
    expect(invited.map(({ name }) => name)).toEqual(['b'])
    await fresh.client.refuseConsent(invited[0]?.id ?? '', 'enough')
    await fresh.client.recoveryCode()
    expect(await listSaved()).toEqual(['a'])

    const { client } = await computers.start('careful')
    const { rules } = await client.setRules({ rules: { ...LOST_RULES, traffic: 1 } })
    expect((await client.restoreComputer({ code })).widerRules?.names).toEqual(['traffic'])
    expect((await client.rules()).rules).toEqual(rules)
    await client.restoreComputer({ code, widenRules: true })
    expect((await client.rules()).rules).toEqual(LOST_RULES)
    await computers.stop(['careful'])
  })

  it('PER-8 replaces a stolen code, and takes its standing back from the thief', async () => {
    await a.client.changeVolunteer(fresh.node, { label: 'kitchen' })
    const labeled = () => a.requester.admission.members().find(({ label }) => label === 'kitchen')?.node
    await fresh.mesh.dial(a.mesh.addresses()[0] as string)
    computers.skip(2000)
    await computers.join(fresh, 'a')
    const thief = await computers.start('thief')
    await thief.client.restoreComputer({ code })
    computers.skip(2000)
    await computers.join(thief, 'a')
    await expect.poll(labeled).toBe(thief.node)
    await computers.stop(['thief'])

    const { traits } = await fresh.client.personality()
    const replaced = await fresh.client.replaceRecoveryCode()
    expect([labeled(), (await fresh.client.personality()).traits]).toEqual([fresh.node, traits])
    expect(replaced.oldCode?.projects ?? []).not.toContain(a.node)
    expect(replaced.oldCode?.validIn ?? []).toEqual([])
    expect((await a.client.volunteers({ state: 'waiting' })).volunteers).toMatchObject([
      { node: fresh.node, disputed: true },
    ])
    expect([await listSaved(), await listSaved(replaced.code)]).toEqual([undefined, ['a']])

    expect((await fresh.client.checkRecovery({ code })).missing).toBe('withdrawn')
    await expect(fresh.client.restoreComputer({ code })).rejects.toThrow('the code was replaced')

    await a.client.changeVolunteer(fresh.node, { decision: 'approved' })
    const heir = await computers.start('heir')
    await heir.client.restoreComputer({ code: replaced.code })
    computers.skip(2000)
    await computers.join(heir, 'a')
    await expect.poll(labeled).toBe(heir.node)
  })
})
