import { join } from 'node:path'
import { MIB } from '@askee/core/units'
import { afterAll, afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { createProgressFormatter } from '../../../apps/cli/src/commands/jobs/waiting.ts'
import { askee } from '../../fixtures/askee.ts'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage } from '../../fixtures/browser/window.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

/** Large enough to be spooled. */
const RESULT_MIB = 40
const modules = await compileModules(['huge-result'])
let mesh: AgentMeshFixture
let requester: InProcessAgent
let volunteer: InProcessAgent
beforeEach(async () => {
  mesh = new AgentMeshFixture()
  requester = await mesh.host('requester')
  volunteer = await mesh.host('volunteer', requester.addresses)
})
afterEach(() => mesh.stop())
afterAll(() => modules.remove())

async function command(agent: string, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await askee([...args, '--data', join(mesh.directory, agent)])
  return stdout + stderr
}

/** Starts a task with a large result. Returns its campaign once the result is on its way. */
async function startUpload(bandwidthMbpsMax: number): Promise<string> {
  await grantTestConsent(volunteer, requester, { bandwidthMbpsMax })
  const input = modules.file('input', new Uint8Array(RESULT_MIB))
  const options = ['--purpose', TEST_CONSENT_PURPOSE, '--f', '0', '--output-kb', `${RESULT_MIB * 1024}`]
  await command('requester', 'submit', modules.path('huge-result'), ...options, '--input', input)
  await waitForCondition('the upload', async () => ((await received())?.bytes ?? 0) > 0)
  return (await requester.client.campaigns())[0]!.id
}

async function received() {
  return (await requester.client.campaigns())[0]?.transfers?.find(({ kind }) => kind === 'result')
}

it('GOV-9 the commands of both sides show a result on its way', async () => {
  await startUpload(0.5)
  const figures = 'a result: .* of 41.9 MB, about .* left, limited by the'
  for (const name of ['why', 'status'])
    expect(await command('volunteer', name)).toMatch(new RegExp(`sending ${figures}`))
  const texts = [createProgressFormatter()(await requester.client.campaigns(), 0)]
  for (const name of ['jobs', 'volunteers', 'status']) texts.push(await command('requester', name))
  for (const text of texts) expect(text).toMatch(new RegExp(`receiving ${figures}`))
  expect([...texts, await command('volunteer', 'why')].join()).not.toMatch(
    /No project that you allowed|no task|too few/,
  )
  await volunteer.client.pause({ until: 'resumed' })
  await waitForCondition('the pause', async () => (await received())?.limit === 'paused')
  expect(await command('volunteer', 'why')).toMatch(/is paused.*sending a result: .* paused/s)
})

it.skipIf(!isChromiumInstalled)('GOV-9 the windows of both sides show a result on its way', async () => {
  const id = await startUpload(0.5)
  const browser = await openChromium()
  onTestFinished(() => browser.close())
  for (const [agent, screen] of [
    [volunteer, 'now'],
    [requester, `campaign/${id}`],
    [requester, 'volunteers'],
  ] as const) {
    const page = await openDashboardPage(agent, browser, screen)
    await page.getByText(/of 41.9 MB · about .* left/).waitFor()
    expect(await findProblemsInAllLooks(page, `transfer-${screen.split('/')[0]}`)).toEqual([])
    await page.close()
  }
})

it('GOV-9 the monthly cap stops a transfer within two pieces, and an override lets it finish', async () => {
  await volunteer.client.setRules({ rules: { ...(await volunteer.client.rules()).rules, traffic: 0.01 } })
  const id = await startUpload(1000)
  await waitForCondition(
    'the cap',
    async () => (await volunteer.client.state()).reasons[0]?.code === 'rules/traffic-cap',
  )
  expect((await volunteer.client.status()).traffic?.monthBytes).toBeLessThan(10e6 + 2 * MIB)
  await volunteer.client.runAnyway({ forMs: 3_600_000 })
  const { tasks } = await requester.client.wait(id)
  const output = Buffer.from(tasks[0]!.result!.output, 'base64')
  expect(output.equals(Buffer.alloc(RESULT_MIB * MIB, output.subarray(0, MIB)))).toBe(true)
})

it('NET-8 only invitations for own machines and sites have a higher default bandwidth', async () => {
  const requests = [
    {},
    { private: {} },
    { private: { own: true } },
    { private: { site: 'campus' } },
    { private: { own: true }, bandwidthMbpsMax: 10 },
  ]
  const created = await Array.fromAsync(requests, (request) =>
    requester.client.createInvitation({ purpose: 'corals', kinds: ['scientific-compute'], ...request }),
  )
  expect(created.map(({ limits }) => limits?.bandwidthMbpsMax)).toEqual([10, 10, 1000, 1000, 10])
})
