import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { globSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const TURBO = fileURLToPath(import.meta.resolve('turbo/bin/turbo'))

export interface TurboTask {
  readonly taskId: string
  readonly task: string
  /** The workspace's folder, which is empty for the root. */
  readonly directory: string
  /** Covers the task's inputs, its variables, the global inputs and the hashes of its dependencies. */
  readonly hash: string
  /** Digests by path, relative to `directory`. */
  readonly inputs: Readonly<Record<string, string>>
  readonly dependencies: readonly string[]
}

export interface TurboPlan {
  readonly tasks: readonly TurboTask[]
  readonly globalCacheInputs: { readonly files: Readonly<Record<string, string>> }
}

/** Runs tasks of turbo.json without telemetry, and returns the exit code. */
export async function runTurbo(args: readonly string[]): Promise<number> {
  const cache = process.env.CI === 'true' ? ['--cache=local:'] : []
  const options = { stdio: 'inherit', env: environment() } as const
  const [code] = await once(spawn(process.execPath, [TURBO, 'run', ...cache, ...args], options), 'close')
  return code ?? 1
}

/** Returns the tasks that `runTurbo` would run, without running them. */
export function planTurbo(args: readonly string[]): TurboPlan {
  const options = { encoding: 'utf8', env: environment(), maxBuffer: 2 ** 27, stdio: 'pipe' } as const
  return JSON.parse(execFileSync(process.execPath, [TURBO, 'run', '--dry=json', ...args], options))
}

function environment(): NodeJS.ProcessEnv {
  return {
    ...process.env,
    TURBO_TELEMETRY_DISABLED: '1',
    TURBO_TELEMETRY_MESSAGE_DISABLED: '1',
    TURBO_GLOBAL_WARNING_DISABLED: '1',
    // A result holds only for the Node, the Python and the native programs that it was obtained with.
    ASKEE_BUILT: [
      process.version,
      spawnSync('python3', ['--version'], { encoding: 'utf8' }).stdout?.trim(),
      ...globSync('native-sandbox/target/{,escape/}release/askee-{warden,runner}{,.exe}').sort(),
    ].join(),
  }
}

if (import.meta.main) process.exitCode = await runTurbo(process.argv.slice(2))
