import { access, realpath } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { AskeeError } from '@askee/core'
import type { Executor } from '../executor.ts'
import { assertConfiguration } from '../hello.ts'
import {
  createWardenExecutor,
  type SandboxedEngine,
  type WardenExecutorInit,
} from '../native/warden-executor.ts'
import type { TaskExecutionComponents } from '../task-execution.ts'
import { expectedRunnerHello, RUNNER_SCRIPT_DIRECTORY, sandboxedRunnerNodeFlags } from './flags.ts'
import { buildV8PolicyLines } from './policy.ts'

/** Options of the sandboxed V8 executor. Each spare runner uses about 45 MB, and `overheadBytes` defaults to 256 MiB. */
export interface SandboxedV8ExecutorInit extends WardenExecutorInit {
  /** Path of the warden. The library that seals the runner is in the same directory. */
  readonly warden: string
  /** Extra V8 flags. Tests use them to select one of V8's compilers. */
  readonly v8Flags?: readonly string[]
}

const SEAL = 'libaskee_seal.so'

/**
 * Creates an executor that runs each task in V8, in a Node process under its own warden. Linux only. Some containment layers work
 * for wasmtime but not for Node; `describe().report` lists them as missing.
 */
export function createSandboxedV8Executor(
  components: TaskExecutionComponents,
  init: SandboxedV8ExecutorInit,
): Executor {
  const flags = sandboxedRunnerNodeFlags(init.v8Flags ?? [])
  const engine: SandboxedEngine = {
    name: 'v8',
    engine: 'v8',
    layers: [
      'WebAssembly (V8) with four imported functions',
      "Node's permission model (no protection against a broken engine)",
    ],
    overheadBytes: 256 * 1024 * 1024,
    async policyLines() {
      const seal = join(dirname(init.warden), SEAL)
      await access(seal).catch(() => {
        const text = `expected ${seal}: node scripts/build-native.ts makes it`
        throw new AskeeError('sandbox/native-missing', text)
      })
      const program = await realpath(process.execPath)
      return buildV8PolicyLines({ program, child: RUNNER_SCRIPT_DIRECTORY, seal, flags })
    },
    versionOf(hello) {
      assertConfiguration(expectedRunnerHello(flags), hello)
      return process.versions.v8
    },
  }
  return createWardenExecutor(components, init.warden, engine, init)
}
