import type { CoordinatorState, LeaseRecord, TaskRecord } from './state.ts'
import type { Vote } from './types.ts'

/** Returns a key that is equal for votes with the same output digest, trap and fuel. */
export function keyOfVote(vote: Vote): string {
  return `${vote.output}/${vote.trap ?? ''}/${vote.fuel}`
}

export interface LeasesByStage {
  readonly live: LeaseRecord[]
  readonly committed: LeaseRecord[]
  readonly asked: LeaseRecord[]
  readonly revealed: LeaseRecord[]
  /** Live or committed leases of unreachable nodes. */
  readonly away: LeaseRecord[]
}

export function leasesByStage(state: CoordinatorState, task: TaskRecord): LeasesByStage {
  const out: LeasesByStage = { live: [], committed: [], asked: [], revealed: [], away: [] }
  for (const id of task.leases) {
    const lease = state.leases.get(id)
    if (lease !== undefined) out[lease.away ? 'away' : lease.stage].push(lease)
  }
  return out
}

/** Returns how many more replicas the task needs. An away lease counts as a replica until its `awaitedUntil` time. */
export function countMissingReplicas(state: CoordinatorState, task: TaskRecord): number {
  const present = task.leases.filter((id) => {
    const lease = state.leases.get(id)
    return lease?.away === undefined || lease.awaitedUntil !== undefined
  })
  return task.wanted - present.length
}

/** Groups equal votes, largest group first. */
export function groupVotes(revealed: readonly LeaseRecord[]): LeaseRecord[][] {
  const groups = new Map<string, LeaseRecord[]>()
  for (const lease of revealed) {
    if (lease.vote === null) continue
    const key = keyOfVote(lease.vote)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [lease])
    else group.push(lease)
  }
  return [...groups.values()].sort((a, b) => b.length - a.length)
}
