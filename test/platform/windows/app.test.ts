import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism, setPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { ControlClient } from '@askee/client'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { locateBundledCommand } from '../../../apps/desktop/src/agent/command.ts'
import { recordFigure } from '../../bench/record-figure.ts'
import { AppPageDriver } from '../../fixtures/desktop/page.ts'
import {
  AgentMeshFixture,
  type RunningAgent,
  submitPrimesCampaign,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { connectToWindowsAgent, isReachable } from './control.ts'
import { INSTALLER_PATH } from './prepare.ts'
import {
  bootWine,
  patchNodeForWine,
  runInWine,
  shutDownWine,
  startInWine,
  toWindowsPath,
  WINDOWS_HOME,
  WINE_DRIVE_DIRECTORY,
} from './wine.ts'

const SCREENSHOTS = fileURLToPath(new URL('../../../dist/screenshots/', import.meta.url))
const APP = join(WINDOWS_HOME, 'AppData/Local/Programs/Askee')
const DATA = join(WINDOWS_HOME, 'AppData/Local/askee/Data')
const SHORTCUT = join(WINDOWS_HOME, 'AppData/Roaming/Microsoft/Windows/Start Menu/Programs/Askee.lnk')
const SCHEME_KEY = 'HKCU\\Software\\Classes\\askee'
const [NODE] = locateBundledCommand(join(APP, 'resources'), { platform: 'win32', arch: 'x64' })
const AGENT = /node\.exe.*askee\.js.agent/
const RUNNER = /sandbox.child/
const PORT = 9222
const MEASURED_MS = 20_000
const SAMPLING_MS = 5
/** The unit in which Linux reports CPU time, in milliseconds. */
const TICK_MS = 10
/** Rules under which tasks freeze on input and resume three seconds later, regardless of the machine's load. */
const RULES =
  'away: full\nhere: full\nmetered: work\nprocessor: off\nnetwork: off\nmemory: off\nbattery: off\ntemperature: off'
/** A script that prints the time and then moves the mouse every 100 ms. */
const MOVE_MOUSE = `const move = require('koffi').load('user32.dll').func('void mouse_event(uint32_t, int, int, uint32_t, uintptr_t)')
let step = 3
const nudge = () => move(1, (step = -step), 0, 0, 0)
console.log(Date.now())
nudge()
setInterval(nudge, 100)`

describe('the Windows app under Wine', () => {
  const mesh = new AgentMeshFixture()
  const page = new AppPageDriver(PORT)
  let requester: RunningAgent
  let client: ControlClient
  let campaign: string
  let hasFailed = false

  const askee = (args: string) => runInWine(['cmd', '/c', `askee ${args}`])
  const startApp = () =>
    startInWine(
      [
        toWindowsPath(join(APP, 'Askee.exe')),
        '--no-sandbox',
        '--disable-gpu',
        `--remote-debugging-port=${PORT}`,
      ],
      {
        env: { ASKEE_AGENT_OPTIONS: JSON.stringify(['--network', 'local', '--no-mdns', '--slots', '1']) },
      },
    )
  const state = async () => (await client.state().catch(() => undefined))?.state
  const liveConsents = async () => (await client.consents()).filter(({ live }) => live)
  const install = async (): Promise<void> => {
    await runInWine([toWindowsPath(INSTALLER_PATH), '/S'])
    patchNodeForWine(NODE)
  }
  const shows = async (text: RegExp, screenshot: string): Promise<void> => {
    await expect.poll(() => page.text()).toMatch(text)
    await page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')
    takeScreenshot(screenshot)
  }
  const acceptInvitation = async (name: string, cpuPercentMax: number): Promise<void> => {
    const { link } = await requester.client.createInvitation({
      purpose: TEST_CONSENT_PURPOSE,
      kinds: ['scientific-compute'],
      name,
      validForMs: 3_600_000,
      lifetimeMs: 3_600_000,
      cpuPercentMax,
      ramMbMax: 512,
      storageGbMax: 1,
      bandwidthMbpsMax: 100,
      maxDurationHours: 1,
      minReputation: 0,
    })
    startInWine(await linkHandler(link))
    await shows(new RegExp(`${name}[^]*Agree`), 'consent')
    expect(await liveConsents()).toEqual([])
    // The button ignores clicks for the first second.
    await waitForCondition('the consent', async () => {
      await page.press('Agree')
      return (await liveConsents()).length === 1
    })
  }
  const startEndlessTask = async (): Promise<string> => {
    const modules = await compileModules(['endless'])
    const { id } = await requester.client.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module: await requester.client.putBlock(readFileSync(modules.path('endless'))),
      inputs: [await requester.client.putBlock(Uint8Array.of(0))],
      resources: { fuel: '9000000000000000', memoryBytes: 65_536, outputBytes: 16, wallTimeMs: 900_000 },
      f: 0,
      deadlineMs: 3_600_000,
      minReputation: 0,
    })
    modules.remove()
    await expect.poll(async () => (await client.status()).worker.leases[0]?.state).toBe('running')
    await expect.poll(() => cpuPercent(2000)).toBeGreaterThan(5)
    for (const pid of [`${process.pid}`, ...processes(/node\.exe|wineserver/)]) prioritize(pid)
    return id
  }

  beforeAll(async () => {
    for (const folder of [APP, DATA, SHORTCUT]) rmSync(folder, { recursive: true, force: true })
    await bootWine()
    requester = await mesh.start('requester')
    client = await connectToWindowsAgent(DATA)
  })
  // Each step builds on the one before it.
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed)
    onTestFailed(() => {
      hasFailed = true
      takeScreenshot('failure')
    })
  })
  afterAll(async () => {
    shutDownWine()
    await mesh.stop()
  })

  it('DSK-2 installs silently for the user, with the agent, its Node, the warden and runner, a shortcut and the command', async () => {
    await install()
    const warden = join(APP, 'resources/askee/node_modules/askee/lib/native/win32-x64/askee-warden.exe')
    const runner = join(warden, '../askee-runner.exe')
    expect([NODE, warden, runner, SHORTCUT].filter((path) => !existsSync(path))).toEqual([])
    expect(await linkHandler('LINK')).toEqual([toWindowsPath(join(APP, 'Askee.exe')), 'LINK'])
    expect(await askee('--version')).toMatch(/^\d+\.\d+\.\d+/)
  })

  it('DSK-1 starts the agent and shows its window', async () => {
    startApp()
    await shows(/Nobody may use/, 'first-start')
    writeFileSync(join(WINE_DRIVE_DIRECTORY, 'rules.txt'), RULES)
    expect(await askee('rules set - < rules.txt')).toContain('away: full')
  })

  it('DSK-1 opens an askee:// link, and grants the consent only when the user agrees', async () => {
    await acceptInvitation('Prime School', 25)
  })

  it('DSK-1 computes for a requester on Linux', async () => {
    const { tasks } = await requester.client.wait(await submitPrimesCampaign(requester))
    expect(new Set(tasks.map((task) => task.state))).toEqual(new Set(['accepted']))
    expect((await client.status()).worker.completed).toBe(tasks.length)
  })

  it('GOV-7 holds a busy task to 25 ± 5 % of a CPU, and reports its usage', async () => {
    campaign = await startEndlessTask()
    const percent = await cpuPercent(MEASURED_MS)
    process.stdout.write(`CPU share over ${MEASURED_MS / 1000} s: ${percent.toFixed(1)} %\n`)
    expect(Math.abs(percent - 25)).toBeLessThan(5)
    // The agent reports a percentage of all CPUs.
    const reported = ((await client.status()).worker.processor?.used ?? 0) * availableParallelism()
    expect(Math.abs(reported - 25)).toBeLessThan(10)
    await page.evaluate('location.hash = "now"')
    await shows(/Prime School/, 'working')
  })

  it('CON-5 ends the task when the consent is revoked', async () => {
    await askee('consent revoke --all')
    await shows(/Nobody may use/, 'revoked')
    expect((await client.status()).worker.leases).toEqual([])
    // A spare runner may still be starting.
    await expect.poll(() => cpuPercent(2000)).toBeLessThan(1)
    await requester.client.cancelCampaign(campaign, 'the test is over')
  })

  it('UPD-1 restarts the agent twice without restarting its supervisor process, and the window reconnects', async () => {
    const { node } = await client.status()
    for (let round = 0; round < 2; round++) {
      const before = processes(AGENT)
      await client.restart()
      await waitForCondition('a new agent', async () => processes(AGENT).some((pid) => !before.includes(pid)))
      await expect.poll(state).toBe('unused')
    }
    expect(processes(AGENT)).toHaveLength(2)
    expect(await client.status()).toMatchObject({ node })
    const { port } = new URL((await client.openWindow()).url)
    await expect.poll(() => page.evaluate('location.port')).toBe(port)
    await shows(/Nobody may use/, 'restarted')
  })

  it('GOV-2 freezes a task at mouse input, and resumes the same task afterwards', async () => {
    // With a lower share, the task would often be paused already when the input comes.
    await acceptInvitation('Second School', 100)
    await startEndlessTask()
    const leases = async () => (await client.status()).worker.leases.map(({ lease }) => lease)
    const before = await leases()
    for (let round = 0; round < 3; round++) {
      const stopped = waitUntilRunnersStop()
      const mouse = startInWine([toWindowsPath(NODE), '-e', MOVE_MOUSE], {
        cwd: join(APP, 'resources/askee/node_modules/askee'),
      })
      const delay = (await stopped) - Number(mouse.output().stdout)
      recordFigure('GOV-2', delay)
      expect(delay).toBeGreaterThan(-SAMPLING_MS - TICK_MS)
      await expect.poll(state).toBe('waiting')
      takeScreenshot('frozen')
      mouse.child.kill()
      await expect.poll(state).toBe('working')
      await expect.poll(() => cpuPercent(1000)).toBeGreaterThan(50)
    }
    expect(await leases()).toEqual(before)
  })

  it('DSK-2 keeps the consents and starts again when it is installed over a running app', async () => {
    await install()
    await expect.poll(() => processes(/Askee\.exe.*--hidden/)).not.toEqual([])
    // That copy lacks the options that Wine needs.
    await expect
      .poll(() => processes(/Programs.Askee/).map((pid) => process.kill(Number(pid), 'SIGKILL')))
      .toEqual([])
    startApp()
    await waitForCondition('the agent', () => isReachable(client))
    expect(await liveConsents()).toHaveLength(1)
  })

  it('DSK-2 when uninstalled, ends the consents and notifies the requester, but keeps the data', async () => {
    await expect.poll(async () => (await client.status()).peers).toContain(requester.node)
    // The uninstaller continues in a copy of itself.
    await runInWine([toWindowsPath(join(APP, 'Uninstall.exe')), '/S'])
    await expect.poll(() => existsSync(APP) || processes(/Un_A\.exe|Programs.Askee/).length > 0).toBe(false)
    expect([existsSync(SHORTCUT), existsSync(DATA)]).toEqual([false, true])
    await expect(runInWine(['reg', 'query', SCHEME_KEY])).rejects.toThrow(/exited with 1/)

    // Only an agent can read the data.
    await install()
    startInWine(['cmd', '/c', 'askee agent --network local --no-mdns'])
    await expect.poll(state).toBe('unused')
    const confirmed = (await client.consentHistory()).filter(({ act }) => act === 'told')
    expect(new Set(confirmed.map(({ consent }) => consent)).size).toBe(2)
  })
})

/** Returns the command that the registry has for `askee://` links. Wine's `start` ignores per-user handlers. */
async function linkHandler(link: string): Promise<string[]> {
  await runInWine(['reg', 'export', SCHEME_KEY, 'streams\\scheme.reg', '/y'])
  const entries = readFileSync(join(WINE_DRIVE_DIRECTORY, 'streams/scheme.reg'), 'utf16le')
  expect(entries).toContain('"URL Protocol"=""')
  const command: string = JSON.parse(/\\command\]\s+@=(".*")/.exec(entries)?.[1] ?? '""')
  return [...command.matchAll(/"(.*?)"/g)].map(([, word = '']) => (word === '%1' ? link : word))
}

function takeScreenshot(name: string): void {
  mkdirSync(SCREENSHOTS, { recursive: true })
  execFileSync('import', ['-window', 'root', join(SCREENSHOTS, `windows-${name}.png`)])
}

/** The Linux pids of the processes whose command line matches. */
function processes(pattern: RegExp): string[] {
  return readdirSync('/proc').filter((pid) => /^\d+$/.test(pid) && pattern.test(readProc(`${pid}/cmdline`)))
}

/** The CPU time of processes in milliseconds, from the Linux kernel: independent of what the agent measures. */
function readCpuTime(pids: readonly string[]): number {
  // Fields 14 and 15 of stat.
  return pids
    .flatMap((pid) => readProc(`${pid}/stat`).split(') ')[1]?.split(' ').slice(11, 13) ?? [])
    .reduce((sum, ticks) => sum + TICK_MS * Number(ticks), 0)
}

/** Measures the CPU use of all task runners, as a percentage of one core. */
async function cpuPercent(periodMs: number): Promise<number> {
  const runners = processes(RUNNER)
  const [begun, before] = [performance.now(), readCpuTime(runners)]
  await sleep(periodMs)
  return (100 * (readCpuTime(runners) - before)) / (performance.now() - begun)
}

/** Waits until the task runners have used no CPU for two seconds, and returns the time when they last used any. */
async function waitUntilRunnersStop(): Promise<number> {
  const runners = processes(RUNNER)
  let last = { at: Date.now(), cpuTime: readCpuTime(runners) }
  while (Date.now() - last.at < 2000) {
    await sleep(SAMPLING_MS)
    const cpuTime = readCpuTime(runners)
    if (cpuTime !== last.cpuTime) last = { at: Date.now(), cpuTime }
  }
  return last.at
}

/** Raises a process's priority if allowed, so that only its CPU limit slows it down, not other load on this machine. */
function prioritize(pid: string): void {
  try {
    writeFileSync(`/proc/${pid}/autogroup`, '-10')
    for (const thread of readdirSync(`/proc/${pid}/task`)) setPriority(Number(thread), -10)
  } catch {
    // Only root may do this. An idle machine does not need it.
  }
}

function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    // The process has exited.
    return ''
  }
}
