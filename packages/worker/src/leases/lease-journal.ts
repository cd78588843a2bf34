import { boundedBytesField, digestField, fuelField, trapCodeField } from '@askee/compute-protocol/fields'
import { MAX_MANIFEST_BYTES, type SignedManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import { agreedCheckpointAssignmentSchema } from '@askee/compute-protocol/messages'
import { MAX_EMBEDDED_OUTPUT_BYTES } from '@askee/compute-protocol/names'
import {
  AskeeError,
  confirmedTime,
  type Digest,
  decode,
  digestOf,
  encode,
  errorCode,
  errorText,
  getOrInsert,
  type LeaseId,
  toHex,
} from '@askee/core'
import { z } from 'zod'
import type { WorkerContext } from '../context.ts'
import { type CommittedResult, type LeaseData, permitOf } from '../data/lease-data.ts'
import { consentRefusal } from '../limits/consent-admission.ts'
import { isRetained } from '../protocol/admitted.ts'
import { isCommitted, type WorkerLease } from './lease.ts'

const MAX_RECORD_BYTES = MAX_MANIFEST_BYTES + 4096
/** An empty input or output needs no block. */
const EMPTY_DIGEST = digestOf(new Uint8Array())
const { manifest, consent, leases: assigned } = agreedCheckpointAssignmentSchema.shape

const recordSchema = assigned.element.omit({ bytes: true }).extend({
  manifest,
  consent,
  /** Whether the input came with the assignment. It then cannot be fetched again. */
  isInline: z.boolean(),
  isBuffered: z.boolean(),
  receipts: z.array(digestField),
  result: z
    .strictObject({
      outputBytes: z.number().int().nonnegative(),
      outputDigest: digestField,
      trap: trapCodeField,
      fuel: fuelField,
      nonce: boundedBytesField(32),
      commitment: digestField,
      isResumed: z.boolean(),
      cpuTime: z.number().int().nonnegative(),
    })
    .nullable(),
})
type LeaseRecord = z.output<typeof recordSchema>

/** A lease from before a restart. */
export interface RestoredLease
  extends Omit<LeaseRecord, 'manifest' | 'isInline' | 'result'>,
    Pick<LeaseData, 'signed' | 'bytes' | 'result'> {}

interface StoredLease {
  readonly record: LeaseRecord
  readonly signed: SignedManifest
}

interface Entry {
  readonly consent: string
  /** Identifies what was written last. */
  version: string
  stored?: StoredLease
  /** The unpin functions of the lease's inline input and output. */
  readonly pins: Map<Digest, () => void>
}

/**
 * Persists leases and results until they are settled (CMP-13). The ledger holds only digests. Inputs and outputs are blocks, so
 * they count against the consent, are erased with it, and stay out of backups.
 */
export class LeaseJournal {
  readonly #context: WorkerContext
  readonly #entries = new Map<LeaseId, Entry>()
  /** Results that are only on disk, because their consent is suspended or their output could not be read. */
  readonly #deferred = new Map<LeaseId, StoredLease>()
  /** Records to write in the next transaction. Null deletes one. */
  readonly #changes = new Map<LeaseId, Uint8Array | null>()
  #flushing: Promise<void> | null = null
  #isFailing = false

  constructor(context: WorkerContext) {
    this.#context = context
  }

  /** Loads the stored leases. Defers the results that cannot be loaded now, and deletes the other unusable records. */
  async restore(): Promise<RestoredLease[]> {
    const { ledger, logger } = this.#context
    const manifests = new Map<string, SignedManifest>()
    const restored: RestoredLease[] = []
    for (const { lease, record: bytes } of ledger()?.savedLeases() ?? []) {
      try {
        const record = decode(bytes, recordSchema, MAX_RECORD_BYTES)
        const signed = getOrInsert(manifests, toHex(record.manifest), () => verifyManifest(record.manifest))
        restored.push(await this.#load(record, signed))
      } catch (error) {
        if (errorCode(error) !== 'consent/suspended')
          logger.warn({ lease, error: errorText(error) }, 'a stored task or result could not be restored')
        if (this.defer(lease, errorCode(error))) continue
        this.forget(lease)
        this.#changes.set(lease, null)
      }
    }
    return restored
  }

  /**
   * Leaves a lease's result on disk for `restoreDeferred`. Returns false if no result is stored.
   * @param code the error that prevents its use; a consent error is returned to reveal requests meanwhile
   */
  defer(lease: LeaseId, code = 'compute/internal'): boolean {
    const entry = this.#entries.get(lease)
    if (!entry?.stored?.record.result) return false
    this.#entries.delete(lease)
    for (const unpin of entry.pins.values()) unpin()
    this.#deferred.set(lease, entry.stored)
    this.#context.endedLeases.add(lease, entry.stored.signed.manifest.requester, code)
    return true
  }

  isDeferred(lease: LeaseId): boolean {
    return this.#deferred.has(lease)
  }

  /** Loads the deferred results that are usable again. Deletes those whose consent or campaign has ended. */
  async restoreDeferred(): Promise<RestoredLease[]> {
    const { clock, gated, endedLeases } = this.#context
    const restored: RestoredLease[] = []
    for (const [lease, { record, signed }] of [...this.#deferred]) {
      const refusal = consentRefusal(this.#context, signed.manifest, record.consent)
      const isExpired = confirmedTime(clock) >= signed.manifest.deadline
      if (refusal === 'consent/suspended' && !isExpired) continue
      this.#deferred.delete(lease)
      if (refusal !== null || isExpired) {
        this.#changes.set(lease, null)
        if (record.result !== null) gated.discard(record.consent, record.result.outputDigest)
        continue
      }
      try {
        restored.push(await this.#load(record, signed))
        endedLeases.delete(lease)
      } catch (error) {
        this.defer(lease, errorCode(error))
      }
    }
    return restored
  }

  /** Stores the leases that have changed. Never rejects: after a failed write they stay in memory, and are retried. */
  async save(leases: readonly WorkerLease[]): Promise<void> {
    const errors: unknown[] = []
    for (const lease of leases) await this.#stage(lease).catch((error: unknown) => errors.push(error))
    try {
      if (this.#changes.size > 0) this.#context.ledger()?.saveLeases(this.#changes)
      this.#changes.clear()
    } catch (error) {
      errors.push(error)
    }
    if (errors.length > 0 && !this.#isFailing) {
      const text = 'tasks or results could not be stored; they are lost if the agent stops'
      this.#context.logger.warn({ error: errorText(errors[0]) }, text)
    }
    this.#isFailing = errors.length > 0
  }

  /** Stores the retained leases in the background. Short tasks are settled before that, and cost no write. */
  flush(): void {
    const { leases, clock } = this.#context
    const now = clock.now()
    const isDue = (lease: WorkerLease): boolean =>
      this.#entries.has(lease.id) || isRetained(leases.state, lease, now)
    this.#flushing ??= this.save(leases.all().filter(isDue)).finally(() => {
      this.#flushing = null
    })
  }

  /** Deletes an ended lease's blocks now, and its record with the next transaction. */
  forget(lease: LeaseId): void {
    const entry = this.#entries.get(lease)
    if (entry === undefined) return
    this.#entries.delete(lease)
    this.#changes.set(lease, null)
    for (const [digest, unpin] of entry.pins) {
      unpin()
      this.#context.gated.discard(entry.consent, digest)
    }
  }

  /** Stores all leases, and unpins their blocks. */
  async close(): Promise<void> {
    await this.#flushing
    await this.save(this.#context.leases.all())
    for (const { pins } of this.#entries.values()) for (const unpin of pins.values()) unpin()
    this.#entries.clear()
    this.#deferred.clear()
  }

  async #stage(lease: WorkerLease): Promise<void> {
    const { leaseData, gated } = this.#context
    const data = leaseData.get(lease.id)
    if (data === undefined) return
    const { result } = data
    const entry = this.#entryOf(lease.id, lease.consent)
    const version = [
      result !== null,
      lease.isBuffered,
      isCommitted(lease) ? lease.receipts.at(-1) : undefined,
    ].join()
    if (entry.version === version) return
    const [digest, bytes] = result === null ? [data.input, data.bytes] : [result.outputDigest, result.output]
    if (bytes !== null && digest !== EMPTY_DIGEST && !entry.pins.has(digest)) {
      // The requester chose both an inline input and its digest. Storing them unchecked would let it replace another's block.
      if (result === null && digestOf(bytes) !== digest) return
      const unpin = await gated.keep(permitOf(data), null, bytes, digest)
      // The lease may have ended or finished during the write.
      const isCurrent = this.#entries.get(lease.id) === entry && leaseData.get(lease.id)?.result === result
      if (isCurrent && !entry.pins.has(digest)) entry.pins.set(digest, unpin)
      else unpin()
      if (!isCurrent) return
    }
    entry.version = version
    entry.stored = { record: toRecord(lease, data), signed: data.signed }
    this.#changes.set(lease.id, encode(entry.stored.record))
  }

  async #load(record: LeaseRecord, signed: SignedManifest): Promise<RestoredLease> {
    const { gated } = this.#context
    const permit = permitOf({ signed, consent: record.consent })
    const entry = this.#entryOf(record.lease, record.consent)
    entry.stored = { record, signed }
    const read = async (digest: Digest): Promise<Uint8Array> => {
      if (digest === EMPTY_DIGEST) return new Uint8Array()
      const bytes = required(await gated.kept(permit, digest))
      entry.pins.set(digest, required(await gated.pin(permit, digest, bytes.byteLength)))
      return bytes
    }
    if (record.result === null)
      return { ...record, signed, result: null, bytes: record.isInline ? await read(record.input) : null }
    const { outputDigest, outputBytes } = record.result
    const output =
      outputBytes <= MAX_EMBEDDED_OUTPUT_BYTES
        ? { output: await read(outputDigest), release: () => {} }
        : { output: null, release: required(await gated.pin(permit, outputDigest, outputBytes)) }
    return { ...record, signed, bytes: null, result: { ...record.result, ...output } }
  }

  #entryOf(lease: LeaseId, consent: string): Entry {
    return getOrInsert(this.#entries, lease, () => ({ consent, version: '', pins: new Map() }))
  }
}

function required<T>(block: T | undefined): T {
  if (block === undefined)
    throw new AskeeError('compute/missing-block', 'its input or output is missing, damaged or unreadable')
  return block
}

function toRecord(
  lease: WorkerLease,
  { signed, consent, task, input, bytes, saved, result }: LeaseData,
): LeaseRecord {
  const summarize = ({ output: _, release: __, ...summary }: CommittedResult) => summary
  return {
    lease: lease.id,
    manifest: signed.bytes,
    consent,
    task,
    input,
    expiresIn: Math.ceil(lease.duration),
    checkpoint: saved,
    isInline: bytes !== null,
    isBuffered: lease.isBuffered,
    receipts: isCommitted(lease) ? [...lease.receipts] : [],
    result: result && summarize(result),
  }
}
