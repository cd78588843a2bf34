import { type CampaignStatus, campaignStatusRequestSchema } from '@askee/compute-protocol/campaign-status'
import { AskeeError, type Milliseconds } from '@askee/core'
import { handleForRegistered, type RequesterContext } from '../context.ts'
import type { TaskRecord } from '../coordinator/state/task.ts'
import { isActiveWorker } from '../transfers/campaign-blocks.ts'
import type { Campaign } from './campaign.ts'

/** How long a campaign's status is cached, because computing it reads every task. */
const MAX_AGE: Milliseconds = 2000
const MAX_AGE_PER_TASK: Milliseconds = 0.1

/** Reports a campaign's progress to the volunteers that work for it, until the returned function is called. */
export function registerCampaignStatusHandler(ctx: RequesterContext): () => void {
  const { clock, find } = ctx
  const cache = new WeakMap<Campaign, { readonly at: Milliseconds; readonly status: CampaignStatus }>()
  return handleForRegistered(ctx, 'campaignStatus', campaignStatusRequestSchema, (from, request) => {
    const campaign = find(request.campaign)
    if (campaign === undefined || !isActiveWorker(ctx, campaign, from))
      throw new AskeeError('compute/not-registered', 'the computer does not work for this job')
    const maxAge = Math.max(MAX_AGE, campaign.state.tasks.length * MAX_AGE_PER_TASK)
    let cached = cache.get(campaign)
    if (cached === undefined || clock.monotonic() - cached.at > maxAge) {
      cached = { at: clock.monotonic(), status: statusOf(campaign.state.tasks) }
      cache.set(campaign, cached)
    }
    return cached.status
  })
}

function statusOf(tasks: readonly TaskRecord[]): CampaignStatus {
  const votes = tasks.flatMap(({ outcome }) => (outcome?.kind === 'accepted' ? outcome.vote : []))
  const fuels = Float64Array.from(
    votes.flatMap(({ trap, fuel }) => (trap === null ? Number(fuel) : [])),
  ).sort()
  return {
    tasks: tasks.length,
    decided: tasks.filter(({ outcome }) => outcome !== null).length,
    // Rounded, because the exact fuel is part of a result that an audit may ask for again.
    medianFuel: Number((fuels[fuels.length >> 1] ?? 0).toPrecision(2)),
  }
}
