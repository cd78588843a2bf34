import {
  AskeeError,
  type CampaignId,
  type Clock,
  decode,
  encode,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Random,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import {
  imageSourcesRequestSchema,
  MAX_SOURCES_PER_RESPONSE,
  signImageAccessTicket,
} from '../protocol/image-sources.ts'
import { MAX_CLOCK_SKEW } from '../protocol/manifest.ts'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '../protocol/names.ts'
import { sharedImageOf } from '../protocol/shared-image.ts'
import type { Campaign } from './campaign.ts'
import { isActiveWorker } from './campaign-blocks.ts'
import type { CoordinatorLoop } from './loop.ts'

export interface ImageTrackerComponents {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly clock: Clock
  readonly random: Random
  readonly loop: CoordinatorLoop
  /** Whether the node has registered for any of this requester's campaigns. */
  readonly isRegistered: (node: NodeId) => boolean
  readonly find: (id: CampaignId) => Campaign | undefined
}

const TICKET_LIFETIME: Milliseconds = MAX_CLOCK_SKEW + 60_000

/** The volunteers that are fetching one campaign's shared data, and how many chunks each still lacks. */
interface Swarm {
  readonly nodes: NodeId[]
  readonly missing: Map<NodeId, number>
}

/**
 * Introduces the volunteers of a campaign to each other, so that they can exchange its shared data.
 * @returns a function that unregisters the handler
 */
export function registerImageTracker(components: ImageTrackerComponents): () => void {
  const { mesh, identity, clock, random, loop, find } = components
  const swarms = new WeakMap<Campaign, Swarm>()
  return mesh.handle(COMPUTE_PROTOCOL_IDS.sources, PROTOCOL_LIMITS.sources, async ({ from, body }) => {
    if (!components.isRegistered(from)) {
      throw new AskeeError('compute/not-registered', 'the node has not offered itself for any campaign')
    }
    const question = decode(body, imageSourcesRequestSchema, PROTOCOL_LIMITS.sources.maxRequestBytes)
    const campaign = find(question.campaign)
    const now = clock.now()
    if (
      campaign === undefined ||
      !sharedImageOf(campaign.signed.manifest) ||
      !isActiveWorker(campaign, from, now)
    ) {
      throw new AskeeError('compute/not-registered', 'the node does not work for a campaign with shared data')
    }
    const swarm: Swarm = swarms.get(campaign) ?? { nodes: [], missing: new Map() }
    swarms.set(campaign, swarm)
    const before = swarm.missing.get(from)
    if (before === undefined) swarm.nodes.push(from)
    // A download can take hours, during which the campaign has not stalled.
    else if (question.missing < before) loop.post(campaign, { type: 'downloaded', now })
    swarm.missing.set(from, Math.min(question.missing, before ?? question.missing))
    const start = random.below(swarm.nodes.length)
    const count = Math.min(swarm.nodes.length, 4 * MAX_SOURCES_PER_RESPONSE)
    const sources = Array.from(
      { length: count },
      (_, i) => swarm.nodes[(start + i) % swarm.nodes.length] as NodeId,
    )
      .filter((node) => node !== from && isActiveWorker(campaign, node, now))
      .slice(0, MAX_SOURCES_PER_RESPONSE)
    const ticket = { campaign: question.campaign, node: from, expires: Math.floor(now + TICKET_LIFETIME) }
    return encode({ ticket: signImageAccessTicket(identity, ticket), sources })
  })
}
