import type {
  ConsentEndings,
  ConsentGate,
  ConsentHoldings,
  ConsentQuestion,
  ConsentUses,
} from '@askee/consent'
import type { BlockStore, Clock, Logger, Mesh, Random, Timers } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { Prover } from '@askee/proofs'
import type { Executor } from '@askee/sandbox'
import type { Sealing } from '@askee/store'

/** What a worker stands on. */
export interface WorkerComponents {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly executor: Executor
  /** Shows that answers are known where a requester wants no more. Without it this node takes no such work. */
  readonly prover?: Prover
  /** Asked at every door: offer, assignment, fetching, start, reveal, and at each heartbeat. */
  readonly consents: ConsentGate
  /** Whether a task may run in a process in which another one of its consent ran; default: always. */
  readonly mayFollow?: (question: ConsentQuestion) => boolean
  /** Lifts a freeze that is imposed from outside, so that tasks that are being stopped can reach a checkpoint. */
  readonly thaw?: () => void
  /** Tells of the end of consents in the same turn. */
  readonly endings: ConsentEndings
  /** Where uses of consents are written down. */
  readonly uses: ConsentUses
  /** Where it is noted what is kept under which consent, so that its end erases it. */
  readonly holdings: ConsentHoldings
  /** The store that the mesh serves blocks from: large outputs are pinned in it. */
  readonly blocks: BlockStore
  /** Encrypts the ledger; without it the file is plain. */
  readonly sealing?: Sealing
}
