import {
  AskeeError,
  type CampaignId,
  type Clock,
  decode,
  encode,
  type Mesh,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import type { TaskRecord } from '../coordinator/state.ts'
import { type CampaignStatus, campaignStatusRequestSchema } from '../protocol/campaign-status.ts'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '../protocol/names.ts'
import type { Campaign } from './campaign.ts'
import { isActiveWorker } from './campaign-blocks.ts'

/** How long a campaign's status is cached, because computing it reads every task. */
const MAX_AGE: Milliseconds = 2000

/**
 * Reports a campaign's progress to the volunteers that work for it.
 * @returns a function that unregisters the handler
 */
export function registerCampaignStatusHandler(components: {
  readonly mesh: Mesh
  readonly clock: Clock
  readonly isRegistered: (node: NodeId) => boolean
  readonly find: (id: CampaignId) => Campaign | undefined
}): () => void {
  const { mesh, clock, find } = components
  const cache = new WeakMap<Campaign, { readonly at: Milliseconds; readonly status: CampaignStatus }>()
  const limits = PROTOCOL_LIMITS.campaignStatus
  return mesh.handle(COMPUTE_PROTOCOL_IDS.campaignStatus, limits, async ({ from, body }) => {
    if (!components.isRegistered(from))
      throw new AskeeError('compute/not-registered', 'the node has not offered itself for any campaign')
    const campaign = find(decode(body, campaignStatusRequestSchema, limits.maxRequestBytes).campaign)
    if (campaign === undefined || !isActiveWorker(campaign, from, clock.now()))
      throw new AskeeError('compute/not-registered', 'the node does not work for this campaign')
    let cached = cache.get(campaign)
    if (cached === undefined || clock.monotonic() - cached.at > MAX_AGE) {
      cached = { at: clock.monotonic(), status: statusOf(campaign.state.tasks) }
      cache.set(campaign, cached)
    }
    return encode(cached.status)
  })
}

function statusOf(tasks: readonly TaskRecord[]): CampaignStatus {
  const fuels = Float64Array.from(
    tasks.flatMap(({ outcome }) =>
      outcome?.kind === 'accepted' && outcome.vote.trap === null ? Number(outcome.vote.fuel) : [],
    ),
  ).sort()
  return {
    tasks: tasks.length,
    decided: tasks.filter(({ outcome }) => outcome !== null).length,
    // Rounded, because the exact fuel is part of a result that an audit may ask for again.
    medianFuel: Number((fuels[fuels.length >> 1] ?? 0).toPrecision(2)),
  }
}
