/** Runs a job outside Askee, for the expected output and the reference time. */
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { ProgramJob } from './catalog.ts'

export interface TimedRun {
  readonly stdout: Uint8Array
  /** User and system CPU time, in milliseconds. */
  readonly cpuTime: number
}

export interface TimedResult {
  /** The job's result file or standard output, decoded as Latin-1. */
  readonly result: string
  /** User and system CPU time, in milliseconds. */
  readonly cpuTime: number
}

/** Writes the job's files into `folder`, which is created if necessary. */
export function writeJobFiles({ files }: ProgramJob, folder: string): void {
  mkdirSync(folder, { recursive: true })
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
}

/**
 * Runs a command in `folder` and measures the CPU time of its process.
 * @throws Error if its exit code is not 0
 */
export async function runTimed(command: readonly string[], folder: string): Promise<TimedRun> {
  // Node does not report a child's CPU time; the shell does, on the last line of standard error.
  const script = 'TIMEFORMAT=$\'\\n%3U %3S\'; time "$@"'
  const { stdout, stderr } = await promisify(execFile)('bash', ['-c', script, 'bash', ...command], {
    cwd: folder,
    env: { PATH: process.env.PATH },
    encoding: 'buffer',
    maxBuffer: 1 << 26,
  })
  const [, user, system] = /(\S+) (\S+)\n$/.exec(stderr.toString()) ?? []
  return { stdout, cpuTime: 1000 * (Number(user) + Number(system)) }
}

/** Runs `command` with the job's arguments and files. Each run has a new folder, so that it never finds an earlier result. */
export async function runJobTimed(command: readonly string[], job: ProgramJob): Promise<TimedResult> {
  const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  try {
    writeJobFiles(job, folder)
    const { stdout, cpuTime } = await runTimed([...command, ...job.args], folder)
    const bytes = job.resultFile === undefined ? stdout : readFileSync(join(folder, job.resultFile))
    return { result: Buffer.from(bytes).toString('latin1'), cpuTime }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** @throws Error with the first line that differs, apart from the job's varying lines */
export function assertSameResult(
  { varyingLines, decimals }: ProgramJob,
  expected: string,
  received: string,
  label: string,
): void {
  const round = (text: string): string =>
    decimals === undefined ? text : text.replace(/\d+\.\d+/g, (number) => Number(number).toFixed(decimals))
  const linesOf = (text: string): string[] =>
    round(text)
      .split('\n')
      .filter((line) => !varyingLines?.test(line))
  const [want, got] = [linesOf(expected), linesOf(received)]
  if (want.join('') === '') throw new Error(`${label}: the native run has no output to compare with`)
  for (let line = 0; line < Math.max(want.length, got.length); line++) {
    if (want[line] !== got[line])
      throw new Error(
        `${label}, line ${line + 1}: expected ${want[line]?.slice(0, 300)}, received ${got[line]?.slice(0, 300)}`,
      )
  }
}
