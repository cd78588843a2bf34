/** Runs a job outside Askee, for the expected output and the reference time. */
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { ProgramJob } from './catalog.ts'

export interface TimedRun {
  readonly stdout: Uint8Array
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
