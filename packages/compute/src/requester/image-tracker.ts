import { AskeeError, type Milliseconds, type NodeId } from '@askee/core'
import {
  imageSourcesRequestSchema,
  MAX_SOURCES_PER_RESPONSE,
  signImageAccessTicket,
} from '../protocol/image-sources.ts'
import { MAX_CLOCK_SKEW } from '../protocol/manifest.ts'
import { sharedImageOf } from '../protocol/shared-image.ts'
import type { Campaign } from './campaign.ts'
import { isActiveWorker } from './campaign-blocks.ts'
import { handleForRegistered, type RequesterContext } from './context.ts'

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
export function registerImageTracker(ctx: RequesterContext): () => void {
  const { identity, clock, random, loop, find } = ctx
  const swarms = new WeakMap<Campaign, Swarm>()
  return handleForRegistered(ctx, 'sources', imageSourcesRequestSchema, (from, question) => {
    const campaign = find(question.campaign)
    const now = clock.now()
    if (!campaign || !sharedImageOf(campaign.signed.manifest) || !isActiveWorker(campaign, from, now))
      throw new AskeeError('compute/not-registered', 'the node does not work for a campaign with shared data')
    const swarm: Swarm = swarms.get(campaign) ?? { nodes: [], missing: new Map() }
    swarms.set(campaign, swarm)
    const before = swarm.missing.get(from)
    if (before === undefined) swarm.nodes.push(from)
    // A download can take hours, during which the campaign has not stalled.
    else if (question.missing < before) loop.post(campaign, { type: 'downloaded', now })
    swarm.missing.set(from, Math.min(question.missing, before ?? question.missing))
    const { nodes } = swarm
    const start = random.below(nodes.length)
    const length = Math.min(nodes.length, 4 * MAX_SOURCES_PER_RESPONSE)
    const sources = Array.from({ length }, (_, i) => nodes[(start + i) % nodes.length] as NodeId)
      .filter((node) => node !== from && isActiveWorker(campaign, node, now))
      .slice(0, MAX_SOURCES_PER_RESPONSE)
    const ticket = { campaign: question.campaign, node: from, expires: Math.floor(now + TICKET_LIFETIME) }
    return { ticket: signImageAccessTicket(identity, ticket), sources }
  })
}
