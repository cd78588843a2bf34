import { join } from 'node:path'
import { createControlClient, type WorkStateView } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { submitLongCampaign } from '../../fixtures/desktop/campaign.ts'
import { desktopTestSkipReason } from '../../fixtures/desktop/electron.ts'
import { DesktopTestMachine } from '../../fixtures/desktop/machine.ts'
import { TrayMenuDriver } from '../../fixtures/desktop/menu.ts'
import { installDebianPackages } from '../../fixtures/desktop/packages.ts'
import { AppPageDriver } from '../../fixtures/desktop/page.ts'
import { AgentMeshFixture, waitForCondition } from '../../fixtures/mesh.ts'

const PORT = 20_000 + (process.pid % 10_000)
const PURPOSE = 'Finding prime numbers for a school'
const APP = [
  'env',
  'ASKEE_AGENT_OPTIONS=["--network","local","--no-mdns"]',
  'askee-desktop',
  '--no-sandbox',
  '--disable-gpu',
]
const missing = desktopTestSkipReason()

describe.skipIf(missing !== undefined)(`the app${missing === undefined ? '' : `: ${missing}`}`, () => {
  const mesh = new AgentMeshFixture()
  let machine: DesktopTestMachine
  beforeAll(async () => {
    machine = new DesktopTestMachine()
    await installDebianPackages(machine)
  }, 900_000)
  afterAll(async () => {
    await machine?.stop()
    await mesh.stop()
  })

  it('DSK-1 DSK-2 the desktop app takes a volunteer from installation and invitation to computing and revoking', async () => {
    machine.run(
      'env',
      'XDG_RUNTIME_DIR=/tmp',
      'systemd-analyze',
      '--user',
      'verify',
      '/usr/lib/systemd/user/askee.service',
    )

    const menu = new TrayMenuDriver(machine, '/usr/lib/askee-desktop/resources')
    const requester = await mesh.start('requester')
    const { link } = await requester.client.createInvitation({
      purpose: PURPOSE,
      kinds: ['scientific-compute'],
      name: 'Prime School',
      validForMs: 3_600_000,
      lifetimeMs: 3_600_000,
      cpuPercentMax: 100,
      ramMbMax: 512,
      storageGbMax: 1,
      bandwidthMbpsMax: 100,
      maxDurationHours: 1,
      minReputation: 0,
    })

    // Open the link as a browser would, on a machine where Askee has never run.
    const begun = performance.now()
    machine.start(...APP, `--remote-debugging-port=${PORT}`, link)
    const page = new AppPageDriver(PORT)
    const client = createControlClient(join(machine.shared, 'home/.local/share/askee/control.sock'))
    await waitForCondition('the consent screen', async () => (await page.text()).includes(PURPOSE), 120)
    process.stdout.write(
      `from start to consent screen: ${((performance.now() - begun) / 1000).toFixed(1)} s\n`,
    )
    machine.screenshot('installed-consent')
    expect(await client.consents()).toEqual([])
    // The button ignores clicks for the first second.
    await waitForCondition('the consent', async () => {
      await page.press('Agree')
      return (await client.consents()).length === 1
    })

    const state = async (wanted: WorkStateView['state']): Promise<void> =>
      waitForCondition(
        `state ${wanted}`,
        async () => (await client.state().catch(() => undefined))?.state === wanted,
        120,
      )
    await submitLongCampaign(requester, PURPOSE)
    await waitForCondition('the offer to work', async () => {
      await page.press('Work now for 30 minutes')
      return (await client.state()).state === 'working'
    })
    await waitForCondition('the sentence', async () => (await page.text()).includes('Prime School'))
    machine.screenshot('installed-working')

    await menu.choose(['End a consent', 'Prime School'])
    await state('unused')
    // The prompt has no buttons while it loads the consent's new state.
    await waitForCondition('the button', () => page.press('Open Askee'))
    await waitForCondition('the window', async () => /Nobody may use/.test(await page.text()))

    const [agent = ''] = machine.run('pgrep', '-f', 'askee.js agent --data /root').trim().split('\n')
    const { port } = new URL((await client.openWindow()).url)
    machine.run('kill', '-KILL', agent)
    await menu.choose(['Start it again'], 'installed-ended')
    await state('unused')
    // The agent now has another port, and the open window is redirected to it.
    await waitForCondition('the window at the new agent', async () =>
      /Nobody may use/.test(
        String(await page.evaluate(`location.port !== '${port}' && document.body.innerText`)),
      ),
    )

    // Closing the window leaves the tray icon and the agent running.
    await page.evaluate('window.close()')
    await waitForCondition('the window is gone', async () => (await page.evaluate('1')) === undefined)
    expect((await client.state()).state).toBe('unused')

    machine.run('bash', '-c', 'DEBIAN_FRONTEND=noninteractive dpkg --remove askee-desktop askee >&2')
    await waitForCondition(
      'the agent is gone',
      async () =>
        !(await client.state().then(
          () => true,
          () => false,
        )),
    )
  }, 900_000)
})
