import type { Digest, Fuel, Milliseconds, Timestamp } from '@askee/core'
import type { TrapCode } from '@askee/wasm'
import type { SignedManifest } from '../protocol/manifest.ts'
import type { ChunkedCheckpoint, LegacyCheckpointRef } from '../protocol/messages.ts'

/** A lease's data that is kept outside the worker's state machine, such as its input and result. */
export interface LeaseData {
  readonly signed: SignedManifest
  /** The consent token that the lease was assigned under. */
  readonly consent: string
  readonly input: Digest
  /** The input's bytes if they were sent inline with the assignment. Null otherwise, and once there is a result. */
  bytes: Uint8Array | null
  readonly task: number
  /** The checkpoint to resume from, made by other nodes and named in the assignment; null if there is none. */
  readonly saved: LegacyCheckpointRef | ChunkedCheckpoint | null
  /** Aborts fetching and execution. */
  readonly abort: AbortController
  /** Set if the task gets time to save a checkpoint after `abort` fires. Aborting `suspension` kills the task at once. */
  suspension: AbortController | null
  /** When the running task will reach its time limit. */
  ends: Timestamp | null
  /** The running task's fuel and CPU time at the last poll, and its CPU time limit on this node. */
  position?: { readonly fuel: Fuel; readonly cpuTime: Milliseconds; readonly limit: Milliseconds }
  result: CommittedResult | null
}

/** A result that is committed to and not yet settled. */
export interface CommittedResult {
  /** The output's bytes, or null if the output is in the block store. */
  readonly output: Uint8Array | null
  readonly outputBytes: number
  readonly outputDigest: Digest
  readonly trap: TrapCode | null
  readonly fuel: Fuel
  /** The commitment's 32-byte nonce. */
  readonly nonce: Uint8Array
  readonly commitment: Digest
  /** Whether the task resumed from an agreed checkpoint of other nodes. */
  readonly isResumed?: boolean
  /** Unpins the output in the block store. */
  readonly release: () => void
}
