import {
  AskeeError,
  BoundedMap,
  type CampaignId,
  decode,
  encode,
  type LeaseId,
  type Mesh,
  type NodeId,
} from '@askee/core'
import type { z } from 'zod'
import { type Settlement, verifySettlement } from '../protocol/documents.ts'
import { type SignedManifest, verifyManifest } from '../protocol/manifest.ts'
import {
  type AssignmentMessage,
  type AssignmentResponse,
  agreedCheckpointAssignmentSchema,
  assignmentMessageSchema,
  legacyCheckpointAssignmentSchema,
  type RevealResponseMessage,
  revealRequestSchema,
  settlementMessageSchema,
  type TraceRequest,
  type TraceResponse,
  traceRequestSchema,
} from '../protocol/messages.ts'
import {
  COMPUTE_PROTOCOL_IDS,
  MAX_MESSAGE_BYTES,
  MAX_UNSOLICITED_ASSIGNMENT_BYTES,
  PROTOCOL_LIMITS,
} from '../protocol/names.ts'

/** The worker's handling of parsed requests. A method refuses a request by throwing an AskeeError. */
export interface WorkerHandlers {
  /** Whether a lease of this requester is held here. Constant time. */
  holdsLeaseOf(requester: NodeId): boolean
  /** Whether this worker has made an offer to the requester. Constant time. */
  offeredTo(requester: NodeId): boolean
  assign(from: NodeId, signed: SignedManifest, message: AssignmentMessage): AssignmentResponse
  reveal(from: NodeId, campaign: CampaignId, leases: readonly LeaseId[]): Promise<RevealResponseMessage>
  trace(from: NodeId, question: TraceRequest): Promise<TraceResponse>
  settle(from: NodeId, settlement: Settlement, document: Uint8Array): void
  /** The consents under which the requester's leases are held. */
  consentsOf(from: NodeId, leases: readonly LeaseId[]): readonly string[]
  /**
   * Counts a received request against the bandwidth limit of the consent that the request names. If the request names none of its
   * sender's consents, one of those is charged instead.
   */
  received(from: NodeId, consent: string | undefined, bytes: number): void
  /** Resolves when the bandwidth limit allows a response of `bytes` to `from`. */
  pace(from: NodeId, consent: string | undefined, bytes: number, signal: AbortSignal): Promise<void>
  /** Throws an AskeeError with the reason if any of these leases may no longer be revealed. */
  assertRevealable(from: NodeId, leases: readonly LeaseId[]): void
}

/** Registers the worker's protocol handlers, and returns a function that unregisters them. */
export function registerWorkerHandlers(mesh: Mesh, handlers: WorkerHandlers): () => void {
  const manifests = new ManifestCache()
  const registerAssign = (
    name: 'assign' | 'savedAssign' | 'resumeAssign',
    schema: z.ZodType<AssignmentMessage>,
  ): (() => void) =>
    mesh.handle(COMPUTE_PROTOCOL_IDS[name], PROTOCOL_LIMITS[name], async ({ from, body, signal }) => {
      return paced(handlers, { from, body, signal }, async (cite) => {
        if (
          body.byteLength > MAX_UNSOLICITED_ASSIGNMENT_BYTES &&
          !handlers.offeredTo(from) &&
          !handlers.holdsLeaseOf(from)
        ) {
          throw new AskeeError('compute/not-offered', 'nothing was offered to this requester')
        }
        const message = decode(body, schema, MAX_MESSAGE_BYTES)
        cite(message.consent)
        return encode(handlers.assign(from, manifests.verify(message.manifest), message))
      })
    })
  const closers = [
    registerAssign('assign', assignmentMessageSchema),
    registerAssign('savedAssign', legacyCheckpointAssignmentSchema),
    registerAssign('resumeAssign', agreedCheckpointAssignmentSchema),
    mesh.handle(COMPUTE_PROTOCOL_IDS.reveal, PROTOCOL_LIMITS.reveal, async ({ from, body, signal }) => {
      let revealed: readonly LeaseId[] = []
      const bytes = await paced(handlers, { from, body, signal }, async (cite) => {
        assertHolds(handlers, from)
        const message = decode(body, revealRequestSchema, MAX_MESSAGE_BYTES)
        const answer = await handlers.reveal(from, message.campaign, message.leases)
        revealed = answer.reveals.map(({ lease }) => lease)
        // All results in one reveal belong to the same consent.
        cite(handlers.consentsOf(from, [...revealed, ...message.leases])[0])
        return encode(answer)
      })
      // CON-1: the consent may have ended during the wait.
      handlers.assertRevealable(from, revealed)
      return bytes
    }),
    mesh.handle(COMPUTE_PROTOCOL_IDS.trace, PROTOCOL_LIMITS.trace, async ({ from, body, signal }) => {
      return paced(handlers, { from, body, signal }, async (cite) => {
        assertHolds(handlers, from)
        const question = decode(body, traceRequestSchema, PROTOCOL_LIMITS.trace.maxRequestBytes)
        cite(handlers.consentsOf(from, [question.lease])[0])
        return encode(await handlers.trace(from, question))
      })
    }),
    mesh.handle(COMPUTE_PROTOCOL_IDS.settle, PROTOCOL_LIMITS.settle, async ({ from, body, signal }) => {
      return paced(handlers, { from, body, signal }, async (cite) => {
        assertHolds(handlers, from)
        const { document } = decode(body, settlementMessageSchema, MAX_MESSAGE_BYTES)
        const { value } = verifySettlement(document, from)
        const leases = value.settlements.map(({ lease }) => lease)
        cite(handlers.consentsOf(from, leases)[0])
        handlers.settle(from, value, document)
        return encode({})
      })
    }),
  ]
  return () => {
    for (const close of closers) close()
  }
}

interface IncomingRequest {
  readonly from: NodeId
  readonly body: Uint8Array
  readonly signal: AbortSignal
}

/**
 * Calls `handle`, and returns its response once the bandwidth limit allows. The request counts against the limit before that
 * wait, even if the request is invalid or its sender gives up (CON-2).
 * @param handle builds the response, and calls `cite` as soon as it knows which consent the request names
 */
async function paced(
  handlers: WorkerHandlers,
  { from, body, signal }: IncomingRequest,
  handle: (cite: (consent: string | undefined) => void) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  let consent: string | undefined
  const cite = (cited: string | undefined): void => {
    consent = cited
  }
  let answer: Uint8Array
  try {
    answer = await handle(cite)
  } finally {
    handlers.received(from, consent, body.byteLength)
  }
  await handlers.pace(from, consent, answer.byteLength, signal)
  return answer
}

/** Rejects a peer that has no lease here before its message, which may be up to 1 MiB, is decoded (NET-5). */
function assertHolds(handlers: WorkerHandlers, from: NodeId): void {
  if (!handlers.holdsLeaseOf(from)) throw new AskeeError('compute/no-lease', 'no lease of yours is held here')
}

/** A cache of verified manifests, keyed by their bytes. All assignments of a campaign carry the same manifest. */
class ManifestCache {
  readonly #verified = new BoundedMap<string, SignedManifest>(32)

  verify(bytes: Uint8Array): SignedManifest {
    const key = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
    const held = this.#verified.get(key)
    if (held !== undefined) return held
    const signed = verifyManifest(bytes)
    this.#verified.set(key, signed)
    return signed
  }
}
