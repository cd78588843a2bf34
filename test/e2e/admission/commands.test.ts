import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { measureTaskRoundTrip, SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { type RunningAgent, TEST_CONSENT_PURPOSE, waitForCondition } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

let modules: CompiledTestModules
beforeAll(async () => {
  modules = await compileModules(['echo'])
})
afterAll(() => modules.remove())

const invite = ({ client }: RunningAgent) =>
  client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'], private: {} })
const computeOneTask = (requester: RunningAgent) =>
  measureTaskRoundTrip(requester, readFileSync(modules.path('echo')), TEST_CONSENT_PURPOSE, 240)

it.skipIf(SimulatedInternet.skipReason() !== undefined)(
  'CMP-16 a machine that reaches a project only over a relay joins with a private code, works and is removed',
  async () => {
    // Symmetric NAT allows no direct connection.
    const internet = new SimulatedInternetAgents({ routers: 'symmetric' })
    onTestFinished(() => internet.remove())
    const relay = await internet.relay()
    const [lab, { node, client }] = await Promise.all([
      internet.home('home1', relay),
      internet.start('home2', []),
    ])
    await waitForCondition('a reservation', async () =>
      (await lab.client.status()).addresses.some((address) => address.includes('/p2p-circuit')),
    )
    const { id } = await client.join((await invite(lab)).code)
    await client.agree(id, (await client.review(id, {})).textDigest)
    await computeOneTask(lab)
    await lab.client.changeVolunteer(node, { decision: 'removed' })
    await expect.poll(async () => (await client.participation()).projects[0]?.status).toBe('removed')
  },
)
