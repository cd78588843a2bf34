import type { Milliseconds } from '@askee/core'
import { detectProcessControlSupport } from '@askee/idle/freezer'
import { V8_STACK_KB } from '@askee/wasm'
import type { ContainmentLayerStatus, EngineDescription, ExecutionRequest, Executor } from '../executor.ts'
import { runnerMemoryLimit } from '../memory-limit.ts'
import { stoppedError } from '../spare-pool.ts'
import type { TaskExecutionComponents } from '../task-execution.ts'
import { createTaskLauncher, type TaskLauncher } from '../task-launcher.ts'
import { expectedRunnerHello, RUNNER_SCRIPT_DIRECTORY, runnerFlags } from '../v8/flags.ts'
import { PortableProcess, type PortableProcessLimits } from './portable-process.ts'
import { startRunner } from './runner-process.ts'
import { type CommandWrapper, findWorkingCommandWrapper, NO_WRAPPER } from './wrapper.ts'

export type PortableExecutorComponents = TaskExecutionComponents

export interface PortableExecutorInit {
  /** Number of spare runners that are kept ready once the first task has run. Each uses about 45 MB. Default 1. */
  readonly spares?: number
  /** How long a spare waits for a task. Default 30 s. */
  readonly spareIdle?: Milliseconds
  /** Timeout for a runner's HELLO. Default: 3 minutes. */
  readonly startTimeout?: Milliseconds
  /** Resident bytes that a runner may use in addition to its task's memory, input and output. Default 256 MiB. */
  readonly overheadBytes?: number
  /** Nice value of runners, 0 to 19. Default 19, so that the user's programs take precedence. */
  readonly niceness?: number
  /** Extra V8 flags. Tests use them to select one of V8's compilers. */
  readonly v8Flags?: readonly string[]
  /** `probe` (default) starts the runner through Linux tools that restrict it, such as `prlimit`; `none` starts it directly. */
  readonly wrapper?: 'probe' | 'none'
}

/** Stack space for non-V8 code, in addition to V8's own stack limit. */
const STACK_MARGIN_KIB = 1024
const DEFAULT_THREAD_STACK_KIB = 8192
/** Reports kernel isolation as missing. This executor has no warden, so the kernel never isolates its tasks. */
const ISOLATION: ContainmentLayerStatus = {
  name: 'kernel isolation',
  state: 'missing',
  detail: 'no namespaces, empty root, Landlock or system call filter: the engine is the only barrier',
}

/** Reports whether the CPU limit, the memory limit and freezing work. They need the agent to suspend and measure a process. */
function supervision(): ContainmentLayerStatus[] {
  const { suspends, measures } = detectProcessControlSupport()
  const layer = (name: string, isEnforced: boolean, how: string, why: string): ContainmentLayerStatus =>
    isEnforced ? { name, state: 'enforced', detail: how } : { name, state: 'missing', detail: why }
  const polled = 'by the agent, ten times a second'
  const canThrottle = suspends && measures
  return [
    layer('duty-cycle', canThrottle, polled, 'the CPU share is not enforced: CPU time cannot be read'),
    layer('memory-watch', measures, polled, "only the task's own memory is limited, not the engine's"),
    layer('freeze', suspends, '', 'tasks are ended instead of frozen'),
  ]
}

/**
 * Runs each task in V8, in a Node process that has only two pipes. Only the engine separates a task from the user's
 * files, so the tier is `process`.
 */
export function createPortableExecutor(
  components: PortableExecutorComponents,
  init: PortableExecutorInit = {},
): Executor {
  let started: { launcher: PortableLauncher; wrapper: CommandWrapper } | null = null
  return {
    async start(signal) {
      if (started !== null) return
      const stackKiB = Math.max(DEFAULT_THREAD_STACK_KIB, V8_STACK_KB + STACK_MARGIN_KIB)
      const wrapper = init.wrapper === 'none' ? NO_WRAPPER : await findWorkingCommandWrapper(stackKiB)
      signal?.throwIfAborted()
      started = { launcher: createLauncher(components, init, wrapper), wrapper }
    },
    async stop() {
      const launcher = started?.launcher
      started = null
      await launcher?.close()
    },
    describe: () => describeWith(started?.wrapper ?? NO_WRAPPER),
    execute: (request) => started?.launcher.execute(request) ?? Promise.reject(stoppedError()),
    check: async () => await started?.launcher.check(),
    endSeries: (series) => started?.launcher.endSeries(series),
  }
}

function describeWith(wrapper: CommandWrapper): EngineDescription {
  const layers = [
    'a process of its own for every task, or for the tasks of one consent',
    'WebAssembly (V8) with four imported functions',
    'pipes only, empty environment',
    "Node's permission model (no protection against a broken engine)",
    'time and output limits by the agent',
    ...wrapper.layers,
  ]
  const limits = supervision()
  const enforced = limits.filter(({ state }) => state === 'enforced').map(({ name }) => name)
  return {
    name: 'portable',
    engine: 'v8',
    engineVersion: process.versions.v8,
    tier: 'process',
    layers: [...layers, 'lowest priority', ...enforced],
    report: [
      ...layers.map((name) => ({ name, state: 'enforced', detail: '' }) as const),
      ...limits,
      ISOLATION,
    ],
  }
}

type PortableLauncher = TaskLauncher & Required<Pick<Executor, 'check'>>

function createLauncher(
  components: PortableExecutorComponents,
  init: PortableExecutorInit,
  { command: prefix, diesWithParent }: CommandWrapper,
): PortableLauncher {
  const { v8Flags = [], niceness = 19, overheadBytes = 256 * 1024 * 1024, startTimeout } = init
  const flags = runnerFlags(
    RUNNER_SCRIPT_DIRECTORY,
    diesWithParent ? v8Flags : ['--allow-worker', ...v8Flags],
  )
  const script = [`${RUNNER_SCRIPT_DIRECTORY}main.cjs`, ...(diesWithParent ? [] : ['watch'])]
  const [file, ...args] = [...prefix, process.execPath, ...flags, ...script]
  const command = { file: file!, args, niceness }
  const configuration = expectedRunnerHello(flags)
  const limitsOf = (request: ExecutionRequest): PortableProcessLimits => ({
    bytes: runnerMemoryLimit(overheadBytes, request),
    cpuPercent: request.limits.cpuPercent ?? 100,
  })
  const launch = () => startRunner(components.timers, { command, configuration, startTimeout })
  const launcher = createTaskLauncher(components, init, {
    launch,
    // Any spare can serve any request, because limits are applied when the task arrives.
    kindOf: () => '',
    policyOf(request) {
      const { bytes, cpuPercent } = limitsOf(request)
      return `${bytes} ${request.limits.outputBytes} ${cpuPercent}`
    },
    serve: (runner, request) => new PortableProcess(components, runner, limitsOf(request)),
    // A runner that watches stdin for the parent's exit cannot be reused: its watcher thread would consume the next task.
    isReusable: () => diesWithParent,
  })
  return {
    ...launcher,
    check() {
      const { process: runner, ready } = launch()
      return ready.finally(() => runner.kill())
    },
  }
}
