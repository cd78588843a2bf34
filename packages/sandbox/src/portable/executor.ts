import { AskeeError, type Milliseconds } from '@askee/core'
import { detectProcessControlSupport } from '@askee/freezer'
import { V8_STACK_KB } from '@askee/wasm'
import type {
  ContainmentLayerStatus,
  EngineDescription,
  ExecutionRequest,
  Executor,
  RunningTaskHandle,
} from '../executor.ts'
import { RUNNER_START_TIMEOUT } from '../hello.ts'
import { runnerMemoryLimit } from '../memory-limit.ts'
import { SparePool } from '../spare-pool.ts'
import type { TaskExecutionComponents } from '../task-execution.ts'
import { TaskLauncher } from '../task-launcher.ts'
import { expectedRunnerHello, RUNNER_SCRIPT_DIRECTORY, runnerFlags } from '../v8/flags.ts'
import { type RunnerReuseKey, WarmRunnerPool } from '../warm-runners.ts'
import { PortableProcess, type PortableProcessLimits } from './portable-process.ts'
import type { RunnerProcess } from './runner-process.ts'
import { startRunner } from './runner-start.ts'
import { type CommandWrapper, findWorkingCommandWrapper } from './wrapper.ts'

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
  /**
   * `probe` (default) starts the runner through the Linux tools that can restrict it, such as `prlimit`; `none` starts it
   * directly.
   */
  readonly wrapper?: 'probe' | 'none'
}

/** Stack space for non-V8 code, in addition to V8's own stack limit. */
const STACK_MARGIN_KIB = 1024
const DEFAULT_THREAD_STACK_KIB = 8192
const NO_WRAPPER: CommandWrapper = { command: [], layers: [], diesWithParent: false }
/** Reports kernel isolation as missing. This executor has no warden, so the kernel never isolates its tasks. */
const ISOLATION: ContainmentLayerStatus = {
  name: 'kernel isolation',
  state: 'missing',
  detail: 'no namespaces, empty root, Landlock or system call filter: the engine is the only barrier',
}

/**
 * Reports whether the CPU limit, the memory limit and freezing work on this system. That depends on whether the agent can suspend
 * a process and measure its resource use.
 */
function supervision(): ContainmentLayerStatus[] {
  const { suspends, measures } = detectProcessControlSupport()
  const layer = (name: string, isEnforced: boolean, how: string, why: string): ContainmentLayerStatus =>
    isEnforced ? { name, state: 'enforced', detail: how } : { name, state: 'missing', detail: why }
  const polled = 'by the agent, ten times a second'
  return [
    layer(
      'duty-cycle',
      suspends && measures,
      polled,
      'the CPU share is not enforced: CPU time cannot be read',
    ),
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
  return new PortableExecutor(components, init)
}

interface Started {
  readonly warm: WarmRunnerPool
  readonly launcher: TaskLauncher<RunnerProcess>
  readonly wrapper: CommandWrapper
}

class PortableExecutor implements Executor {
  readonly #components: PortableExecutorComponents
  readonly #init: PortableExecutorInit
  #started: Started | null = null

  constructor(components: PortableExecutorComponents, init: PortableExecutorInit) {
    this.#components = components
    this.#init = init
  }

  async start(signal?: AbortSignal): Promise<void> {
    if (this.#started !== null) return
    const stackKiB = Math.max(DEFAULT_THREAD_STACK_KIB, V8_STACK_KB + STACK_MARGIN_KIB)
    const wrapper = this.#init.wrapper === 'none' ? NO_WRAPPER : await findWorkingCommandWrapper(stackKiB)
    signal?.throwIfAborted()
    const warm = new WarmRunnerPool(this.#components.timers)
    this.#started = { warm, launcher: this.#launcher(wrapper, warm), wrapper }
  }

  async stop(): Promise<void> {
    const started = this.#started
    this.#started = null
    started?.warm.end()
    await started?.launcher.close()
  }

  describe(): EngineDescription {
    const layers = [
      'a process of its own for every task, or for the tasks of one consent',
      'WebAssembly (V8) with four imported functions',
      'pipes only, empty environment',
      "Node's permission model (no protection against a broken engine)",
      'time and output limits by the agent',
      ...(this.#started?.wrapper.layers ?? []),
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
        ...layers.map((name): ContainmentLayerStatus => ({ name, state: 'enforced', detail: '' })),
        ...limits,
        ISOLATION,
      ],
    }
  }

  execute(request: ExecutionRequest): Promise<RunningTaskHandle> {
    if (this.#started === null) return Promise.reject(stopped())
    return this.#started.launcher.execute(request)
  }

  endSeries(series: string): void {
    this.#started?.warm.end(series)
  }

  #launcher(wrapper: CommandWrapper, warm: WarmRunnerPool): TaskLauncher<RunnerProcess> {
    const { timers } = this.#components
    const worker = wrapper.diesWithParent ? [] : ['--allow-worker']
    const flags = runnerFlags(RUNNER_SCRIPT_DIRECTORY, [...worker, ...(this.#init.v8Flags ?? [])])
    const script = wrapper.diesWithParent
      ? [`${RUNNER_SCRIPT_DIRECTORY}main.cjs`]
      : [`${RUNNER_SCRIPT_DIRECTORY}main.cjs`, 'watch']
    const [file, ...args] = [...wrapper.command, process.execPath, ...flags, ...script]
    const command = { file: file!, args, niceness: this.#init.niceness ?? 19 }
    const configuration = expectedRunnerHello(flags)
    const startTimeout = this.#init.startTimeout ?? RUNNER_START_TIMEOUT
    const pool = new SparePool(timers, {
      launch: () => startRunner(timers, { command, configuration, startTimeout }),
      spares: this.#init.spares ?? 1,
      spareIdle: this.#init.spareIdle ?? 30_000,
    })
    return new TaskLauncher(this.#components, {
      pool,
      // Any spare can serve any request, because limits are applied when the task arrives.
      kindOf: () => '',
      next: (request) => {
        const kind = this.#taskKind(request)
        return kind === undefined ? undefined : warm.next(kind, request.resumeFrom)
      },
      serve: (runner, request) => {
        const process = new PortableProcess(this.#components, runner, this.#limitsOf(request))
        const kind = this.#taskKind(request)
        // A runner that watches stdin for the parent's exit cannot be reused: its watcher thread would consume the next
        // task.
        return kind === undefined || !wrapper.diesWithParent ? process : warm.serve(process, kind)
      },
    })
  }

  #taskKind(request: ExecutionRequest): RunnerReuseKey | undefined {
    const { series, module, limits } = request
    if (series === undefined) return undefined
    const { bytes, cpuPercent } = this.#limitsOf(request)
    return { series, module, limits, policy: `${bytes} ${limits.outputBytes} ${cpuPercent}` }
  }

  #limitsOf(request: ExecutionRequest): PortableProcessLimits {
    const bytes = runnerMemoryLimit(this.#init.overheadBytes ?? 256 * 1024 * 1024, request)
    return { bytes, cpuPercent: request.limits.cpuPercent ?? 100 }
  }
}

function stopped(): AskeeError {
  return new AskeeError('sandbox/stopped', 'expected a started executor')
}
