import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** Runs tasks of turbo.json without telemetry, and returns the exit code. */
export async function runTurbo(args: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<number> {
  const turbo = fileURLToPath(import.meta.resolve('turbo/bin/turbo'))
  const quiet = {
    TURBO_TELEMETRY_DISABLED: '1',
    TURBO_TELEMETRY_MESSAGE_DISABLED: '1',
    TURBO_GLOBAL_WARNING_DISABLED: '1',
  }
  // A pass that skipped the native tests must not be replayed once they can run.
  const built = globSync('native-sandbox/target/{,escape/}release/askee-{warden,runner}{,.exe}').sort().join()
  const env = { ...process.env, ...quiet, ASKEE_BUILT: built, ...variables }
  const [code] = await once(
    spawn(process.execPath, [turbo, 'run', ...args], { stdio: 'inherit', env }),
    'close',
  )
  return code ?? 1
}

if (import.meta.main) process.exitCode = await runTurbo(process.argv.slice(2))
