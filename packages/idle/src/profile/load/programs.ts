import { realpathSync } from 'node:fs'
import { homedir } from 'node:os'
import { isAbsolute, sep } from 'node:path'
import { orNull } from '../linux/files.ts'
import type { RunningProgram } from './sensors.ts'

/**
 * Returns those of the given programs that are running. Each is a name, a path, or a folder of programs. Case, Unicode normalization
 * and the suffixes `.exe` and `.app` are ignored.
 */
export function findRunningPrograms(
  wanted: readonly string[],
  running: readonly RunningProgram[],
): readonly string[] {
  const executables = running.map(({ executable }) => normalize(executable ?? ''))
  // A program may rename its process, so the executable's name counts too.
  const names = new Set([...running.map(({ name }) => name), ...executables].map(programName))
  names.delete('')
  const prefixes = running.filter(({ isTruncated }) => isTruncated).map(({ name }) => normalize(name))
  return wanted.filter((program) => {
    const path = resolvePath(program)
    if (path !== null && executables.some((executable) => executable.startsWith(path + sep))) return true
    return [program, path ?? program]
      .map(programName)
      .some((name) => names.has(name) || prefixes.some((prefix) => `${name}.exe`.startsWith(prefix)))
  })
}

/** Resolves an absolute or home-relative path to the real file, normalized. Returns null for a bare name or a missing file. */
function resolvePath(program: string): string | null {
  const path = program.replace(/^~(?=[/\\])/, homedir)
  return isAbsolute(path) ? orNull(() => normalize(realpathSync(path))) : null
}

function programName(path: string): string {
  return normalize(path.split(/[/\\]/).at(-1) ?? '').replace(/\.(?:exe|app)$/, '')
}

/** Normalizes a program name. It decomposes accents, so that a name truncated before an accent is still a prefix. */
function normalize(name: string): string {
  return name.toLowerCase().normalize('NFD')
}
