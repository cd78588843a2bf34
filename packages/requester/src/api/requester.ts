import type { TransferStatus } from '@askee/compute-protocol/transfers'
import type { BlockProgress, CampaignId, Digest, NodeId, Startable, Timestamp } from '@askee/core'
import type { Admission } from './admission.ts'
import type { Attributions } from './attribution.ts'
import type { CallIndex } from './calls.ts'
import type {
  CampaignAnnotation,
  CampaignChange,
  CampaignEvent,
  CampaignOverview,
  CampaignReport,
  CampaignRequest,
  CampaignSummary,
  TaskNames,
  TaskOverview,
  TaskRows,
} from './campaign.ts'
import type { CampaignEvidence } from './evidence.ts'
import type { RequesterHistory } from './history.ts'
import type { JobWaits } from './waits.ts'

/** The running campaigns, or all campaigns of the jobs that have one of these campaign ids or idempotency keys. */
export type CampaignSelection = 'running' | readonly string[]

/** A volunteer's offer and current load in one campaign. */
export interface VolunteerLoad {
  readonly campaign: CampaignId
  readonly node: NodeId
  /** How many tasks the volunteer offered to run at once. */
  readonly slots: number
  /** Number of its running or queued tasks. Frozen tasks and those of an unreachable volunteer do not count. */
  readonly tasks: number
  /** The id of the consent token in its last offer. */
  readonly consent: string
  readonly consentExpires: Timestamp
}

/** What a volunteer does in one campaign. `backoff` follows a lost task; `VolunteerCounts` explains the other reasons. */
export type VolunteerActivity =
  | 'working'
  | 'frozen'
  | 'ready'
  | 'backoff'
  | 'paused'
  | 'ending'
  | 'cramped'
  | 'disreputable'
  | 'unattested'
  | 'excluded'
  | 'gone'

/** The requester's side: publishes campaigns and decides their results. */
export interface Requester extends Startable {
  readonly admission: Admission
  readonly attributions: Attributions
  readonly calls: CallIndex
  readonly history: RequesterHistory
  /**
   * Validates the module, then signs, journals and announces the campaign.
   * @throws AskeeError `wasm/*` if the module is rejected, `compute/spec` if the request is out of range, `blocks/full`
   * if the module and inputs do not fit into the block store, `compute/unknown-input`
   */
  submit(request: CampaignRequest): Promise<CampaignId>
  /** All campaigns, newest first. The cost of a selection does not depend on the number of other ended campaigns. */
  list(only?: CampaignSelection): readonly CampaignSummary[]
  countCampaigns(): number
  /**
   * Resolves a campaign id, or a unique prefix of at least four characters.
   * @throws AskeeError `compute/unknown-campaign`, or `compute/ambiguous-campaign` with the candidates
   */
  find(id: string): CampaignId
  /**
   * Cancels a campaign: undecided tasks get no result, and workers are asked to drop them. Accepted results stay.
   * Resolves once the cancellation is on disk. Idempotent.
   * @throws AskeeError `compute/unknown-campaign`, `compute/over` if every task is decided, `compute/journal`
   */
  cancel(id: CampaignId, reason: string): Promise<void>
  /**
   * Holds or releases a campaign, or changes its priority. Resolves once the change is on disk. Idempotent.
   * @throws AskeeError `compute/unknown-campaign`, `compute/over` if the campaign has ended, `compute/journal`
   */
  schedule(id: CampaignId, change: CampaignChange): Promise<CampaignSummary>
  /** @throws AskeeError `compute/unknown-campaign`, `compute/spec` if the names do not match the tasks */
  annotate(id: CampaignId, change: CampaignAnnotation): Promise<void>
  /**
   * Copies a campaign, with the results that it has so far, into another job. The copy has ended, and its tasks' names are
   * null until `annotate` names those that the job uses. The original stays as it is.
   * @param job the id of the job that gets the copy. Default: a new job, with the copy's id
   * @throws AskeeError `compute/unknown-campaign`, `compute/journal` if there is no space, `compute/running` while the
   * results of a proven liar are being reviewed
   */
  copy(id: CampaignId, job?: string): Promise<CampaignId>
  /** Undefined if the campaign was submitted without names. */
  taskNames(id: CampaignId): TaskNames | undefined
  taskRows(id: CampaignId): TaskRows | undefined
  /** The nonzero exit codes of the campaign's WASI programs, by output. */
  exitCodes(id: CampaignId): ReadonlyMap<Digest, number>
  /**
   * Deletes ended campaigns with their results, evidence and cached inputs, and returns the space to the file system.
   * @param force whether to delete results that were not fetched
   * @throws AskeeError `compute/unknown-campaign`, `compute/running` or `compute/unfetched`, before anything is deleted
   */
  delete(ids: readonly CampaignId[], force?: boolean): Promise<void>
  /** The modules, inputs and shared data of all campaigns. Those of an ended campaign may be missing from the block store. */
  listBlocks(): AsyncIterable<Digest>
  /** The disk space of all campaigns' results and records. */
  storedBytes(): number
  /**
   * Returns the report with every output in memory. Meant for campaigns with small results.
   * @throws AskeeError `compute/unknown-campaign`, or `compute/large-results` if an output is stored in a separate
   * file; `wait` reads those too
   */
  report(id: CampaignId): CampaignReport
  /** @throws AskeeError `compute/unknown-campaign` */
  overview(id: CampaignId): Promise<CampaignOverview>
  /**
   * Returns one task's overview. For a running campaign this is O(1), whatever the number of tasks.
   * @throws AskeeError `compute/unknown-campaign`, `compute/unknown-task`
   */
  task(id: CampaignId, index: number): TaskOverview
  /** Reads the output of an accepted result. Returns undefined if the campaign has no output with this digest. */
  output(
    id: CampaignId,
    digest: Digest,
    range?: { readonly offset: number; readonly length: number },
  ): Promise<Uint8Array | undefined>
  /** Opens what a job's record needs of a campaign. @throws AskeeError `compute/unknown-campaign`, `compute/running` */
  evidence(id: CampaignId): CampaignEvidence
  /** The fraud proof with this digest, which any third party can verify, or undefined if there is none. */
  proof(id: CampaignId, digest: Digest): Uint8Array | undefined
  /** The size of an accepted output in bytes, without reading it. */
  outputSize(id: CampaignId, digest: Digest): Promise<number | undefined>
  /** Resolves when the campaign is finished, expired or cancelled. */
  ended(id: CampaignId, signal?: AbortSignal): Promise<void>
  /** Resolves with the report once the campaign has ended. It holds every output: read large ones with `ended` and `output`. */
  wait(id: CampaignId, signal?: AbortSignal): Promise<CampaignReport>
  onEvent(listener: (event: CampaignEvent) => void): () => void
  /** Calls the listener whenever a volunteer's offer or number of tasks may have changed, and for each one at a restart. */
  onVolunteerLoad(listener: (load: VolunteerLoad) => void): () => void
  /** Calls the listener whenever an admitted node applies for work, which it does once it has a consent and is connected. */
  onApplication(listener: (node: NodeId) => void): () => void
  /** Asks a connected node that has applied before to apply again. It does so only if it still has a consent. */
  requestApplication(node: NodeId): void
  /** What the volunteers do now, with one entry for each volunteer of each running campaign. Unknown while the journal cannot be written. */
  volunteerActivities(): Iterable<readonly [NodeId, VolunteerActivity]>
  /**
   * Explains what the open tasks of a campaign's whole job wait for, and why each idle machine gets none.
   * @param known further volunteers to explain, each with the end of its last known consent
   * @throws AskeeError `compute/unknown-campaign`
   */
  waits(id: CampaignId, known?: ReadonlyMap<NodeId, Timestamp | null>): JobWaits
  /** The data that a backup must include besides the journal: blocks of running campaigns, and result files. */
  needs(): { readonly blocks: readonly Digest[]; readonly results: readonly Digest[] }
  /**
   * Whether `peer` may download this block. The peer must be admitted and work, under a live consent, for a running campaign.
   * The block must be its module or shared data, or the input or checkpoint of one of the peer's leases. The check is cheap enough for every block request.
   */
  mayFetch(peer: NodeId, digest: Digest): boolean
  /** Records that a piece of a block was sent to `peer`, or postponed. */
  onServing(peer: NodeId, digest: Digest, progress: BlockProgress): void
  /** The unfinished uploads and downloads of the running campaigns. */
  transfers(): TransferStatus[]
}
