import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { CoordinatorState, LeaseRecord, NodeRecord } from './state.ts'
import type { OpenTask, TaskRecord } from './task.ts'
import type { Vote } from './types.ts'

export type Leases = readonly LeaseRecord[]

function keyOfVote(vote: Vote): string {
  return `${vote.output}/${vote.trap ?? ''}/${vote.fuel}`
}

/** Whether both votes exist and have the same output digest, trap and fuel. */
export function isSameVote(one: Vote | null, other: Vote | null): boolean {
  return one !== null && other !== null && keyOfVote(one) === keyOfVote(other)
}

export interface LeasesByStage {
  readonly live: LeaseRecord[]
  readonly committed: LeaseRecord[]
  readonly asked: LeaseRecord[]
  readonly revealed: LeaseRecord[]
  /** Live or committed leases of unreachable nodes. */
  readonly away: LeaseRecord[]
}

export function leasesOf({ leases }: CoordinatorState, task: TaskRecord): LeaseRecord[] {
  return task.leases.map((id) => leases.get(id)).filter((lease) => lease !== undefined)
}

export function leasesByStage(state: CoordinatorState, task: TaskRecord): LeasesByStage {
  const out: LeasesByStage = { live: [], committed: [], asked: [], revealed: [], away: [] }
  for (const id of task.leases) {
    const lease = state.leases.get(id)
    if (lease !== undefined) out[lease.away ? 'away' : lease.stage].push(lease)
  }
  return out
}

/** The replicas whose nodes are reachable and have not revealed a result yet, without those that were replaced. */
export function outstandingLeases({ live, committed, asked }: LeasesByStage): LeaseRecord[] {
  return [...live, ...committed, ...asked].filter(({ isReplaced }) => !isReplaced)
}

/** Whether an open task has an answer, but fewer than it needs. */
export function awaitsMoreVotes(state: CoordinatorState, task: TaskRecord): boolean {
  if (task.status !== 'open' || task.wanted === 1 || task.leases.length === 0) return false
  const answers = leasesOf(state, task).filter(({ stage }) => stage !== 'live').length
  return answers > 0 && answers < task.wanted
}

/** The registered nodes that hold a replica of the task. */
export function holdersOf({ nodes, leases }: CoordinatorState, task: TaskRecord): NodeRecord[] {
  return task.leases.flatMap((id) => nodes[leases.get(id)?.node as NodeId] ?? [])
}

/** When the lease got its slot or, if that is unknown, when it was assigned. */
export function startOf({ startedAt, issued }: LeaseRecord): Timestamp {
  return startedAt ?? issued
}

/** The longest time from start to commitment among these leases. */
export function longestTimeToCommit(leases: Leases): Milliseconds {
  return Math.max(0, ...leases.map((lease) => lease.committedAt - startOf(lease)))
}

/** Returns how many more replicas the task needs. An away lease counts as a replica until its `awaitedUntil` time. */
export function countMissingReplicas(state: CoordinatorState, task: OpenTask): number {
  const present = task.leases.filter((id) => {
    const lease = state.leases.get(id)
    return !lease?.isReplaced && (lease?.away === undefined || lease.awaitedUntil !== undefined)
  })
  return task.wanted - present.length
}

/** Groups equal votes, largest group first. */
export function groupVotes(revealed: Leases): LeaseRecord[][] {
  const groups = Map.groupBy(revealed, ({ vote }) => vote && keyOfVote(vote))
  groups.delete(null)
  return [...groups.values()].sort((a, b) => b.length - a.length)
}
