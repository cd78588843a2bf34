import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { readMemoryGuardLimit } from '@askee/compute-protocol/memory-guard'
import { type Digest, digestOf, type Fuel, silentLogger } from '@askee/core'
import { overrideMethods, seededRandom, VirtualTime } from '@askee/core/testing'
import type { ExecutionOutcome, Executor, RunningTaskHandle } from '@askee/sandbox'
import { ModuleBuilder } from '@askee/wasm/testing'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { SavedTaskStore } from '../../../worker/src/checkpoints/saved-tasks.ts'
import { Run } from '../../../worker/src/execution/run.ts'
import { superviseExecution } from '../../../worker/src/execution/supervision.ts'
import { TaskRun } from '../../../worker/src/execution/task-run.ts'
import { CpuThrottle } from '../../../worker/src/limits/cpu-throttle.ts'
import { CpuTimeTracker } from '../../../worker/src/limits/cpu-time-tracker.ts'
import { SUSPEND_CPU_TIME } from '../../../worker/src/timing.ts'
import { Cluster, createCampaignSpec, TEST_PERMISSIONS } from './support/cluster.ts'
import { STEP_CPU_TIME_MS, STEP_FUEL, SteppingExecutor } from './support/stepping-executor.ts'

const MIB = 1024 ** 2
const RESOURCES = { fuel: 1_000_000n as Fuel, memoryBytes: 65_536, outputBytes: 4 * MIB, wallTime: 100_000 }

afterEach(() => void vi.restoreAllMocks())

describe('the memory guard', () => {
  it('CMP-8 is ignored for a stepwise module, because fraud proofs replay such a module with the manifest’s memory limit', () => {
    const guarded = (entry: string): Uint8Array => {
      const builder = new ModuleBuilder().memory(1, 100).exportMemory()
      const func = builder.func([], [], [], [])
      return builder.exportFunction(entry, func).exportFunction('memory_guard_100', func).bytes()
    }
    expect(readMemoryGuardLimit(guarded('run'))).toBe(100 * 65_536)
    expect(readMemoryGuardLimit(guarded('step'))).toBeUndefined()
  })
})

describe('checkpoints that share chunks', () => {
  it.each(['pinned', 'unpinned'])(
    'WSM-5 keep a shared chunk until the last of them is deleted (the first deleted checkpoint is %s)',
    async (state) => {
      const disk = new Map<Digest, Uint8Array>()
      const gated = {
        async keep(_permit: unknown, _lease: unknown, bytes: Uint8Array) {
          disk.set(digestOf(bytes), bytes)
          return () => {}
        },
        discard: (_consent: string, digest: Digest) => disk.delete(digest),
        kept: async (_permit: unknown, digest: Digest) => disk.get(digest),
        check: () => {},
      }
      const time = new VirtualTime()
      const parts = { gated: gated as never, clock: time, timers: time, logger: silentLogger }
      const saved = new SavedTaskStore({ ...parts, ledger: () => null, lostWork: { add: () => {} } })
      const permit = { consent: 'c' } as never
      const lease = (task: number) => ({ id: `l${task}`, campaign: 'x', task, consent: 'c' }) as never
      const snapshot = { checkpoint: seededRandom(1).bytes(64), fuel: 1n as Fuel, spent: 1, inherited: null }
      for (const task of [0, 1]) await saved.save(permit, lease(task), { signed: {} } as never, snapshot)
      saved.detach(lease(1))
      if (state === 'unpinned') saved.detach(lease(0))
      saved.forget(lease(0))
      expect(await saved.load(permit, lease(1))).toEqual(snapshot)
      saved.forget(lease(1))
      expect(disk.size).toBe(0)
    },
  )
})

describe('a task run', () => {
  const createRun = () => new Run({ leases: { get: () => undefined } } as never, {} as never)
  const supervision = (time: VirtualTime) => ({
    clock: time,
    timers: time,
    lostWork: { add: () => {} },
    storage: { room: () => 0 },
    runs: { size: 1 },
    diskBudget: { delay: () => 0 },
    throttle: new CpuThrottle({ clock: time, timers: time }),
    cpuTimeTracker: new CpuTimeTracker({ timers: time, logger: silentLogger }),
  })

  /** Starts a task that is due for a checkpoint whenever it has used 10 steps' worth of fuel or 12 steps' worth of CPU time. */
  function start(
    executor: Executor,
    time: VirtualTime,
    {
      localSpent = 0,
      delay = 0,
      remote = null as object | null,
      upgraded = undefined as Promise<object> | undefined,
      recorded = [] as boolean[],
    } = {},
  ) {
    const downloaded = { checkpoint: new Uint8Array(), fuel: 0n, spent: 0, inherited: 50_000 }
    const components = {
      ...supervision(time),
      diskBudget: { delay: () => delay },
      intervalOf: () => 0,
      isPaused: () => false,
      stopping: () => new AbortController().signal,
      modules: { get: () => upgraded, recordTask: (_: unknown, isLong: boolean) => recorded.push(isLong) },
      init: {
        checkpointFuel: 10n * STEP_FUEL,
        checkpointPeriod: 12 * STEP_CPU_TIME_MS,
        progressPeriod: 5000,
      },
      gated: {
        limitsOf: () => ({ cpuTime: RESOURCES.wallTime, processBytes: MIB }),
        run: (_permit: unknown, _digest: unknown, request: never) => executor.execute(request),
      },
      saved: {
        positionOf: () => ({ fuel: 0n, spent: localSpent }),
        load: async () => undefined,
        save: async () => undefined,
        attach: () => {},
      },
      exchange: {
        download: async () => downloaded,
        report: async () => null,
        formOf: () => 'chunks',
        withdraw: () => {},
      },
    }
    const [data, run] = [{ saved: remote }, createRun()]
    const task = {
      permit: { manifest: { resources: RESOURCES } },
      run,
      data,
      input: new Uint8Array(),
      memoryBytes: 65_536,
    }
    return {
      ended: new TaskRun(components as never, { ...task, isProvisional: upgraded && true } as never).run(
        () => {},
      ),
    }
  }

  it.each([
    { availableMemory: 1024 * MIB, starts: [0, 10, 20, 30] },
    { availableMemory: 0, starts: [0] },
  ])(
    'WSM-5 makes scheduled checkpoints only if enough memory is free ($availableMemory bytes)',
    async ({ availableMemory, starts }) => {
      vi.spyOn(process, 'availableMemory').mockReturnValue(availableMemory)
      const time = new VirtualTime()
      const executor = new SteppingExecutor(35, { allowed: 15 })
      const { ended } = start(executor, time)
      await time.until(() => executor.step === 15)
      await time.advance(2000)
      executor.advanceTo(35)
      await ended
      expect(executor.starts).toEqual(starts)
    },
  )

  it('WSM-5 makes no scheduled checkpoint before the disk’s budget allows it', async () => {
    const executor = new SteppingExecutor(35, { allowed: 35 })
    await start(executor, new VirtualTime(), { delay: 100 * STEP_CPU_TIME_MS }).ended
    expect(executor.starts).toEqual([0])
  })

  it('CMP-21 restarts a long task of a provisional module once the module has checkpoints', async () => {
    const time = new VirtualTime()
    const executor = new SteppingExecutor(9, { allowed: 7 })
    const [upgraded, bytes] = [Promise.withResolvers<object>(), new Uint8Array(1)]
    const recorded: boolean[] = []
    const { ended } = start(executor, time, { upgraded: upgraded.promise, recorded })
    await time.until(() => executor.step === 7)
    await time.advance(5000)
    expect(executor.starts).toEqual([0])
    upgraded.resolve({ bytes })
    await time.until(() => executor.starts.length === 2)
    executor.advanceTo(9)
    expect((await ended).outcome.kind).toBe('completed')
    expect(executor.requests[1]?.module).toBe(bytes)
    expect(recorded).toEqual([true])
  })

  it('CMP-21 never restarts a short task of a provisional module, however many have run', async () => {
    const time = new VirtualTime()
    const recorded: boolean[] = []
    for (let spent = 0; spent < 6 * 60_000; spent += 5 * STEP_CPU_TIME_MS) {
      const executor = new SteppingExecutor(5, { allowed: 4 })
      const { ended } = start(executor, time, { upgraded: Promise.resolve({}), recorded })
      await time.until(() => executor.step === 4)
      await time.advance(2000)
      executor.advanceTo(5)
      await ended
      expect(executor.starts).toEqual([0])
    }
    expect(new Set(recorded)).toEqual(new Set([false]))
  })

  it('WSM-7 does not keep a checkpoint in memory while the task continues from it', async () => {
    setFlagsFromString('--expose-gc')
    const collectGarbage = runInNewContext('gc')
    const resumed = Promise.withResolvers<WeakRef<Uint8Array>>()
    const execute = async ({ resumeFrom }: { resumeFrom?: Uint8Array }) => {
      if (resumeFrom !== undefined) resumed.resolve(new WeakRef(resumeFrom))
      const outcome = resumeFrom
        ? new Promise(() => {})
        : Promise.resolve({ kind: 'checkpointed', checkpoint: new Uint8Array(64), fuel: 1n })
      return { outcome, usage: async () => ({ cpuTime: 1 }) }
    }
    const time = new VirtualTime()
    const { ended } = start({ execute } as never, time)
    const checkpoint = await resumed.promise
    const isCollected = (): boolean => {
      collectGarbage()
      return checkpoint.deref() === undefined
    }
    await time.until(isCollected, 5000)
    // The run is still reachable through its timers, so only the checkpoint was collected.
    expect(await Promise.race([ended, time.advance(1).then(() => 'running')])).toBe('running')
  })

  it('CON-2 still counts the CPU time that this node already spent on a task when the task resumes from a downloaded checkpoint', async () => {
    const executor = new SteppingExecutor(5)
    const remote = { fuel: 1n, cpuTime: 50_000 }
    const { ended } = start(executor, new VirtualTime(), { localSpent: 30_000, remote })
    expect(await ended).toMatchObject({ spent: 35_000, cpuTime: 55_000, isResumed: true })
    expect(executor.requests[0]?.limits.wallTime).toBe(70_000)
  })

  /** Suspends a task that never delivers its checkpoint. */
  function suspendStuckTask(peakMemoryBytes: number, availableMemory = 4096 * MIB) {
    vi.spyOn(process, 'availableMemory').mockReturnValue(availableMemory)
    const time = new VirtualTime()
    const { promise: outcome, resolve } = Promise.withResolvers<ExecutionOutcome>()
    const kill = vi.fn(async (reason: string) => resolve({ kind: 'killed', reason }))
    const warnings: string[] = []
    const logger = { warn: ({ reason }: { reason: string }) => warnings.push(reason) }
    const usage = { cpuTime: 5000, peakMemoryBytes, spooledBytes: 0 }
    const { promise: asked, resolve: ask } = Promise.withResolvers<void>()
    const execution = { outcome, kill, usage: async () => ({ ...usage }), checkpoint: async () => ask() }
    const run = createRun()
    const ended = superviseExecution(
      { ...supervision(time), logger, init: { suspendCpuTime: SUSPEND_CPU_TIME } } as never,
      { run, permit: {} } as never,
      execution as never,
      () => usage.spooledBytes,
    )
    run.suspend()
    return { time, usage, kill, warnings, asked, ended }
  }

  it('WSM-7 lets an interrupted task save for as long as its checkpoint grows', async () => {
    const { time, usage, warnings, asked } = suspendStuckTask(0)
    await asked
    usage.spooledBytes += 10 * MIB
    await time.advance(39_000)
    expect(warnings).toEqual([])
    await time.advance(1000)
    expect(warnings).toEqual(['saving it took too long'])
  })

  it.each([
    { bytes: 0, allowance: 1000 },
    { bytes: 1024 * MIB, allowance: 3000 },
  ])(
    'GOV-4 kills an interrupted task that saves no checkpoint within $allowance ms of CPU time (task memory: $bytes bytes)',
    async ({ bytes, allowance }) => {
      const { time, usage, kill, warnings, ended } = suspendStuckTask(bytes)
      usage.cpuTime += allowance
      await time.advance(5000)
      expect(kill).not.toHaveBeenCalled()
      usage.cpuTime += 1
      await time.advance(500)
      expect(warnings).toEqual(['its current step is too long'])
      await ended
    },
  )

  it('WSM-5 waits 80 seconds for the checkpoint of an interrupted task with 1 GiB of memory', async () => {
    const { time, kill, warnings, asked, ended } = suspendStuckTask(1024 * MIB)
    await asked
    await time.advance(79_000)
    expect(kill).not.toHaveBeenCalled()
    await time.advance(2000)
    expect(warnings).toEqual(['saving it took too long'])
    await ended
  })

  it('WSM-5 warns when a suspended task is killed for lack of memory', async () => {
    const { warnings, ended } = suspendStuckTask(MIB, MIB)
    await ended
    expect(warnings).toEqual(['not enough free memory'])
  })
})

describe('a worker near its disk limit', () => {
  let cluster: Cluster
  beforeEach(() => {
    cluster = new Cluster()
  })
  afterEach(() => cluster.stop())

  it('CON-2 deletes a finished task’s checkpoint to make room for the task’s output', async () => {
    const stepping = new SteppingExecutor(15)
    const output = new Uint8Array(RESOURCES.outputBytes)
    const executor = overrideMethods<Executor>(stepping, {
      async execute(request): Promise<RunningTaskHandle> {
        const execution = await stepping.execute(request)
        const outcome = execution.outcome.then((ended) =>
          ended.kind === 'completed' ? { ...ended, result: { ...ended.result, output } } : ended,
        )
        return { ...execution, outcome }
      },
    })
    // Enough for the checkpoint of 3 MiB or for the output of 4 MiB, but not for both.
    const resources = { ...TEST_PERMISSIONS.resources, storageGbMax: 0.0055, bandwidthMbpsMax: 100_000 }
    const requester = await cluster.requester()
    await cluster.volunteer(undefined, {
      executor,
      init: { checkpointFuel: 10n * STEP_FUEL },
      permissions: { ...TEST_PERMISSIONS, resources },
    })
    await requester.submit(createCampaignSpec(1, { f: 0, limits: 'ceilings', resources: RESOURCES }))
    await cluster.eventually(() => requester.list()[0]?.accepted).toBe(1)
    expect(stepping.starts).toEqual([0, 10])
  })
})
