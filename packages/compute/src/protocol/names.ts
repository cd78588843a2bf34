import type { ProtocolLimits, ProtocolName } from '@askee/core'

/**
 * Requests between a requester and a worker. The arrow shows who asks. A released name keeps its message for ever; a changed
 * message gets a new name, which only nodes with its feature are asked for (`features.ts`).
 */
export const PROTOCOLS = {
  /** worker → requester: I may work for this campaign, here is the consent. */
  offer: '/askee/compute/offer/1',
  /** The same with the features that the worker knows; the answer has the requester's. */
  featuredOffer: '/askee/compute/offer/2',
  /** requester → worker: leases. */
  assign: '/askee/compute/assign/1',
  /** The same where another node left one of the tasks half done, and from where it goes on. Of the feature `checkpoints`. */
  savedAssign: '/askee/compute/assign/2',
  /** The same with checkpoints that f+1 replicas agreed on. Of the feature `long-tasks`. */
  resumeAssign: '/askee/compute/assign/3',
  /** worker → requester: the CPU time and newest checkpoint of a running task. Of the feature `long-tasks`. */
  progress: '/askee/compute/progress/1',
  /** worker → requester: a consent covers the campaign, but the machine takes no work now. Of the feature `long-tasks`. */
  paused: '/askee/compute/paused/1',
  /** worker → requester: leases still held. */
  heartbeat: '/askee/compute/heartbeat/1',
  /** The same of tasks that stand still for now. Of the feature `frozen-tasks`. */
  frozen: '/askee/compute/frozen/1',
  /** worker → requester: commitments, and leases that failed. */
  commit: '/askee/compute/commit/1',
  /** requester → worker: show what you committed to. */
  reveal: '/askee/compute/reveal/1',
  /** requester → worker: how it was decided. */
  settle: '/askee/compute/settle/1',
  /** worker → requester: where a task stands. Of the feature `checkpoints`. */
  checkpoint: '/askee/compute/checkpoint/1',
  /** requester → worker: where a task stood on the way to its result. Of the feature `disputes`. */
  trace: '/askee/compute/trace/1',
  /** requester → worker: what software are you? Of the feature `claims`. */
  claims: '/askee/compute/claims/1',
} as const satisfies Record<string, ProtocolName>

const MIB = 1024 * 1024

/** Most entries in one batch, whatever it holds. */
export const MAX_BATCH = 512
/** Inputs up to this size travel inside the assignment; larger ones are fetched as blocks. Bytes. */
export const INLINE_INPUT_BYTES = 16 * 1024
/** Outputs up to this size travel inside the reveal; larger ones are fetched as blocks. Bytes. */
export const INLINE_OUTPUT_BYTES = 64 * 1024
/** Payload after which a batch is cut, so that it stays below `maxRequestBytes` with its framing. */
export const BATCH_PAYLOAD_BYTES = 512 * 1024
export const MAX_MESSAGE_BYTES = MIB
/** What an assignment may have that comes from a requester to whom nothing was offered. Bytes: a manifest and some leases. */
export const STRANGE_ASSIGN_BYTES = 16 * 1024
/** Outputs that the receipts of one reveal may name together, fetched or not. Bytes; one output is always let through. */
export const REVEAL_OUTPUT_BYTES = 16 * MIB
/** Largest checkpoint that travels as one block, to or from nodes without the feature `long-tasks`. */
export const MAX_CHECKPOINT_BYTES = 64 * MIB
/** Tasks with a larger state between two steps are not disputed about. */
export const MAX_STATE_BYTES = 16 * MIB
export const MAX_MODULE_BYTES = 16 * MIB
export const MAX_INPUT_BYTES = 256 * MIB
/** What every node takes; above it a campaign needs `large-inputs`. */
export const COMMON_INPUT_BYTES = 16 * MIB

/**
 * What one peer may send (NET-5). A working pair exchanges a batch about every 10 ms in each direction at most, so 200
 * a second with a burst of the same leaves room without letting a flood through. Offers are rare by nature.
 */
const BATCHES: ProtocolLimits = {
  maxRequestBytes: MAX_MESSAGE_BYTES,
  maxResponseBytes: MAX_MESSAGE_BYTES,
  ratePerSecond: 200,
  burst: 200,
  concurrency: 16,
}

export const PROTOCOL_LIMITS: Readonly<Record<keyof typeof PROTOCOLS, ProtocolLimits>> = {
  offer: { maxRequestBytes: 16 * 1024, maxResponseBytes: 1024, ratePerSecond: 5, burst: 50, concurrency: 8 },
  featuredOffer: {
    maxRequestBytes: 24 * 1024,
    maxResponseBytes: 8 * 1024,
    ratePerSecond: 5,
    burst: 50,
    concurrency: 8,
  },
  assign: BATCHES,
  savedAssign: BATCHES,
  resumeAssign: BATCHES,
  progress: { maxRequestBytes: 1024, maxResponseBytes: 256, ratePerSecond: 100, burst: 200, concurrency: 64 },
  paused: { maxRequestBytes: 16 * 1024, maxResponseBytes: 256, ratePerSecond: 5, burst: 50, concurrency: 8 },
  heartbeat: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  frozen: { ...BATCHES, ratePerSecond: 5, burst: 20, concurrency: 2 },
  commit: BATCHES,
  reveal: BATCHES,
  settle: BATCHES,
  checkpoint: { maxRequestBytes: 1024, maxResponseBytes: 1024, ratePerSecond: 5, burst: 100, concurrency: 8 },
  trace: {
    maxRequestBytes: 24 * 1024,
    maxResponseBytes: MAX_STATE_BYTES + 16 * 1024,
    ratePerSecond: 20,
    burst: 50,
    concurrency: 2,
  },
  claims: { maxRequestBytes: 256, maxResponseBytes: 2048, ratePerSecond: 5, burst: 50, concurrency: 8 },
}
