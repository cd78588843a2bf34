import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { benchmarkSize } from '@askee/core/testing'
import { renderQrPng } from '@askee/discovery/pictures'
import { submitLongCampaign } from '../fixtures/desktop/campaign.ts'
import { desktopTestSkipReason, obtainTestElectron } from '../fixtures/desktop/electron.ts'
import { DesktopTestMachine } from '../fixtures/desktop/machine.ts'
import { TrayMenuDriver } from '../fixtures/desktop/menu.ts'
import { copyBuiltApp } from '../fixtures/desktop/packages.ts'
import { AgentMeshFixture, type InProcessAgent, waitForCondition } from '../fixtures/mesh.ts'
import { type AppUsage, ASKEE, BenchApp } from './desktop-app.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const APP = fileURLToPath(new URL('../../apps/desktop/build', import.meta.url))
const PURPOSE = 'Finding prime numbers for a school'
/** Number of app starts that are timed. Every second one has a cold page cache. */
const STARTS = benchmarkSize(10, 1)
/** The wait after a start or a task. Spare sandboxes end after 30 s, and the agent frees its garbage after 10 idle seconds. */
const SETTLE_MS = benchmarkSize(35_000, 500)
/** How long the idle app's CPU time is counted. */
const IDLE_MS = benchmarkSize(60_000, 100)
const LEAK_MIB = 300

interface Desktop {
  readonly machine: DesktopTestMachine
  readonly requester: InProcessAgent
  readonly invitation: { readonly link: string; readonly code: string }
}

/** DSK-1: measures the time from the app's first start until its consent screen appears. */
export function measureDesktopStart(log: ProgressLogger): Promise<BenchmarkResult[]> {
  return withDesktop(log, async (desktop) => {
    log('DSK-1: from a double click on an invitation to its consent screen …')
    const times: number[] = []
    for (let index = 0; index < STARTS; index++) {
      if (index % 2 === 1) dropPageCache()
      times.push(await timeStart(desktop, ASKEE))
    }
    const control = await timeStart(desktop, [
      'sh',
      '-c',
      `sleep ${benchmarkSize(5, 0)}; exec "$0" "$@"`,
      ...ASKEE,
    ])
    log(`  ${times.map((seconds) => `${seconds.toFixed(1)} s`).join(', ')}`)
    return [
      {
        id: 'DSK-1',
        what: 'from a double click on an invitation to its consent screen, where Askee was never started, the slowest start',
        value: Math.max(...times),
        unit: 's',
        least: 5,
        aim: 3,
        better: 'lower',
        references: [],
        control: { what: 'its agent started 5 s late', value: control },
      },
    ]
  })
}

/** M-13: measures the private memory of the idle app and its agent, after a start and after use, and their CPU time. */
export function measureDesktopApp(log: ProgressLogger): Promise<BenchmarkResult[]> {
  return withDesktop(log, async (desktop) => {
    const { machine } = desktop
    const program = await copyBuiltApp(machine)
    const menu = new TrayMenuDriver(machine, join(program, '../resources'))
    log('M-13: the app after a start without a window …')
    const startedAt = performance.now()
    const app = new BenchApp(machine, ['--hidden'], { program })
    await app.waitForAgent()
    const startingPercent = (100 * app.usage().cpuTime) / (performance.now() - startedAt)
    await sleep(SETTLE_MS)
    const started = app.usage()
    log(`  ${started.summary}`)

    log('M-13: the app after one scan and one task …')
    await scanAndRunTask(desktop, app, menu)
    // Other apps do not change this one's private memory, so the reference and the control run while it settles.
    const bareApp = new BenchApp(machine, [writeBareApp(machine.shared)])
    const [leaking] = await Promise.all([measureLeakingApp(machine), sleep(SETTLE_MS)])
    const { cpuTime } = app.usage()
    await sleep(IDLE_MS)
    const [used, bare] = [app.usage(), bareApp.usage()]
    log(`  ${used.summary}`)
    return [
      ...memoryResults('after a start', started, bare, leaking),
      ...memoryResults('after one scan and one task', used, bare, leaking),
      {
        id: 'M-13',
        what: 'CPU time of the idle app with its agent, as a share of one core',
        value: (100 * (used.cpuTime - cpuTime)) / IDLE_MS,
        unit: '%',
        least: 1,
        aim: 0.3,
        better: 'lower',
        references: [],
        control: { what: 'while it starts', value: startingPercent },
        isInUserTable: true,
      },
    ]
  })
}

function memoryResults(when: string, usage: AppUsage, bare: AppUsage, leaking: AppUsage): BenchmarkResult[] {
  const common = { id: 'M-13', unit: 'MB', better: 'lower', isInUserTable: true } as const
  const control = `the agent leaves a process of ${LEAK_MIB} MB running`
  return [
    {
      ...common,
      what: `private memory of the idle agent with all its processes, ${when}`,
      value: usage.agentMemory,
      least: 100,
      aim: 50,
      references: [],
      control: { what: control, value: leaking.agentMemory },
    },
    {
      ...common,
      what: `private memory of the app with its agent and no window, ${when}`,
      value: usage.memory,
      least: 300,
      aim: 150,
      references: [{ what: 'the same Electron with an icon and nothing else', value: bare.memory }],
      control: { what: control, value: leaking.memory },
    },
  ]
}

/** Runs a benchmark on a virtual screen, with a project that has an invitation. Ends every app that it has started. */
async function withDesktop(
  log: ProgressLogger,
  measure: (desktop: Desktop) => Promise<BenchmarkResult[]>,
): Promise<BenchmarkResult[]> {
  const missing = desktopTestSkipReason()
  if (missing !== undefined) {
    log(`the desktop app was not measured: ${missing}`)
    return []
  }
  const mesh = new AgentMeshFixture()
  const machine = new DesktopTestMachine()
  try {
    const requester = await mesh.start('requester')
    const invitation = await requester.client.createInvitation({
      purpose: PURPOSE,
      kinds: ['scientific-compute'],
    })
    // The first call downloads Electron, which must not count as a start.
    obtainTestElectron()
    await machine.waitUntilReady()
    return await measure({ machine, requester, invitation })
  } finally {
    await machine.stop()
    await mesh.stop()
  }
}

/** Returns the seconds until the consent screen appears. */
async function timeStart({ machine, invitation }: Desktop, askee: string[]): Promise<number> {
  const startedAt = performance.now()
  const app = new BenchApp(machine, [APP, invitation.link], { askee })
  await waitForCondition('the consent screen', async () => (await app.page.text()).includes(PURPOSE), 120)
  const seconds = (performance.now() - startedAt) / 1000
  app.end()
  return seconds
}

/** Does what a new volunteer does: scans a code on the screen, agrees, watches a task and closes the window. */
async function scanAndRunTask(
  { machine, requester, invitation }: Desktop,
  { page }: BenchApp,
  menu: TrayMenuDriver,
): Promise<void> {
  const click = async (label: string): Promise<void> => {
    await waitForCondition(label, async () => (await page.locate(label)) !== undefined)
    machine.run('xdotool', 'mousemove', ...((await page.locate(label)) ?? []).map(String), 'click', '1')
  }
  const campaign = await submitLongCampaign(requester, PURPOSE, 1)
  const picture = join(machine.shared, 'code.png')
  writeFileSync(picture, renderQrPng(invitation.code))
  machine.start('display', '-geometry', '+700+200', picture)
  await machine.waitForWindow('code.png')
  await menu.choose(['on the screen'])
  await click('Agree')
  await click('Work now for 30 minutes')
  await waitForCondition(
    'the result',
    async () => (await requester.client.campaign(campaign)).tasks[0]?.state === 'accepted',
  )
  await click('Close this window')
  await waitForCondition('no window', async () => (await page.evaluate('1')) === undefined)
}

/** The control: an app whose agent has a child process that holds memory. */
async function measureLeakingApp(machine: DesktopTestMachine): Promise<AppUsage> {
  // `dd` fills its buffer before the first byte arrives, and then blocks on the pipe.
  const script = `exec 9< <(dd if=/dev/zero bs=${LEAK_MIB}M count=1); head -c1 <&9 >/dev/null; exec "$0" "$@"`
  const app = new BenchApp(machine, [APP, '--hidden'], { askee: ['bash', '-c', script, ...ASKEE] })
  await app.waitForAgent()
  const usage = app.usage()
  app.end()
  return usage
}

/** Writes an Electron app that only shows a tray icon, and returns its folder. */
function writeBareApp(folder: string): string {
  const app = join(folder, 'bare')
  mkdirSync(app)
  writeFileSync(join(app, 'package.json'), '{ "name": "bare", "main": "main.js" }')
  writeFileSync(
    join(app, 'main.js'),
    `const { app, Tray, nativeImage } = require('electron')
     let icon
     app.on('ready', () => { icon = new Tray(nativeImage.createFromPath(${JSON.stringify(join(APP, 'pictures/working.png'))})) })`,
  )
  return app
}

/** Simulates a freshly booted machine. Needs root on Linux. */
function dropPageCache(): void {
  execFileSync('sync')
  writeFileSync('/proc/sys/vm/drop_caches', '3')
}
