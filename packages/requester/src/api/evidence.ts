import type { ImageRef } from '@askee/compute-protocol/shared-image'
import type { Digest, Milliseconds } from '@askee/core'
import type { AssuranceMode, FailureCause, TaskOverview } from './campaign.ts'

/** Stored data that is read in ranges. */
export interface StoredBytes {
  readonly size: number
  /** Resolves to `length` bytes, or to fewer at the end. */
  read(offset: number, length: number): Promise<Uint8Array>
}

export interface TaskEvidence {
  readonly result: TaskOverview['result']
  /** `referee`: the requester computed the result. `own`: one of its own machines did. `majority`: the votes differed. */
  readonly decidedBy: 'volunteers' | 'majority' | 'referee' | 'checker' | 'own'
  readonly cpuTimeMs: Milliseconds | null
  /** Why volunteers could not finish a task without a result. */
  readonly failure: FailureCause | null
}

/**
 * What is stored about an ended campaign. It is read on demand, because a large campaign's state takes hundreds of megabytes.
 * The methods that open data resolve to undefined if it has been evicted or damaged.
 */
export interface CampaignEvidence {
  /** The signed manifest. */
  readonly manifest: Uint8Array
  readonly assurance: AssuranceMode | 'checked'
  /** The tolerated number of faulty nodes, if it was lowered after the manifest was signed. */
  readonly loweredF: number | undefined
  task(index: number): TaskEvidence
  /** The signed batches of receipts, including those of wrong results. */
  receipts(): Iterable<Uint8Array>
  /** Opens the module, the input list, an input or an accepted output. */
  open(digest: Digest): Promise<StoredBytes | undefined>
  openImage(image: ImageRef): Promise<StoredBytes | undefined>
}
