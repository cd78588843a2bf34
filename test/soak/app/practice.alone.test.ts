import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { expect, it, onTestFinished } from 'vitest'
import { desktopTestSkipReason } from '../../fixtures/desktop/electron.ts'
import { DesktopTestMachine } from '../../fixtures/desktop/machine.ts'
import { TrayMenuDriver } from '../../fixtures/desktop/menu.ts'
import { installDebianPackages } from '../../fixtures/desktop/packages.ts'
import { AppPageDriver } from '../../fixtures/desktop/page.ts'
import { waitForCondition } from '../../fixtures/mesh.ts'

const PORT = 20_000 + (process.pid % 10_000)

it.skipIf(desktopTestSkipReason() !== undefined)(
  'DSK-9 leads through the practice project in the installed app, with its tray and the real pointer',
  async () => {
    const machine = new DesktopTestMachine()
    onTestFinished(async () => {
      machine.screenshot('practice-last')
      await machine.stop()
    })
    await installDebianPackages(machine)
    const menu = new TrayMenuDriver(machine, '/usr/lib/askee-desktop/resources')
    const [first, window, prompt] = [
      new AppPageDriver(PORT),
      new AppPageDriver(PORT, '#practice'),
      new AppPageDriver(PORT, '#prompt'),
    ]
    const home = join(machine.shared, 'home')
    const client = createControlClient(join(home, '.local/share/askee/control.sock'))
    const shows = async (page: AppPageDriver, text: string, name: string): Promise<void> => {
      await waitForCondition(text, async () => (await page.text()).includes(text))
      await page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')
      machine.screenshot(`practice-${name}`)
      expect.soft(await page.findAccessibilityViolations(), name).toEqual([])
      expect.soft(await page.evaluate('askeeFindHiddenText()'), name).toEqual([])
    }
    machine.start(
      'env',
      '--unset=ASKEE_UNATTENDED',
      'ASKEE_AGENT_OPTIONS=["--no-mdns","--listen","/ip4/127.0.0.1/tcp/0"]',
      'askee-desktop',
      '--no-sandbox',
      '--disable-gpu',
      `--remote-debugging-port=${PORT}`,
    )
    await shows(first, 'Only after you have been away for 10 min', '0-first')
    await first.press('Try a practice project')
    await shows(window, 'Right-click', '1-scan')
    expect(await client.practice()).toMatchObject({ done: [], input: 'system' })

    await menu.choose(['on the screen'])
    await waitForCondition('Agree', async () => (await prompt.locate('Agree')) !== undefined)
    await shows(prompt, 'This is practice', '2-agree')
    machine.run('xdotool', 'mousemove', ...((await prompt.locate('Agree')) ?? []).map(String), 'click', '1')
    await shows(window, 'Or press a key', '3-watch')
    expect((await client.practice())?.done).toEqual(['scan', 'agree', 'watch'])

    await waitForCondition('the freeze', async () => {
      machine.run('xdotool', 'mousemove_relative', '--', '-2', '0')
      return (await window.text()).includes('Frozen, because you are here')
    })
    await shows(window, 'its data is erased', '4-frozen')
    await menu.choose(['End a consent', 'Practice project'], 'practice-5-revoke')
    await shows(window, 'That is all there is to it', '6-done')

    expect(machine.findProcesses('bin/(practice|freezer).js')).toEqual([])
    expect(
      ['.local/share/askee/.askee-try', '.config/autostart'].filter((path) => existsSync(join(home, path))),
    ).toEqual([])
    expect(await client.consents('all')).toEqual([])
  },
)
