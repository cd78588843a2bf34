import { AskeeError, type Digest, type Milliseconds } from '@askee/core'
import type {
  ContainmentTier,
  EngineDescription,
  ExecutionRequest,
  Executor,
  RunningTaskHandle,
} from '../executor.ts'
import { createConfigurationCheck, RUNNER_START_TIMEOUT } from '../hello.ts'
import { SparePool } from '../spare-pool.ts'
import type { TaskExecutionComponents } from '../task-execution.ts'
import { TaskLauncher } from '../task-launcher.ts'
import { registerWithFreezer } from '../task-process.ts'
import { WarmRunnerPool } from '../warm-runners.ts'
import { buildBasePolicy, buildTaskPolicy, type WardenPolicyInit } from './policy.ts'
import { ProgramStarter, type StartProgramFunction, startProgramWithoutHelper } from './program-starter.ts'
import type { WardenContainmentReport } from './warden-frames.ts'
import type { WardenProcess } from './warden-process.ts'
import { assertContainmentTier, startWarden } from './warden-start.ts'

/** Options common to all executors that run under a warden. */
export interface WardenExecutorInit {
  /** Minimum containment tier; `start` fails below it. Default `process`. `describe()` reports the actual tier. */
  readonly tier?: ContainmentTier
  /** Parent cgroup (v2) for tasks. Default: the cgroup of this process. */
  readonly cgroup?: string
  /** Number of spare runners, each with its warden, that are kept ready once the first task has run. Default 1. */
  readonly spares?: number
  /** Number of spares to which the pool may grow while tasks are short. Default: `spares`. */
  readonly mostSpares?: number
  /** How long a spare waits for a task. Default 30 s. */
  readonly spareIdle?: Milliseconds
  /** Start-up timeout for warden and runner. Default: 3 minutes. */
  readonly startTimeout?: Milliseconds
  /** Memory in bytes that the process may use in addition to the task's own. */
  readonly overheadBytes?: number
}

/** An engine that runs under the warden. */
export interface SandboxedEngine {
  /** Name of the executor. */
  readonly name: string
  readonly engine: EngineDescription['engine']
  /**
   * The engine's own containment layers, named as in docs/security/containment.md. They are listed before the warden's layers.
   */
  readonly layers: readonly string[]
  readonly overheadBytes: number
  /** Returns the engine's POLICY lines. Called once at start-up. */
  open(): Promise<readonly string[]>
  /** Extracts the engine version from a runner's HELLO text. Throws AskeeError if it names another engine. */
  versionOf(hello: string): string
  /** Called before each task. `hello` is the runner's HELLO text, which identifies the engine. */
  used(hello: string, request: ExecutionRequest): void
  /** Deletes a module's cached compiled code. */
  forget?(module: Digest): Promise<void>
  /** See {@link Executor.keptBytes}. */
  keptBytes?(module: Digest): Promise<number>
  mostKeptBytes?(): number
  close(): Promise<void>
}

interface Started {
  readonly warm: WarmRunnerPool
  readonly launcher: TaskLauncher<WardenProcess>
  readonly report: WardenContainmentReport
  readonly engineVersion: string
}

/**
 * Runs each task in an engine under its own warden (native-sandbox/). The containment tier is determined at start-up, and a task
 * whose warden reports a weaker tier is not run.
 */
export class WardenExecutor implements Executor {
  readonly #components: TaskExecutionComponents
  readonly #warden: string
  readonly #engine: SandboxedEngine
  readonly #init: WardenExecutorInit
  readonly #start: StartProgramFunction =
    process.platform === 'linux' ? new ProgramStarter().start : startProgramWithoutHelper
  #started: Started | null = null

  /** @param warden path of the warden binary */
  constructor(
    components: TaskExecutionComponents,
    warden: string,
    engine: SandboxedEngine,
    init: WardenExecutorInit,
  ) {
    this.#components = components
    this.#warden = warden
    this.#engine = engine
    this.#init = init
  }

  /** @throws AskeeError `sandbox/start`, `sandbox/tier`, `sandbox/policy` */
  async start(signal?: AbortSignal): Promise<void> {
    if (this.#started !== null) return
    const lines = await this.#engine.open()
    signal?.throwIfAborted()
    const { report, hello } = await this.#probe(lines)
    assertContainmentTier(report, this.#init.tier ?? 'process')
    signal?.throwIfAborted()
    const engineVersion = this.#engine.versionOf(hello)
    const warm = new WarmRunnerPool(this.#components.timers)
    const launcher = this.#launcher(this.#policyInit(report.tier, lines), hello, warm)
    this.#started = { warm, launcher, report, engineVersion }
  }

  async stop(): Promise<void> {
    const started = this.#started
    this.#started = null
    started?.warm.end()
    await started?.launcher.close()
    if (started !== null) await this.#engine.close()
  }

  describe(): EngineDescription {
    const { report, engineVersion } = this.#started ?? { report: null, engineVersion: '' }
    const { name, engine, layers } = this.#engine
    const enforced = (report?.layers ?? []).filter((layer) => layer.state === 'enforced')
    return {
      name,
      engine,
      engineVersion,
      tier: report?.tier ?? 'process',
      layers: [
        'a process of its own for every task, or for the tasks of one consent',
        ...layers,
        'time limit by the agent',
        ...enforced.map((layer) => (layer.detail === '' ? layer.name : `${layer.name} (${layer.detail})`)),
      ],
      report: report?.layers ?? [],
    }
  }

  execute(request: ExecutionRequest): Promise<RunningTaskHandle> {
    if (this.#started === null) {
      return Promise.reject(new AskeeError('sandbox/stopped', 'expected a started executor'))
    }
    return this.#started.launcher.execute(request)
  }

  endSeries(series: string): void {
    this.#started?.warm.end(series)
  }

  async forget(module: Digest): Promise<void> {
    await this.#engine.forget?.(module)
  }

  async keptBytes(module: Digest): Promise<number> {
    return (await this.#engine.keptBytes?.(module)) ?? 0
  }

  mostKeptBytes(): number {
    return this.#engine.mostKeptBytes?.() ?? 0
  }

  /** Starts a trial warden and runner to find out which containment layers are active. */
  async #probe(lines: readonly string[]): Promise<{ report: WardenContainmentReport; hello: string }> {
    let hello = ''
    const { process, ready } = startWarden(this.#components.timers, {
      // Start it directly, because it may need to move its parent, the agent, into a separate cgroup. Later processes
      // inherit that.
      start: startProgramWithoutHelper,
      warden: this.#warden,
      // Request less than one core, so that the report also covers the CPU limit.
      policy: `${buildBasePolicy(this.#policyInit('process', lines))}\ncpu-percent 50`,
      tier: 'process',
      startTimeout: this.#startTimeout(),
      acceptHello: (configuration) => {
        hello = configuration
      },
    })
    try {
      await ready
      return { report: await process.report, hello }
    } finally {
      await process.kill()
    }
  }

  #launcher(policyInit: WardenPolicyInit, hello: string, warm: WarmRunnerPool): TaskLauncher<WardenProcess> {
    const { timers, freezer } = this.#components
    const pool = new SparePool(timers, {
      launch: (policy) =>
        startWarden(timers, {
          start: this.#start,
          warden: this.#warden,
          policy,
          tier: policyInit.tier,
          startTimeout: this.#startTimeout(),
          acceptHello: createConfigurationCheck(hello),
        }),
      spares: this.#init.spares ?? 1,
      mostSpares: this.#init.mostSpares ?? 0,
      spareIdle: this.#init.spareIdle ?? 30_000,
    })
    return new TaskLauncher(this.#components, {
      pool,
      kindOf: (request) => buildTaskPolicy(policyInit, request),
      next: ({ series, module, limits, resumeFrom }, policy) =>
        series === undefined ? undefined : warm.next({ series, module, limits, policy }, resumeFrom),
      serve: (warden, request, policy) => {
        this.#engine.used(hello, request)
        registerWithFreezer(freezer, warden, 'warden')
        const { series, module, limits } = request
        if (series === undefined || !warden.isReusable) return warden
        return warm.serve(warden, { series, module, limits, policy })
      },
    })
  }

  #policyInit(tier: ContainmentTier, engine: readonly string[]): WardenPolicyInit {
    const { cgroup, overheadBytes = this.#engine.overheadBytes } = this.#init
    return { tier, engine, overheadBytes, ...(cgroup === undefined ? {} : { cgroup }) }
  }

  #startTimeout(): Milliseconds {
    return this.#init.startTimeout ?? RUNNER_START_TIMEOUT
  }
}
