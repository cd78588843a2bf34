/** Finds the Fortran front ends, which the user installs: LLVM's flang, and f2c. */
import { spawnSync } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/** The major version of flang. Its code must match the pinned runtime library, and Zig's clang must be able to read it. */
const FLANG_VERSION = 19

export const FLANG_REMEDY: string = `install flang ${FLANG_VERSION} (Debian, Ubuntu: sudo apt-get install flang-${FLANG_VERSION}). No other version works, and Homebrew has only newer ones: on a Mac, build in a Debian container`
export const F2C_REMEDY = 'install f2c (Debian, Ubuntu: sudo apt-get install f2c)'

export interface FortranTool {
  readonly command: 'askee fc' | 'askee f77'
  /** What to install for the command; null if its front end is on PATH. */
  readonly remedy: string | null
}

export function checkFortranTools(): FortranTool[] {
  return [
    { command: 'askee fc', remedy: findFlang() === undefined ? FLANG_REMEDY : null },
    { command: 'askee f77', remedy: findOnPath('f2c').length === 0 ? F2C_REMEDY : null },
  ]
}

/** Returns the real path of flang, if the required version is on PATH. */
export function findFlang(): string | undefined {
  const hasVersion = (path: string): boolean =>
    String(spawnSync(path, ['--version']).stdout).includes(`version ${FLANG_VERSION}.`)
  const path = findOnPath(`flang-new-${FLANG_VERSION}`)[0] ?? findOnPath('flang-new').find(hasVersion)
  return path && realpathSync(path)
}

function findOnPath(name: string): string[] {
  return (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, process.platform === 'win32' ? `${name}.exe` : name))
    .filter(existsSync)
}
