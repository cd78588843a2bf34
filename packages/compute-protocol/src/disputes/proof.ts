import {
  AskeeError,
  type Digest,
  decode,
  digestOf,
  type Fuel,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import { readDocumentSigner } from '@askee/keys'
import type { Executor } from '@askee/sandbox'
import { instrumentInThread, referenceDigestOf, surveyModule } from '@askee/wasm'
import { z } from 'zod'
import { MAX_RECEIPTS_BYTES, verifyReceipts } from '../documents.ts'
import { boundedBytesField } from '../fields.ts'
import { MAX_MANIFEST_BYTES, requiresZkProof, type SignedManifest, verifyManifest } from '../manifest.ts'
import { readMemoryGuardLimit } from '../memory-guard.ts'
import { BASELINE_MAX_INPUT_BYTES, MAX_DISPUTED_STATE_BYTES, MAX_MODULE_BYTES } from '../names.ts'
import { sharedImageOf } from '../shared-image.ts'
import { isSameTracePoint, MAX_TRACE_BYTES, type TracePoint, verifyTrace } from '../trace.ts'
import { finalTracePoint, type ReplayableTask, replayUntilFuel } from './replay.ts'

const ENVELOPE = 1024
/** Time limit for verifying a proof. An honest proof replays one short step, but a forged one could run much longer. */
const MAX_RUN_TIME: Milliseconds = 600_000
export const MAX_PROOF_BYTES =
  MAX_MODULE_BYTES + BASELINE_MAX_INPUT_BYTES + MAX_DISPUTED_STATE_BYTES + MAX_RECEIPTS_BYTES + 64 * 1024

export const proofSchema = z.strictObject({
  v: z.literal(1),
  manifest: boundedBytesField(MAX_MANIFEST_BYTES + ENVELOPE),
  module: boundedBytesField(MAX_MODULE_BYTES),
  input: boundedBytesField(BASELINE_MAX_INPUT_BYTES),
  /** The state to replay from, with the signed trace that contains the state's digest. Null to replay from the task's start. */
  from: z
    .strictObject({
      state: boundedBytesField(MAX_DISPUTED_STATE_BYTES),
      trace: boundedBytesField(MAX_TRACE_BYTES),
    })
    .nullable(),
  /** The accused node's signed claim about what comes after the state in `from`: a later trace, or a receipt with its result. */
  said: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('trace'), document: boundedBytesField(MAX_TRACE_BYTES) }),
    z.strictObject({ kind: z.literal('receipts'), document: boundedBytesField(MAX_RECEIPTS_BYTES) }),
  ]),
})

/** Self-contained evidence that a node signed a state or result that the task does not produce. */
export type FraudProof = z.output<typeof proofSchema>

export interface VerifiedFraud {
  readonly node: NodeId
  readonly campaign: SignedManifest
  readonly input: Digest
}

/**
 * Verifies a fraud proof. Runs the task from the proof's starting state, usually for one step, and compares the outcome with
 * what the accused node signed.
 * @throws AskeeError `compute/no-fraud` if the documents prove nothing; `codec/*`, `signature/*`, `wasm/*`;
 * `compute/replay` if this machine could not run the task, which is no evidence about the node
 */
export async function verifyFraudProof(
  bytes: Uint8Array,
  executor: Pick<Executor, 'execute'>,
): Promise<VerifiedFraud> {
  const proof = decode(bytes, proofSchema, MAX_PROOF_BYTES)
  const campaign = verifyManifest(proof.manifest)
  if (sharedImageOf(campaign.manifest) !== undefined)
    throw noFraud('the task cannot be run without its shared data')
  if (requiresZkProof(campaign.manifest)) throw noFraud('the result is a proof, which no replay gives')
  // Such a receipt does not say whether the requester supplied a checkpoint. The time limit that allows it can be extended.
  if (campaign.manifest.f === 0 && proof.said.kind === 'receipts')
    throw noFraud('the result may have come from a checkpoint of the requester')
  const node = readDocumentSigner(proof.said.document)
  const [module, input] = [digestOf(proof.module), digestOf(proof.input)]
  if (module !== campaign.manifest.module) throw noFraud('the module is not that of the job')
  const { resources } = campaign.manifest
  const checkpoints = surveyModule(proof.module).exports.includes('run')
  // A receipt does not show that its node gave such a module the memory of its guard. A trace does.
  if (checkpoints && proof.from === null && proof.said.kind === 'receipts') throw noFraud('there is no trace')
  const memoryBytes = Math.max(resources.memoryBytes, readMemoryGuardLimit(proof.module) ?? 0)
  const options = { abi: 'askee', maxMemoryBytes: memoryBytes, checkpoints } as const
  const { bytes: instrumented } = await instrumentInThread(proof.module, options)
  const conversion = checkpoints ? { converted: referenceDigestOf(instrumented) } : {}
  const subject = { node, campaign: campaign.id, input, module, ...conversion }
  const from = proof.from === null ? 0n : startingFuel(proof.from, subject)
  const claimed = claimedPointsAfter(from, proof.said, subject, resources.fuel)
  const limits = { ...resources, memoryBytes, wallTime: Math.min(resources.wallTime, MAX_RUN_TIME) }
  const run: ReplayableTask['run'] = async (variant, range) => {
    const request = { module: variant, input: proof.input, limits, compiled: 'not-kept', ...range } as const
    const execution = await executor.execute(request)
    if (!checkpoints) await execution.checkpoint()
    return execution.outcome
  }
  const task = { module, bytes: instrumented, ...conversion, input: proof.input, fuel: resources.fuel, run }
  for (const point of claimed) {
    const found = await replayUntilFuel(task, point.at, proof.from?.state).catch((cause: unknown) => {
      throw new AskeeError('compute/replay', `the task could not be run here: ${cause}`, {}, { cause })
    })
    if (!isSameTracePoint(found.point, point)) return { node, campaign, input }
  }
  throw noFraud('the task does what the computer signed')
}

interface ProofSubject {
  readonly node: NodeId
  readonly campaign: SignedManifest['id']
  readonly module: Digest
  readonly converted?: Digest
  readonly input: Digest
}

/** Returns the fuel used at the proof's starting state. Throws unless the accused node signed that state. */
function startingFuel({ state, trace }: NonNullable<FraudProof['from']>, subject: ProofSubject): bigint {
  const digest = digestOf(state)
  const point = tracePointsOf(trace, subject).find((one) => !one.end && one.digest === digest)
  if (point === undefined) throw noFraud('the computer did not sign the state')
  return point.reached
}

/** Returns the trace points after the starting state, as the accused node signed them. */
function claimedPointsAfter(
  from: bigint,
  { kind, document }: FraudProof['said'],
  subject: ProofSubject,
  fuel: Fuel,
): TracePoint[] {
  if (kind === 'trace') {
    const next = tracePointsOf(document, subject).find(({ at }) => at > from)
    if (next === undefined) throw noFraud('the trace has no step after that state')
    return [next]
  }
  const { value } = verifyReceipts(document, subject.node)
  if (value.v !== 1) throw noFraud('the result came from a checkpoint of another computer')
  const isOurs =
    value.campaign === subject.campaign && value.module === subject.module && value.node === subject.node
  const receipts = value.receipts.filter(({ input }) => isOurs && input === subject.input)
  if (receipts.length === 0) throw noFraud('the receipts are of another task')
  return receipts.map((receipt) => finalTracePoint(receipt, subject.module, fuel))
}

function tracePointsOf(trace: Uint8Array, subject: ProofSubject): readonly TracePoint[] {
  const { node, campaign, input, converted } = subject
  const { value } = verifyTrace(trace, node)
  if (value.converted !== converted)
    throw noFraud('the trace is from a version that converts programs differently')
  if (value.node === node && value.campaign === campaign && value.input === input) return value.places
  throw noFraud('the trace is of another task')
}

function noFraud(why: string): AskeeError {
  return new AskeeError('compute/no-fraud', `this proves nothing: ${why}`)
}
