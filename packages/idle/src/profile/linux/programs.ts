import { readFileSync, readlinkSync } from 'node:fs'
import type { RunningProgram } from '../load/sensors.ts'
import { listDirectory, orNull } from './files.ts'

/** The kernel truncates a process name to this many bytes, possibly inside a character. */
const MAX_NAME_BYTES = 15

export function listPrograms(): RunningProgram[] | null {
  const pids = listDirectory('/proc').filter((name) => /^\d+$/.test(name))
  return pids.length === 0 ? null : pids.flatMap((pid) => readProcess(pid) ?? [])
}

function readProcess(pid: string): RunningProgram | null {
  const bytes = orNull(() => readFileSync(`/proc/${pid}/comm`).subarray(0, -1))
  if (bytes === null) return null
  const name = bytes.toString().replace(/\uFFFD+$/, '')
  return {
    name,
    isTruncated: bytes.length === MAX_NAME_BYTES && name !== '',
    // The suffix appears when the program was updated while it runs.
    executable: orNull(() => readlinkSync(`/proc/${pid}/exe`).replace(/ \(deleted\)$/, '')),
  }
}
