import {
  AskeeError,
  type CampaignId,
  type Clock,
  createTokenBucket,
  type Digest,
  type Mesh,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
} from '@askee/core'
import { MIB } from '@askee/core/units'
import type { Requester } from '@askee/requester'
import type { NoticeExchange, TrustStore } from '@askee/trust'

/** Protocol for requesting the proof that a notice announced. The request is the accused node's id. */
export const FRAUD_PROOF_PROTOCOL: ProtocolName = '/askee/trust/fraud-proof/1'
export const MAX_PUBLISHED_PROOF_BYTES = 16 * MIB
export const FRAUD_PROOF_LIMITS: ProtocolLimits = {
  maxRequestBytes: 64,
  maxResponseBytes: MAX_PUBLISHED_PROOF_BYTES,
  // Far below the rate for all, so that the accused node cannot use that up.
  ratePerSecond: 0.002,
  burst: 16,
  concurrency: 1,
}
/** Limits the requests of all peers together. */
const SERVING_RATE = { burst: 32, perSecond: 0.05 }

/** Serves proofs of wrong results. A proof contains the program and an input, so the researcher must allow each campaign. */
export interface ProofPublisher extends Startable {
  /** Publishes the campaign's present and future proofs, and returns the accused nodes. */
  publish(campaign: CampaignId): Promise<{ campaign: CampaignId; published: NodeId[]; withheld: NodeId[] }>
}

interface ProofPublisherComponents {
  readonly mesh: Mesh
  readonly clock: Clock
  readonly trust: TrustStore
  readonly requester: Requester
  readonly notices: NoticeExchange
}

export function createProofPublisher(components: ProofPublisherComponents): ProofPublisher {
  const { mesh, clock, trust, requester, notices } = components
  const { publicCampaigns } = trust.notices
  const mayServe = createTokenBucket(clock, SERVING_RATE)
  const cleanup: (() => void)[] = []

  function read(campaign: CampaignId, digest: Digest | undefined): Uint8Array | undefined {
    const proof = digest && requester.proof(campaign, digest)
    return proof && proof.byteLength <= MAX_PUBLISHED_PROOF_BYTES ? proof : undefined
  }

  async function serve(node: NodeId): Promise<Uint8Array> {
    const isAnnounced = notices.store
      .about(node)
      .some(({ issuer, hasProof }) => hasProof && issuer === mesh.self)
    if (isAnnounced && !mayServe()) throw new AskeeError('trust/busy', 'too many peers ask for proofs')
    const allowed = new Set(isAnnounced ? publicCampaigns.all() : [])
    for (const { id } of requester.list([...allowed]).filter(({ id }) => allowed.has(id))) {
      const { accused } = await requester.overview(id)
      const proof = read(id, accused.find((one) => one.node === node && one.proof !== undefined)?.proof)
      if (proof !== undefined) return proof
    }
    throw new AskeeError('trust/no-proof', 'this computer has published no such proof')
  }

  return {
    async publish(campaign) {
      publicCampaigns.add(campaign)
      const proven = (await requester.overview(campaign)).accused.filter(({ proof }) => proof !== undefined)
      const published = new Set<NodeId>()
      for (const { node, proof } of proven)
        if (read(campaign, proof) && notices.announceProof(node)) published.add(node)
      const withheld = new Set(proven.map(({ node }) => node)).difference(published)
      return { campaign, published: [...published], withheld: [...withheld] }
    },
    async start() {
      cleanup.push(
        mesh.handle(FRAUD_PROOF_PROTOCOL, FRAUD_PROOF_LIMITS, ({ body }) =>
          serve(Buffer.from(body).toString() as NodeId),
        ),
        requester.onEvent((event) => {
          if (event.type !== 'accused' || !publicCampaigns.all().includes(event.campaign)) return
          if (read(event.campaign, event.accusation.proof)) notices.announceProof(event.accusation.node)
        }),
      )
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
    },
  }
}
