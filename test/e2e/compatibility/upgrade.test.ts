import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CampaignSubmission, type ControlClient, hasAgentFeature } from '@askee/client'
import { expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH, askee, startAskee, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'
import {
  buildReleasedVersion,
  isReleaseSince,
  RELEASES_TO_TRY,
  releasedVersionSkipReason,
} from '../../fixtures/released.ts'

const WORK = { purpose: TEST_CONSENT_PURPOSE, kind: 'scientific-compute', f: 1 } as const
const INPUTS = Array.from({ length: 20 }, (_, i) => btoa(`input ${i}`))

async function submitEcho(
  client: ControlClient,
  echo: string,
  assurance: CampaignSubmission['assurance'],
): Promise<string> {
  const { id } = await client.submit({
    ...WORK,
    module: await client.putBlock(readFileSync(echo)),
    inputs: INPUTS.map((base64) => ({ base64 })),
    resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
    assurance,
    deadlineMs: 3_600_000,
    minReputation: 0,
  })
  return id
}

async function startWindowJob(client: ControlClient, program: string): Promise<string> {
  const { id } = await client.createJob()
  await client.addJobFile(id, 'program', 'prefix.wasm', new Blob([readFileSync(program)]))
  await client.addJobFile(id, 'shared', 'head.txt', new Blob(['> ']))
  await client.addJobFile(id, 'inputs', 'a.txt', new Blob(['a']))
  await client.startJob(id, { ...WORK, args: ['head.txt'] })
  return id
}

it.skipIf(releasedVersionSkipReason() !== undefined).for(RELEASES_TO_TRY)(
  'STO-2 CMP-2 campaigns, a job and an output folder that %s began finish after an upgrade',
  async ([release, commit]) => {
    const released = buildReleasedVersion(commit)
    const modules = await compileModules(['echo', 'prefix'])
    const mesh = new AgentMeshFixture()
    onTestFinished(async () => {
      await mesh.stop()
      modules.remove()
    })
    const path = (name: string): string => join(mesh.directory, name)
    const run = (main: string, ...names: string[]) => {
      for (const name of ['head.txt', ...names]) writeFileSync(path(name), name)
      const agent = ['--data', path('requester'), '--purpose', TEST_CONSENT_PURPOSE]
      const files = ['--each', ...names.map(path), '--files', path('head.txt'), '--output-dir', path('out')]
      const command = startAskee(['run', modules.path('prefix'), ...agent, ...files, '--', 'head.txt'], main)
      onTestFinished(() => void command.kill('SIGKILL'))
      return command
    }

    const old = await mesh.start('requester', [], [], released.main)
    const invitation = await old.client.createInvitation({ purpose: WORK.purpose, kinds: [WORK.kind] })
    const startVolunteer = (name: string) => mesh.start(name, old.addresses, [], released.main)
    const [a, b] = await Promise.all([startVolunteer('a'), startVolunteer('b')])
    await Promise.all([grantTestConsent(a, old), grantTestConsent(b, old)])
    expect(await waitForCommandExit(run(released.main, 'one'))).toMatchObject({ code: 0 })
    const inode = statSync(path('out/one.out')).ino

    const modes = ['strict', 'audited', 'adaptive'] as const
    const campaigns = await Promise.all(
      modes.map((mode) => submitEcho(old.client, modules.path('echo'), mode)),
    )
    await Promise.any(campaigns.map((id) => old.client.results(id)[Symbol.asyncIterator]().next()))
    // A result needs both volunteers, so everything from here on stays unfinished.
    await b.stop()
    const interrupted = run(released.main, 'one', 'two')
    const job = await startWindowJob(old.client, modules.path('prefix'))
    await waitForCondition('the job’s campaign', async () => (await old.client.job(job)).campaigns.length > 0)
    await waitForCondition('all campaigns', async () => (await old.client.campaigns()).length === 6)
    // The agent lists a campaign before the command has recorded it.
    await expect
      .poll(() => readFileSync(path('out/.askee-run.jsonl'), 'utf8'))
      .toMatch(/^\["two",.*"campaign":"\w/m)
    const oldStatus = await old.client.status(undefined, 0)
    const consents = await a.client.consents()
    const { rules } = await a.client.setRules({ text: 'away: full\nbattery: 37 %' })
    const recovery = isReleaseSince(release, '0.5.0') ? await a.client.recoveryCode() : undefined
    if (recovery !== undefined)
      await waitForCondition('the fragment', async () =>
        (await a.client.lastingFragment()).holders.includes(old.node),
      )
    interrupted.kill('SIGKILL')
    await Promise.all([old.stop(), a.kill()])

    // The requester and one volunteer are upgraded.
    const { client, addresses, node, stop } = await mesh.host('requester')
    expect(await client.invitations()).toMatchObject([{ id: invitation.id }])
    if (recovery !== undefined) {
      // Only the project is online, so the fragment comes from its converted data.
      const spare = await mesh.host('spare', addresses)
      await expect
        .poll(() => spare.client.checkRecovery({ code: recovery.code }), { interval: 1000, timeout: 120_000 })
        .toMatchObject({ fragment: { hasRules: true } })
      await spare.stop()
    }
    const [upgraded] = await Promise.all([
      mesh.host('a', addresses),
      mesh.start('b', addresses, [], released.main),
    ])
    expect([node, upgraded.node]).toEqual([old.node, a.node])
    expect(await upgraded.client.consents()).toEqual(consents)
    expect((await upgraded.client.rules()).rules).toMatchObject(rules)
    for (const one of [client, upgraded.client]) expect((await one.state()).damage).toBeUndefined()

    expect(await waitForCommandExit(run(ASKEE_BIN_PATH, 'one', 'two'))).toMatchObject({ code: 0 })
    expect(readFileSync(path('out/two.out'), 'utf8')).toBe('head.txttwo')
    expect(statSync(path('out/one.out')).ino).toBe(inode)
    for (const id of campaigns) {
      const { tasks, accused } = await client.wait(id)
      expect([tasks.map(({ result }) => result?.output), accused]).toEqual([INPUTS, []])
    }
    await waitForCondition('the job', async () => (await client.job(job)).state === 'ended')
    expect(await client.job(job)).toMatchObject({ tasks: 1, collected: 1, failed: 0 })
    expect(await client.campaigns()).toHaveLength(6)

    // The older volunteer also takes a new run.
    expect(await waitForCommandExit(run(ASKEE_BIN_PATH, 'three'))).toMatchObject({ code: 0 })
    const status = await client.status()
    expect(status.audit.alarms).toEqual([])
    expect([oldStatus, status].map((one) => hasAgentFeature(one, 'shared-data'))).toEqual([true, true])
    expect([oldStatus, status].map((one) => hasAgentFeature(one, 'volunteers'))).toEqual([
      release !== 'the third release',
      true,
    ])

    // The record of a job that the release began verifies, without the receipts that the terms before 0.6.0 withhold.
    const record = path('job.crate.zip')
    const [campaign = ''] = (await client.job(job)).campaigns
    await askee(['record', campaign, '--data', path('requester'), '--output', record])
    expect(JSON.parse((await askee(['verify', record, '--json'])).stdout)).toMatchObject({
      verdict: 'verified',
      receipts: { verified: isReleaseSince(release, '0.6.0') ? 2 : 0 },
    })

    if (!isReleaseSince(release, '0.5.0')) return
    // The release refuses the converted data, and leaves it intact.
    await stop()
    const isolated = ['--listen', '/ip4/127.0.0.1/tcp/0', '--network', 'local', '--no-mdns']
    const refused = startAskee(['agent', '--data', path('requester'), '--json', ...isolated], released.main)
    onTestFinished(() => void refused.kill('SIGKILL'))
    expect((await waitForCommandExit(refused)).stdout).toContain('store/newer-schema')
    const again = await mesh.host('requester')
    expect((await again.client.state()).damage).toBeUndefined()
    expect(await again.client.campaigns()).toHaveLength(7)
  },
)
