import type { VoidTickets } from '@askee/compute-protocol/admission'
import {
  directedSourcesResponseSchema,
  imageChunksRequestSchema,
  imageChunksResponseSchema,
  verifyImageAccessTicket,
} from '@askee/compute-protocol/image-sources'
import { isPastDeadline } from '@askee/compute-protocol/manifest'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import {
  AskeeError,
  BoundedMap,
  type CampaignId,
  type Digest,
  decode,
  encode,
  type MeshRequest,
  type Milliseconds,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import type { z } from 'zod'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'
import { isAllowed } from '../limits/clauses.ts'
import { CHUNK_ACCESS_LIFETIME, SWARM_REQUEST_TIMEOUT } from '../timing.ts'

/** The requester's list of other volunteers with the shared data, and the ticket that authorizes fetching from them. */
export type ImageSourcesResponse = z.output<typeof directedSourcesResponseSchema>

interface SeededImage {
  readonly permit: Permit
  readonly chunks: readonly Digest[]
  /** The chunks pinned for this campaign. Only these are served, because other blocks may belong to another requester. */
  readonly digests: ReadonlySet<Digest>
  /** The monotonic time at which each peer's permission to fetch chunks expires. */
  readonly peers: Map<NodeId, Milliseconds>
  /** Whether other volunteers depend on this one, so that it offers chunks even while its bandwidth is used up. */
  isForwarding?: boolean
}

/** Maximum number of campaigns whose shared data is served. The most recent ones are kept. */
const MAX_CAMPAIGNS = 8
const MAX_PEERS = 16
const MAX_VOID_TICKETS = 16_384
/** Approximate size in bytes of a request and its response, excluding the bitmap of available chunks. */
const MESSAGE_BYTES = 1024

/** The sources under a consent whose text lets nothing travel between volunteers. */
const REQUESTER_ONLY: ImageSourcesResponse = {
  ticket: new Uint8Array(),
  sources: [],
  seed: true,
  forward: false,
}

const PROTOCOLS = {
  'shared-data': { sources: 'directedSources', chunks: 'chunks' },
  program: { sources: 'programSources', chunks: 'programChunks' },
} as const

/** Finds other volunteers that have a campaign's shared data or program, and serves it to them within the consent's bandwidth. */
export class ImageSwarm {
  readonly kind: keyof typeof PROTOCOLS
  readonly #context: WorkerContext
  readonly #seeded = new BoundedMap<CampaignId, SeededImage>(MAX_CAMPAIGNS)
  /** The latest expiry of the void tickets, by keys of the form `requester/campaign/node`. */
  readonly #voided = new BoundedMap<string, Timestamp>(MAX_VOID_TICKETS)

  constructor(context: WorkerContext, kind: keyof typeof PROTOCOLS = 'shared-data') {
    this.kind = kind
    this.#context = context
  }

  /** Registers the handler for other volunteers' chunk queries, and returns a function that unregisters it. */
  open(): () => void {
    const { mesh } = this.#context
    const { chunks } = PROTOCOLS[this.kind]
    const close = mesh.handle(COMPUTE_PROTOCOL_IDS[chunks], PROTOCOL_LIMITS[chunks], (request) =>
      this.#respond(request),
    )
    return () => {
      close()
      this.#seeded.clear()
    }
  }

  /** Starts serving the chunks in `digests` to the campaign's other volunteers. The caller may add to the set later. */
  seed(permit: Permit, chunks: readonly Digest[], digests: ReadonlySet<Digest>): void {
    if (!isAllowed(this.#context.consents, permit, this.kind)) return
    const peers = this.#seeded.get(permit.campaign)?.peers ?? new Map()
    this.#seeded.set(permit.campaign, { permit, chunks, digests, peers })
  }

  /** Stops serving a campaign's shared data to nodes that its requester has removed, also in transfers under way. */
  voidTickets(requester: NodeId, { campaign, nodes, until }: VoidTickets): void {
    const image = this.#seeded.get(campaign)
    for (const node of nodes) {
      this.#voided.set(`${requester}/${campaign}/${node}`, until)
      if (image?.permit.manifest.requester === requester) image.peers.delete(node)
    }
  }

  /** The permit under which the peer may fetch this block now, if any. */
  permitFor(peer: NodeId, digest: Digest): Permit | undefined {
    const now = this.#context.clock.monotonic()
    for (const image of this.#seeded.values()) {
      const isGranted = image.digests.has(digest) && now < (image.peers.get(peer) ?? now)
      if (isGranted && this.#isServed(image)) return image.permit
    }
    return undefined
  }

  /**
   * Asks the requester for other sources of the shared data, which also registers this node as a source.
   * @throws AskeeError `mesh/*`, `consent/*`
   */
  async sources(permit: Permit, missing: number, signal: AbortSignal): Promise<ImageSourcesResponse> {
    if (!isAllowed(this.#context.consents, permit, this.kind)) return REQUESTER_ONLY
    const request = { campaign: permit.campaign, missing }
    const image = this.#seeded.get(permit.campaign)
    const { requester } = permit.manifest
    const body = await this.#request(permit, requester, PROTOCOLS[this.kind].sources, request, signal)
    const found = decode(
      body,
      directedSourcesResponseSchema,
      PROTOCOL_LIMITS.directedSources.maxResponseBytes,
    )
    if (image !== undefined) image.isForwarding = found.forward
    return found
  }

  /**
   * Asks a volunteer which chunks it can serve, and returns a predicate on chunk indexes.
   * @throws AskeeError `mesh/*`, `consent/*`, `codec/*`
   */
  async offered(
    permit: Permit,
    peer: NodeId,
    ticket: Uint8Array,
    signal: AbortSignal,
  ): Promise<(index: number) => boolean> {
    const response = await this.#request(permit, peer, PROTOCOLS[this.kind].chunks, { ticket }, signal)
    const { chunks } = decode(response, imageChunksResponseSchema, PROTOCOL_LIMITS.chunks.maxResponseBytes)
    return (index) => ((chunks[index >> 3] ?? 0) & (1 << (index & 7))) !== 0
  }

  async #request(
    permit: Permit,
    to: NodeId,
    protocol: keyof typeof COMPUTE_PROTOCOL_IDS,
    request: object,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const { mesh, gated, bandwidth } = this.#context
    await bandwidth.take(permit.consent, MESSAGE_BYTES, 'message', { signal })
    gated.check(permit)
    const { maxResponseBytes } = PROTOCOL_LIMITS[protocol]
    const options = { signal, timeout: SWARM_REQUEST_TIMEOUT, maxResponseBytes }
    const body = encode({ v: 1, ...request })
    const response = await mesh.request(to, COMPUTE_PROTOCOL_IDS[protocol], body, options)
    bandwidth.correct(permit.consent, MESSAGE_BYTES, MESSAGE_BYTES + response.byteLength)
    return response
  }

  async #respond({ from, body }: MeshRequest): Promise<Uint8Array> {
    const { clock, blocks, bandwidth } = this.#context
    if (this.#seeded.size === 0)
      throw new AskeeError('compute/not-offered', 'this computer has no shared data')
    const request = decode(body, imageChunksRequestSchema, PROTOCOL_LIMITS.chunks.maxRequestBytes)
    const { campaign, node, expires, signer } = verifyImageAccessTicket(request.ticket)
    const image = this.#seeded.get(campaign)
    const isValid = signer === image?.permit.manifest.requester && node === from && clock.now() < expires
    const isVoid = expires <= (this.#voided.get(`${signer}/${campaign}/${node}`) ?? 0)
    if (image === undefined || !isValid || isVoid || !this.#isServed(image)) {
      throw new AskeeError('compute/not-offered', 'no shared data is offered for this ticket')
    }
    const { permit, chunks, digests, peers } = image
    const now = clock.monotonic()
    for (const [peer, until] of peers) if (until <= now) peers.delete(peer)
    // Serving while the bandwidth is used up delays this node's own download, which pays only if the peer has no other source.
    const hasBandwidth = image.isForwarding === true || !bandwidth.isBusy(permit.consent)
    const isOffering = hasBandwidth && (peers.has(from) || peers.size < MAX_PEERS)
    if (isOffering || peers.has(from)) peers.set(from, now + CHUNK_ACCESS_LIFETIME)
    const bits = new Uint8Array(isOffering ? Math.ceil(chunks.length / 8) : 0)
    for (const [i, chunk] of isOffering ? chunks.entries() : []) {
      if (digests.has(chunk) && (await blocks.has(chunk)))
        bits[i >> 3] = (bits[i >> 3] as number) | (1 << (i & 7))
    }
    bandwidth.received(permit.manifest.requester, permit.consent, MESSAGE_BYTES + bits.byteLength)
    return encode({ chunks: bits })
  }

  #isServed({ permit }: SeededImage): boolean {
    const { gated, clock, isPaused } = this.#context
    try {
      gated.check(permit)
      return !isPaused() && !isPastDeadline(permit.manifest, clock.now())
    } catch {
      return false
    }
  }
}
