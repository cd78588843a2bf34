/** The placement filters that also decide whether a task can still find a node. The others are in `placement/filters.ts`. */

import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import { CREDIBILITY, credibilityOf, suspectHostOf, voterOf } from '../state/credibility.ts'
import type { CoordinatorState, LeaseRecord, NodeRecord } from '../state/state.ts'
import type { TaskRecord } from '../state/task.ts'
import { leasesOf } from '../state/votes.ts'
import { MAX_ATTEMPTS_PER_NODE } from './failures.ts'

/**
 * A node gets work only if its consent is valid for at least this much longer. The consent need not cover a task's whole
 * time limit, because most tasks finish sooner and longer ones save checkpoints. A ten-minute trial would get no work.
 */
const MIN_CONSENT_LEFT: Milliseconds = 60_000

export interface NamedRule {
  readonly name: string
  /** The rule's entry in the generated reference. */
  readonly description: string
}

interface JobFilter extends NamedRule {
  rejects(node: NodeRecord, now: Timestamp, state: CoordinatorState): boolean
}

interface TaskFilter extends NamedRule {
  /** False if the filter would reject no node, which spares a test of each. */
  appliesTo(task: TaskRecord, state: CoordinatorState): boolean
  rejects(node: NodeId, task: TaskRecord, state: CoordinatorState, now: Timestamp): boolean
}

/** Filters that keep a node from all tasks of a job, and do not end by themselves. */
export const LASTING_JOB_FILTERS = [
  {
    name: 'excluded',
    description: 'The computer was proven wrong in this job, or is excluded from all jobs.',
    rejects: (node) => credibilityOf(node) <= CREDIBILITY.refuted,
  },
  {
    name: 'offline',
    description: 'The computer is unreachable or paused, or has lost its consent or its admission.',
    rejects: (node) => !node.present,
  },
  {
    name: 'low-reputation',
    description: "The computer's reputation is below the job's minimum.",
    rejects: (node, _, { config }) => node.reputation < config.minReputation,
  },
  {
    name: 'consent-ending',
    description:
      "The computer's consent ends within a minute, or within a task's time limit if that is shorter.",
    rejects: (node, now, { config }) =>
      node.consentExpires <= now + Math.min(config.wallTime, MIN_CONSENT_LEFT),
  },
] as const satisfies readonly JobFilter[]

export const JOB_FILTERS = [
  ...LASTING_JOB_FILTERS,
  {
    name: 'backing-off',
    description: 'The computer has just lost or refused a lease.',
    rejects: (node, now) => now < node.backoffUntil,
  },
  {
    name: 'behind',
    description: 'The computer is still computing a task that other computers have decided.',
    rejects: (node) => node.isBehind === true,
  },
] as const satisfies readonly JobFilter[]

/** Filters that keep a node from one task. */
export const TASK_FILTERS = [
  {
    name: 'consent-too-small',
    description: "The task needs more memory, disk or time than the computer's present consent allows.",
    appliesTo: ({ attempts }) => Object.keys(attempts.misfits).length > 0,
    rejects: (node, { attempts: { misfits } }, { nodes }) =>
      misfits[node] !== undefined && misfits[node] === nodes[node]?.consent,
  },
  {
    name: 'failed-task',
    description: 'The computer has used up its attempts at the task, or has failed at it just now.',
    appliesTo: ({ attempts }) => Object.keys(attempts.tried).length > 0,
    rejects(node, { attempts }, _, now) {
      const tried = attempts.tried[node]
      return tried !== undefined && (tried.failures >= MAX_ATTEMPTS_PER_NODE || now < tried.until)
    },
  },
  {
    name: 'has-replica',
    description: 'The computer holds a replica of the task, under this identity or an earlier one.',
    appliesTo: ({ leases }) => leases.length > 0,
    rejects: (node, task, { leases, nodes }) =>
      task.leases.some((id) => {
        const holder = leases.get(id)?.node
        return holder !== undefined && (holder === node || nodes[node]?.predecessors?.includes(holder))
      }),
  },
  {
    name: 'same-site',
    description:
      "A reachable computer of the same site holds a replica. The researcher's own computers are exempt.",
    appliesTo: (task, { leases }) => task.leases.some((id) => leases.get(id)?.site !== undefined),
    rejects: (node, task, state) =>
      task.leases.some((id) => {
        const lease = state.leases.get(id)
        return lease?.site !== undefined && !lease.away && lease.site === voterOf(state, node)
      }),
  },
  {
    name: 'same-host',
    description:
      "The computer's site has given a wrong result, and another computer on its host has answered the task or is computing it.",
    appliesTo: (_, { referee }) => referee.faultySites !== undefined,
    rejects(node, task, state) {
      const host = suspectHostOf(state, node)
      const isOnHost = (lease: LeaseRecord): boolean =>
        !lease.away && suspectHostOf(state, lease.node) === host
      return host !== undefined && leasesOf(state, task).some(isOnHost)
    },
  },
] as const satisfies readonly TaskFilter[]
