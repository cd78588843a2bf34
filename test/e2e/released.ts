import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The released version that every later one must open the data of, and work with. */
const RELEASED = 'a6873c7'
/** The second release, the first to run WASI programs. */
export const SECOND_RELEASE = 'e031970'
const ROOT = fileURLToPath(new URL('../../', import.meta.url))

export interface ReleasedVersion {
  /** Its `askee` command. */
  readonly main: string
  remove(): void
}

/** Why the released version cannot be had here; undefined when it can. */
export function releasedIsMissing(): string | undefined {
  const { status } = spawnSync('git', ['-C', ROOT, 'cat-file', '-e', `${RELEASED}^{commit}`], {
    stdio: 'ignore',
  })
  return status === 0 ? undefined : `this checkout has no history back to ${RELEASED} (git fetch --unshallow)`
}

/** The released version, built beside this checkout's dependencies: its agents start from source in three times the time. */
export function openReleased(commit: string = RELEASED): ReleasedVersion {
  const folder = mkdtempSync(join(tmpdir(), 'askee-released-'))
  const parts = ['apps', 'packages', 'scripts', 'package.json']
  const archive = execFileSync('git', ['-C', ROOT, 'archive', commit, ...parts], {
    maxBuffer: 256 * 1024 * 1024,
  })
  execFileSync('tar', ['-x', '-C', folder], { input: archive })
  const modules = join(folder, 'node_modules')
  mkdirSync(join(modules, '@askee'), { recursive: true })
  for (const name of readdirSync(join(ROOT, 'node_modules'))) {
    if ((!name.startsWith('.') || name === '.package-lock.json') && name !== '@askee') {
      symlinkSync(join(ROOT, 'node_modules', name), join(modules, name))
    }
  }
  for (const place of ['packages', 'apps']) {
    for (const name of readdirSync(join(folder, place))) {
      symlinkSync(join(folder, place, name), join(modules, '@askee', name))
    }
  }
  execFileSync(process.execPath, [join(folder, 'scripts/bundle.ts')], { stdio: ['ignore', 'ignore', 'pipe'] })
  return {
    main: join(folder, 'apps/cli/bin/askee.js'),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  }
}
