import { createHash } from 'node:crypto'
import { requiresZkProof } from '@askee/compute-protocol/manifest'
import { MAX_INPUT_BYTES, MAX_MODULE_BYTES } from '@askee/compute-protocol/names'
import type { ProofClaim } from '@askee/compute-protocol/proofs'
import { Semaphore } from '@askee/compute-protocol/semaphore'
import { isStreamed, openStoredInput, readWholeInput } from '@askee/compute-protocol/stored-input'
import { AskeeError, type CampaignId, type Digest, errorCode, errorText } from '@askee/core'
import {
  type ExecutionInput,
  type ExecutionOutcome,
  type Executor,
  joinParts,
  MIN_SPOOLED_BYTES,
  toInputFields,
} from '@askee/sandbox'
import { instrumentInThread } from '@askee/wasm'
import { type Campaign, openCampaignSharedData, openInput } from '../campaigns/campaign.ts'
import type { RequesterContext } from '../context.ts'
import type { CoordinatorEffect, EffectOf, EventOf } from '../coordinator/state/events.ts'

const PAGE_BYTES = 65_536
/** Output limit of a checker, in bytes. */
const VERDICT_BYTES = 1024
/** How many times to try verifying a proof if the verifier itself fails to run. */
const VERIFY_ATTEMPTS = 3
/** Maximum concurrent checks across all campaigns. */
const MAX_CONCURRENT_CHECKS = 2

type Verdict = Pick<EventOf<'checked'>, 'verdict' | 'remark'>

export interface PreparedModule {
  readonly bytes: Uint8Array
  readonly memoryBytes: number
}

/** Runs each campaign's checker or proof verifier on revealed results. */
export class ResultChecker {
  readonly #ctx: RequesterContext
  readonly #semaphore = new Semaphore(MAX_CONCURRENT_CHECKS)
  readonly #modules = new Map<CampaignId, Promise<PreparedModule>>()
  #started: Promise<Executor> | null = null

  constructor(ctx: RequesterContext) {
    this.#ctx = ctx
  }

  /** Runs the `check` effects and ignores all others. */
  carryOut(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    for (const effect of effects) if (effect.type === 'check') void this.#check(campaign, effect)
  }

  /** Releases the checker of a campaign that has ended. */
  forget({ signed: { id } }: Campaign): void {
    if (!this.#modules.delete(id)) return
    void this.#started?.then((executor) => executor.endSeries?.(id)).catch(() => undefined)
  }

  async stop(): Promise<void> {
    const executor = await this.#started?.catch(() => undefined)
    await executor?.stop()
  }

  /** Checks one result and reports the verdict to the coordinator. Never rejects: errors become the verdict `none`. */
  async #check(campaign: Campaign, check: EffectOf<'check'>): Promise<void> {
    const { loop, clock, logger } = this.#ctx
    const { lease, node } = check
    const { signal } = campaign.abort
    try {
      const result = await this.#semaphore.use(1, () => this.#judge(campaign, check), signal).catch(noVerdict)
      if (signal.aborted) return
      if (result.verdict !== 'right')
        logger.debug({ campaign: campaign.signed.id, node, ...result }, 'checked')
      loop.post(campaign, { type: 'checked', now: clock.now(), node, lease, ...result })
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'a verdict of the checker was lost')
    }
  }

  async #judge(campaign: Campaign, { node, task, output }: EffectOf<'check'>): Promise<Verdict> {
    const { id, manifest } = campaign.signed
    const { outputs } = this.#ctx
    const bytes = (await outputs.sizeOf(id, output)) ?? 0
    if (bytes > MAX_INPUT_BYTES)
      return noVerdict(`expected an answer of at most ${MAX_INPUT_BYTES} bytes, received ${bytes}`)
    const input = await openInput(this.#ctx, campaign, task)
    const answer =
      bytes < MIN_SPOOLED_BYTES
        ? await outputs.read(id, output)
        : openStoredInput(output, bytes, (offset, length) => outputs.read(id, output, { offset, length }))
    // An executor started after the requester has stopped would never be shut down.
    campaign.abort.signal.throwIfAborted()
    if (answer === undefined) throw new Error('the answer is no longer stored')
    if (!requiresZkProof(manifest)) return this.#run(campaign, input, answer)
    const claim = {
      campaign: id,
      task,
      input: await readWholeInput(input),
      node,
      deadline: manifest.deadline,
    }
    return this.#verify(claim, await readWholeInput(answer), campaign.abort.signal)
  }

  async #verify(claim: ProofClaim, answer: Uint8Array, signal: AbortSignal): Promise<Verdict> {
    const { prover, clock, logger } = this.#ctx
    if (prover === undefined) throw new Error('this computer has no proof verifier')
    if (clock.now() > claim.deadline) return { verdict: 'wrong', remark: 'the proof came after the deadline' }
    for (let attempt = 1; ; attempt++) {
      try {
        await prover.verifyZKProof(claim, answer, signal)
        return { verdict: 'right', remark: '' }
      } catch (error) {
        if (errorCode(error) === 'proofs/refused')
          return { verdict: 'wrong', remark: (error as Error).message }
        // This machine may be short of memory, which must not count against the worker.
        if (signal.aborted || attempt === VERIFY_ATTEMPTS) throw error
        logger.warn({ node: claim.node, error: errorText(error) }, 'a proof is verified again')
      }
    }
  }

  async #run(campaign: Campaign, input: ExecutionInput, answer: ExecutionInput): Promise<Verdict> {
    const { id, manifest } = campaign.signed
    const { fuel, wallTime } = manifest.resources
    const [executor, { bytes, memoryBytes }] = await Promise.all([this.executor(), this.#module(campaign)])
    const execution = await executor.execute({
      module: bytes,
      ...toInputFields(await encodeCheckerInput(executor, input, answer)),
      limits: { fuel, wallTime, memoryBytes, outputBytes: VERDICT_BYTES },
      compiled: 'not-kept',
      ...(await openCampaignSharedData(this.#ctx.blocks, campaign)),
      series: id,
    })
    const kill = (): void => void execution.kill('the job is over').catch(() => undefined)
    if (campaign.abort.signal.aborted) kill()
    else campaign.abort.signal.addEventListener('abort', kill, { once: true })
    try {
      return verdictOf(await execution.outcome)
    } finally {
      campaign.abort.signal.removeEventListener('abort', kill)
    }
  }

  /** Returns the requester's own sandbox, starting it on first use. Rejects if none is configured. */
  executor(): Promise<Executor> {
    const { checkExecutor: executor } = this.#ctx
    if (executor === undefined) return Promise.reject(new Error('this computer has no sandbox for checkers'))
    this.#started ??= executor.start().then(() => executor)
    return this.#started
  }

  #module({ signed: { id }, state }: Campaign): Promise<PreparedModule> {
    const prepared =
      this.#modules.get(id) ??
      prepareCheckerModule(this.#ctx.journal.blob(id, state.config.check as Digest) ?? new Uint8Array())
    this.#modules.set(id, prepared)
    return prepared
  }
}

/**
 * Validates and instruments a checker module.
 * @throws AskeeError `compute/spec`, `wasm/*` if the module cannot run
 */
export async function prepareCheckerModule(module: Uint8Array): Promise<PreparedModule> {
  if (module.byteLength > MAX_MODULE_BYTES) {
    const text = `the checker: expected at most ${MAX_MODULE_BYTES} bytes, received ${module.byteLength}`
    throw new AskeeError('compute/spec', text)
  }
  const { bytes, admission } = await instrumentInThread(module, { abi: 'askee' })
  return { bytes, memoryBytes: Math.max(1, admission.memory?.max ?? 1) * PAGE_BYTES }
}

/** A checker's input is the length of the task's input (4 bytes, little-endian), that input, and the output. */
async function encodeCheckerInput(
  executor: Executor,
  input: ExecutionInput,
  answer: ExecutionInput,
): Promise<ExecutionInput> {
  const length = new Uint8Array(4)
  new DataView(length.buffer).setUint32(0, input.byteLength, true)
  async function* read(): AsyncGenerator<Uint8Array> {
    yield length
    for (const part of [input, answer]) yield* 'read' in part ? part.read() : [part]
  }
  const byteLength = length.byteLength + input.byteLength + answer.byteLength
  if (!isStreamed(executor, byteLength)) return joinParts(read(), byteLength)
  const hash = createHash('sha256')
  for await (const part of read()) hash.update(part)
  return { byteLength, digest: hash.digest('hex') as Digest, read }
}

/** Converts the outcome of a checker's run to a verdict. The verdict is `none` unless the checker wrote `right` or `wrong`. */
function verdictOf(outcome: ExecutionOutcome): Verdict {
  if (outcome.kind === 'fault') return noVerdict(`${outcome.code}: ${outcome.message}`)
  if (outcome.kind !== 'completed') return noVerdict(outcome.kind)
  const { output, trap } = outcome.result
  if (trap !== null) return noVerdict(`it ended with the trap ${trap}`)
  const text = Buffer.from(output).toString('latin1').trim()
  if (text === 'right' || text === 'wrong') return { verdict: text, remark: '' }
  return noVerdict(`expected it to write "right" or "wrong", received ${output.byteLength} bytes`)
}

function noVerdict(cause: unknown): Verdict {
  return { verdict: 'none', remark: typeof cause === 'string' ? cause : errorText(cause) }
}
