import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ControlClient, createControlClient, type InvitationRequest } from '@askee/client'
import { readLinkFromFile, renderQrPng } from '@askee/discovery/pictures'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import text from '../../../apps/dashboard/src/i18n/en/common.json' with { type: 'json' }
import { MENU_ENTRY_OF } from '../../../apps/dashboard/src/screen-table.ts'
import { createPng } from '../../../packages/projects/test/pictures.ts'
import { ROOT } from '../../../scripts/installer/build.ts'
import { recordFigure } from '../../bench/record-figure.ts'
import { writeQrCodeVideo } from '../../fixtures/browser/film.ts'
import { submitLongCampaign } from '../../fixtures/desktop/campaign.ts'
import { desktopTestSkipReason } from '../../fixtures/desktop/electron.ts'
import { DesktopTestMachine } from '../../fixtures/desktop/machine.ts'
import { TrayMenuDriver } from '../../fixtures/desktop/menu.ts'
import { copyBuiltApp } from '../../fixtures/desktop/packages.ts'
import { AppPageDriver } from '../../fixtures/desktop/page.ts'
import { AgentMeshFixture, type InProcessAgent, waitForCondition } from '../../fixtures/mesh.ts'
import { runWindowJob } from '../../fixtures/window-job.ts'

const PORT = 20_000 + (process.pid % 10_000)
const PURPOSE = 'Finding prime numbers for a school'
/** Runs the app's periodic checks, which all count the ticks of one interval, six times as often. */
const FAST_TIMERS = `{
  const { setInterval } = global
  global.setInterval = (callback, period) => setInterval(callback, period === 1000 ? period / 6 : period)
}
`
const COLLECT_ERRORS = `{
  window.errors = []
  addEventListener('error', ({ message }) => errors.push(message))
  addEventListener('unhandledrejection', ({ reason }) => errors.push(String(reason)))
  const original = fetch
  window.pendingRequests = 0
  window.fetch = (...args) => (pendingRequests++, original(...args).finally(() => pendingRequests--))
}`
/** Opens the screen's folds, and waits for three frames without a request. Yields `content`, or else the screen's text. */
const readScreen = (screen: string): string => `(async () => {
  for (let quiet = 0; quiet < 3; quiet = pendingRequests > 0 ? 0 : quiet + 1) {
    for (const fold of document.querySelectorAll('details')) fold.open = true
    await new Promise(requestAnimationFrame)
  }
  const { innerText } = document.querySelector('main')
  const hasHeading = document.querySelector('[data-screen="${screen}"] h1') !== null
  return hasHeading && !/^(${text.loading}|${text.failed})/m.test(innerText) ? 'content' : innerText
})()`
const missing = desktopTestSkipReason()

describe.skipIf(missing !== undefined)(`the tray${missing === undefined ? '' : `: ${missing}`}`, () => {
  const mesh = new AgentMeshFixture()
  const page = new AppPageDriver(PORT)
  let machine: DesktopTestMachine
  let menu: TrayMenuDriver
  let requester: InProcessAgent
  let campaign: string
  let ownJob: Awaited<ReturnType<typeof runWindowJob>>
  let hasFailed = false

  const path = (name: string): string => join(machine.shared, name)
  const client = () => createControlClient(path('home/.local/share/askee/control.sock'))
  const state = async () =>
    (
      await client()
        .state()
        .catch(() => undefined)
    )?.state
  const reaches = (wanted: string | undefined) =>
    waitForCondition(`state ${wanted}`, async () => (await state()) === wanted)
  const invite = (name: string, terms: Partial<InvitationRequest> = {}) =>
    requester.client.createInvitation({ purpose: name, kinds: ['scientific-compute'], name, ...terms })
  const agree = async (volunteer: ControlClient, link: string): Promise<string> => {
    const { id } = await volunteer.join(link)
    await volunteer.agree(id, (await volunteer.review(id, {})).textDigest)
    return id
  }
  /** Gives the app a job and a volunteer of its own. */
  const runOwnJob = async (): Promise<void> => {
    const { link } = await client().createInvitation({ purpose: PURPOSE, kinds: ['scientific-compute'] })
    await agree(requester.client, link)
    ownJob = await runWindowJob(client(), PURPOSE)
  }
  const live = async () => (await client().consents()).filter((one) => one.live)
  /** Includes the watchdog, so nothing can restart the app once this list is empty. */
  const appProcesses = () => machine.findProcesses('^[^ ]*/askee-desktop( |$)|app/watchdog.js')
  const findWatchdog = async (crashes: number): Promise<string> => {
    const find = () => machine.findProcesses(`app/watchdog.js .*"crashes":${crashes}`)
    await waitForCondition(`the app after ${crashes} crashes`, async () => find().length === 1)
    return find().join()
  }
  /** Sends a signal to the app's main process, once it runs after this number of crashes. */
  const signalApp = async (signal: string, crashes = 0): Promise<void> => {
    machine.run('kill', `-${signal}`, machine.run('ps', '-o', 'ppid=', await findWatchdog(crashes)).trim())
  }
  const appEnds = () => waitForCondition('the end of the app', async () => appProcesses().length === 0)
  const agentProcesses = () => machine.findProcesses('askee.js agent --data /root')

  /** Starts a command line of the app, as the desktop would. */
  const start = (...[program = '', ...args]: string[]): void => {
    machine.start(
      'env',
      '--unset=ASKEE_UNATTENDED',
      `ASKEE_COMMAND=${JSON.stringify([process.execPath, join(ROOT, 'apps/cli/bin/askee.js')])}`,
      'ASKEE_AGENT_OPTIONS=["--network","local","--no-mdns"]',
      program,
      '--no-sandbox',
      '--disable-gpu',
      `--remote-debugging-port=${PORT}`,
      '--use-fake-device-for-media-stream',
      `--use-file-for-fake-video-capture=${path('camera.y4m')}`,
      // Electron refuses options after a link.
      ...args,
    )
  }
  /** Waits for a text in the app's page, and checks the page's accessibility. */
  const shows = async (text: string, screenshot: string): Promise<void> => {
    await waitForCondition(text, async () => (await page.text()).includes(text))
    await page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')
    machine.screenshot(screenshot)
    expect.soft(await page.findAccessibilityViolations()).toEqual([])
  }
  /**
   * Clicks once with the real pointer, as soon as the button is enabled and in view without scrolling. A page that is still
   * loading may move the button from under the pointer. Such a click is discarded, and the pointer aims again.
   */
  const click = (label: string): Promise<void> =>
    waitForCondition(label, async () => {
      const position = await page.locate(label)
      if (position === undefined) return false
      await page.expectClick(label)
      machine.run('xdotool', 'mousemove', ...position.map(String), 'click', '1')
      await waitForCondition(`the click on ${label}`, async () => (await page.clickOutcome()) !== 'pending')
      return (await page.clickOutcome()) !== 'missed'
    })
  const closePrompt = async (label = 'Close this window'): Promise<void> => {
    await click(label)
    await waitForCondition('no window', async () => (await page.evaluate('1')) === undefined)
  }
  const notified = async (screenshot: string): Promise<void> => {
    await waitForCondition(
      'a notification',
      async () => machine.run('dunstctl', 'count', 'displayed').trim() !== '0',
    )
    machine.screenshot(screenshot)
  }

  beforeAll(async () => {
    machine = new DesktopTestMachine()
    await copyBuiltApp(machine)
    const main = path('app/resources/app/main.js')
    writeFileSync(main, FAST_TIMERS + readFileSync(main, 'utf8'))
    requester = await mesh.host('requester')
    const picture = createPng(400, 300, (x, y) => [10, 70 + y / 3, 90 + x / 4, 255]).toString('base64')
    await requester.client.setProfile({
      about: 'Our pupils look for patterns in the gaps between primes.',
      picture,
    })
    await machine.waitUntilReady()
    menu = new TrayMenuDriver(machine, path('app/resources'))
  })
  // Each step builds on the one before it.
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed)
    onTestFailed(() => {
      hasFailed = true
      machine.screenshot('failure')
      const log = path('home/.local/share/askee/agent.log')
      console.error(
        { app: appProcesses(), agent: agentProcesses() },
        existsSync(log) && readFileSync(log, 'utf8'),
      )
    })
  })
  afterAll(async () => {
    await machine?.stop()
    await mesh.stop()
  })

  it('DSK-4 M-29 gets from a code on the screen to a running task in two clicks', async () => {
    const { code } = await invite('Prime School', { purpose: PURPOSE })
    campaign = await submitLongCampaign(requester, PURPOSE)
    start(path('app/askee-desktop'), '--hidden')
    await reaches('unused')
    await menu.choose(['on the screen'])
    await shows('Askee sees no invitation', 'no-code')
    await closePrompt()

    writeFileSync(path('code.png'), renderQrPng(code))
    machine.start('display', '-geometry', '+700+200', path('code.png'))
    const viewer = await machine.waitForWindow('code.png')
    // A window is visible before it has been painted, and the app takes only one screenshot.
    await expect.poll(() => readLinkFromFile(machine.captureScreen()), { interval: 500 }).toMatch(/^askee:/i)
    machine.screenshot('code')
    const scannedAt = performance.now()
    await menu.choose(['on the screen'], 'first-menu')
    await waitForCondition('Agree', async () => (await page.locate('Agree')) !== undefined)
    machine.screenshot('review')
    expect(await live()).toEqual([])
    await click('Agree')
    await waitForCondition(
      'the offer',
      async () => (await page.locate('Work now for 30 minutes')) !== undefined,
    )
    machine.screenshot('agreed')
    await click('Work now for 30 minutes')
    await waitForCondition('a task', async () => (await client().state()).running.length > 0)
    recordFigure('M-29', (performance.now() - scannedAt) / 1000)
    await shows('is helping “Prime School”', 'working')
    await closePrompt()
    machine.run('xdotool', 'windowkill', viewer)
  })

  describe('with a consent', () => {
    it('DSK-1 pauses, resumes and switches to Quiet', async () => {
      await menu.choose(['Pause', '15 minutes'], 'tray')
      await reaches('paused')
      await menu.choose(['Settings', 'Quiet'])
      await waitForCondition('Quiet', async () => (await client().rules()).quiet === true)
      await menu.choose(['Resume'])
      await reaches('waiting')
    })

    it('DSK-4 announces an invitation from the inbox, starts a trial, and continues it with one click', async () => {
      const { id } = await invite('Reef Atlas', { purpose: 'Mapping coral reefs' })
      await requester.client.sendInvitation({ to: (await client().openInbox()).code, invitation: id })
      await notified('invited')
      await menu.choose(['asks for your', 'Review'], 'asking')
      await shows('“Reef Atlas” asks', 'review-inbox')
      await click('Try it for 10 minutes')
      await shows('Time left', 'trial')
      // Another project has a consent, so the trial does not lift the rules by itself.
      await click('Work now for 30 minutes')
      await reaches('working')
      await click('Keep helping until')
      await shows('Thank you', 'continued')
      expect((await live()).filter(({ expires }) => expires > Date.now() + 86_400_000)).toHaveLength(2)
      await closePrompt()
    })

    it('DSK-5 thanks the volunteer when a job has ended', async () => {
      machine.run('dunstctl', 'close-all')
      await requester.client.cancelCampaign(campaign, 'enough primes')
      await client().refreshProjects()
      await notified('thanks')
      machine.run('dunstctl', 'close-all')
      expect(machine.run('dunstctl', 'history')).toContain('Thank you: your computer did')
    })

    it('DSK-4 scans a code with the camera, keeps the terms in view beside a long name, and declines', async () => {
      const { code } = await invite('<b>W</b>'.repeat(12), { purpose: 'Wide words '.repeat(40).trim() })
      writeQrCodeVideo(path('camera.y4m'), code, { module: 5, degrees: 12, noise: 35 })
      await menu.choose(['on the screen'])
      await click('Scan a code with the camera')
      await shows('<b>W</b>', 'long-name')
      await closePrompt('Decline')
      expect((await client().inbox()).waiting).toEqual([])
    })

    it('DSK-4 comes back without a window after a crash, while the agent keeps running', async () => {
      const before = agentProcesses()
      await signalApp('KILL')
      await findWatchdog(1)
      expect(agentProcesses()).toEqual(before)
      expect(await page.evaluate('1')).toBeUndefined()
    })

    it('DSK-4 restarts a crashed agent that it did not start', async () => {
      machine.run('kill', '-KILL', ...agentProcesses())
      await reaches(undefined)
      await waitForCondition('the agent', async () => (await state()) !== undefined)
    })

    it('DSK-1 leaves no process of the app behind when its icon is hidden', async () => {
      await menu.choose(['Settings', 'Hide this icon'])
      await appEnds()
      expect(await state()).toBeDefined()
    })

    it('DSK-4 runs the agent again after a log-in', async () => {
      await client().stop()
      await waitForCondition('the end of the agent', async () => agentProcesses().length === 0)
      const entry = readFileSync(path('home/.config/autostart/askee.desktop'), 'utf8')
      start(...[...(/^Exec=.*/m.exec(entry)?.[0] ?? '').matchAll(/"(.*?)"/g)].map(([, word = '']) => word))
      await waitForCondition('the agent', async () => (await state()) !== undefined)
      expect(await live()).not.toEqual([])
      expect(await page.evaluate('1')).toBeUndefined()
    })

    it('DSK-4 announces an expiry, and continues from the notification', async () => {
      machine.run('dunstctl', 'close-all')
      const { link } = await invite('Star Count', { lifetimeMs: 15_000, maxRenewals: 0 })
      start(path('app/askee-desktop'), link)
      await shows('“Star Count” asks', 'review-link')
      await click('Agree')
      const counting = async () =>
        (await client().consents('all')).filter(
          ({ name, tokens }) => name === 'Star Count' && tokens.length > 0,
        )
      /** Closes the prompt without the pointer, because the warning of the expiry may cover its button. */
      const close = async (): Promise<void> => {
        await page.evaluate('close()')
        await waitForCondition('no window', async () => (await page.evaluate('1')) === undefined)
      }
      await waitForCondition('the consent', async () => (await counting()).length === 1)
      await close()
      // A later step needs the job, and this one would only wait meanwhile.
      const job = runOwnJob()
      job.catch(() => undefined)
      await waitForCondition('the expiry', async () => !(await counting()).some((one) => one.live))
      await notified('expired-notification')
      machine.run('dunstctl', 'action')
      await shows('has expired', 'expired')
      // With the earlier warning, two notifications may be open, and the lower one would take the click.
      machine.run('dunstctl', 'close-all')
      await click('Keep helping until')
      await waitForCondition('the new consent', async () => (await counting()).length === 2)
      // Its expiry would otherwise change the menu, or cover a button with a notification, during a later step.
      for (const { id } of (await counting()).filter((one) => one.live)) await client().revoke(id, 'a test')
      await close()
      await job
      machine.run('dunstctl', 'close-all')
    })

    it('DSK-4 restarts itself after an upgrade, and quits with the agent', async () => {
      const [before = ''] = appProcesses()
      const manifest = path('app/resources/app/package.json')
      writeFileSync(
        manifest,
        JSON.stringify({ ...JSON.parse(readFileSync(manifest, 'utf8')), version: '99.0.0' }),
      )
      await waitForCondition(
        'the new app',
        async () => appProcesses().length > 1 && !appProcesses().includes(before),
      )
      await menu.choose(['Quit'])
      await waitForCondition(
        'the end of both',
        async () => appProcesses().length + agentProcesses().length === 0,
      )
      expect(existsSync(path('home/.config/autostart/askee.desktop'))).toBe(true)
    })

    it('DSK-1 starts with a link, and shows all terms in the main window', async () => {
      const { link } = await invite('Moth Watch')
      start(path('app/askee-desktop'), link)
      await shows('“Moth Watch” asks', 'review-at-start')
      await click('All terms')
      await waitForCondition(
        'the main window',
        async () => (await page.evaluate('innerWidth > 1000')) === true,
      )
      await shows('Moth Watch', 'all-terms')
    })

    it('DSH-1 shows content on every screen, with every fold open', async () => {
      const ids: Record<string, string> = {
        ...ownJob,
        record: ownJob.campaign,
        consent: await agree(client(), (await invite('Bird Count')).link),
        volunteer: requester.node,
      }
      await page.evaluate(COLLECT_ERRORS)
      for (const screen of Object.keys(MENU_ENTRY_OF)) {
        await page.evaluate(`location.hash = '${screen}/${ids[screen] ?? ''}'`)
        await expect.poll(() => page.evaluate(readScreen(screen)), { message: screen }).toBe('content')
      }
      expect(await page.evaluate('errors')).toEqual([])
    })

    it('DSK-4 stays off after the signal of a log-out', async () => {
      await signalApp('TERM')
      await appEnds()
    })

    it('STO-3 repairs an agent that cannot start, and one that has lost its rules', async () => {
      const damage = (file: string): void => writeFileSync(path(`home/.local/share/askee/${file}`), 'damaged')
      await waitForCondition('the end of the agent', async () => agentProcesses().length === 0)
      damage('consents.db')
      start(path('app/askee-desktop'), '--hidden')
      await waitForCondition('the notice', async () => (await page.text()).includes('It cannot start'))
      await notified('repair-needed')
      await click('Repair')
      await shows('Your consents were suspended', 'repaired')
      expect(await page.text()).toContain('Askee has repaired its data.')
      await click('Got it')
      await waitForCondition('no notice', async () => (await client().state()).damage === undefined)

      await client().stop()
      await waitForCondition('the end of the agent', async () => agentProcesses().length === 0)
      for (const end of ['', '.copy']) damage(`remembered/rules.sealed${end}`)
      await menu.choose(['Start Askee'])
      await shows('Your limits cannot be read', 'rules-lost')
      await menu.choose(['Repair'], 'tray-repair')
      await shows('Check your rules before you resume', 'rules-repaired')
      await signalApp('TERM')
      await appEnds()
    })

    it('DSK-4 stays off after the fourth crash in a row', async () => {
      start(path('app/askee-desktop'), '--hidden')
      for (const crashes of [0, 1, 2, 3]) await signalApp('KILL', crashes)
      await appEnds()
    })

    it('DSK-4 stays off when it is killed after its removal', async () => {
      start(path('app/askee-desktop'), '--hidden')
      await findWatchdog(0)
      renameSync(path('app/askee-desktop'), path('app/removed'))
      await signalApp('KILL')
      await appEnds()
      renameSync(path('app/removed'), path('app/askee-desktop'))
    })

    it('DSK-4 stays off, and starts no agent, when a log-out ends the display', async () => {
      start(path('app/askee-desktop'), '--hidden')
      await findWatchdog(0)
      await client().stop()
      await waitForCondition('the end of the agent', async () => agentProcesses().length === 0)
      machine.run('kill', ...machine.findProcesses('^Xvfb'))
      await appEnds()
      expect(agentProcesses()).toEqual([])
    })
  })
})
