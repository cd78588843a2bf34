import type { Prover } from '@askee/compute-protocol/proofs'
import type {
  ConsentEndNotifier,
  ConsentGate,
  ConsentInventory,
  ConsentUseRecorder,
  WorkRequest,
} from '@askee/consent'
import type { BlockStore, CampaignId, Clock, Logger, Mesh, NodeId, Random, Timers } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { Executor } from '@askee/sandbox'
import type { DatabaseEncryptionOptions, openDatabase } from '@askee/store'
import type { instrumentInThread } from '@askee/wasm'

/** What a volunteer presents to a requester to be admitted. */
export interface WorkerCredentials {
  /** The name that the volunteer gave this machine. */
  readonly name: string | null
  /** The secrets of the requester's private invitations that the volunteer accepted, oldest first. Only proofs are sent. */
  readonly secrets: readonly string[]
  /** This machine's certificate chain from its fleet, in PEM. */
  readonly certificate: string | null
  /** The announcement that this node's personality signed for the requester. */
  readonly personality?: Uint8Array | null
  /** A random name of this process, and whether it has stopped itself because its data was copied or rolled back. */
  readonly health?: { readonly instance: string; readonly isStopped: boolean }
}

/** A requester's campaign, or all of them. */
export interface WorkerJob {
  readonly requester: NodeId
  readonly campaign?: CampaignId
}

export interface WorkerComponents {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly executor: Executor
  /** Replaces `instrumentInThread`, for example to cache its results. */
  readonly instrument?: typeof instrumentInThread
  /** Generates zero-knowledge proofs. Without it, the node accepts no campaigns that require them. */
  readonly prover?: Prover
  /** Checked on every offer, assignment, fetch, task start, reveal and heartbeat. */
  readonly consents: ConsentGate
  /** Whether a rollback of this node's data is not ruled out yet. Stored tasks then run, but none is accepted or revealed. */
  readonly isAwaitingWitness?: () => boolean
  /** Whether a peer holds a live consent. The worker asks such peers for their campaigns. Default: it awaits announcements. */
  readonly hasLiveConsent?: (requester: NodeId) => boolean
  /** Called every few seconds for each connected requester with a live consent. Default: none. */
  readonly credentials?: (requester: NodeId) => WorkerCredentials
  /** Whether a task may reuse the process of an earlier task under the same consent. Default: always. */
  readonly mayFollow?: (question: WorkRequest) => boolean
  /** Called when the size of a block is known, before it is stored or downloaded further. It throws to refuse the block. */
  readonly admitDownload?: (download: { bytes: number; isModule: boolean; sharedBytes: number }) => void
  /** Called when a task is refused or fails, with the code that its requester gets and the error behind it, if there is one. */
  readonly onTaskError?: (job: WorkerJob, code: string, error?: unknown) => void
  /** Called when an offer or a request for jobs has ended, or cannot be made. `error` is undefined after a success. */
  readonly onOffer?: (job: WorkerJob, error?: unknown) => void
  /** Unfreezes tasks that the freezer has suspended, so that tasks that are being stopped can save a checkpoint. */
  readonly thaw?: () => void
  /** Notifies the worker synchronously when consents end. */
  readonly endings: ConsentEndNotifier
  /** Records each use of a consent. */
  readonly uses: ConsentUseRecorder
  /** Records which data is stored under which consent, so that it can be erased when the consent ends. */
  readonly holdings: ConsentInventory
  /** The store that the mesh serves blocks from: large outputs are pinned in it. */
  readonly blocks: BlockStore
  /** Encrypts the ledger. Without it, the file is unencrypted. */
  readonly sealing?: DatabaseEncryptionOptions
  /** Opens the ledger. Default: a database on the real disk. */
  readonly openDatabase?: typeof openDatabase
}
