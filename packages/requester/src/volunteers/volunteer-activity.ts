import type { NodeId, Timestamp } from '@askee/core'
import type { VolunteerActivity, VolunteerLoad } from '../api.ts'
import type { Campaign } from '../campaigns/campaign.ts'
import { isEligibleForCampaign } from '../coordinator/leases/pool.ts'
import type { CoordinatorState, NodeRecord } from '../coordinator/state/state.ts'
import type { StateRecordKey } from '../coordinator/state/types.ts'

const NODE_KEY_PREFIX = 'node/'

/** The load of each volunteer whose record is among `changes`. */
export function* changedLoads(
  campaign: Campaign,
  changes: Iterable<StateRecordKey>,
): Generator<VolunteerLoad> {
  for (const key of changes) {
    if (!key.startsWith(NODE_KEY_PREFIX)) continue
    const record = campaign.state.nodes[key.slice(NODE_KEY_PREFIX.length) as NodeId]
    if (record === undefined) continue
    const { id: node, slots, consent, consentExpires } = record
    const tasks = countActiveTasks(record)
    yield { campaign: campaign.signed.id, node, slots, tasks, consent, consentExpires }
  }
}

/** What each volunteer does in each running campaign. Takes time linear in the number of volunteers and leases. */
export function* listActivities(
  campaigns: readonly Campaign[],
  now: Timestamp,
): Generator<readonly [NodeId, VolunteerActivity]> {
  for (const { state, turnedAway } of campaigns) {
    if (state.phase !== 'running') continue
    const frozen = new Set(state.leases.values().flatMap(({ frozen, node }) => (frozen ? [node] : [])))
    for (const node of Object.values(state.nodes)) {
      if (node.accused || node.isStopped) yield [node.id, 'excluded']
      else if (frozen.has(node.id)) yield [node.id, 'frozen']
      else if (countActiveTasks(node) > 0) yield [node.id, 'working']
      else yield [node.id, turnedAway.get(node.id) ?? idleActivity(state, node, now)]
    }
    for (const refused of turnedAway) if (!Object.hasOwn(state.nodes, refused[0])) yield refused
  }
}

/** A paused volunteer keeps its buffered tasks, but computes none. */
function countActiveTasks({ paused, inFlight }: NodeRecord): number {
  return paused ? 0 : inFlight
}

function idleActivity(state: CoordinatorState, node: NodeRecord, now: Timestamp): VolunteerActivity {
  if (!node.present) return node.paused ? 'paused' : 'gone'
  if (node.reputation < state.config.minReputation) return 'disreputable'
  if (!isEligibleForCampaign(state, node, now)) return 'ending'
  if (node.cramped) return 'cramped'
  return node.strikes > 0 && now < node.backoffUntil ? 'backoff' : 'ready'
}
