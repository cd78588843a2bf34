import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'

/** Runs tasks of turbo.json without telemetry, and returns the exit code. */
export async function runTurbo(args: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<number> {
  const turbo = fileURLToPath(import.meta.resolve('turbo/bin/turbo'))
  const quiet = {
    TURBO_TELEMETRY_DISABLED: '1',
    TURBO_TELEMETRY_MESSAGE_DISABLED: '1',
    TURBO_GLOBAL_WARNING_DISABLED: '1',
  }
  const env = { ...process.env, ...quiet, ...variables }
  const [code] = await once(
    spawn(process.execPath, [turbo, 'run', ...args], { stdio: 'inherit', env }),
    'close',
  )
  return code ?? 1
}

if (import.meta.main) process.exitCode = await runTurbo(process.argv.slice(2))
