import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type ControlClient, createControlClient } from '@askee/client'
import { obtainTestElectron } from '../fixtures/desktop/electron.ts'
import type { DesktopTestMachine } from '../fixtures/desktop/machine.ts'
import { AppPageDriver } from '../fixtures/desktop/page.ts'
import { waitForCondition } from '../fixtures/mesh.ts'
import { readProcFile } from './cpu-time.ts'

export const ASKEE = [
  process.execPath,
  fileURLToPath(new URL('../../apps/cli/bin/askee.js', import.meta.url)),
]
/** Linux counts CPU time in hundredths of a second. */
const TICK_MS = 10

export interface AppUsage {
  /** Private memory of all processes, in MiB. */
  readonly memory: number
  /** The part of `memory` that belongs to the agent and its descendants. */
  readonly agentMemory: number
  /** CPU time so far, in milliseconds. It includes child processes that have ended. */
  readonly cpuTime: number
  /** Each process's name and private memory, for the log. */
  readonly summary: string
}

/** One run of the desktop app, with a home directory of its own. */
export class BenchApp {
  readonly #pid: number
  readonly client: ControlClient
  readonly page: AppPageDriver

  /** @param options `askee` is the command line that starts the CLI, and `program` is Electron's executable */
  constructor(
    machine: DesktopTestMachine,
    args: readonly string[],
    { askee = ASKEE, program = join(obtainTestElectron(), 'electron') } = {},
  ) {
    const home = mkdtempSync(join(machine.shared, 'home-'))
    const port = 20_000 + Math.floor(Math.random() * 10_000)
    const environment = [
      '--unset=ASKEE_UNATTENDED',
      `HOME=${home}`,
      `ASKEE_COMMAND=${JSON.stringify(askee)}`,
      'ASKEE_AGENT_OPTIONS=["--network","local","--no-mdns"]',
    ]
    const options = ['--no-sandbox', '--disable-gpu', `--remote-debugging-port=${port}`]
    const data = join(home, 'askee')
    this.#pid = machine.start('env', ...environment, program, ...options, ...args, '--data', data)
      .pid as number
    this.client = createControlClient(join(data, 'control.sock'))
    this.page = new AppPageDriver(port)
  }

  waitForAgent(): Promise<void> {
    return waitForCondition('the agent', () => this.client.state().then(Boolean, () => false))
  }

  usage(): AppUsage {
    // The first process is `nsenter`.
    const all = processTree(this.#pid).slice(1)
    const agent = all.find((pid) => readProcFile(`${pid}/cmdline`).includes('\0agent\0'))
    return {
      memory: sum(all.map(privateMemory)),
      agentMemory: agent === undefined ? Number.NaN : sum(processTree(agent).map(privateMemory)),
      cpuTime: sum(all.map(cpuTime)),
      summary: all
        .map((pid) => `${pid === agent ? 'agent' : processName(pid)} ${privateMemory(pid).toFixed(1)} MB`)
        .join(', '),
    }
  }

  end(): void {
    // The agent first: it would outlive the app.
    // `kill` continues past a process that has just exited.
    spawnSync('sh', ['-c', `kill -KILL ${processTree(this.#pid).reverse().join(' ')}`])
  }
}

/**
 * Returns the MiB that the system cannot drop and reload from a file: anonymous, shared and swapped memory. A page that several
 * processes use is divided among them.
 */
function privateMemory(pid: number): number {
  const sizes = readProcFile(`${pid}/smaps_rollup`).matchAll(/^(?:Pss_Anon|Pss_Shmem|SwapPss): +(\d+)/gm)
  return sum([...sizes].map(([, kib]) => Number(kib))) / 1024
}

function cpuTime(pid: number): number {
  const fields = (readProcFile(`${pid}/stat`).split(') ')[1] ?? '').split(' ')
  // utime, stime, cutime and cstime
  return sum(fields.slice(11, 15).map(Number)) * TICK_MS
}

function processName(pid: number): string {
  return /--type=([\w-]+)/.exec(readProcFile(`${pid}/cmdline`))?.[1] ?? readProcFile(`${pid}/comm`).trim()
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

/** Returns the ids of a process and its descendants. */
function processTree(pid: number): number[] {
  return [pid, ...childrenOf(pid).flatMap(processTree)]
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
