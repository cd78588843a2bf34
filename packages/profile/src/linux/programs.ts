import { readFileSync, readlinkSync, realpathSync } from 'node:fs'
import { homedir } from 'node:os'
import { listDirectory, orNull } from './files.ts'

/** The kernel truncates a process name to this many bytes, possibly inside a character. */
const MAX_NAME_BYTES = 15

interface RunningProcess {
  /** Normalized process name. */
  readonly name: string
  readonly isTruncated: boolean
  /** Path of the executable; null for other users' processes and kernel threads. */
  readonly executable: string | null
}

/**
 * Returns those of the given programs that are running. Each is a name, a path, or a folder of programs. Case, Unicode normalization
 * and an `.exe` suffix are ignored.
 */
export function findRunningPrograms(wanted: readonly string[]): readonly string[] {
  if (wanted.length === 0) return []
  const processes = listDirectory('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => readProcess(pid) ?? [])
  // A program may rename its process, so the executable's name counts too.
  const names = new Set(
    processes.flatMap(({ name, executable }) => [name, executable ?? ''].map(programName)),
  )
  names.delete('')
  const prefixes = processes.filter(({ isTruncated }) => isTruncated).map(({ name }) => name)
  return wanted.filter((program) => {
    const path = resolvePath(program)
    if (path !== null && processes.some(({ executable }) => executable?.startsWith(`${path}/`))) return true
    return [program, path ?? program]
      .map(programName)
      .some((name) => names.has(name) || prefixes.some((prefix) => `${name}.exe`.startsWith(prefix)))
  })
}

function readProcess(pid: string): RunningProcess | null {
  const bytes = orNull(() => readFileSync(`/proc/${pid}/comm`).subarray(0, -1))
  if (bytes === null) return null
  const name = normalize(bytes.toString().replace(/\uFFFD+$/, ''))
  return {
    name,
    isTruncated: bytes.length === MAX_NAME_BYTES && name !== '',
    // The suffix appears when the program was updated while it runs.
    executable: orNull(() => readlinkSync(`/proc/${pid}/exe`).replace(/ \(deleted\)$/, '')),
  }
}

/** Resolves an absolute or home-relative path to the real file. Returns null for a bare name or a missing file. */
function resolvePath(program: string): string | null {
  const path = program.replace(/^~(?=\/)/, homedir)
  return path.startsWith('/') ? orNull(() => realpathSync(path)) : null
}

function programName(path: string): string {
  return normalize(path.split(/[/\\]/).at(-1) ?? '').replace(/\.exe$/, '')
}

/** Normalizes a program name. It decomposes accents, so that a name truncated before an accent is still a prefix. */
function normalize(name: string): string {
  return name.toLowerCase().normalize('NFD')
}
