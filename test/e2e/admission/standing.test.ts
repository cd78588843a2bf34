import { join } from 'node:path'
import { HOUR } from '@askee/core/units'
import type { Executor } from '@askee/sandbox'
import { afterAll, afterEach, expect, it } from 'vitest'
import { NO_OPERATION } from '../../../apps/cli/src/simulate/design/tasks.ts'
import { withOutcome } from '../../../apps/cli/src/simulate/faults/executor.ts'
import { describeWorkState, getMessages } from '../../../apps/dashboard/src/i18n/all.ts'
import { askee } from '../../fixtures/askee.ts'
import {
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'

const TERMS = { name: 'Reef Atlas', purpose: 'Map reefs', kinds: ['scientific-compute' as const] }
const mesh = new AgentMeshFixture()
afterEach(() => mesh.stopAgents())
afterAll(() => mesh.stop())

async function agree({ client }: InProcessAgent, link: string): Promise<string> {
  const { id } = await client.join(link)
  return (await client.agree(id, (await client.review(id, {})).textDigest)).id
}

async function submit({ client }: InProcessAgent, tasks: number): Promise<string> {
  const { id } = await client.submit({
    purpose: TERMS.purpose,
    kind: 'scientific-compute',
    module: await client.putBlock(NO_OPERATION),
    inputs: Array.from({ length: tasks }, (_, i) => ({ base64: btoa(`${i}`) })),
    resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
    f: 1,
    assurance: 'audited',
    deadlineMs: HOUR,
    minReputation: 0,
  })
  return id
}

/** Expects the empty output of `NO_OPERATION` for every task. */
async function expectRightResults({ client }: InProcessAgent, id: string): Promise<void> {
  const { tasks } = await client.wait(id)
  expect(new Set(tasks.map(({ result }) => result?.output))).toEqual(new Set(['']))
}

const row = async ({ client }: InProcessAgent, { node }: InProcessAgent) =>
  (await client.volunteers({ search: node })).volunteers[0]

function corruptResults(hardware: { isFaulty: boolean }) {
  return (honest: Executor): Executor => ({
    ...honest,
    execute: async (request) =>
      withOutcome(await honest.execute(request), (outcome) =>
        outcome.kind === 'completed' && hardware.isFaulty
          ? { ...outcome, result: { ...outcome.result, output: Uint8Array.of(1) } }
          : outcome,
      ),
  })
}

/** A lab whose only machine has bad memory, and is quarantined in a job that still waits. */
async function catchFaultyMachine(name: string) {
  const hardware = { isFaulty: true }
  const executor = corruptResults(hardware)
  const project = await mesh.host(`${name}-project`)
  const machine = await mesh.host(`${name}-machine`, [], {}, { executor })
  await agree(machine, (await project.client.createInvitation({ ...TERMS, private: { own: true } })).link)
  const job = await submit(project, 200)
  await expect.poll(async () => (await row(project, machine))?.state).toBe('excluded')
  return { project, machine, job, hardware }
}

it('TRU-7 a repaired machine finishes the job in which it was quarantined, with right results only', async () => {
  const { project, machine, job, hardware } = await catchFaultyMachine('repair')
  hardware.isFaulty = false
  await project.client.changeVolunteer(machine.node, { readmit: true })
  await expectRightResults(project, job)
  expect(await row(project, machine)).toMatchObject({ own: true, standing: { status: 'admitted' } })
}, 240_000)

it('PER-7 a quarantined machine that is replaced finishes its job once it is readmitted', async () => {
  const { project, machine, job } = await catchFaultyMachine('replace')
  const shares = await machine.client.splitPersonality({ total: 5, threshold: 3 })
  await machine.stop()
  const next = await mesh.host('replace-new')
  await next.client.restorePersonality(shares.slice(0, 3))
  await agree(next, (await project.client.createInvitation(TERMS)).link)
  await expect.poll(async () => (await row(project, next))?.standing?.status).toBe('quarantined')
  await project.client.changeVolunteer(next.node, { readmit: true })
  await expectRightResults(project, job)
}, 240_000)

it('PER-7 a replaced machine finishes the job that its old node began', async () => {
  const project = await mesh.host('move-project')
  const [old, next] = [await mesh.host('move-old'), await mesh.host('move-new')]
  const { link } = await project.client.createInvitation({ ...TERMS, private: { own: true, maxMachines: 1 } })
  const shares = await old.client.splitPersonality({ total: 5, threshold: 3 })
  await agree(old, link)
  const job = await submit(project, 200)
  await expect.poll(async () => (await old.client.status()).worker.completed).toBeGreaterThan(0)
  await project.client.scheduleCampaign(job, { held: true })
  await old.stop()
  await next.client.restorePersonality(shares.slice(0, 3))
  await agree(next, link)
  await project.client.scheduleCampaign(job, { held: false })
  await expectRightResults(project, job)
  expect((await project.client.volunteers()).volunteers).toMatchObject([{ node: next.node, own: true }])
}, 240_000)

it.skipIf(!isChromiumInstalled)('TRU-7 both windows and the tray show a quarantine', async () => {
  const { project, machine, hardware } = await catchFaultyMachine('window')
  const browser = await openChromium()
  try {
    const owner = await openDashboardPage(machine, browser)
    await owner.getByText(/Reef Atlas.* a wrong result. Test its memory.* The exclusion ends/).waitFor()
    await saveScreenshot(owner, 'quarantined')
    expect(await findAccessibilityViolations(owner)).toEqual([])
    const paused = await machine.client.pause({ until: 'resumed' })
    expect(describeWorkState(paused, getMessages('en')).because).toMatch(
      /^Nothing runs .*Reef Atlas.* a wrong result/,
    )
    await machine.client.resumeWork()

    const researcher = await openDashboardPage(project, browser, `volunteer/${machine.node}`)
    await researcher.getByText(/Have its hardware checked.* The exclusion ends/).waitFor()
    await saveScreenshot(researcher, 'quarantined-volunteer')
    hardware.isFaulty = false
    await researcher.getByRole('button', { name: /^Readmit/ }).click()
    await owner.getByText(/wrong result/).waitFor({ state: 'detached' })
  } finally {
    await browser.close()
  }
})

it.skipIf(!isChromiumInstalled)(
  "CMP-22 the command and the window name a site's faulty host",
  async () => {
    const project = await mesh.host('site-project')
    const run = async (...args: string[]) => askee([...args, '--data', join(mesh.directory, 'site-project')])
    const { stdout: link } = await run(
      'invite',
      'create',
      '--site',
      'campus',
      '--own',
      '--purpose',
      TERMS.purpose,
    )
    for (const [index, name] of ['n07', 'n07', 'n08', 'n09'].entries()) {
      const node = await mesh.host(
        `site-${index}`,
        [],
        {},
        { executor: corruptResults({ isFaulty: name === 'n07' }) },
      )
      await node.client.setMachineName({ name })
      await agree(node, link.trim())
    }
    const site = async () => (await project.client.volunteers()).volunteers[0]
    await expect.poll(site, { timeout: 60_000 }).toMatchObject({ siteNodes: 4 })
    const job = await submit(project, 240)
    await expectRightResults(project, job)
    const notice = /host n07 gave wrong results/
    expect((await run('results', job)).stderr).toMatch(notice)
    expect((await run('volunteers')).stdout).toMatch(notice)
    const browser = await openChromium()
    try {
      for (const [screen, id] of [
        ['campaign', job],
        ['volunteer', (await site())?.node],
      ]) {
        const page = await openDashboardPage(project, browser, `${screen}/${id}`)
        await page.getByText(notice).waitFor()
        await saveScreenshot(page, `faulty-host-${screen}`)
      }
    } finally {
      await browser.close()
    }
  },
  480_000,
)
