import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runNpm } from '../../scripts/npm.ts'

/** Commit of the first release. Every later version must open its data and interoperate with it. */
const RELEASED = 'a6873c7'
/** Commit of the second release, the first to run WASI programs. */
export const SECOND_RELEASE_COMMIT = 'e031970'
/** Commits of the third release, the last that is numbered 0.1.0, and of those after it. */
export const RECENT_RELEASES = {
  'the third release': '5ffb351b',
  '0.2.0': '4a1aef72',
  '0.3.0': '5bd05d41',
  '0.4.0': '3255629b',
} as const
const ROOT = fileURLToPath(new URL('../../', import.meta.url))

export interface ReleasedVersion {
  /** Path of that version's `askee` command. */
  readonly main: string
  remove(): void
}

/** Returns why the released version is unavailable in this checkout, or undefined if it is available. */
export function releasedVersionSkipReason(): string | undefined {
  const { status } = spawnSync('git', ['-C', ROOT, 'cat-file', '-e', `${RELEASED}^{commit}`], {
    stdio: 'ignore',
  })
  return status === 0 ? undefined : `this checkout has no history back to ${RELEASED} (git fetch --unshallow)`
}

function extract(commit: string, folder: string): void {
  const parts = ['apps', 'packages', 'scripts', 'package.json', 'package-lock.json']
  const archive = execFileSync('git', ['-C', ROOT, 'archive', commit, ...parts], {
    maxBuffer: 256 * 1024 * 1024,
  })
  execFileSync('tar', ['-x', '-C', folder], { input: archive })
}

/** Installs the locked dependencies of 0.4.0 once, so that released agents run their own libp2p. Returns their folder. */
function installReleasedDependencies(): string {
  const cache = join(ROOT, 'node_modules/.cache/askee')
  const installed = join(cache, 'released-0.4.0')
  if (!existsSync(installed)) {
    mkdirSync(cache, { recursive: true })
    const folder = mkdtempSync(`${installed}-`)
    try {
      extract(RECENT_RELEASES['0.4.0'], folder)
      runNpm(folder, 'ci', '--ignore-scripts', '--prefer-offline', '--no-audit')
      renameSync(folder, installed)
    } catch (error) {
      rmSync(folder, { recursive: true, force: true })
      // A concurrent test may have finished first.
      if (!existsSync(installed)) throw error
    }
  }
  return join(installed, 'node_modules')
}

/**
 * Extracts a released commit and builds it with the dependencies of 0.4.0. Agents start three times faster from a build than
 * from the sources.
 * @param buildScripts further scripts of that commit to run
 */
export function buildReleasedVersion(
  commit: string = RELEASED,
  buildScripts: readonly string[] = [],
): ReleasedVersion {
  const folder = mkdtempSync(join(tmpdir(), 'askee-released-'))
  extract(commit, folder)
  const dependencies = installReleasedDependencies()
  const modules = join(folder, 'node_modules')
  mkdirSync(join(modules, '@askee'), { recursive: true })
  for (const name of readdirSync(dependencies)) {
    if ((!name.startsWith('.') || name === '.package-lock.json') && name !== '@askee') {
      symlinkSync(join(dependencies, name), join(modules, name))
    }
  }
  for (const place of ['packages', 'apps']) {
    for (const name of readdirSync(join(folder, place))) {
      symlinkSync(join(folder, place, name), join(modules, '@askee', name))
    }
  }
  for (const script of [...buildScripts, 'scripts/bundle.ts'])
    execFileSync(process.execPath, [join(folder, script)], { stdio: ['ignore', 'ignore', 'pipe'] })
  return {
    main: join(folder, 'apps/cli/bin/askee.js'),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  }
}
