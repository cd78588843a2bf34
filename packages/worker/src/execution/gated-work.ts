import { channel } from 'node:diagnostics_channel'
import { enginePolicyOf } from '@askee/compute-protocol/manifest'
import type { ProofClaim } from '@askee/compute-protocol/proofs'
import { digestOfOutput, storeAndPinOutput, type TaskOutput } from '@askee/compute-protocol/task-output'
import type { ConsentPermissions } from '@askee/consent'
import { AskeeError, type Digest, errorText, type LeaseId, type Milliseconds } from '@askee/core'
import { HOUR, MIB } from '@askee/core/units'
import { type ExecutionRequest, MIN_PROCESS_BYTES, type RunningTaskHandle } from '@askee/sandbox'
import { taskCpuPercent } from '../limits/task-cpu-percent.ts'

import {
  type ConsentCheckedOperationsComponents,
  ConsentGuard,
  type Permit,
  toWorkRequest,
} from './consent-guard.ts'
import { type BlockSize, ConsentCheckedDownloads, type FetchOptions } from './gated-downloads.ts'

/** A diagnostics channel for task starts and ends. It has no subscribers in production. */
const runs = channel('askee:consent')

/**
 * The worker's only way to run, fetch or store anything. Each method checks the consent first, and again after
 * any wait (CON-1). test/meta/consent-gate.test.ts checks that no other worker code bypasses it.
 */
export class ConsentCheckedOperations {
  readonly #components: ConsentCheckedOperationsComponents
  readonly #guard: ConsentGuard
  readonly #downloads: ConsentCheckedDownloads

  constructor(components: ConsentCheckedOperationsComponents) {
    this.#components = components
    this.#guard = new ConsentGuard(components)
    this.#downloads = new ConsentCheckedDownloads(components, this.#guard)
  }

  /** {@link ConsentGuard.check} */
  check(permit: Permit): ConsentPermissions {
    return this.#guard.check(permit)
  }

  /** One task's limits: the lowest of the campaign's, the consent's and the machine's. @throws AskeeError `consent/*` */
  limitsOf(permit: Permit): { readonly cpuTime: Milliseconds; readonly processBytes: number } {
    const { resources, tasks } = this.check(permit)
    const { memoryBytes = Number.POSITIVE_INFINITY } = this.#components
    const memory = Math.min(resources.ramMbMax * MIB, memoryBytes)
    return {
      cpuTime: Math.min(permit.manifest.resources.wallTime, Math.ceil(tasks.maxDurationHours * HOUR)),
      // The engine counts as part of the task.
      processBytes: Math.max(MIN_PROCESS_BYTES, Math.floor(memory)),
    }
  }

  /** {@link ConsentCheckedDownloads.fetch} */
  fetch(permit: Permit, digest: Digest, options: FetchOptions): Promise<Uint8Array> {
    return this.#downloads.fetch(permit, digest, options)
  }

  /** {@link ConsentCheckedDownloads.download} */
  download(
    permit: Permit,
    digest: Digest,
    options: Omit<FetchOptions, 'keep'>,
  ): Promise<Uint8Array | BlockSize> {
    return this.#downloads.download(permit, digest, options)
  }

  /**
   * Pins a block of the campaign and counts the block against the consent's disk limit. Returns a function that undoes both.
   * @param source where to fetch the block if it is not stored; without a source, the call returns undefined for a missing block
   * @throws AskeeError `consent/*`, `mesh/*`, `blocks/full`
   */
  async pin(
    permit: Permit,
    digest: Digest,
    bytes: number,
    source?: Omit<FetchOptions, 'maxBytes' | 'keep'>,
  ): Promise<(() => void) | undefined> {
    this.check(permit)
    const { blocks, storage, consents } = this.#components
    if (!((await blocks.has(digest)) && this.#downloads.owns(permit, digest))) {
      if (source === undefined) return undefined
      await this.fetch(permit, digest, { ...source, maxBytes: bytes })
    }
    const reservation = await storage.block(permit.consent, digest, bytes)
    let unpin = (): void => {}
    const release = (): void => {
      unpin()
      void this.#guard.release(reservation)
    }
    try {
      if (!consents.hasEnded(permit.consent)) unpin = blocks.pin(digest)
      await this.#guard.eraseIfEnded(permit)
      if (await blocks.has(digest)) return release
      // This throws if the disk is the cause.
      await blocks.makeDiskSpace?.(blocks.diskBytes(bytes))
      throw new AskeeError('blocks/full', 'the shared data does not fit on the disk, or within --storage-gb')
    } catch (error) {
      release()
      throw error
    }
  }

  /** Reads a byte range of a pinned block. Returns undefined if the block is damaged. */
  async keptRange(
    permit: Permit,
    digest: Digest,
    offset: number,
    length: number,
  ): Promise<Uint8Array | undefined> {
    this.check(permit)
    return this.#components.blocks.readRange(digest, offset, length)
  }

  /**
   * Stores and pins a result or a checkpoint. Returns a function that unpins it.
   * @param lease for a result, the lease that reserved space for it; null for a checkpoint
   * @throws AskeeError `consent/storage`, `blocks/full`
   */
  async keep(
    permit: Permit,
    lease: LeaseId | null,
    bytes: TaskOutput,
    digest = digestOfOutput(bytes),
  ): Promise<() => void> {
    const { blocks, storage, consents } = this.#components
    this.check(permit)
    const reservation = await storage.block(permit.consent, digest, bytes.byteLength, lease ?? undefined)
    let unpin = (): void => {}
    const release = (): void => {
      unpin()
      void this.#guard.release(reservation)
    }
    try {
      // Stored without announcing it: the digest would leak the result before the reveal.
      // A closure over `bytes` would share its scope with `release`, and keep them in memory until the block is unpinned.
      unpin = await storeAndPinOutput(blocks, bytes, digest)
    } catch (error) {
      release()
      throw error
    }
    if (consents.hasEnded(permit.consent)) release()
    await this.#guard.eraseIfEnded(permit)
    return release
  }

  /** Deletes a block that `keep` stored, unless something still holds it. */
  discard(consent: string, digest: Digest): void {
    this.#components.storage.discard(consent, digest).catch((error: unknown) => {
      this.#components.logger.warn({ error: errorText(error) }, 'an old checkpoint could not be deleted')
    })
  }

  /** Reads a block that `keep` stored, if it still exists. */
  async kept(permit: Permit, digest: Digest): Promise<Uint8Array | undefined> {
    this.check(permit)
    return this.#components.blocks.get(digest)
  }

  /** Runs one task. `module` is the instrumented module's digest, under which compiled code is cached; null disables caching. */
  async run(
    permit: Permit,
    module: Digest | null,
    request: ExecutionRequest,
    signal?: AbortSignal,
  ): Promise<RunningTaskHandle> {
    const { executor, storage, uses, slots, processors } = this.#components
    const { resources } = this.check(permit)
    const reservation = module === null ? undefined : await storage.compiled(permit.consent, module)
    try {
      // The consent may have ended, or a pause begun, while files were being evicted.
      this.check(permit)
      signal?.throwIfAborted()
      uses.used(permit.consent, { campaign: permit.campaign, purpose: permit.manifest.purpose })
      const cpuPercent = taskCpuPercent(resources.cpuPercentMax, slots, processors)
      const { processBytes } = this.limitsOf(permit)
      const limits = { ...request.limits, cpuPercent, processBytes }
      const compiled = reservation === undefined ? 'not-kept' : 'kept'
      // Its vote counts for the engine that this node offered.
      const engine = enginePolicyOf(permit.manifest) === 'diverse' ? { engine: 'described' as const } : {}
      const { mayFollow, requesterReputation } = this.#components
      const { memoryBytes } = permit.manifest.resources
      const isIsolated =
        mayFollow?.({ ...toWorkRequest(permit.manifest, requesterReputation), memoryBytes }) === false
      const series = isIsolated ? {} : { series: permit.consent }
      const consent = this.#components.consents.limitsOf(permit.consent)?.consent
      // Only the identity is published, so that the checkpoint in the request can be freed while the task runs.
      const run = {}
      runs.publish({ consent, act: 'begun', request: run })
      const execution = await executor.execute({ ...request, ...engine, limits, compiled, ...series })
      void execution.outcome.then(({ kind }) => runs.publish({ consent, act: kind, request: run }))
      const over = () => this.#guard.release(reservation)
      void execution.outcome.then(over, over)
      return execution
    } catch (error) {
      await this.#guard.release(reservation)
      throw error
    }
  }

  /**
   * Generates a zero-knowledge proof of a task's answer, within the task's resource limits.
   * @param wallTime the time that the task has left
   * @param follow supervises the prover's process until it exits
   */
  async prove(
    permit: Permit,
    claim: ProofClaim,
    answer: Uint8Array,
    wallTime: Milliseconds,
    follow: (execution: RunningTaskHandle) => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const { prover, slots, processors } = this.#components
    const { resources } = this.check(permit)
    if (prover === undefined) throw new AskeeError('proofs/unavailable', 'this computer has no prover')
    const cpuPercent = taskCpuPercent(resources.cpuPercentMax, slots, processors)
    const limits = { wallTime, cpuPercent, processBytes: resources.ramMbMax * MIB }
    return prover.generateZKProof(claim, answer, limits, follow)
  }

  /** Stops the idle processes that are kept for reuse under a consent. */
  ended(consent: string): void {
    this.#components.executor.endSeries?.(consent)
  }
}
