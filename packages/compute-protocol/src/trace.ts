import type { NodeId } from '@askee/core'
import { type Identity, type SignedDocument, signDocument, verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { campaignIdField, digestField, fuelField, nodeIdField } from './fields.ts'

const DOMAIN = 'askee/trace/1'
/** Maximum trace points per request. More would make the worker start more processes; fewer would need more round trips. */
export const MAX_TRACE_POINTS = 4
export const MAX_TRACE_BYTES = 8 * 1024

const tracePointSchema = z.strictObject({
  /** The requested fuel value. The trace point is the first step boundary at or after this value, or the task's end. */
  at: fuelField,
  /** The fuel actually used at that point. */
  reached: fuelField,
  /** SHA-256 of the task's state (see "State of a checkpoint" in FRAMES.md). At the end of the task, the digest of its result. */
  digest: digestField,
  end: z.boolean(),
})

export const traceSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  node: nodeIdField,
  input: digestField,
  /**
   * For a module converted from `run` to `step`, the converted module's digest. Task states depend on the conversion,
   * which differs between Askee versions.
   */
  converted: digestField.optional(),
  places: z
    .array(tracePointSchema)
    .min(1)
    .max(MAX_TRACE_POINTS)
    .refine(isOneRun, 'expected places of one run, in order'),
})

/** The state of a task after it has used a given amount of fuel. */
export type TracePoint = z.output<typeof tracePointSchema>
/** A node's signed report of a task's intermediate states. */
export type Trace = z.output<typeof traceSchema>

/**
 * Whether the trace points can come from a single run. Their fuel values must ascend, and two points that fall within the same
 * step must have the same state.
 */
function isOneRun(points: readonly TracePoint[]): boolean {
  return points.every((point, index) => {
    const before = points[index - 1]
    if (!point.end && point.reached < point.at) return false
    if (before === undefined) return true
    if (point.at <= before.at) return false
    return before.end || before.reached >= point.at
      ? isSameTracePoint(before, point)
      : point.reached > before.reached
  })
}

/** Whether two trace points describe the same state or the same final result. */
export function isSameTracePoint(one: TracePoint, other: TracePoint): boolean {
  return one.digest === other.digest && one.reached === other.reached && one.end === other.end
}

export function signTrace(identity: Identity, value: Trace): Uint8Array {
  return signDocument(identity, DOMAIN, value)
}

/** @throws AskeeError `codec/*`, `signature/*` */
export function verifyTrace(bytes: Uint8Array, signer: NodeId): SignedDocument<Trace> {
  return verifyDocument(bytes, DOMAIN, traceSchema, { maxBytes: MAX_TRACE_BYTES, signer })
}
