import {
  type Chunk,
  decodeChunkIndex,
  encodeChunkIndex,
  joinCheckpoint,
  MAX_CHUNK_INDEX_BYTES,
  totalBytes,
} from '@askee/compute-protocol/checkpoint-index'
import {
  boundedBytesField,
  consentIdField,
  digestField,
  fuelField,
  leaseIdField,
} from '@askee/compute-protocol/fields'
import { MAX_MANIFEST_BYTES, verifyManifest } from '@askee/compute-protocol/manifest'
import { MAX_EMBEDDED_INPUT_BYTES } from '@askee/compute-protocol/names'
import { taskIdOf } from '@askee/compute-protocol/task-id'
import {
  confirmedTime,
  type Digest,
  decode,
  digestOf,
  encode,
  errorCode,
  errorText,
  type Fuel,
  isErrorCode,
  type LeaseId,
  type Milliseconds,
} from '@askee/core'
import { type Checkpoint, MIN_SPOOLED_BYTES, type SpooledCheckpoint } from '@askee/sandbox'
import { z } from 'zod'
import type { WorkerContext } from '../context.ts'
import type { LeaseData } from '../data/lease-data.ts'
import type { Permit } from '../execution/consent-guard.ts'
import type { WorkerLease } from '../leases/state.ts'
import { CHECKPOINT_RETENTION, MIN_LEASE_LEFT } from '../timing.ts'
import { CheckpointStore, type StoredCheckpoint } from './checkpoint-store.ts'
import type { LostWorkReporter } from './lost-work.ts'

const ENVELOPE = 256
const MAX_SAVED_BYTES = MAX_MANIFEST_BYTES + MAX_EMBEDDED_INPUT_BYTES + MAX_CHUNK_INDEX_BYTES + 4096

const savedSchema = z.strictObject({
  lease: leaseIdField,
  task: z.number().int().nonnegative(),
  consent: consentIdField,
  manifest: boundedBytesField(MAX_MANIFEST_BYTES + ENVELOPE),
  input: digestField,
  bytes: boundedBytesField(MAX_EMBEDDED_INPUT_BYTES).nullable(),
  /** The lease's remaining time when the checkpoint was saved, in milliseconds. */
  left: z.number().int().positive(),
  /** Digest of the checkpoint's chunk index, or of the checkpoint itself if it is one block and `index` is null. */
  checkpoint: digestField,
  index: boundedBytesField(MAX_CHUNK_INDEX_BYTES).nullable(),
  spent: z.number().nonnegative(),
  fuel: fuelField,
  inherited: z.number().nonnegative().nullable(),
  /** The time at which the checkpoint will be deleted, unless a new lease resumes from it. Set when the lease ends. */
  expires: z.number().optional(),
})

export type SavedTask = z.output<typeof savedSchema>

/** A task's checkpoint, with the fuel and time used to reach it. */
export interface TaskSnapshot<Content = Checkpoint | SpooledCheckpoint> {
  readonly checkpoint: Content
  readonly fuel: Fuel
  /** CPU time on this machine, which counts against the time limit. */
  readonly spent: Milliseconds
  /** CPU time that other machines spent on the task; null unless it resumed from their agreed checkpoint. */
  readonly inherited: Milliseconds | null
}

type Context = Pick<WorkerContext, 'gated' | 'clock' | 'timers' | 'logger' | 'ledger'> & {
  readonly lostWork: Pick<LostWorkReporter, 'add'>
}

interface Entry {
  record: SavedTask
  /** The checkpoint while its blocks are pinned. Null after a restart, and while no lease needs the checkpoint. */
  stored: StoredCheckpoint | null
}

type Task = Pick<WorkerLease, 'campaign' | 'task'>

/** Stores each task's newest local checkpoint, from which it resumes after a restart or under a new lease. */
export class SavedTaskStore {
  readonly #context: Context
  readonly #store: CheckpointStore
  readonly #entries = new Map<string, Entry>()
  /** Reference count of each block. Tasks of one module often share chunks. */
  readonly #references = new Map<Digest, number>()
  /** The records that the ledger has refused. Null deletes one. A stale record would revive its lease after a restart. */
  readonly #unwritten = new Map<LeaseId, SavedTask | null>()

  constructor(context: Context, onWrite?: (bytes: number) => void) {
    this.#context = context
    this.#store = new CheckpointStore(context, onWrite)
  }

  /** Loads the tasks saved before a restart, and returns those with an unfinished lease. Deletes unreadable records. */
  read(): SavedTask[] {
    const ledger = this.#context.ledger()
    for (const { lease, task } of ledger?.savedTasks() ?? []) {
      try {
        const record = decode(task, savedSchema, MAX_SAVED_BYTES)
        const key = taskIdOf(verifyManifest(record.manifest).id, record.task)
        // A crash may leave the record of an earlier lease behind.
        if ((this.#entries.get(key)?.record.fuel ?? -1n) > record.fuel) ledger?.forgetTask(lease)
        else this.#replace(key, { record, stored: null })
      } catch {
        ledger?.forgetTask(lease)
      }
    }
    return [...this.#entries.values()].flatMap(({ record }) => (record.expires === undefined ? [record] : []))
  }

  /** Stores a checkpoint while it arrives, for `save`. The caller must release it. See `CheckpointStore.spool`. */
  spool(
    permit: Permit,
    parts: AsyncIterable<Uint8Array>,
    bytes: number,
  ): Promise<StoredCheckpoint | Checkpoint> {
    return this.#store.spool(permit, parts, bytes, (digest) => this.#references.has(digest))
  }

  /** Stores another node's checkpoint. The caller must release it. See `CheckpointStore.receive`. */
  receive(
    permit: Permit,
    chunks: readonly Chunk[],
    fetch: (chunk: Chunk) => Promise<Uint8Array>,
  ): Promise<StoredCheckpoint> {
    return this.#store.receive(permit, chunks, fetch, (digest) => this.#references.has(digest))
  }

  /** Saves a task's checkpoint. Never rejects: if the write fails, the task continues with its older checkpoint. */
  async save(
    permit: Permit,
    lease: WorkerLease,
    { signed, input, bytes, signal }: LeaseData & { readonly signal: AbortSignal },
    { checkpoint, ...progress }: TaskSnapshot<Checkpoint | StoredCheckpoint>,
  ): Promise<StoredCheckpoint | undefined> {
    const { clock, logger, ledger, lostWork } = this.#context
    const { id, task, consent } = lease
    let stored: StoredCheckpoint | undefined
    try {
      if ('retain' in checkpoint) {
        stored = checkpoint
        stored.retain()
      } else stored = await this.#store.write(permit, checkpoint, (digest) => this.#references.has(digest))
      const left = Math.max(MIN_LEASE_LEFT, Math.floor(lease.expires - clock.now()))
      const about = { lease: id, task, consent, manifest: signed.bytes, input, bytes, left }
      const index = encodeChunkIndex(stored.chunks)
      const record = { ...about, ...progress, checkpoint: stored.index, index }
      ledger()?.saveTask(id, encode(record))
      this.#unwritten.delete(id)
      const deletePrevious = this.#swap(keyOf(lease), { record, stored })
      // Until the record is on disk, a power cut brings back the previous one.
      await ledger()
        ?.synced()
        .catch((error: unknown) =>
          logger.warn({ error: errorText(error) }, 'a checkpoint may not survive a power cut'),
        )
      deletePrevious()
      return this.#entries.get(keyOf(lease))?.stored === stored ? stored : undefined
    } catch (error) {
      stored?.release('delete')
      const cause = errorCode(error) ?? ''
      const code = isErrorCode(cause) ? cause : 'checkpoint/disk'
      const unsaved = Math.max(0, progress.spent - this.positionOf(lease).spent)
      if (signal.aborted) lostWork.add(permit, { task, code, kind: 'progress-lost', cpuTime: unsaved })
      else lostWork.add(permit, { task, code, kind: 'checkpoint-failed', cpuTime: 0 })
      logger.warn(
        { lease: id, error: errorText(error) },
        'a checkpoint could not be saved; progress since the last one is lost if the task stops',
      )
      return undefined
    }
  }

  /** The fuel and CPU time that the task had used when its local checkpoint was saved; zero if there is no checkpoint. */
  positionOf(task: Task): Pick<TaskSnapshot, 'fuel' | 'spent'> {
    return this.#entries.get(keyOf(task))?.record ?? { fuel: 0n as Fuel, spent: 0 }
  }

  /** Returns the checkpoint that the task saved last since the worker started, with its total CPU time. */
  newestOf(task: Task): { stored: StoredCheckpoint; fuel: Fuel; cpuTime: Milliseconds } | undefined {
    const { record, stored } = this.#entries.get(keyOf(task)) ?? {}
    if (!record || !stored) return undefined
    return { stored, fuel: record.fuel, cpuTime: Math.floor(record.spent + (record.inherited ?? 0)) }
  }

  /** Loads the task's local checkpoint, or opens a large one. If it is damaged or partly evicted, deletes it instead. */
  async load(permit: Permit, task: Task): Promise<TaskSnapshot | undefined> {
    const { gated, logger, lostWork } = this.#context
    const record = this.#entries.get(keyOf(task))?.record
    if (record === undefined) return undefined
    const read = ({ digest }: { digest: Digest }) => gated.kept(permit, digest)
    const open = async (index: Uint8Array): Promise<TaskSnapshot['checkpoint']> => {
      const chunks = decodeChunkIndex(index)
      return totalBytes(chunks) < MIN_SPOOLED_BYTES
        ? joinCheckpoint(chunks, read)
        : this.#store.open(permit, chunks)
    }
    const checkpoint = await (record.index === null
      ? read({ digest: record.checkpoint })
      : open(record.index)
    ).catch(() => undefined)
    const { fuel, spent, inherited } = record
    const isIntact = record.index === null || digestOf(record.index) === record.checkpoint
    if (checkpoint !== undefined && isIntact) return { checkpoint, fuel, spent, inherited }
    // A read that failed because the consent is suspended must not delete the checkpoint.
    gated.check(permit)
    logger.warn({ lease: record.lease }, 'a checkpoint is damaged or incomplete and is not used')
    lostWork.add(permit, {
      task: task.task,
      kind: 'progress-lost',
      code: 'checkpoint/damaged',
      cpuTime: spent,
    })
    this.forget(task)
    return undefined
  }

  /** Transfers the task's saved checkpoint to a new lease, so that this lease is resumed after a restart. */
  attach({ id, consent, ...task }: WorkerLease): void {
    const entry = this.#entries.get(keyOf(task))
    // Under another token the blocks count as that token's, until the next checkpoint.
    if (entry === undefined || entry.record.lease === id || entry.record.consent !== consent) return
    const { expires: _, lease: previous, ...record } = entry.record
    entry.record = { ...record, lease: id }
    if (this.#write(id, entry.record)) this.#write(previous, null)
  }

  /** Unpins the checkpoint of an ended lease, but keeps it for a while in case the task is assigned again. */
  detach(task: Task): void {
    const entry = this.#entries.get(keyOf(task))
    if (entry === undefined || entry.record.expires !== undefined) return
    entry.stored?.release('keep')
    entry.stored = null
    const { clock } = this.#context
    const latestTime = clock.guard?.reached() ?? clock.now()
    entry.record = { ...entry.record, expires: latestTime + CHECKPOINT_RETENTION }
    this.#write(entry.record.lease, entry.record)
  }

  forget(task: Task): void {
    this.#replace(keyOf(task), undefined)
  }

  /** Deletes the checkpoints of ended consents, and those whose retention period has passed, unless their task is `live`. */
  prune(hasEnded: (consent: string) => boolean, live: ReadonlyMap<string, unknown>): void {
    const now = confirmedTime(this.#context.clock)
    this.#retryWrites()
    for (const [key, { record }] of this.#entries) {
      const isExpired = record.expires !== undefined && now >= record.expires && !live.has(key)
      if (isExpired || hasEnded(record.consent)) this.#replace(key, undefined)
    }
  }

  /** Unpins all checkpoints when the worker stops. They stay on disk. */
  clear(): void {
    this.#retryWrites()
    this.#unwritten.clear()
    for (const { stored } of this.#entries.values()) stored?.release('keep')
    this.#entries.clear()
    this.#references.clear()
  }

  #replace(key: string, next: Entry | undefined): void {
    this.#swap(key, next)()
  }

  /** Replaces a task's entry, and returns a function that deletes the previous entry's blocks. */
  #swap(key: string, next: Entry | undefined): () => void {
    const previous = this.#entries.get(key)
    if (next === undefined) this.#entries.delete(key)
    else {
      this.#countReferences(next.record, 1)
      this.#entries.set(key, next)
    }
    if (previous === undefined) return () => {}
    const { record, stored } = previous
    this.#countReferences(record, -1)
    if (record.lease !== next?.record.lease) this.#write(record.lease, null)
    return () => {
      if (stored !== null) return stored.release('delete')
      for (const digest of blocksOf(record)) {
        if (!this.#references.has(digest)) this.#context.gated.discard(record.consent, digest)
      }
    }
  }

  #countReferences(record: SavedTask, change: 1 | -1): void {
    for (const digest of blocksOf(record)) {
      const count = (this.#references.get(digest) ?? 0) + change
      if (count > 0) this.#references.set(digest, count)
      else this.#references.delete(digest)
    }
  }

  /** Updates the ledger, and returns whether that worked. A full disk must not fail the task, so errors are only logged. */
  #write(lease: LeaseId, record: SavedTask | null): boolean {
    const { ledger, logger } = this.#context
    try {
      if (record === null) ledger()?.forgetTask(lease)
      else ledger()?.saveTask(lease, encode(record))
      this.#unwritten.delete(lease)
      return true
    } catch (error) {
      if (!this.#unwritten.has(lease))
        logger.warn({ error: errorText(error) }, 'the details of a checkpoint could not be updated')
      this.#unwritten.set(lease, record)
      return false
    }
  }

  #retryWrites(): void {
    for (const [lease, record] of this.#unwritten) this.#write(lease, record)
  }
}

function blocksOf({ checkpoint, index }: SavedTask): Digest[] {
  return [checkpoint, ...(index === null ? [] : decodeChunkIndex(index).map(({ digest }) => digest))]
}

function keyOf({ campaign, task }: Task): string {
  return taskIdOf(campaign, task)
}
