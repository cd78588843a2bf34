import type { NodeId } from '@askee/core'
import { RatingReporter, type VolunteerReport } from '@askee/projects'
import type { SharedComponents } from '../../http/components.ts'

/** Each connected peer adds this to the interval between a live display's requests, so all together send at most 50 a second. */
const INTERVAL_PER_PEER_MS = 20
const MAX_INTERVAL_MS = 600_000

/** Returns a function that reports what a volunteer may learn about itself. */
export function createVolunteerReporter({
  mesh,
  requester,
  trust,
}: Pick<SharedComponents, 'mesh' | 'requester' | 'trust'>): (volunteer: NodeId) => VolunteerReport {
  const ratings = new RatingReporter({
    rate: (node) => ({ zone: trust.standing(node).zone, reputation: trust.reputation(node) }),
    countVerdicts: (node) => requester.history.countVerdicts(node),
  })
  // A volunteer that first asks during a job gets its rating from the start of that job.
  requester.onEvent((event) => void (event.type === 'offer' && ratings.report(event.node)))
  return (node) => ({
    rating: ratings.report(node),
    lastVote: requester.history.lastVote(node) ?? null,
    interval: Math.min(MAX_INTERVAL_MS, INTERVAL_PER_PEER_MS * mesh.peers().length),
  })
}
