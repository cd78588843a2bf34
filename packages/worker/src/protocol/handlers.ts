import { admissionNoticeSchema, type VoidTickets } from '@askee/compute-protocol/admission'
import { type Settlement, verifySettlement } from '@askee/compute-protocol/documents'
import { type SignedManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import {
  type AssignmentMessage,
  type AssignmentResponse,
  agreedCheckpointAssignmentSchema,
  assignmentMessageSchema,
  type RevealResponseMessage,
  recallRequestSchema,
  revealRequestSchema,
  settlementMessageSchema,
  type TraceRequest,
  type TraceResponse,
  traceRequestSchema,
} from '@askee/compute-protocol/messages'
import {
  COMPUTE_PROTOCOL_IDS,
  MAX_MESSAGE_BYTES,
  MAX_UNSOLICITED_ASSIGNMENT_BYTES,
  PROTOCOL_LIMITS,
} from '@askee/compute-protocol/names'
import {
  AskeeError,
  BoundedMap,
  type CampaignId,
  decode,
  encode,
  type LeaseId,
  type Mesh,
  type MeshRequest,
  type NodeId,
  type RequestHandler,
} from '@askee/core'
import type { z } from 'zod'

/** The worker's handling of parsed requests. A method refuses a request by throwing an AskeeError. */
export interface WorkerHandlers {
  /** Whether this worker holds a lease from the requester. Must be O(1), because it screens requests before they are decoded. */
  holdsLeaseOf(requester: NodeId): boolean
  /** Whether this worker has offered to work for the requester. Must be O(1), because it screens assignments before decoding. */
  offeredTo(requester: NodeId): boolean
  hasLiveConsent(requester: NodeId): boolean
  voidTickets(from: NodeId, tickets: VoidTickets): void
  /** Presents this node's credentials again, because the requester has changed whom it admits. */
  reapply(from: NodeId): void
  assign(from: NodeId, signed: SignedManifest, message: AssignmentMessage): AssignmentResponse
  reveal(from: NodeId, campaign: CampaignId, leases: readonly LeaseId[]): Promise<RevealResponseMessage>
  recall(from: NodeId, leases: readonly LeaseId[]): void
  trace(from: NodeId, question: TraceRequest): Promise<TraceResponse>
  settle(from: NodeId, settlement: Settlement, document: Uint8Array): void
  /** Finds the first of these leases that this worker got from the requester `from`, and returns that lease's consent. */
  consentOf(from: NodeId, leases: readonly LeaseId[]): string | undefined
  /** Charges a request to the bandwidth limit of the consent that it names, or else of another consent of its sender. */
  received(from: NodeId, consent: string | undefined, bytes: number): void
  /** Resolves when the bandwidth limit allows a response of `bytes` to `from`. */
  pace(from: NodeId, consent: string | undefined, bytes: number, signal: AbortSignal): Promise<void>
  /** Throws an AskeeError with the reason if any of these leases may no longer be revealed. */
  assertRevealable(from: NodeId, leases: readonly LeaseId[]): void
}

/** Registers the worker's protocol handlers, and returns a function that unregisters them. */
export function registerWorkerHandlers(mesh: Mesh, handlers: WorkerHandlers): () => void {
  // All assignments of a campaign carry the same manifest, so it is verified only once.
  const manifests = new BoundedMap<string, SignedManifest>(32)
  const verifyCached = (bytes: Uint8Array): SignedManifest => {
    const key = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
    if (!manifests.has(key)) manifests.set(key, verifyManifest(bytes))
    return manifests.get(key) as SignedManifest
  }
  const register = (name: keyof typeof COMPUTE_PROTOCOL_IDS, handler: RequestHandler) =>
    mesh.handle(COMPUTE_PROTOCOL_IDS[name], PROTOCOL_LIMITS[name], handler)
  const registerPaced = (name: keyof typeof COMPUTE_PROTOCOL_IDS, handler: PacedHandler) =>
    register(name, (request) => paced(handlers, request, handler))
  /** Decodes a request of up to 1 MiB, but only if its sender has a lease here (NET-5). */
  const parse = <T>({ from, body }: MeshRequest, schema: z.ZodType<T>, maxBytes = MAX_MESSAGE_BYTES): T => {
    if (handlers.holdsLeaseOf(from)) return decode(body, schema, maxBytes)
    throw new AskeeError('compute/no-lease', 'no lease of yours is held here')
  }
  const assign =
    (schema: z.ZodType<AssignmentMessage>): PacedHandler =>
    async ({ from, body }, charge) => {
      const isLarge = body.byteLength > MAX_UNSOLICITED_ASSIGNMENT_BYTES
      if (isLarge && !handlers.offeredTo(from) && !handlers.holdsLeaseOf(from))
        throw new AskeeError('compute/not-offered', 'nothing was offered to this requester')
      const message = decode(body, schema, MAX_MESSAGE_BYTES)
      charge.consent = message.consent
      return encode(handlers.assign(from, verifyCached(message.manifest), message))
    }
  const closers = [
    registerPaced('assign', assign(assignmentMessageSchema)),
    registerPaced('resumeAssign', assign(agreedCheckpointAssignmentSchema)),
    register('reveal', async (request) => {
      let revealed: readonly LeaseId[] = []
      const bytes = await paced(handlers, request, async ({ from }, charge) => {
        const { campaign, leases } = parse(request, revealRequestSchema)
        const response = await handlers.reveal(from, campaign, leases)
        revealed = response.reveals.map(({ lease }) => lease)
        // All results in one reveal belong to the same consent.
        charge.consent = handlers.consentOf(from, [...revealed, ...leases])
        return encode(response)
      })
      // CON-1: the consent may have ended during the wait.
      handlers.assertRevealable(request.from, revealed)
      return bytes
    }),
    // Not paced, because a removal must take effect even while the bandwidth is used up.
    register('admissionNotice', async ({ from, body }) => {
      if (!handlers.hasLiveConsent(from))
        throw new AskeeError('compute/not-offered', 'nothing was offered to this requester')
      const { tickets } = decode(body, admissionNoticeSchema, PROTOCOL_LIMITS.admissionNotice.maxRequestBytes)
      handlers.received(from, undefined, body.byteLength)
      if (tickets === null) handlers.reapply(from)
      else handlers.voidTickets(from, tickets)
      return encode({})
    }),
    registerPaced('recall', async (request, charge) => {
      const { leases } = parse(request, recallRequestSchema)
      charge.consent = handlers.consentOf(request.from, leases)
      handlers.recall(request.from, leases)
      return encode({})
    }),
    registerPaced('trace', async (request, charge) => {
      const message = parse(request, traceRequestSchema, PROTOCOL_LIMITS.trace.maxRequestBytes)
      charge.consent = handlers.consentOf(request.from, [message.lease])
      return encode(await handlers.trace(request.from, message))
    }),
    registerPaced('settle', async (request, charge) => {
      const { document } = parse(request, settlementMessageSchema)
      const { value } = verifySettlement(document, request.from)
      const leases = value.settlements.map(({ lease }) => lease)
      charge.consent = handlers.consentOf(request.from, leases)
      handlers.settle(request.from, value, document)
      return encode({})
    }),
  ]
  return () => {
    for (const close of closers) close()
  }
}

/** Builds a response, and sets `charge.consent` as soon as it knows which consent the request names. */
type PacedHandler = (request: MeshRequest, charge: { consent: string | undefined }) => Promise<Uint8Array>

/**
 * Calls `handle`, and returns its response once the bandwidth limit allows. The request counts against the limit before that
 * wait, even if the request is invalid or its sender gives up (CON-2).
 */
async function paced(
  handlers: WorkerHandlers,
  request: MeshRequest,
  handle: PacedHandler,
): Promise<Uint8Array> {
  const charge: { consent: string | undefined } = { consent: undefined }
  let response: Uint8Array
  try {
    response = await handle(request, charge)
  } finally {
    handlers.received(request.from, charge.consent, request.body.byteLength)
  }
  await handlers.pace(request.from, charge.consent, response.byteLength, request.signal)
  return response
}
