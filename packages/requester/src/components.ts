import type { Application } from '@askee/compute-protocol/admission'
import type { Prover } from '@askee/compute-protocol/proofs'
import type { RevocationNotifier, TaskKind, TokenVerifier } from '@askee/consent'
import type { BlockStore, Clock, Digest, Logger, Mesh, NodeId, Random, Timers, Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { Executor } from '@askee/sandbox'
import type { DatabaseEncryptionOptions, openDatabase } from '@askee/store'
import type { CampaignTrustStore } from '@askee/trust'
import type { Router } from '@askee/trust/routing'
import type { PersonalityClaim } from './api/admission.ts'
import type { ReputationSource } from './volunteers/reputation.ts'

export interface RequesterComponents {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  /** Checks the consent in each offer. */
  readonly verifyToken: TokenVerifier
  /** Reports revoked consents. Their nodes get no more work, and their leases are reassigned. */
  readonly revocations?: RevocationNotifier
  /** The store that the mesh serves blocks from: modules and large inputs are pinned in it while they are needed. */
  readonly blocks: BlockStore
  /** Private, unbounded store for outputs above 64 KiB. Without it they go into the journal. */
  readonly results?: BlockStore
  /** Reputation scores from another source. A node gets the higher of this score and the one from the requester's journal. */
  readonly reputation?: ReputationSource
  /** Nodes whose results may be accepted provisionally without a second replica. Default: none. */
  readonly trusted?: ReadonlySet<NodeId>
  /**
   * Nodes that have computed for this requester before. While these nodes have capacity, at most one replica of each task goes
   * to a node outside the set. If absent, every node counts as familiar.
   */
  readonly familiar?: ReadonlySet<NodeId>
  /** Ranks nodes for assignment across all campaigns. The default ranks them only by the outcomes of this requester's leases. */
  readonly routes?: Router
  /** Whether to accept a node's offers, for any campaign. Default: all are accepted. */
  readonly mayWork?: (node: NodeId) => boolean
  /** Returns when a node's certificate chain expires, or undefined unless `root` issued it to that node. Default: none is valid. */
  readonly verifyFleetCertificate?: (
    chain: string,
    expected: { readonly root: string; readonly node: NodeId; readonly now: Timestamp },
  ) => Timestamp | undefined
  /** Returns the state of the best public invitation that a node has, if it has one. Default: none has. */
  readonly checkPublicInvitation?: (
    node: NodeId,
    presented: Application['invitations'],
  ) => 'valid' | 'ended' | undefined
  /** Lists the current volunteers. An upgraded project admits them, and a full one forgets other members first. */
  readonly listVolunteers?: () => readonly NodeId[]
  /** Nodes that get no new work even in campaigns for which they are already registered. */
  readonly stopped?: ReadonlySet<NodeId>
  /** Why each node is excluded or on probation. Default: none is. */
  readonly restrictions?: Pick<CampaignTrustStore, 'restriction' | 'onRestrictionChange' | 'standing'>
  /** Verifies a personality's announcement, and finds its previous one. Without it, no standing moves. */
  readonly verifyPersonality?: (announcement: Uint8Array) => [PersonalityClaim, PersonalityClaim | undefined]
  /** The effects of other requesters' zone notices. They apply only to campaigns with a referee. */
  readonly notices?: {
    /** The nodes in `stopped` that get probes, so that they can be readmitted. */
    readonly onProbation: ReadonlySet<NodeId>
    /** Nodes that have passed their probes, or are on probation after a repair. Another node or the referee confirms each result. */
    readonly readmitted: Pick<ReadonlySet<NodeId>, 'has'>
    /** Nodes whose results are audited more often. */
    readonly watched: ReadonlySet<NodeId>
  }
  /** Whether a trusted node's reputation suffices to compute tasks of this kind alone. Default: always. */
  readonly mayWorkAlone?: (node: NodeId, kind: TaskKind) => boolean
  /** Called with the consent of each accepted offer. `conduct` is `told` if the volunteer allows reports on its reliability. */
  readonly onConsent?: (
    node: NodeId,
    agreed: {
      readonly consent: string
      readonly expires: Timestamp
      readonly conduct: 'told' | 'kept'
      readonly allowsNotices: boolean
    },
  ) => void
  /** Runs checkers and the referee's tasks; started on first use. If absent, campaigns can have no checker and no referee. */
  readonly checkExecutor?: Executor
  /** Finds the large modules that were metered before. If absent, the referee meters them again after each restart. */
  readonly meteredModules?: {
    /** Returns the blocks in which the referee has stored its modules, oldest first. */
    readIndex(): readonly { readonly key: string; readonly block: Digest }[]
    writeIndex(entries: { key: string; block: Digest }[]): void
    /** Reads a module with this `meteringKeyOf` that a local run, such as for a Python snapshot, has metered. The caller may overwrite it. */
    findLocal(key: Digest): Promise<Uint8Array | undefined>
  }
  /** Verifies zero-knowledge proofs. Without it, campaigns cannot require proofs. */
  readonly prover?: Prover
  /** Set while some campaign is running and not held. */
  readonly sleepInhibitor?: { set(isWanted: boolean, linger: number): void }
  /** Encrypts the journal. Without it, the file is plaintext. */
  readonly sealing?: DatabaseEncryptionOptions
  /** Opens the journal. Default: a database on the real disk. */
  readonly openDatabase?: typeof openDatabase
}
