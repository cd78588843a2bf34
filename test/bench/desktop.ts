import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { type ControlClient, createControlClient } from '@askee/client'
import { benchmarkSize } from '@askee/core/testing'
import { desktopTestSkipReason, obtainTestElectron } from '../desktop/electron.ts'
import { DesktopTestMachine } from '../desktop/machine.ts'
import { installDebianPackages } from '../desktop/packages.ts'
import { AppPageDriver } from '../desktop/page.ts'
import { AgentMeshFixture, waitForCondition } from '../e2e/mesh.ts'
import { readProcFile } from './cpu-time.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const ROOT = fileURLToPath(new URL('../../', import.meta.url))
const APP = join(ROOT, 'apps/desktop/build')
const SOURCE = join(ROOT, 'apps/cli/src/main.ts')
const ASKEE = [process.execPath, join(ROOT, 'apps/cli/bin/askee.js')]
const PURPOSE = 'Finding prime numbers for a school'
/** Number of app starts that are timed. Every second one has a cold page cache. */
const STARTS = benchmarkSize(10, 1)
/** How long to wait after a start for the app's background work to finish. */
const SETTLE_MS = benchmarkSize(40_000, 500)
const IDLE_MS = benchmarkSize(120_000, 100)
/** Linux counts CPU time in hundredths of a second. */
const TICK_MS = 10

interface Usage {
  /** Proportional set size in MiB: shared pages are divided among the processes that use them. */
  readonly memory: number
  readonly agentMemory: number
  /** CPU time so far, in milliseconds. */
  readonly cpuTime: number
}

/**
 * Runs the desktop app on a virtual screen. Measures the time until the consent screen appears (DSK-1), and the memory and
 * CPU time of the tray icon and the agent while idle (M-13).
 */
export async function measureDesktopApp(log: ProgressLogger): Promise<BenchmarkResult[]> {
  const missing = desktopTestSkipReason()
  if (missing !== undefined) {
    log(`the desktop app was not measured: ${missing}`)
    return []
  }
  const mesh = new AgentMeshFixture()
  const machine = new DesktopTestMachine()
  try {
    const requester = await mesh.start('requester')
    const { link } = await requester.client.createInvitation({
      purpose: PURPOSE,
      kinds: ['scientific-compute'],
    })
    // The first call downloads Electron, which must not count as a start.
    obtainTestElectron()
    await machine.waitUntilReady()
    log('DSK-1: from a double click on an invitation to its consent screen …')
    const opened: { seconds: number; memory: number }[] = []
    for (let index = 0; index < STARTS; index++) {
      if (index % 2 === 1) dropPageCache()
      opened.push(await open(machine, link))
    }
    const control = await open(machine, link, [
      'sh',
      '-c',
      `sleep ${benchmarkSize(5, 0)}; exec "$0" "$@"`,
      process.execPath,
      SOURCE,
    ])
    log(`  ${opened.map(({ seconds }) => `${seconds.toFixed(1)} s`).join(', ')}`)

    log('M-13: an icon and nothing else …')
    const bare = await idle(new BenchApp(machine, [bareApp(machine.shared)]), 0)
    log('M-13: the installed app with one consent and one peer, without a window …')
    await installDebianPackages(machine)
    const app = new BenchApp(machine, ['--hidden'], 'installed')
    const startedAt = performance.now()
    await waitForCondition('the agent', () => app.isAgentReady(), 120)
    const starting = app.usage()
    const startingPercent = (100 * starting.cpuTime) / (performance.now() - startedAt)
    await app.agreeTo(link)
    const hidden = await idle(app, IDLE_MS)
    return [
      {
        id: 'DSK-1',
        what: 'from a double click on an invitation to its consent screen, where Askee was never started, the slowest start',
        value: Math.max(...opened.map(({ seconds }) => seconds)),
        unit: 's',
        least: 5,
        aim: 3,
        better: 'lower',
        references: [],
        control: { what: 'its agent started 5 s late', value: control.seconds },
      },
      {
        id: 'M-13',
        what: 'memory of the app with its icon and no window, agent included',
        value: hidden.memory,
        unit: 'MB',
        least: 230,
        aim: 200,
        better: 'lower',
        references: [{ what: 'the same Electron with an icon and nothing else', value: bare.memory }],
        control: { what: 'with a window open, its agent run from source', value: control.memory },
      },
      {
        id: 'M-13',
        what: 'memory of its agent',
        value: hidden.agentMemory,
        unit: 'MB',
        least: 100,
        aim: 80,
        better: 'lower',
        references: [],
        control: { what: 'just after its start', value: starting.agentMemory },
      },
      {
        id: 'M-13',
        what: 'CPU time of the same, of one core',
        value: hidden.percent,
        unit: '%',
        least: 1,
        aim: 0.3,
        better: 'lower',
        references: [],
        control: { what: 'while it starts', value: startingPercent },
      },
    ]
  } finally {
    await machine.stop()
    await mesh.stop()
  }
}

/** One run of the app, with a home directory of its own. */
class BenchApp {
  readonly #pid: number
  readonly #client: ControlClient
  readonly page: AppPageDriver

  /** @param askee the command line that starts the CLI, or `installed` for the app of the Debian packages */
  constructor(
    machine: DesktopTestMachine,
    args: readonly string[],
    askee: readonly string[] | 'installed' = ASKEE,
  ) {
    const home = mkdtempSync(join(machine.shared, 'home-'))
    const port = 20_000 + Math.floor(Math.random() * 10_000)
    const environment = [
      `HOME=${home}`,
      ...(askee === 'installed' ? ['PATH=/usr/bin'] : [`ASKEE_COMMAND=${JSON.stringify(askee)}`]),
      'ASKEE_AGENT_OPTIONS=["--network","local","--no-mdns"]',
    ]
    const electron = askee === 'installed' ? 'askee-desktop' : join(obtainTestElectron(), 'electron')
    const options = ['--no-sandbox', '--disable-gpu', `--remote-debugging-port=${port}`]
    const child = machine.start(
      'env',
      ...environment,
      electron,
      ...options,
      ...args,
      '--data',
      join(home, 'askee'),
    )
    this.#pid = child.pid as number
    this.#client = createControlClient(join(home, 'askee/control.sock'))
    this.page = new AppPageDriver(port)
  }

  isAgentReady(): Promise<boolean> {
    return this.#client.state().then(
      () => true,
      () => false,
    )
  }

  async agreeTo(link: string): Promise<void> {
    const { id } = await this.#client.join(link)
    await this.#client.agree(id, (await this.#client.review(id, {})).textDigest)
  }

  /** Returns the total memory and CPU time of the app's processes, including the agent. */
  usage(): Usage {
    const all = this.#processes().map((pid) => {
      const memory = /^Pss:\s+(\d+) kB$/m.exec(readProcFile(`${pid}/smaps_rollup`))?.[1] ?? 0
      const [, , , , , , , , , , , user = 0, system = 0] = (
        readProcFile(`${pid}/stat`).split(') ')[1] ?? ''
      ).split(' ')
      const isAgent = readProcFile(`${pid}/cmdline`).includes('\0agent\0')
      return { isAgent, memory: Number(memory) / 1024, cpuTime: (Number(user) + Number(system)) * TICK_MS }
    })
    return {
      memory: all.reduce((sum, { memory }) => sum + memory, 0),
      agentMemory: all.find(({ isAgent }) => isAgent)?.memory ?? Number.NaN,
      cpuTime: all.reduce((sum, { cpuTime }) => sum + cpuTime, 0),
    }
  }

  async end(): Promise<void> {
    // The agent first: it would outlive the app.
    // `kill` continues past a process that has just exited.
    spawnSync('sh', ['-c', `kill -KILL ${this.#processes().reverse().join(' ')}`])
  }

  /** Returns the ids of the app's main process and its descendants. */
  #processes(): number[] {
    const found = [this.#pid]
    for (const pid of found) found.push(...childrenOf(pid))
    return found.filter((pid) => existsSync(`/proc/${pid}/exe`))
  }
}

function childrenOf(pid: number): number[] {
  try {
    return readdirSync(`/proc/${pid}/task`).flatMap((thread) =>
      readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').split(' ').filter(Boolean).map(Number),
    )
  } catch {
    // The process has just exited.
    return []
  }
}

async function open(
  machine: DesktopTestMachine,
  link: string,
  askee = ASKEE,
): Promise<{ seconds: number; memory: number }> {
  const startedAt = performance.now()
  const app = new BenchApp(machine, [APP, link], askee)
  await waitForCondition('the consent screen', async () => (await app.page.text()).includes(PURPOSE), 120)
  const seconds = (performance.now() - startedAt) / 1000
  const { memory } = app.usage()
  await app.end()
  return { seconds, memory }
}

/** Waits for start-up work to finish, measures the app's memory and CPU use for `duration` milliseconds, and quits the app. */
async function idle(app: BenchApp, duration: number): Promise<Usage & { percent: number }> {
  await sleep(SETTLE_MS)
  const before = app.usage().cpuTime
  await sleep(duration)
  const usage = app.usage()
  await app.end()
  return { ...usage, percent: duration === 0 ? 0 : (100 * (usage.cpuTime - before)) / duration }
}

/** Writes an Electron app that only shows a tray icon, and returns its folder. */
function bareApp(folder: string): string {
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
