import type { CampaignId, Milliseconds, NodeId } from '@askee/core'
import type { QueueEntry } from '../api.ts'
import type { RequesterContext } from '../context.ts'
import { countNodes } from '../coordinator/leases/pool.ts'
import { findVolunteerStall, type VolunteerStall } from '../coordinator/waits/stall.ts'
import { toStorageProblem } from '../transfers/outputs.ts'
import type { Campaign } from './campaign.ts'
import { groupProblems } from './problems.ts'
import { createPreviewEvent, findTransferringNodes, listProblems, MAX_TESTS } from './waits.ts'

export type Obstacles = Pick<QueueEntry, 'stalled' | 'stranded' | 'problems'>

/** How long a campaign's wait reasons are reused, for each of its nodes and started tasks, and at most. */
const MAX_AGE_PER_ITEM: Milliseconds = 1
const MAX_AGE: Milliseconds = 10_000

/** Summarizes the wait reasons of running campaigns, for lists. Use one instance for one list. */
export class ObstacleFinder {
  static readonly #cache = new WeakMap<
    Campaign,
    { readonly until: Milliseconds; readonly stall: VolunteerStall }
  >()
  readonly #ctx: RequesterContext
  #transferring: Map<CampaignId, Set<NodeId>> | undefined

  constructor(ctx: RequesterContext) {
    this.#ctx = ctx
  }

  find(id: CampaignId): Obstacles {
    const { find, outputs, loop } = this.#ctx
    const campaign = find(id)
    if (campaign?.state.phase !== 'running') return {}
    const problems = groupProblems(listProblems(this.#ctx, campaign)).map(({ code, count }) => ({
      code,
      count,
    }))
    const storage = outputs.problem(id) ?? (loop.writeError ? toStorageProblem(loop.writeError) : undefined)
    const stalled = storage ?? (campaign.state.isHeld && 'held')
    return {
      ...(stalled ? { stalled } : this.#findStall(campaign)),
      ...(problems.length > 0 && { problems }),
    }
  }

  #findStall(campaign: Campaign): VolunteerStall {
    const { state, turnedAway, signed } = campaign
    this.#transferring ??= findTransferringNodes(this.#ctx)
    // A volunteer on a full line can seem absent.
    if (this.#transferring.has(signed.id)) return {}
    const now = this.#ctx.clock.monotonic()
    const cached = ObstacleFinder.#cache.get(campaign)
    if (cached !== undefined && now < cached.until) return cached.stall
    const event = createPreviewEvent(this.#ctx, campaign)
    const stall = findVolunteerStall(state, event, turnedAway, MAX_TESTS)
    const items = countNodes(state) + Object.keys(state.active).length
    ObstacleFinder.#cache.set(campaign, { until: now + Math.min(MAX_AGE, items * MAX_AGE_PER_ITEM), stall })
    return stall
  }
}
