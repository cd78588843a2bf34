import {
  BROWSER_LIMIT_CODE,
  VOLUNTEER_MEMORY_LIMIT_CODE,
  VOLUNTEER_TIME_LIMIT_CODE,
} from '@askee/compute-protocol/failure-codes'
import { requiresZkProof } from '@askee/compute-protocol/manifest'
import { AskeeError, errorText, type Fuel, type Milliseconds } from '@askee/core'
import {
  type Checkpoint,
  type ExecutionOutcome,
  type ExecutionRequest,
  type RunningTaskHandle,
  type SharedImageReader,
  toInputFields,
} from '@askee/sandbox'
import type { CheckpointExchange } from '../checkpoints/checkpoint-exchange.ts'
import { planNextCheckpoint, shouldReportCheckpoint } from '../checkpoints/checkpoint-policy.ts'
import type { StoredCheckpoint } from '../checkpoints/checkpoint-store.ts'
import type { SavedTaskStore, TaskSnapshot } from '../checkpoints/saved-tasks.ts'
import type { LeaseData } from '../data/lease-data.ts'
import type { LeaseInput } from '../data/lease-input.ts'
import type { ModuleCache } from '../data/module-cache.ts'
import type { InstrumentedModule } from '../data/stored-modules.ts'
import type { DiskWriteBudget } from '../limits/disk-write-budget.ts'
import { MAX_PACED_PERIOD, MAX_PROGRESS_PERIOD, TASK_POLL_PERIOD } from '../timing.ts'
import type { Permit } from './consent-guard.ts'
import type { ConsentCheckedOperations } from './gated-work.ts'
import type { Run } from './run.ts'
import {
  canSave,
  requestCheckpoint,
  type SupervisionContext,
  superviseExecution,
  type TaskProcessOutcome,
} from './supervision.ts'

export interface TaskRunContext extends SupervisionContext {
  readonly saved: SavedTaskStore
  readonly diskBudget: DiskWriteBudget
  readonly exchange: CheckpointExchange
  readonly modules: Pick<ModuleCache, 'get' | 'recordTask'>
}

export interface RunnableTask
  extends LeaseInput,
    Pick<InstrumentedModule, 'bytes' | 'memoryBytes' | 'isProvisional'> {
  /** Cache key of the module's compiled code; null if the compiled code is not cached. */
  readonly digest: InstrumentedModule['digest'] | null
  readonly permit: Permit
  readonly run: Run
  readonly data: LeaseData
  readonly shared?: SharedImageReader | undefined
}

interface Segment {
  readonly execution: RunningTaskHandle
  /** CPU time that the task had used before its current process started. */
  readonly before: Milliseconds
  readonly period: Milliseconds
  /** The volunteer's resource limits when the task's current process started. */
  readonly limits: ReturnType<ConsentCheckedOperations['limitsOf']>
}

/** Runs one lease's task to its end: resumes it from a checkpoint, saves it regularly, and reports its progress. */
export class TaskRun {
  readonly #context: TaskRunContext
  #task: RunnableTask
  readonly #started: Milliseconds
  #reportedAt: Milliseconds
  #progress: TaskSnapshot | undefined
  #fuel = 0n as Fuel
  #spooledBytes = 0
  /** What this run's last checkpoint wrote to the disk. */
  #writtenBytes: number | undefined
  #isUpgrading = false
  /** Whether `#progress` is the requester's checkpoint. */
  #isDownloaded = false
  /** The newest spooled or downloaded checkpoint. The run holds a reference, because it resumes from it even if it is not recorded. */
  #spooled: Promise<StoredCheckpoint | undefined> | undefined

  constructor(context: TaskRunContext, task: RunnableTask) {
    this.#context = context
    this.#task = task
    this.#started = context.clock.monotonic()
    this.#reportedAt = this.#started
  }

  /**
   * Runs the task to its end. The returned `isResumed` is true if the task resumed from a checkpoint that other nodes agreed on.
   * @param onStart called whenever a process of the task starts
   * @throws AskeeError `consent/*`, `mesh/*`, or the reason for which the lease was aborted
   */
  async run(
    onStart: () => void,
  ): Promise<TaskProcessOutcome & { readonly isResumed: boolean; readonly cpuTime: Milliseconds }> {
    const { saved, exchange, modules } = this.#context
    const { lease } = this.#task.run
    // A suspended async function keeps its dead variables alive, and a checkpoint can take gigabytes. So those that hold one are
    // confined to methods that return before the task runs.
    try {
      await this.#load().then((snapshot) => {
        this.#progress = snapshot
      })
      saved.attach(lease)
      for (;;) {
        const ended = await this.#advance(onStart)
        if (ended === undefined) continue
        const { cpuTime } = this.#position(ended.spent)
        if (ended.outcome.kind === 'completed') modules.recordTask(this.#task.permit, this.#isLong(cpuTime))
        return { ...ended, cpuTime, isResumed: (this.#progress?.inherited ?? null) !== null }
      }
    } finally {
      exchange.withdraw(lease.id)
      await this.#spooled?.then((stored) => stored?.release('delete'))
    }
  }

  /** Runs the task up to its next checkpoint. Returns its outcome, or undefined if it has not finished. */
  async #advance(onStart: () => void): Promise<TaskProcessOutcome | undefined> {
    const { saved, exchange, lostWork } = this.#context
    const { permit, run, isProvisional } = this.#task
    const { lease, signal } = run
    signal.throwIfAborted()
    const { outcome, spent } = await this.#runSegment(onStart)
    if ('outputError' in outcome) throw outcome.outputError
    if (outcome.kind === 'killed' && isProvisional && !this.#task.isProvisional) {
      lostWork.add(permit, {
        task: lease.task,
        kind: 'progress-lost',
        code: 'checkpoint/unsupported',
        cpuTime: spent,
      })
      return undefined
    }
    if (outcome.kind === 'checkpointed') {
      await this.#save(outcome, spent)
      // The process may be waiting to continue, with all the task's memory.
      if (signal.aborted) this.#context.gated.ended(permit.consent)
      return undefined
    }
    if (outcome.kind === 'fault' && outcome.code === 'fault/bad-checkpoint' && this.#progress) {
      // A read that failed because the consent is suspended must not delete the checkpoint.
      this.#context.gated.check(permit)
      // The checkpoint is damaged, or was made by another version of the determinism pass.
      lostWork.add(permit, {
        task: lease.task,
        kind: 'progress-lost',
        code: outcome.code,
        cpuTime: this.#position(spent).cpuTime,
      })
      saved.forget(lease)
      // Damage to a large local checkpoint shows only now, and the requester may have another.
      const mayRetry = 'read' in this.#progress.checkpoint && !this.#isDownloaded
      this.#progress = mayRetry ? await this.#load() : undefined
      return undefined
    }
    if (outcome.kind === 'fault' && outcome.code === 'fault/input') {
      // A suspended consent or a damaged disk says nothing about the task.
      this.#context.gated.check(permit)
      throw new AskeeError('compute/input', outcome.message)
    }
    if (outcome.kind === 'fault') {
      await exchange.reportEnd(
        permit,
        { lease: lease.id, ...this.#position(spent), checkpoint: null },
        signal,
      )
      if (outcome.code === 'fault/engine' && this.#context.executor.describe().name === 'browser')
        throw new AskeeError(BROWSER_LIMIT_CODE, outcome.message)
      this.#assertWithinOwnLimits(outcome.code)
    }
    return { outcome, spent }
  }

  /** Loads the local checkpoint or the requester's, whichever has made more progress. */
  async #load(): Promise<TaskSnapshot | undefined> {
    const { saved, exchange, gated } = this.#context
    const { permit, run, data, memoryBytes } = this.#task
    const { lease, signal } = run
    const remote = data.saved
    const download = async (): Promise<TaskSnapshot | undefined> => {
      if (remote === null) return undefined
      // Besides the memory, a checkpoint contains the output so far and the call stack.
      const maxBytes = gated.limitsOf(permit).processBytes + permit.manifest.resources.outputBytes
      const limit = Math.min(maxBytes, 2 * memoryBytes + 64 * 1024 ** 2)
      const snapshot = await exchange.download(permit, remote, { maxBytes: limit, signal, store: saved })
      this.#isDownloaded = snapshot !== undefined
      if (snapshot && 'release' in snapshot.checkpoint) {
        void this.#spooled?.then((previous) => previous?.release('delete'))
        this.#spooled = Promise.resolve(snapshot.checkpoint)
      }
      return snapshot
    }
    const { fuel, spent } = saved.positionOf(lease)
    const isRemoteAhead = remote !== null && 'fuel' in remote && remote.fuel > fuel
    if (!isRemoteAhead) return (await saved.load(permit, lease)) ?? download()
    const downloaded = await download()
    if (downloaded === undefined) return saved.load(permit, lease)
    // The time that this machine has already spent still counts against its limit.
    return { ...downloaded, spent, inherited: Math.max(0, remote.cpuTime - spent) }
  }

  /** Starts a process from the newest checkpoint, and frees the in-memory copy of that checkpoint. */
  async #startSegment(): Promise<Segment> {
    const { gated, clock, init, runs, diskBudget } = this.#context
    const { permit, run } = this.#task
    const from = this.#progress
    const before = from?.spent ?? 0
    const limits = gated.limitsOf(permit)
    const left = Math.max(1, Math.ceil(limits.cpuTime - before))
    const last = from && { ...this.#position(before), fuel: from.fuel, bytes: from.checkpoint.byteLength }
    const delay = diskBudget.delay(this.#writtenBytes ?? last?.bytes ?? 0, Math.min(runs.size, init.slots))
    const { stopAt, period } = planNextCheckpoint(init, last, delay)
    this.#fuel = from?.fuel ?? (0n as Fuel)
    // A scheduled stop cannot be cancelled, so the largest size is assumed until the first checkpoint is made.
    const expectedBytes = last?.bytes ?? Math.min(this.#task.memoryBytes, limits.processBytes)
    const execution = await startTask(gated, this.#task, left, {
      ...(stopAt < permit.manifest.resources.fuel &&
        canSave(this.#context, permit.consent, expectedBytes) && { stopAt }),
      ...(from &&
        ('read' in from.checkpoint ? { resumeFromSpool: from.checkpoint } : { resumeFrom: from.checkpoint })),
      spool: (parts, bytes) => this.#spool(parts, bytes),
      ...(!requiresZkProof(permit.manifest) && { reserveOutput: (bytes) => this.#reserveOutput(bytes) }),
      onProgress: ({ fuel }) => {
        this.#fuel = fuel
      },
    })
    if (from?.checkpoint instanceof Uint8Array) this.#progress = { ...from, checkpoint: new Uint8Array() }
    run.ends = clock.now() + left
    return { execution, before, limits, period }
  }

  /** Runs one process of the task, until the task ends or the next checkpoint is due. */
  async #runSegment(onStart: () => void): Promise<TaskProcessOutcome> {
    const { gated, clock, timers, exchange, intervalOf } = this.#context
    const { progressPeriod, checkpointPeriod } = this.#context.init
    const { permit, run } = this.#task
    const { lease, signal } = run
    const { execution, before, limits, period } = await this.#startSegment()
    onStart()
    const poll = async (): Promise<void> => {
      const { cpuTime, peakMemoryBytes } = await execution.usage()
      run.position = { fuel: this.#fuel, cpuTime: before + cpuTime, limit: limits.cpuTime }
      const current = gated.limitsOf(permit)
      // Limits that the owner has lowered meanwhile apply from the next process on.
      const isNarrowed = current.cpuTime < limits.cpuTime || current.processBytes < limits.processBytes
      if (this.#task.isProvisional && this.#isLong(cpuTime)) this.#restartWithCheckpoints(execution)
      const isDue = cpuTime >= period
      const shouldSave = isDue && canSave(this.#context, permit.consent, peakMemoryBytes)
      if (isDue && !shouldSave)
        this.#context.lostWork.add(permit, {
          task: lease.task,
          kind: 'checkpoint-failed',
          code: 'checkpoint/memory',
          cpuTime: 0,
        })
      if (shouldSave || isNarrowed) {
        if (!(await requestCheckpoint(execution)) && isNarrowed)
          await execution.kill('the consent was narrowed')
      }
      const now = clock.monotonic()
      const interval = Math.min(MAX_PROGRESS_PERIOD, Math.max(progressPeriod, (now - this.#started) / 120))
      // The lease is renewed only by reports, so one must arrive well before it expires.
      const paced = Math.min(
        intervalOf(lease.requester),
        MAX_PACED_PERIOD,
        permit.manifest.resources.wallTime / 2,
      )
      if (
        now - this.#reportedAt < Math.max(interval, paced) ||
        cpuTime === 0 ||
        this.#context.throttle.isFrozen
      )
        return
      this.#reportedAt = now
      const report = { lease: lease.id, ...this.#position(before + cpuTime), checkpoint: null }
      await exchange.report(permit, report, signal)
    }
    const every = Math.min(TASK_POLL_PERIOD, checkpointPeriod, progressPeriod)
    // A poll fails only when the process or the consent has ended, which ends the segment too.
    const stopPolling = timers.every(every, () => void poll().catch(() => undefined))
    try {
      const { outcome, spent } = await superviseExecution(
        this.#context,
        this.#task,
        execution,
        () => this.#spooledBytes,
      )
      return { outcome, spent: before + spent }
    } finally {
      stopPolling()
    }
  }

  /** Whether a task with this CPU time needs checkpoints. */
  #isLong(cpuTime: Milliseconds): boolean {
    return cpuTime >= this.#context.init.checkpointPeriod / 2
  }

  /**
   * Restarts the task once its module has checkpoints. The task runs on meanwhile, because it may finish first, and because its
   * progress reports renew the lease.
   */
  #restartWithCheckpoints(execution: RunningTaskHandle): void {
    if (this.#isUpgrading) return
    this.#isUpgrading = true
    const { modules, logger, timers, isPaused, stopping } = this.#context
    const { permit, run } = this.#task
    // If the task finishes first, the work goes on for later tasks, until the worker pauses or stops.
    const paused = new AbortController()
    const stopPolling = timers.every(TASK_POLL_PERIOD, () => isPaused() && paused.abort())
    const signal = AbortSignal.any([run.signal, stopping(), paused.signal])
    const restart = async (): Promise<void> => {
      const module = await modules.get(permit, signal, true).finally(stopPolling)
      this.#task = { ...this.#task, ...module, isProvisional: undefined }
      await execution.kill('its module has checkpoints now')
    }
    restart().catch((error: unknown) => {
      if (!signal.aborted) logger.warn({ error: errorText(error) }, 'a task runs on without checkpoints')
    })
  }

  /**
   * Raises the lease's disk reservation to the size of its output. Storing the result takes the reservation over.
   * @throws AskeeError `consent/*`, `blocks/full`
   */
  async #reserveOutput(bytes: number): Promise<void> {
    const { gated, storage, saved, blocks } = this.#context
    const { permit, run } = this.#task
    const needed = storage.resultBytes(bytes)
    if (storage.room(permit.consent) < needed) {
      // The task has finished, so its input and checkpoint may be evicted.
      this.#task.releaseInput?.()
      const checkpoint = this.#spooled
      this.#spooled = undefined
      saved.detach(run.lease)
      await checkpoint?.then((stored) => stored?.release('delete'))
      this.#context.exchange.withdraw(run.lease.id)
      await storage.settled()
    }
    gated.check(permit)
    // Nothing would withdraw the reservation of a lease that has ended.
    if (!run.isLeased) throw new AskeeError('compute/dropped', 'the lease has ended')
    storage.withdraw(run.lease.id)
    const available = storage.room(permit.consent)
    if (available < needed) {
      const message = `the result needs ${needed} bytes on disk, and the consent has ${available} left`
      throw new AskeeError('consent/storage', message)
    }
    storage.promise(run.lease.id, permit.consent, needed)
    await storage.trim()
    await blocks.makeDiskSpace?.(needed)
  }

  #spool(parts: AsyncIterable<Uint8Array>, bytes: number): Promise<StoredCheckpoint | Checkpoint> {
    void this.#spooled?.then((previous) => previous?.release('delete'))
    const spooling = this.#context.saved.spool(this.#task.permit, this.#counted(parts), bytes)
    this.#spooled = spooling.then(
      (result) => ('release' in result ? result : undefined),
      () => undefined,
    )
    return spooling
  }

  async *#counted(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const part of parts) {
      this.#spooledBytes += part.byteLength
      yield part
    }
  }

  async #save(
    { fuel, ...outcome }: ExecutionOutcome & { kind: 'checkpointed' },
    spent: Milliseconds,
  ): Promise<void> {
    const { saved, exchange, leases, clock, init, intervalOf } = this.#context
    const { permit, run, data } = this.#task
    const { lease, signal } = run
    const previous = this.#progress?.fuel ?? 0n
    const checkpoint = (outcome.spooled && (await this.#spooled)) ?? outcome.checkpoint
    this.#progress = { checkpoint, fuel, spent, inherited: this.#progress?.inherited ?? null }
    this.#isDownloaded = false
    this.#fuel = fuel
    const stored = await saved.save(permit, lease, { ...data, signal }, { ...this.#progress, checkpoint })
    this.#writtenBytes = stored?.writtenBytes
    if (stored === undefined || signal.aborted) return
    leases.step({ type: 'checkpointed', now: clock.now(), lease: lease.id })
    const position = this.#position(spent)
    if (shouldReportCheckpoint(init, previous, position, intervalOf(lease.requester)))
      void exchange.offer(permit, lease.id, stored, position, signal)
  }

  #position(spent: Milliseconds): { readonly cpuTime: Milliseconds; readonly fuel: Fuel } {
    return { cpuTime: Math.floor(spent + (this.#progress?.inherited ?? 0)), fuel: this.#fuel }
  }

  /** Throws an AskeeError if the task hit a limit of this volunteer that is lower than the campaign's. */
  #assertWithinOwnLimits(code: string): void {
    const { permit, memoryBytes } = this.#task
    const { ceilings, resources } = permit.manifest
    if (!ceilings) return
    const own = this.#context.gated.limitsOf(permit)
    if (code === 'fault/wall-time' && own.cpuTime < resources.wallTime) {
      throw new AskeeError(VOLUNTEER_TIME_LIMIT_CODE, 'the task needs more time than the consent allows')
    }
    if (code === 'fault/host-memory' && own.processBytes < memoryBytes) {
      throw new AskeeError(
        VOLUNTEER_MEMORY_LIMIT_CODE,
        'the task needs more memory than this computer allows',
      )
    }
  }
}

/** Starts one process of a task that has `cpuTime` left. */
export function startTask(
  gated: ConsentCheckedOperations,
  { permit, run, digest, bytes, input, shared, memoryBytes }: RunnableTask,
  cpuTime: Milliseconds,
  options: Pick<
    ExecutionRequest,
    'resumeFrom' | 'resumeFromSpool' | 'spool' | 'reserveOutput' | 'outputSpool' | 'stopAt' | 'onProgress'
  >,
): Promise<RunningTaskHandle> {
  const { fuel, outputBytes } = permit.manifest.resources
  const limits = { fuel, memoryBytes, outputBytes, wallTime: cpuTime }
  return gated.run(
    permit,
    digest,
    { module: bytes, ...toInputFields(input), limits, ...(shared && { shared }), ...options },
    run.signal,
  )
}
