/**
 * Builds all generated files: the workloads' modules, the program bundles and, if Rust is installed, the warden. The bundles
 * only speed up start-up. Every command that needs these files runs this script first; unchanged parts are skipped.
 * - `--all`: also builds wasmtime's runner, which takes minutes. Once built, the runner is kept up to date.
 * - `--quiet`: prints only slow steps, skipped parts and failures.
 * - `--no-window`: skips the dashboard, the desktop app and the browser tab.
 * - `ASKEE_NATIVE=skip`: skips the native build.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const PACKAGES = ['packages/workloads', 'packages/wasi']
if (!process.argv.includes('--no-window')) PACKAGES.push('apps/dashboard', 'apps/desktop', 'apps/tab')

// The builds are independent, so they run concurrently.
await Promise.all([
  ...PACKAGES.map(buildPackage),
  bundlePrograms(),
  process.env.ASKEE_NATIVE === 'skip' ? undefined : buildNative(),
])
// A workload that fails to compile is reported here, and does not stop the others from building.
const failed = new URL('../packages/workloads/build/failed.txt', import.meta.url)
if (existsSync(failed)) process.stderr.write(`${readFileSync(failed, 'utf8')}\n`)
if (!process.argv.includes('--quiet') && process.exitCode === undefined) process.stderr.write('built\n')

/** Runs a package's build script in this process, because spawning one takes longer than most builds. */
async function buildPackage(folder: string): Promise<void> {
  try {
    await import(new URL(`../${folder}/scripts/build.ts`, import.meta.url).href)
  } catch (error) {
    process.stderr.write(`${folder} was not built: ${errorMessage(error)}\n`)
    process.exitCode = 1
  }
}

async function bundlePrograms(): Promise<void> {
  try {
    await import('./bundle.ts')
  } catch (error) {
    process.stderr.write(
      `${errorMessage(error)}\nthe programs were not bundled: they run from source, and start slower\n`,
    )
  }
}

async function buildNative(): Promise<void> {
  const script = fileURLToPath(new URL('build-native.ts', import.meta.url))
  const parts = process.argv.includes('--all') ? [] : ['--warden']
  // Redirect its output to stderr, because stdout belongs to the command that runs after the build.
  const build = spawn(process.execPath, [script, '--optional', '--quiet', ...parts], {
    stdio: ['ignore', 2, 2],
  })
  await once(build, 'close')
}

function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
