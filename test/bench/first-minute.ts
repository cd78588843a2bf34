import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { IS_SMOKE_RUN } from '@askee/core/testing'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const ROOT = fileURLToPath(new URL('../../', import.meta.url))

/**
 * M-14: how long a new user waits for the first simulation, in a fresh clone of the last commit, after `npm ci`.
 * A smoke run only simulates, in this checkout.
 */
export async function measureFirstSimulation(log: ProgressLogger): Promise<BenchmarkResult[]> {
  if (IS_SMOKE_RUN) {
    await simulate(ROOT, ['--nodes', '1', '--f', '0', '--workload', 'primes'])
    return []
  }
  const folder = mkdtempSync(join(tmpdir(), 'askee-first-'))
  try {
    log('M-14: npm ci in a fresh clone …')
    run('git', ['clone', '--quiet', ROOT, folder], tmpdir())
    const installed = run('npm', ['ci'], folder)
    log('M-14: npm run simulate …')
    const { first, whole } = await simulate(folder)
    log('M-14: control, compiling wasmtime first …')
    const compiled = run('npm', ['run', 'build:native'], folder)
    const common = { unit: 's', better: 'lower', references: [{ what: 'npm ci', value: installed }] } as const
    const control = (value: number) => ({ what: 'wasmtime compiled first', value: compiled + value })
    return [
      {
        id: 'M-14',
        what: 'after npm ci: first verified result',
        value: first,
        least: 45,
        aim: 30,
        ...common,
        control: control(first),
      },
      {
        id: 'M-14',
        what: 'after npm ci: whole simulation',
        value: whole,
        least: 90,
        aim: 60,
        ...common,
        control: control(whole),
      },
    ]
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Runs a command and returns its duration in seconds. */
function run(command: string, args: readonly string[], cwd: string): number {
  const startedAt = performance.now()
  const { status } = spawnSync(command, args, { cwd, stdio: ['ignore', 'ignore', 2] })
  if (status !== 0) throw new Error(`${command} ${args.join(' ')} failed`)
  return (performance.now() - startedAt) / 1000
}

/** Returns the seconds until the output shows the first verified results, and until the simulation ends. */
async function simulate(
  cwd: string,
  options: readonly string[] = [],
): Promise<{ first: number; whole: number }> {
  const startedAt = performance.now()
  const seconds = (): number => (performance.now() - startedAt) / 1000
  const child = spawn('npm', ['run', 'simulate', '--', ...options], {
    cwd,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const ended = new Promise((resolve) => child.once('exit', resolve))
  let first = Number.POSITIVE_INFINITY
  for await (const line of createInterface({ input: child.stdout })) {
    if (first === Number.POSITIVE_INFINITY && line.startsWith('✓ voting')) first = seconds()
  }
  if ((await ended) !== 0) throw new Error('the simulation failed')
  return { first, whole: seconds() }
}
