import { readMemoryGuardLimit } from '@askee/compute-protocol/memory-guard'
import { ResidentImage } from '@askee/compute-protocol/resident-image'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { programDigestOf } from '@askee/compute-protocol/shared-image'
import { isStreamed, readWholeInput } from '@askee/compute-protocol/stored-input'
import { digestOfOutput } from '@askee/compute-protocol/task-output'
import { type CampaignId, errorText, getOrInsert, type Milliseconds } from '@askee/core'
import { type ExecutionOutcome, type Executor, toInputFields } from '@askee/sandbox'
import { type Campaign, openCampaignSharedData, openInput } from '../campaigns/campaign.ts'
import type { RequesterContext } from '../context.ts'
import type { CoordinatorEffect } from '../coordinator/state/events.ts'
import type { EngineName } from '../coordinator/state/types.ts'
import type { PreparedModule } from './checking.ts'
import { type AttachProcess, CpuShare } from './cpu-share.ts'
import { meterModule } from './metered-modules.ts'

/** How many campaigns' modules are instrumented at once. */
const MAX_PREPARATIONS = 2
/** How long the last module stays instrumented. An optimizer submits a campaign for each step, all with one module. */
const KEEP_MODULE: Milliseconds = 600_000

/** Computes disputed, audited and failing tasks in the requester's own sandbox. */
export class Referee {
  readonly #ctx: RequesterContext
  readonly #executor: () => Promise<Executor>
  readonly #share: CpuShare
  readonly #preparations = new Semaphore(MAX_PREPARATIONS)
  readonly #modules = new Map<CampaignId, Promise<PreparedModule>>()
  /** The current runs of each campaign, by task. */
  readonly #runs = new Map<CampaignId, Map<number, AbortController>>()
  readonly #image = new ResidentImage()
  #last: { readonly key: string; readonly module: PreparedModule; readonly cancel: () => void } | undefined

  /** @param executor provides the requester's own sandbox */
  constructor(ctx: RequesterContext, executor: () => Promise<Executor>) {
    this.#ctx = ctx
    this.#executor = executor
    this.#share = new CpuShare(ctx.timers, ctx.init.refereeCpus, ctx.init.refereeMemoryBytes)
  }

  /** Whether the task's run waits while other runs have the referee's CPUs or memory. */
  isQueued(campaign: CampaignId, task: number): boolean {
    return this.#share.isQueued(campaign, task)
  }

  /** Executes the `referee` effects, and aborts a referee run whose task has been decided meanwhile. */
  carryOut(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    for (const effect of effects) {
      if (effect.type === 'referee') void this.#run(campaign, effect.task)
      else if (effect.type === 'accepted' || effect.type === 'undecidable')
        this.#runs.get(campaign.signed.id)?.get(effect.task)?.abort()
    }
  }

  /** Releases the module of a campaign that has ended. */
  forget({ signed: { id } }: Campaign): void {
    this.#runs.delete(id)
    this.#share.forget(id)
    this.#modules.delete(id)
    if (this.#last === undefined) this.#image.release()
  }

  /** Releases the module and the shared data that are kept for later campaigns. */
  stop(): void {
    this.#last?.cancel()
    this.#last = undefined
    this.#image.release()
  }

  /** Runs one task and reports the result or failure to the coordinator. Never rejects. */
  async #run(campaign: Campaign, task: number): Promise<void> {
    const { loop, clock, logger, outputs } = this.#ctx
    const abort = new AbortController()
    const runs = getOrInsert(this.#runs, campaign.signed.id, () => new Map()).set(task, abort)
    const signal = AbortSignal.any([campaign.abort.signal, abort.signal])
    let fault: { failure?: string; cpuTime: Milliseconds } = { cpuTime: 0 }
    try {
      const { memoryBytes } = await this.#module(campaign)
      signal.throwIfAborted()
      const slots = this.#share.slotsFor(memoryBytes)
      if (slots !== (campaign.state.referee.slots ?? 1))
        loop.post(campaign, { type: 'referee-sized', now: clock.now(), slots })
      const request = { campaign: campaign.signed.id, task, memoryBytes, signal }
      const execute = (attach: AttachProcess) =>
        this.#ctx.history.recordRefereeRun(campaign, task, this.#execute(campaign, task, signal, attach))
      const { outcome, cpuTime, engine } = await this.#share.use(request, execute)
      // An unreadable input says nothing about the task.
      if (outcome.kind === 'fault' && outcome.code !== 'fault/input')
        fault = { failure: outcome.code, cpuTime }
      if (outcome.kind === 'killed') throw new Error(outcome.reason)
      if (outcome.kind !== 'completed')
        throw new Error(outcome.kind === 'fault' ? outcome.message : outcome.kind)
      const { trap, fuel } = outcome.result
      const output = outcome.spooled ?? outcome.result.output
      const vote = { output: digestOfOutput(output), trap, fuel: `${fuel}` }
      const stored = await outputs
        .keep(campaign.signed.id, output, vote.output)
        .finally(outcome.spooled?.close)
      const event = {
        type: 'refereed',
        now: clock.now(),
        task,
        reference: { vote, engine },
        cpuTime,
      } as const
      await loop.feed(campaign, event, stored.attachments).finally(stored.release)
    } catch (error) {
      if (signal.aborted) return
      const about = { campaign: campaign.signed.id, task, error: errorText(error) }
      logger.warn(about, 'this computer could not verify a task')
      loop.post(campaign, { type: 'refereed', now: clock.now(), task, reference: null, ...fault })
    } finally {
      if (runs.get(task) === abort) runs.delete(task)
    }
  }

  async #execute(
    campaign: Campaign,
    task: number,
    signal: AbortSignal,
    attach: AttachProcess,
  ): Promise<{ outcome: ExecutionOutcome; cpuTime: Milliseconds; engine: EngineName }> {
    const { manifest } = campaign.signed
    const { fuel, outputBytes, wallTime } = manifest.resources
    const input = await openInput(this.#ctx, campaign, task)
    const { bytes, memoryBytes } = await this.#module(campaign)
    const { shared } = await openCampaignSharedData(this.#ctx.blocks, campaign)
    // An executor started after the requester has stopped would never be shut down.
    signal.throwIfAborted()
    const executor = await this.#executor()
    const execution = await executor.execute({
      module: bytes,
      ...toInputFields(isStreamed(executor, input.byteLength) ? input : await readWholeInput(input)),
      limits: { fuel, memoryBytes, outputBytes, wallTime },
      compiled: 'not-kept',
      series: 'referee',
      // The storage limit does not apply: the output usually equals a stored one, and then takes no lasting space.
      reserveOutput: () => undefined,
      ...(shared && { shared: this.#image.open(programDigestOf(manifest), shared) }),
      ...(campaign.state.config.engines === 'diverse' && { engine: 'described' }),
    })
    attach(execution)
    const kill = (): void => void execution.kill('the task is decided').catch(() => undefined)
    if (signal.aborted) kill()
    else signal.addEventListener('abort', kill, { once: true })
    const outcome = await execution.outcome
    signal.removeEventListener('abort', kill)
    const { cpuTime } = await execution.usage()
    return { outcome, cpuTime, engine: executor.describe().engine }
  }

  #module({ signed: { id, manifest }, abort }: Campaign): Promise<PreparedModule> {
    const key = `${manifest.module}/${manifest.resources.memoryBytes}`
    const prepare = async (): Promise<PreparedModule> => {
      if (this.#last?.key === key) return this.#last.module
      const module = await this.#ctx.blocks.get(manifest.module)
      if (module === undefined) throw new Error('the module is no longer stored')
      // As on volunteers: a guarded module's manifest may state less memory.
      const memoryBytes = Math.max(manifest.resources.memoryBytes, readMemoryGuardLimit(module) ?? 0)
      const original = { bytes: module, memoryBytes }
      return { bytes: await meterModule(this.#ctx, original, abort.signal), memoryBytes }
    }
    const keep = (module: PreparedModule): PreparedModule => {
      abort.signal.throwIfAborted()
      this.#last?.cancel()
      this.#last = { key, module, cancel: this.#ctx.timers.after(KEEP_MODULE, () => this.stop()) }
      return module
    }
    const prepared = this.#modules.get(id) ?? this.#preparations.use(1, prepare, abort.signal).then(keep)
    this.#modules.set(id, prepared)
    prepared.catch(() => this.#modules.delete(id))
    return prepared
  }
}
