import { access, realpath } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { AskeeError } from '@askee/core'
import type { Executor } from '../executor.ts'
import { type SandboxedEngine, WardenExecutor, type WardenExecutorInit } from '../native/warden-executor.ts'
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
  return new WardenExecutor(components, init.warden, new HeldV8(init), init)
}

class HeldV8 implements SandboxedEngine {
  readonly name = 'v8'
  readonly engine = 'v8'
  readonly layers = [
    'WebAssembly (V8) with four imported functions',
    "Node's permission model (no protection against a broken engine)",
  ]
  readonly overheadBytes = 256 * 1024 * 1024
  readonly #init: SandboxedV8ExecutorInit
  readonly #flags: readonly string[]

  constructor(init: SandboxedV8ExecutorInit) {
    this.#init = init
    this.#flags = sandboxedRunnerNodeFlags(init.v8Flags ?? [])
  }

  async open(): Promise<readonly string[]> {
    const seal = join(dirname(this.#init.warden), SEAL)
    await access(seal).catch(() => {
      throw new AskeeError(
        'sandbox/native-missing',
        `expected ${seal}: node scripts/build-native.ts makes it`,
      )
    })
    const program = await realpath(process.execPath)
    return buildV8PolicyLines({ program, child: RUNNER_SCRIPT_DIRECTORY, seal, flags: this.#flags })
  }

  versionOf(hello: string): string {
    const expected = expectedRunnerHello(this.#flags)
    if (hello === expected) return process.versions.v8
    throw new AskeeError('sandbox/start', `expected "${expected}", received "${hello}"`)
  }

  used(): void {
    // V8 has no compiled-code cache.
  }

  async close(): Promise<void> {
    // There is nothing to close.
  }
}
