import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { BuildTarget } from '../../apps/desktop/scripts/electron.ts'
import { ROOT, runTool } from './build.ts'

const WORKSPACE = join(ROOT, 'native-sandbox')
const WINDOWS_TRIPLE = 'x86_64-pc-windows-gnu'

/**
 * Returns the target's native programs by file name: those in `ASKEE_NATIVE_DIR`, or else a fresh build. Prints a warning if
 * the warden or the runner is missing; tasks then run on the portable executor, in Node's own engine.
 * @throws instead of that warning, for a release
 */
export function collectNativePrograms(target: BuildTarget, isRelease: boolean): ReadonlyMap<string, string> {
  const folder = process.env.ASKEE_NATIVE_DIR || build(target, isRelease)
  const suffix = target.platform === 'win32' ? '.exe' : ''
  const programs = new Map<string, string>()
  const seal = target.platform === 'linux' ? ['libaskee_seal.so'] : []
  const names = [`askee-warden${suffix}`, `askee-runner${suffix}`, ...seal]
  for (const name of names)
    if (folder !== undefined && existsSync(join(folder, name))) programs.set(name, join(folder, name))
  const missing = names.filter((name) => !programs.has(name)).join(' and ')
  if (missing === '') return programs
  const remedy =
    'Build it on its own system with Rust, or name a folder of built programs in ASKEE_NATIVE_DIR.'
  if (isRelease) throw new Error(`a release needs ${missing}. ${remedy}`)
  process.stderr.write(
    `This installer lacks ${missing}, so only the JavaScript engine isolates its tasks. ${remedy}\n`,
  )
  return programs
}

/** Builds the native programs and returns their directory, or undefined if they cannot be built on this machine. */
function build({ platform, arch }: BuildTarget, isRelease: boolean): string | undefined {
  if (platform !== process.platform || arch !== process.arch)
    return platform === 'win32' ? crossBuildForWindows('release') : undefined
  if (process.env.ASKEE_NATIVE !== 'skip')
    runTool(process.execPath, 'scripts/build-native.ts', '--quiet', ...(isRelease ? [] : ['--optional']))
  return join(WORKSPACE, 'target/release')
}

/** Builds the warden and the runner for Windows on another system. Returns their directory, or undefined if the build fails. */
export function crossBuildForWindows(profile: 'release' | 'dev'): string | undefined {
  // `check-native.ts` uses the same directory and settings, so wasmtime is compiled only once.
  const output = join(WORKSPACE, 'target/check/windows')
  const packages = ['--package', 'askee-warden', '--package', 'askee-runner']
  const args = ['--profile', profile, '--locked', ...packages, ...addWindowsTarget(), '--target-dir', output]
  const { status } = spawnSync('cargo', ['build', ...args], {
    cwd: WORKSPACE,
    env: { ...process.env, CARGO_PROFILE_DEV_DEBUG: '0' },
    stdio: ['ignore', 2, 2],
  })
  if (status === 0) return join(output, WINDOWS_TRIPLE, profile === 'dev' ? 'debug' : profile)
  process.stderr.write('Containment for Windows needs rustup and MinGW (Debian: gcc-mingw-w64-x86-64).\n')
  return undefined
}

/**
 * Compiles the command `askee.exe`, and returns whether that succeeded. It prints a warning if not.
 * @param node the Windows path of Node within the app's folder. It is empty for npm, whose command uses the system's Node
 * @param script the path of Askee's script within that folder, or within the command's own for npm
 */
export function buildWindowsCommand(output: string, node: string, script: string): boolean {
  const target = process.platform === 'win32' && process.arch === 'x64' ? [] : addWindowsTarget()
  const options = ['opt-level=s', 'lto', 'panic=abort', 'strip=symbols', 'target-feature=+crt-static']
  const args = ['--edition=2024', ...target, ...options.map((option) => `-C${option}`), '-o', output]
  const { status } = spawnSync('rustc', [...args, 'installers/windows/command.rs'], {
    cwd: ROOT,
    env: { ...process.env, ASKEE_NODE: node, ASKEE_SCRIPT: script },
    stdio: ['ignore', 2, 2],
  })
  if (status === 0) return true
  process.stderr.write(
    'This build lacks askee.exe, so cmd.exe interprets the arguments of its command. ' +
      'Building it needs Rust, and outside Windows MinGW (Debian: gcc-mingw-w64-x86-64).\n',
  )
  return false
}

/** Whether this computer has the tools for Windows programs, or is expected to have them. */
export function buildsForWindows(): boolean {
  return process.platform === 'win32' || spawnSync('x86_64-w64-mingw32-gcc', ['--version']).status === 0
}

/** Installs Rust's standard library for Windows if possible, and returns the options that select it. */
function addWindowsTarget(): string[] {
  spawnSync('rustup', ['target', 'add', WINDOWS_TRIPLE], { cwd: WORKSPACE, stdio: 'ignore' })
  return ['--target', WINDOWS_TRIPLE]
}
