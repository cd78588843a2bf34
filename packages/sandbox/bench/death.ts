import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { benchmarkSize } from '@askee/core/testing'
import { createNativeExecutor, locateNativeBinaries } from '../src/index.ts'
import { buildTaskFromInstructions } from '../src/testing/index.ts'
import { findBusiestWarden, listDescendants, measureTimeUntilAllExit } from './processes.ts'
import {
  BENCHMARK_COMPONENTS,
  buildSmallExecutionRequest,
  collectSamples,
  quantile,
  withExecutor,
} from './sample.ts'

/** Milliseconds from SIGKILL until all of the killed process's descendants have stopped running. */
export interface ProcessExitDelays {
  readonly median: number
  readonly most: number
}

export interface ExitDelayResults {
  /** How long a running task, a frozen task and a spare runner of the portable executor outlive their killed agent. */
  readonly portable: ProcessExitDelays
  /** How long the native executor's processes outlive their killed agent. Null if that executor is not built. */
  readonly native: ProcessExitDelays | null
  /** How long a busy runner outlives its killed warden. Null if the warden is not built. */
  readonly warden: ProcessExitDelays | null
  /** Baseline: how long a busy `bwrap --die-with-parent` process outlives its killed parent. Null without bubblewrap. */
  readonly bubblewrap: ProcessExitDelays | null
  /**
   * Baseline: how long a busy Node child process outlives its killed parent, if the child relies on noticing that stdin has
   * closed. A child that never exits counts with the timeout.
   */
  readonly bareNode: ProcessExitDelays
}

export const BUBBLEWRAP_PATH = '/usr/bin/bwrap'
const AGENT = fileURLToPath(new URL('../test/agent-death.ts', import.meta.url))
const STARTER = fileURLToPath(new URL('starter.cjs', import.meta.url))
const GIVE_UP = benchmarkSize(2000, 200)
const SPIN = 'process.stdin.on("end", () => process.exit()).resume(); setTimeout(() => { for (;;); }, 50)'
const CONFINED = ['--unshare-all', '--die-with-parent', '--ro-bind', '/', '/', '--proc', '/proc']

/** Measures how long child processes keep running after their parent is killed. Each kind of parent is killed `deaths` times. */
export async function measureExitDelays(deaths = benchmarkSize(20, 1)): Promise<ExitDelayResults> {
  const hasNative = !('missing' in locateNativeBinaries())
  return {
    portable: await agentDeaths(deaths, AGENT, 'probe'),
    native: hasNative ? await agentDeaths(deaths, AGENT, 'native') : null,
    warden: hasNative ? await wardenDeaths(deaths) : null,
    bubblewrap: existsSync(BUBBLEWRAP_PATH)
      ? await agentDeaths(deaths, STARTER, BUBBLEWRAP_PATH, ...CONFINED, process.execPath, '-e', SPIN)
      : null,
    bareNode: await agentDeaths(Math.min(3, deaths), STARTER, process.execPath, '-e', SPIN),
  }
}

/** Starts and kills an agent `deaths` times, and measures how long its child processes survive. */
async function agentDeaths(deaths: number, ...args: readonly string[]): Promise<ProcessExitDelays> {
  const values = await collectSamples(deaths, async () => {
    const agent = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    const line = await new Promise<string>((resolve) =>
      agent.stdout.once('data', (data) => resolve(String(data))),
    )
    const work = line.trim().split(' ').map(Number)
    const start = performance.now()
    agent.kill('SIGKILL')
    const span = await measureTimeUntilAllExit(work, start, GIVE_UP)
    endAll(work)
    return span
  })
  return spans(values)
}

async function wardenDeaths(deaths: number): Promise<ProcessExitDelays> {
  const binaries = locateNativeBinaries()
  if ('missing' in binaries) throw new Error(binaries.missing)
  const module = await buildTaskFromInstructions('(loop $again (br $again))')
  return withExecutor(
    createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, spares: 0 }),
    async (executor) => {
      const values = await collectSamples(deaths, async () => {
        const execution = await executor.execute(buildSmallExecutionRequest(module))
        await new Promise((resolve) => setTimeout(resolve, 300))
        // The executor also has spare wardens, and a helper that starts them.
        const warden = findBusiestWarden(process.pid)
        if (warden === undefined) throw new Error('expected a running warden')
        const work = listDescendants(warden)
        const start = performance.now()
        process.kill(warden, 'SIGKILL')
        const span = await measureTimeUntilAllExit(work, start, GIVE_UP)
        await execution.outcome
        return span
      })
      return spans(values)
    },
  )
}

function endAll(pids: readonly number[]): void {
  for (const pid of pids) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // The process has already exited.
    }
  }
}

function spans(values: readonly number[]): ProcessExitDelays {
  return { median: quantile(values, 0.5), most: Math.max(...values) }
}

if (import.meta.main) console.dir(await measureExitDelays(), { depth: 4 })
