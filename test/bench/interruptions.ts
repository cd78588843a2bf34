/** M-20: the CPU time that a long FastTree task loses when its volunteer is paused, stopped and killed. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { benchmarkSize, IS_SMOKE_RUN } from '@askee/core/testing'
import { type BuiltProgram, buildProgram, findMissingBuildTools } from '../platform/programs/build.ts'
import { FASTTREE_PROGRAM, type ProgramJob } from '../platform/programs/catalog.ts'
import { runTimed, type TimedRun, writeJobFiles } from '../platform/programs/run.ts'
import { LongTaskFixture } from './long-task.ts'
import { estimateLostCpuTime } from './lost-time.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { buildSmallProgram } from './small-program.ts'

/** The input size factor at which native FastTree takes one minute of CPU time on the reference machine. */
const SCALE_PER_MINUTE = 16
const PAUSE_MS = 10_000
/**
 * CPU time that the task may use before it is first interrupted. Losing this much time by restarting the task would fail the
 * benchmark.
 */
const FIRST_INTERRUPTION_MS = benchmarkSize(15_000, 0)
/** The volunteer is killed once the task has run for this fraction of the native CPU time. */
const KILL_SHARE = 0.7

/**
 * On CPUs with fused multiply-add, glibc's exp and log can differ from wasi-libc's in the last bit, which changes a digit
 * in some large trees. This setting selects glibc's portable versions.
 */
const WITHOUT_FMA = 'GLIBC_TUNABLES=glibc.cpu.hwcaps=-FMA,-FMA4'

/** Lost CPU time, in milliseconds. */
interface Losses {
  readonly stop: number
  readonly kill: number
  /** The CPU time that the task had used when it was killed. Without checkpoints, all of this time would have been lost. */
  readonly atRisk: number
}

/**
 * M-20: interrupts a long task in several ways, and measures the CPU time that each interruption wastes.
 * @param minutes roughly how much CPU time the native program should need for the generated input
 * @throws Error if the task's output differs from the native program's
 */
export async function measureInterruptions(log: ProgressLogger, minutes: number): Promise<BenchmarkResult[]> {
  if (IS_SMOKE_RUN) {
    // Each interruption takes several progress reports, so there is only one.
    const small = buildSmallProgram()
    await withTask(log, small, small.job(minutes * SCALE_PER_MINUTE), async (task) => {
      await warmUp(task)
      await interrupt(log, task, 'the clean stop', () => task.restartVolunteer('stop'))
    })
    return []
  }
  const missing = findMissingBuildTools()
  if (missing.length > 0) {
    log(`M-20: skipped, missing ${missing.join(', ')}`)
    return []
  }
  log(`M-20: FastTree for about ${minutes} CPU minutes, natively and on an interrupted volunteer …`)
  const program = await buildProgram(FASTTREE_PROGRAM, log)
  const job = program.job(minutes * SCALE_PER_MINUTE)
  const native = runNatively(program, job)
  const losses = await withTask(log, program, job, (task) => runInterrupted(log, task, native, minutes))
  log('M-20: control …')
  const revoked = await withTask(log, program, job, (task) => runRevoked(log, task))
  // A short task cannot lose five minutes, so its minimum is lowered until a restart from zero fails it.
  const killMinimum = Math.min(300, (0.9 * losses.atRisk) / 1000)
  const common = { id: 'M-20', unit: 's', better: 'lower', references: [], isInUserTable: true } as const
  return [
    {
      ...common,
      what: 'CPU time lost when the volunteer stops cleanly, including the restart of the task',
      value: losses.stop / 1000,
      least: 5,
      aim: 0,
      control: { what: 'consent revoked, which erases checkpoints', value: revoked / 1000 },
    },
    {
      ...common,
      what: `CPU time lost when the volunteer is killed once, ${seconds(losses.atRisk)} into the task`,
      value: losses.kill / 1000,
      least: killMinimum,
      aim: Math.min(60, killMinimum),
      control: { what: 'all progress until the kill (calculated)', value: losses.atRisk / 1000 },
    },
  ]
}

async function runInterrupted(
  log: ProgressLogger,
  task: LongTaskFixture,
  nativeRun: Promise<TimedRun>,
  minutes: number,
): Promise<Losses> {
  await warmUp(task)
  const pause = await interrupt(log, task, 'the pause', async () => {
    await task.command('volunteer', ['pause'])
    await sleep(PAUSE_MS)
    await task.command('volunteer', ['resume'])
  })
  const stop = await interrupt(log, task, 'the clean stop', () => task.restartVolunteer('stop'))
  const progress = (): number => task.cpuTime() - pause - stop
  await task.runUntil('the time of the kill', () => progress() >= KILL_SHARE * minutes * 60_000)
  const atRisk = progress()
  const kill = await interrupt(log, task, 'the kill', () => task.restartVolunteer('kill'))
  const [output, native] = await Promise.all([task.output(), nativeRun])
  if (Buffer.compare(output, native.stdout) !== 0)
    throw new Error('the output of the interrupted task differs from the native output')
  const ratio = (task.cpuTime() / native.cpuTime).toFixed(2)
  log(
    `  the output equals the native one; ${seconds(task.cpuTime())} of CPU time in all, ${ratio} × native (${seconds(native.cpuTime)})`,
  )
  return { stop, kill, atRisk }
}

/**
 * The benchmark's deliberately bad run. Revokes consent and grants it again, so that the task starts over. Returns the lost CPU
 * time.
 */
async function runRevoked(log: ProgressLogger, task: LongTaskFixture): Promise<number> {
  await warmUp(task)
  return interrupt(log, task, 'the revocation', async () => {
    await task.command('volunteer', ['consent', 'revoke', '--all'])
    await task.join()
  })
}

function warmUp(task: LongTaskFixture): Promise<void> {
  const isWarm = (): boolean => task.samples.length >= 2 && task.cpuTime() >= FIRST_INTERRUPTION_MS
  return task.runUntil('the first progress reports', isWarm)
}

/** Interrupts the task with `action`, waits until the task is past its earlier progress, and returns the lost CPU time. */
async function interrupt(
  log: ProgressLogger,
  task: LongTaskFixture,
  name: string,
  action: () => Promise<void>,
): Promise<number> {
  const interruptedAt = task.cpuTime()
  await action()
  await task.runUntil(
    `its recovery from ${name}`,
    () => estimateLostCpuTime(task.samples, interruptedAt) !== undefined,
  )
  const lost = estimateLostCpuTime(task.samples, interruptedAt) ?? Number.NaN
  log(`  ${name}, after ${seconds(interruptedAt)} of CPU time: ${seconds(lost)} lost`)
  return lost
}

async function withTask<T>(
  log: ProgressLogger,
  program: BuiltProgram,
  job: ProgramJob,
  use: (task: LongTaskFixture) => Promise<T>,
): Promise<T> {
  const task = new LongTaskFixture(log)
  try {
    await task.start(program.wasm, job)
    return await use(task)
  } finally {
    await task.stop()
  }
}

async function runNatively(program: BuiltProgram, job: ProgramJob): Promise<TimedRun> {
  const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  try {
    writeJobFiles(job, folder)
    return await runTimed(['env', WITHOUT_FMA, program.native, ...job.args], folder)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

function seconds(milliseconds: number): string {
  return `${(milliseconds / 1000).toFixed(1)} s`
}
