import { fileURLToPath } from 'node:url'
import { AskeeError } from '@askee/core'
import { V8_STACK_KB } from '@askee/wasm'
import { addressSpaceFlags } from '../address-space.ts'
import { RUNNER_FOLDER_IN_SANDBOX } from './files.ts'

/** Folder of the runner's script, with a slash at its end. */
export const RUNNER_SCRIPT_DIRECTORY = fileURLToPath(new URL('../../child/', import.meta.url))

/** @internal Exported for benchmarks. */
export const COMPILER_FLAGS = [
  // Otherwise slow baseline code keeps using the CPU while its replacement is compiled.
  '--wasm-sync-tier-up',
  // The program's compiler has already unrolled its loops. Copies of their fuel checks would only take time to compile.
  '--no-wasm-loop-unrolling',
  '--no-wasm-loop-peeling',
  // Instrumentation makes functions several times longer, mostly with cold code.
  '--wasm-inlining-max-size=3000',
  '--wasm-inlining-min-budget=1000',
  '--wasm-inlining-budget=20000',
]

/**
 * Returns the Node flags for a runner whose script is in `folder`. The runner reports its flags in its HELLO frame.
 * @throws AskeeError `sandbox/start` on any Node but the tested one, because V8's flags and trap messages change between versions
 */
export function runnerFlags(folder: string, more: readonly string[]): string[] {
  const { node } = process.versions
  if (!node.startsWith('26.'))
    throw new AskeeError(
      'sandbox/start',
      `tasks run only on Node 26, and this is ${node}. To get it: npm install node@26`,
    )
  return [
    '--no-warnings',
    '--disable-sigusr1',
    '--disable-proto=delete',
    // V8 runs a full GC whenever memories and buffers grow by half of this. The runner's own heap stays at a few MiB.
    '--max-old-space-size=1024',
    `--stack-size=${V8_STACK_KB}`,
    ...COMPILER_FLAGS,
    ...addressSpaceFlags(),
    '--permission',
    `--allow-fs-read=${folder}*`,
    ...more,
  ]
}

/** Node flags for a runner under a warden. Extra V8 threads would only compete for the task's CPU share. */
export function sandboxedRunnerNodeFlags(more: readonly string[]): string[] {
  // The script stays in its own folder where the warden cannot build a root.
  const own = [`--allow-fs-read=${RUNNER_SCRIPT_DIRECTORY}*`, '--allow-addons', '--v8-pool-size=1']
  return runnerFlags(RUNNER_FOLDER_IN_SANDBOX, [...own, ...more])
}

/** The configuration that a runner with these flags must report in HELLO. */
export function expectedRunnerHello(flags: readonly string[]): string {
  return `v8 ${process.versions.v8} node ${process.versions.node} ${flags.join(' ')}`
}
