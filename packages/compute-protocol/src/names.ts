import type { ProtocolLimits, ProtocolName } from '@askee/core'
import { MIB } from '@askee/core/units'

/**
 * Request protocols between a requester and a worker; each arrow points from sender to receiver. A released protocol
 * never changes. A changed message gets a new name, used only with nodes that list its feature (`features.ts`).
 */
export const COMPUTE_PROTOCOL_IDS = {
  /** worker → requester: an offer to work for a campaign, with the consent token. */
  offer: '/askee/compute/offer/1',
  /** Like `offer`, with the worker's features. The response lists the requester's. */
  featuredOffer: '/askee/compute/offer/2',
  /** requester → worker: new leases. */
  assign: '/askee/compute/assign/1',
  /** Like `assign`, with another node's checkpoint to resume from. Feature `checkpoints`. */
  savedAssign: '/askee/compute/assign/2',
  /** Like `assign`, with checkpoints that f+1 replicas agreed on. Feature `long-tasks`. */
  resumeAssign: '/askee/compute/assign/3',
  /** worker → requester: the CPU time and newest checkpoint of a running task. Feature `long-tasks`. */
  progress: '/askee/compute/progress/1',
  /** worker → requester: a notice that the worker consents to the campaign but is paused. Feature `long-tasks`. */
  paused: '/askee/compute/paused/1',
  /** worker → requester: a heartbeat that lists the leases that the worker still holds. */
  heartbeat: '/askee/compute/heartbeat/1',
  /** Like `heartbeat`, for frozen tasks. Feature `frozen-tasks`. */
  frozen: '/askee/compute/frozen/1',
  /** Replaces `heartbeat` and `frozen`. The response sets the interval until the next one. Feature `paced-heartbeats`. */
  pacedHeartbeat: '/askee/compute/heartbeat/2',
  /** Like `pacedHeartbeat`, with the leases that wait for a slot. The response sets priorities. Feature `work-buffer`. */
  bufferedHeartbeat: '/askee/compute/heartbeat/3',
  /** requester → worker: a request to hand back leases, unless their tasks have begun. Feature `work-buffer`. */
  recall: '/askee/compute/recall/1',
  /** Like `progress`, for the last checkpoint of a stopping task. Repeated until its download ends. Feature `work-buffer`. */
  handover: '/askee/compute/handover/1',
  /** worker → requester: a notice of lost progress or a failed checkpoint. Feature `work-buffer`. */
  lostWork: '/askee/compute/lost-work/1',
  /** worker → requester: a request for the manifests of the running campaigns, sent before any offer. */
  campaigns: '/askee/compute/campaigns/1',
  /** Like `campaigns`, with the worker's credentials. The response includes private campaigns that admit the worker. */
  apply: '/askee/compute/campaigns/2',
  /** Like `apply`, with the worker's personality and health. The response has its standing. */
  applyForStanding: '/askee/compute/campaigns/3',
  /** requester → worker: a change of admission. Sent to workers that have applied or have the feature `admission`. */
  admissionNotice: '/askee/compute/admission/1',
  /** worker → requester: commitments, and leases that failed. */
  commit: '/askee/compute/commit/1',
  /** requester → worker: a request to reveal committed results. */
  reveal: '/askee/compute/reveal/1',
  /** requester → worker: the decision and credit for each lease. */
  settle: '/askee/compute/settle/1',
  /** worker → requester: a task's newest checkpoint. Feature `checkpoints`. */
  checkpoint: '/askee/compute/checkpoint/1',
  /** requester → worker: a request for intermediate states of a task. Feature `disputes`. */
  trace: '/askee/compute/trace/1',
  /** requester → worker: a request for a signed statement about the worker's software. Feature `claims`. */
  claims: '/askee/compute/claims/1',
  /** worker → requester: a request for other volunteers that have the shared data. Feature `shared-data`. */
  sources: '/askee/compute/sources/1',
  /** Like `sources`. The response also states whether the worker should download from the requester. */
  directedSources: '/askee/compute/sources/2',
  /** worker → requester: a request for the campaign's progress, to show to the volunteer. Feature `campaign-status`. */
  campaignStatus: '/askee/compute/campaign-status/1',
  /** worker → worker: asks which chunks of the shared data the peer can serve. Feature `shared-data`. */
  chunks: '/askee/compute/chunks/1',
  /** Like `directedSources`, for the program, which counts as a single chunk. Feature `resumable-transfers`. */
  programSources: '/askee/compute/program-sources/1',
  /** Like `chunks`, for the program. Feature `resumable-transfers`. */
  programChunks: '/askee/compute/program-chunks/1',
  /** requester → worker: a request to download a campaign's program and shared data before any lease. Feature `prefetch`. */
  prefetch: '/askee/compute/prefetch/1',
} as const satisfies Record<string, ProtocolName>

/** Maximum number of entries in any batch. */
export const MAX_BATCH_ENTRIES = 512
/** Maximum size in bytes of an input that is sent inline in an assignment. Larger inputs are fetched as blocks. */
export const MAX_EMBEDDED_INPUT_BYTES = 16 * 1024
/** Maximum size in bytes of an output that is sent inline in a reveal. Larger outputs are fetched as blocks. */
export const MAX_EMBEDDED_OUTPUT_BYTES = 64 * 1024
/** Maximum payload bytes in one batch, so that the whole message, with its headers, stays below `maxRequestBytes`. */
export const BATCH_PAYLOAD_BYTES = 512 * 1024
export const MAX_MESSAGE_BYTES = MIB
/** Maximum size of an assignment from a requester that got no offer from this node. A manifest and a few leases fit in it. */
export const MAX_UNSOLICITED_ASSIGNMENT_BYTES = 16 * 1024
/** Maximum total size of the outputs in one reveal, whether inline or fetched as blocks. A reveal of one output may exceed it. */
export const MAX_REVEAL_OUTPUT_BYTES = 16 * MIB
/** Largest checkpoint that travels as one block, to or from nodes without the feature `long-tasks`. */
export const MAX_LEGACY_CHECKPOINT_BYTES = 64 * MIB
/** Maximum size in bytes of a task's state in a dispute. Tasks with a larger state cannot be disputed. */
export const MAX_DISPUTED_STATE_BYTES = 16 * MIB
export const MAX_MODULE_BYTES = 256 * MIB
/** Maximum module size that every version of Askee accepts. Larger modules need the feature `large-modules`. */
export const BASELINE_MAX_MODULE_BYTES = 16 * MIB
export const BASELINE_MAX_OUTPUT_BYTES = 16 * MIB
export const MAX_INPUT_BYTES = 256 * MIB
/** Maximum input size that every version of Askee accepts. Larger inputs need the feature `large-inputs`. */
export const BASELINE_MAX_INPUT_BYTES = 16 * MIB

/**
 * Per-peer limits for protocols that carry batches (NET-5). A busy node sends a peer at most 100 batches per second, so a limit
 * of 200 leaves headroom and still stops a flood.
 */
const BATCHES: ProtocolLimits = {
  maxRequestBytes: MAX_MESSAGE_BYTES,
  maxResponseBytes: MAX_MESSAGE_BYTES,
  ratePerSecond: 200,
  burst: 200,
  concurrency: 16,
}

/** Per-peer limits for protocols that are used only occasionally. */
const OCCASIONAL = { ratePerSecond: 5, burst: 50, concurrency: 8 }

export const PROTOCOL_LIMITS: Readonly<Record<keyof typeof COMPUTE_PROTOCOL_IDS, ProtocolLimits>> = {
  offer: { ...OCCASIONAL, maxRequestBytes: 16 * 1024, maxResponseBytes: 1024 },
  featuredOffer: { ...OCCASIONAL, maxRequestBytes: 24 * 1024, maxResponseBytes: 8 * 1024 },
  assign: BATCHES,
  savedAssign: BATCHES,
  resumeAssign: BATCHES,
  progress: { maxRequestBytes: 1024, maxResponseBytes: 256, ratePerSecond: 100, burst: 200, concurrency: 64 },
  paused: { ...OCCASIONAL, maxRequestBytes: 16 * 1024, maxResponseBytes: 256 },
  prefetch: { ...OCCASIONAL, maxRequestBytes: 16 * 1024, maxResponseBytes: 256 },
  heartbeat: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  frozen: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  pacedHeartbeat: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  bufferedHeartbeat: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  recall: BATCHES,
  handover: { maxRequestBytes: 1024, maxResponseBytes: 256, ratePerSecond: 100, burst: 200, concurrency: 64 },
  lostWork: { ...OCCASIONAL, maxRequestBytes: 1024, maxResponseBytes: 256, burst: 100, concurrency: 64 },
  campaigns: {
    ...OCCASIONAL,
    maxRequestBytes: 256,
    maxResponseBytes: 144 * 1024,
    ratePerSecond: 2,
    burst: 20,
  },
  apply: { ...OCCASIONAL, maxRequestBytes: 12 * 1024, maxResponseBytes: 144 * 1024, burst: 20 },
  applyForStanding: { ...OCCASIONAL, maxRequestBytes: 13 * 1024, maxResponseBytes: 144 * 1024, burst: 20 },
  admissionNotice: { ...BATCHES, maxRequestBytes: 32 * 1024, maxResponseBytes: 256 },
  commit: BATCHES,
  reveal: BATCHES,
  settle: BATCHES,
  checkpoint: { ...OCCASIONAL, maxRequestBytes: 1024, maxResponseBytes: 1024, burst: 100 },
  trace: {
    maxRequestBytes: 24 * 1024,
    maxResponseBytes: MAX_DISPUTED_STATE_BYTES + 16 * 1024,
    ratePerSecond: 20,
    burst: 50,
    concurrency: 2,
  },
  sources: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 2048 },
  directedSources: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 2048 },
  campaignStatus: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 256, burst: 20 },
  chunks: { ...OCCASIONAL, maxRequestBytes: 1024, maxResponseBytes: 4096, ratePerSecond: 10 },
  programSources: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 2048 },
  programChunks: { ...OCCASIONAL, maxRequestBytes: 1024, maxResponseBytes: 256 },
  claims: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 2048 },
}
