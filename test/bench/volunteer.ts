import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { askee, waitForCommandExit } from '../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
} from '../fixtures/mesh.ts'
import { compileModules } from '../fixtures/modules.ts'
import { formatCpuTimePerTask, readProcessCpuTime } from './cpu-time.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const MIB = 1024 * 1024
/** Number of tasks that the volunteer runs at once. The native reference uses as many processes. */
const SLOTS = 2
/** Interval between status requests, in milliseconds. */
const STATUS_INTERVAL = 200

interface Run {
  readonly perSecond: number
  /** Peak resident memory of the requester's agent, and its growth over the run, in MiB. */
  readonly peak: number
  readonly growth: number
  /** Slowest status request, in milliseconds. */
  readonly status: number
  /** Median status request, in milliseconds. */
  readonly medianStatus: number
  /** CPU time per task, formatted. */
  readonly spent: string
}

export function formatCampaignRun({ perSecond, peak, growth, status, medianStatus, spent }: Run): string {
  const [speed, peakMib, growthMib] = [perSecond.toFixed(1), peak.toFixed(0), growth.toFixed(0)]
  return `  ${speed}/s, peak ${peakMib} MB, growth ${growthMib}, status ${medianStatus.toFixed(0)} ms, slowest ${status.toFixed(0)} ms; CPU time per task: ${spent}`
}

/**
 * M-17: throughput and memory with the real CLI, the researcher's agent and one volunteer, until the results are on
 * disk.
 * @param tasks the number of small tasks; a second campaign has a tenth as many, with results of 1 MiB
 */
export async function measureVolunteerThroughput(
  log: ProgressLogger,
  tasks: number,
): Promise<BenchmarkResult[]> {
  const directory = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  const modules = await compileModules(['echo', 'large-result', 'endless'])
  const mesh = new AgentMeshFixture()
  try {
    const requester = await mesh.start('requester')
    const worker = await mesh.start('worker', requester.addresses, ['--slots', String(SLOTS)])
    await grantTestConsent(worker, requester)
    const inputs = Array.from({ length: tasks }, (_, i) => join(directory, `${i}`))
    for (const [i, path] of inputs.entries()) writeFileSync(path, `input ${i}`)
    const few = inputs.slice(0, Math.ceil(tasks / 10))
    const submit = (module: string) => [
      ...['submit', modules.path(module), '--data', join(mesh.directory, 'requester')],
      ...['--purpose', TEST_CONSENT_PURPOSE, '--f', '0', '--memory-mb', '2', '--deadline-minutes', '600'],
    ]
    const run = (name: string, module: string, files: readonly string[]) =>
      measureCampaign({ requester, worker }, files, join(directory, name), submit(module))
    // Warm-up: opens the sessions, compiles the module and starts a spare process.
    await run('warm', 'echo', few.slice(0, 10))
    log(`M-17: ${tasks} small tasks on one volunteer …`)
    const small = await run('small', 'echo', inputs)
    log(formatCampaignRun(small))
    log('M-17: the same by cp, started by xargs …')
    const native = await copyRate(inputs, join(directory, 'native'))
    log(`M-17: ${few.length} results of 1 MiB …`)
    const large = await run('large', 'large-result', few)
    log(formatCampaignRun(large))
    log('M-17: controls …')
    // Each task runs out of fuel after a few tenths of a second.
    const slow = await measureCampaign(
      { requester, worker },
      few.slice(0, 20),
      join(directory, 'slow'),
      [...submit('endless'), '--fuel', '300000000'],
      '.failed',
    )
    const results = readdirSync(join(directory, 'large')).filter((name) => name.endsWith('.out'))
    const controlMemory = await measureMemoryOfReadingFiles(join(directory, 'large'), results)
    const frozen = await frozenStatus(requester)
    const common = { id: 'M-17', better: 'lower' } as const
    return [
      {
        ...common,
        what: `small tasks a second from one volunteer (${SLOTS} slots, ${tasks} tasks), results on the researcher's disk`,
        value: small.perSecond,
        unit: '/s',
        least: 100,
        aim: 300,
        better: 'higher',
        references: [{ what: `xargs -P ${SLOTS} cp`, value: native }],
        control: { what: 'tasks that compute until their fuel is spent', value: slow.perSecond },
      },
      {
        ...common,
        what: `memory of the requester's agent, ${tasks} small tasks and ${few.length} results of 1 MiB`,
        value: Math.max(small.peak, large.peak),
        unit: 'MB',
        least: 400,
        aim: 200,
        references: [],
        control: { what: 'a Node process that reads the large results', value: controlMemory },
      },
      {
        ...common,
        what: 'slowest status of the requester meanwhile',
        value: Math.max(small.status, large.status),
        unit: 'ms',
        least: 100,
        aim: 50,
        references: [],
        control: { what: 'an agent stopped for half a second', value: frozen },
      },
    ]
  } finally {
    await mesh.stop()
    modules.remove()
    rmSync(directory, { recursive: true })
  }
}

/**
 * Runs a researcher's command until all results are on disk, and measures both agents meanwhile.
 * @param suffix the extension that every result must have; `.failed` if the tasks are meant to trap
 */
export async function measureCampaign(
  { requester, worker }: { readonly requester: RunningAgent; readonly worker: RunningAgent },
  inputs: readonly string[],
  folder: string,
  args: readonly string[],
  suffix: '.out' | '.failed' = '.out',
): Promise<Run> {
  const over = new AbortController()
  const before = readResidentMiB(requester, 'VmRSS')
  const spent = () => [readProcessCpuTime(requester.pid), readProcessCpuTime(worker.pid)] as const
  const [requesterBefore, workerBefore] = spent()
  const watching = statusTimes(requester, over.signal)
  // If the command fails too, its error is the one to report.
  watching.catch(() => undefined)
  const started = performance.now()
  const { stderr } = await askee([...args, '--wait', '--output-dir', folder, '--input', ...inputs])
  const seconds = (performance.now() - started) / 1000
  const [requesterAfter, workerAfter] = spent()
  over.abort()
  const files = readdirSync(folder).filter((name) => name.endsWith(suffix)).length
  if (files !== inputs.length) throw new Error(`expected ${inputs.length} results, found ${files}: ${stderr}`)
  const times = (await watching).sort((a, b) => a - b)
  const each = [
    `requester ${formatCpuTimePerTask(requesterBefore, requesterAfter, inputs.length)}`,
    `volunteer ${formatCpuTimePerTask(workerBefore, workerAfter, inputs.length)}`,
  ]
  return {
    perSecond: inputs.length / seconds,
    peak: readResidentMiB(requester, 'VmHWM'),
    growth: readResidentMiB(requester, 'VmRSS') - before,
    status: times.at(-1) ?? 0,
    medianStatus: times[times.length >> 1] ?? 0,
    spent: each.join('; '),
  }
}

/** Requests the status repeatedly until aborted, and returns the duration of each request. */
async function statusTimes({ client }: RunningAgent, signal: AbortSignal): Promise<number[]> {
  const times: number[] = []
  while (!signal.aborted) {
    const startedAt = performance.now()
    await client.status()
    times.push(performance.now() - startedAt)
    await new Promise((resolve) => setTimeout(resolve, STATUS_INTERVAL))
  }
  return times
}

/** Returns a process's current or peak resident memory, in MiB. */
export function readResidentMiB({ pid }: { readonly pid: number }, field: 'VmRSS' | 'VmHWM'): number {
  const line = new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))
  return Number(line?.[1]) / 1024
}

/** The baseline without Askee: copies each input with one `cp` process. Returns files per second. */
async function copyRate(inputs: readonly string[], folder: string): Promise<number> {
  mkdirSync(folder)
  const started = performance.now()
  const child = spawn('xargs', ['-P', String(SLOTS), '-n', '1', 'cp', '-t', folder], {
    stdio: ['pipe', 'inherit', 'inherit'],
  })
  child.stdin.end(inputs.join('\n'))
  await waitForCommandExit(child)
  return inputs.length / ((performance.now() - started) / 1000)
}

/** Returns the resident memory, in MiB, of a Node process that has read all the named files into memory. */
export async function measureMemoryOfReadingFiles(folder: string, names: readonly string[]): Promise<number> {
  const code = `const { readFileSync } = require('node:fs')
    const all = JSON.parse(readFileSync(0, 'utf8')).map((name) => readFileSync(name))
    console.log(process.memoryUsage.rss(), all.length)`
  const child = spawn(process.execPath, ['-e', code], { cwd: folder, stdio: ['pipe', 'pipe', 'inherit'] })
  child.stdin.end(JSON.stringify(names))
  const { stdout } = await waitForCommandExit(child)
  return Number(stdout.split(' ')[0]) / MIB
}

async function frozenStatus({ pid, client }: RunningAgent): Promise<number> {
  process.kill(pid, 'SIGSTOP')
  setTimeout(() => process.kill(pid, 'SIGCONT'), 500)
  const startedAt = performance.now()
  await client.status()
  return performance.now() - startedAt
}
