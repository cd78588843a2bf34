import type { ProtocolLimits, ProtocolName } from '@askee/core'
import { MIB } from '@askee/core/units'

/**
 * Request protocols between a requester and a worker; each arrow points from sender to receiver. A released protocol
 * never changes. A changed message gets a new name, used only with nodes that list its feature (`features.ts`).
 */
export const COMPUTE_PROTOCOL_IDS = {
  /** worker → requester: an offer to work for a campaign, with the consent token. Both sides list their features. */
  offer: '/askee/compute/offer/2',
  /** requester → worker: new leases. */
  assign: '/askee/compute/assign/1',
  /** Like `assign`, with checkpoints that f+1 replicas agreed on. */
  resumeAssign: '/askee/compute/assign/3',
  /** worker → requester: the CPU time and newest checkpoint of a running task. */
  progress: '/askee/compute/progress/1',
  /** worker → requester: a notice that the worker consents to the campaign but is paused. */
  paused: '/askee/compute/paused/1',
  /** worker → requester: the leases that the worker still holds. Only 0.7.0 sends it, until an offer is accepted. */
  heartbeat: '/askee/compute/heartbeat/1',
  /** Like `heartbeat`, with the frozen leases. The response sets the interval until the next one. */
  pacedHeartbeat: '/askee/compute/heartbeat/2',
  /** Like `pacedHeartbeat`, with the leases that wait for a slot. The response sets priorities. Feature `work-buffer`. */
  bufferedHeartbeat: '/askee/compute/heartbeat/3',
  /** requester → worker: a request to hand back leases, unless their tasks have begun. Feature `work-buffer`. */
  recall: '/askee/compute/recall/1',
  /** Like `progress`, for the last checkpoint of a stopping task. Repeated until its download ends. */
  handover: '/askee/compute/handover/1',
  /** worker → requester: a notice of lost progress or a failed checkpoint. */
  lostWork: '/askee/compute/lost-work/1',
  /** worker → requester: the worker's credentials. The response has its standing and the campaigns that admit it. */
  applyForStanding: '/askee/compute/campaigns/3',
  /** requester → worker: a change of admission. */
  admissionNotice: '/askee/compute/admission/1',
  /** worker → requester: commitments, and leases that failed. */
  commit: '/askee/compute/commit/1',
  /** requester → worker: a request to reveal committed results. */
  reveal: '/askee/compute/reveal/1',
  /** requester → worker: the decision and credit for each lease. */
  settle: '/askee/compute/settle/1',
  /** requester → worker: a request for intermediate states of a task. */
  trace: '/askee/compute/trace/1',
  /** requester → worker: a request for a signed statement about the worker's software. */
  claims: '/askee/compute/claims/1',
  /** worker → requester: a request for other volunteers that have the shared data, and whether to use the requester. */
  directedSources: '/askee/compute/sources/2',
  /** worker → requester: a request for the campaign's progress, to show to the volunteer. */
  campaignStatus: '/askee/compute/campaign-status/1',
  /** worker → worker: asks which chunks of the shared data the peer can serve. */
  chunks: '/askee/compute/chunks/1',
  /** Like `directedSources`, for the program, which counts as a single chunk. */
  programSources: '/askee/compute/program-sources/1',
  /** Like `chunks`, for the program. */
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
/** Maximum size in bytes of a task's state in a dispute. Tasks with a larger state cannot be disputed. */
export const MAX_DISPUTED_STATE_BYTES = 16 * MIB
export const MAX_MODULE_BYTES = 256 * MIB
/** The manifest of a larger module names the feature `large-modules`. */
export const BASELINE_MAX_MODULE_BYTES = 16 * MIB
export const BASELINE_MAX_OUTPUT_BYTES = 16 * MIB
export const MAX_INPUT_BYTES = 256 * MIB
/** The manifest of a larger input names the feature `large-inputs`. */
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
  offer: { ...OCCASIONAL, maxRequestBytes: 24 * 1024, maxResponseBytes: 8 * 1024 },
  assign: BATCHES,
  resumeAssign: BATCHES,
  progress: { maxRequestBytes: 1024, maxResponseBytes: 256, ratePerSecond: 100, burst: 200, concurrency: 64 },
  paused: { ...OCCASIONAL, maxRequestBytes: 16 * 1024, maxResponseBytes: 256 },
  prefetch: { ...OCCASIONAL, maxRequestBytes: 16 * 1024, maxResponseBytes: 256 },
  heartbeat: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  pacedHeartbeat: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  bufferedHeartbeat: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  recall: BATCHES,
  handover: { maxRequestBytes: 1024, maxResponseBytes: 256, ratePerSecond: 100, burst: 200, concurrency: 64 },
  lostWork: { ...OCCASIONAL, maxRequestBytes: 1024, maxResponseBytes: 256, burst: 100, concurrency: 64 },
  applyForStanding: { ...OCCASIONAL, maxRequestBytes: 13 * 1024, maxResponseBytes: 144 * 1024, burst: 20 },
  admissionNotice: { ...BATCHES, maxRequestBytes: 32 * 1024, maxResponseBytes: 256 },
  commit: BATCHES,
  reveal: BATCHES,
  settle: BATCHES,
  trace: {
    maxRequestBytes: 24 * 1024,
    maxResponseBytes: MAX_DISPUTED_STATE_BYTES + 16 * 1024,
    ratePerSecond: 20,
    burst: 50,
    concurrency: 2,
  },
  directedSources: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 2048 },
  campaignStatus: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 256, burst: 20 },
  chunks: { ...OCCASIONAL, maxRequestBytes: 1024, maxResponseBytes: 4096, ratePerSecond: 10 },
  programSources: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 2048 },
  programChunks: { ...OCCASIONAL, maxRequestBytes: 1024, maxResponseBytes: 256 },
  claims: { ...OCCASIONAL, maxRequestBytes: 256, maxResponseBytes: 2048 },
}
