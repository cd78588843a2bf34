import type { Milliseconds } from '@askee/core'
import type { ContainmentTier, EngineDescription, Executor } from '../executor.ts'
import { assertConfiguration } from '../hello.ts'
import { stoppedError } from '../spare-pool.ts'
import type { TaskExecutionComponents } from '../task-execution.ts'
import { createTaskLauncher, type TaskLauncher } from '../task-launcher.ts'
import { registerWithFreezer } from '../task-process.ts'
import { type CompiledModuleCache, MAX_CACHE_FILE_BYTES } from './compiled-cache.ts'
import { buildBasePolicy, buildTaskPolicy, type WardenPolicyInit } from './policy.ts'
import { ProgramStarter, type StartProgramFunction, startProgramWithoutHelper } from './program-starter.ts'
import type { WardenContainmentReport } from './warden-frames.ts'
import { assertContainmentTier, startWarden } from './warden-start.ts'

/** Options common to all executors that run under a warden. */
export interface WardenExecutorInit {
  /** Minimum containment tier; `start` fails below it. Default `process`. `describe()` reports the actual tier. */
  readonly tier?: ContainmentTier
  /** Parent cgroup (v2) for tasks. Default: the cgroup of this process. */
  readonly cgroup?: string
  /** Default `idle`. Only the warden for Linux applies `normal`. */
  readonly priority?: 'idle' | 'normal'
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

/** An engine that runs under the warden. Its own `layers` are listed before the warden's. */
export interface SandboxedEngine extends Pick<EngineDescription, 'name' | 'engine' | 'layers'> {
  readonly overheadBytes: number
  readonly cache?: CompiledModuleCache
  /** Returns the engine's POLICY lines. Called once at start-up. */
  policyLines(): Promise<readonly string[]>
  /** Extracts the engine version from a runner's HELLO text. Throws AskeeError if it names another engine. */
  versionOf(hello: string): string
}

/**
 * Runs each task in an engine under its own warden (native-sandbox/). The containment tier is determined at start-up, and a task
 * whose warden reports a weaker tier is not run. `start` may throw `sandbox/start`, `sandbox/tier` or `sandbox/policy`.
 * @param warden path of the warden binary
 */
export function createWardenExecutor(
  components: TaskExecutionComponents,
  warden: string,
  engine: SandboxedEngine,
  init: WardenExecutorInit,
): Executor {
  const { timers, freezer } = components
  const { cache } = engine
  const { cgroup, priority, startTimeout, overheadBytes = engine.overheadBytes } = init
  const start = process.platform === 'linux' ? createStarter() : startProgramWithoutHelper
  let started: { launcher: TaskLauncher; report: WardenContainmentReport; engineVersion: string } | null =
    null
  /** The runner's HELLO text at the last start. It identifies the engine in the cache. */
  let engineHello = ''
  let basePolicy: WardenPolicyInit | undefined

  /** Starts a trial warden and runner to find out which containment layers are active. */
  async function probe(base: WardenPolicyInit): Promise<{ report: WardenContainmentReport; hello: string }> {
    let hello = ''
    const { process, ready } = startWarden(timers, {
      // Start it directly, because it may need to move its parent, the agent, into a separate cgroup. Later processes
      // inherit that.
      start: startProgramWithoutHelper,
      warden,
      // Request less than one core, so that the report also covers the CPU limit.
      policy: `${buildBasePolicy(base)}\ncpu-percent 50`,
      tier: base.tier,
      startTimeout,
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

  function createLauncher(base: WardenPolicyInit, hello: string): TaskLauncher {
    const acceptHello = (received: string) => assertConfiguration(hello, received)
    return createTaskLauncher(components, init, {
      launch: (policy) =>
        startWarden(timers, { start, warden, policy, tier: base.tier, startTimeout, acceptHello }),
      kindOf: (request) => buildTaskPolicy(base, request),
      isReusable: (process) => process.isReusable,
      serve(process, { module }) {
        cache?.used(hello, module)
        registerWithFreezer(freezer, process, 'warden')
        return process
      },
    })
  }

  return {
    async start(signal) {
      if (started !== null) return
      await cache?.open()
      const base = { engine: await engine.policyLines(), overheadBytes, cgroup, priority }
      signal?.throwIfAborted()
      const { report, hello } = await probe({ ...base, tier: 'process' })
      assertContainmentTier(report, init.tier ?? 'process')
      signal?.throwIfAborted()
      engineHello = hello
      const engineVersion = engine.versionOf(hello)
      basePolicy = { ...base, tier: report.tier }
      started = { launcher: createLauncher(basePolicy, hello), report, engineVersion }
    },
    async stop() {
      if (started === null) return
      const { launcher } = started
      started = null
      await launcher.close()
      await cache?.close()
    },
    describe() {
      const report = started?.report.layers ?? []
      const enforced = report.filter(({ state }) => state === 'enforced')
      return {
        name: engine.name,
        engine: engine.engine,
        engineVersion: started?.engineVersion ?? '',
        tier: started?.report.tier ?? 'process',
        layers: [
          'a process of its own for every task, or for the tasks of one consent',
          ...engine.layers,
          'time limit by the agent',
          ...enforced.map(({ name, detail }) => (detail === '' ? name : `${name} (${detail})`)),
        ],
        report,
      }
    },
    execute: (request) => started?.launcher.execute(request) ?? Promise.reject(stoppedError()),
    async check() {
      if (started && basePolicy) assertConfiguration(engineHello, (await probe(basePolicy)).hello)
    },
    endSeries: (series) => started?.launcher.endSeries(series),
    forget: async (module) => await cache?.forget(engineHello, module),
    keptBytes: async (module) => (await cache?.bytesOf(engineHello, module)) ?? 0,
    mostKeptBytes: () => (cache === undefined ? 0 : MAX_CACHE_FILE_BYTES),
  }
}

/** Starts a lone warden directly. Its helper would take a fork too, and would delay the first task by Node's start-up. */
function createStarter(): StartProgramFunction {
  const helper = new ProgramStarter()
  let running = 0
  return (program, { onStart, onExit }) =>
    (running++ === 0 ? startProgramWithoutHelper : helper.start)(program, {
      onStart,
      onExit(how) {
        running--
        onExit(how)
      },
    })
}
