import {
  classifyFailure,
  type FailureCause,
  isVolunteerLimitCode,
} from '@askee/compute-protocol/failure-codes'
import type { Milliseconds, NodeId } from '@askee/core'
import type { StepContext } from './context.ts'
import type { LeaseRecord, NodeRecord } from './state.ts'
import type { FailureRecord, OpenTask, TaskRecord } from './task.ts'
import { updateTaskPart } from './updates.ts'

/** Why volunteers could not compute a task. */
export interface TaskFailure {
  readonly cause: FailureCause
  /** The error code that a volunteer reported. */
  readonly code: string
  readonly message: string
  /** CPU time of the failed attempt, if its volunteer reported any. */
  readonly cpuTimeMs?: Milliseconds
  /** How many volunteers failed. */
  readonly volunteers: number
}

const MESSAGES: Readonly<Record<FailureCause, string>> = {
  time: 'the task exceeded its time limit',
  memory: 'the task exceeded its memory limit',
  'volunteer-time': 'the task needs more time than its volunteers allow',
  'volunteer-memory': 'the task needs more memory than its volunteers allow',
  module: 'the program was refused',
  engine: 'the engine failed',
}

/** How many times one node may attempt one task. A failure that is likely to recur counts as several attempts. */
export const MAX_ATTEMPTS_PER_NODE = 4
const ATTEMPTS: Readonly<Partial<Record<FailureCause, number>>> = { time: 1, module: 2, memory: 2 }

/** Returns how many attempts a failure with this error code counts as, out of `MAX_ATTEMPTS_PER_NODE`. */
export function attemptsUsedByFailure(code: string): number {
  const cause = classifyFailure(code)
  return MAX_ATTEMPTS_PER_NODE / ((cause && ATTEMPTS[cause]) ?? MAX_ATTEMPTS_PER_NODE)
}

/** Records a task failure that a worker reported, for the campaign report and for deciding when to give up. */
export function recordFailure(ctx: StepContext, task: TaskRecord, lease: LeaseRecord, code: string): void {
  if (classifyFailure(code) === undefined) return
  const cpuTime = lease.progress?.cpuTime
  updateTaskPart(ctx, task, 'attempts', {
    failures: {
      ...task.attempts.failures,
      [lease.node]: { code, ...(cpuTime !== undefined && { cpuTime }) },
    },
  })
}

/**
 * Whether to give up on a failed task that no node is computing. One of these must hold, so that a single volunteer cannot end
 * a task that others could compute:
 * - the task has failed on the nodes of 2f+3 different owners
 * - no volunteer has been eligible for the task during a grace period
 */
export function shouldGiveUpTask({ state, now }: StepContext, task: OpenTask): boolean {
  if (task.attempts.failures === null) return false
  const leases = task.leases.flatMap((id) => state.leases.get(id) ?? [])
  if (leases.some(({ stage, away }) => !away && (stage === 'live' || stage === 'asked'))) return false
  const isExhausted = (node: NodeId): boolean =>
    (task.attempts.tried[node]?.failures ?? 0) >= MAX_ATTEMPTS_PER_NODE
  const exhausted = (Object.keys(task.attempts.failures) as NodeId[]).filter(isExhausted)
  const owners = new Set(exhausted.map((node) => state.nodes[node]?.operator ?? node))
  if (leases.length === 0 && owners.size >= 2 * state.config.f + 3) return true
  if (task.stuckSince === null) return false

  const { policy } = state.config
  const waited = now - task.stuckSince
  if (waited < policy.failureGrace) return false
  const mayReturn = state.absent.values().some((id) => {
    const { accused, consentExpires } = state.nodes[id] as NodeRecord
    return !accused && consentExpires > now && !isExhausted(id) && task.attempts.misfits[id] === undefined
  })
  if (mayReturn || leases.some(({ away }) => away)) return waited >= policy.absenceGrace
  if (exhausted.length > 0 && leases.length === 0) return true
  if (waited < policy.misfitGrace) return false
  // Another volunteer may well succeed, and waiting for one costs nothing while other tasks run.
  return !state.leases.values().some(({ stage, away }) => stage === 'live' && !away)
}

/** Returns a task's most frequent failure. Exceeding a volunteer's own limit counts only if the task had no other failure. */
export function summarizeTaskFailure({
  attempts: { failures },
  status,
}: TaskRecord): TaskFailure | undefined {
  if (failures === null || status === 'accepted') return undefined
  const all: FailureRecord[] = Object.values(failures)
  const own = all.filter(({ code }) => !isVolunteerLimitCode(code))
  const groups = [...Map.groupBy(own.length > 0 ? own : all, ({ code }) => code).values()]
  const [[{ code, cpuTime }]] = groups.sort((a, b) => b.length - a.length) as [[FailureRecord]]
  const cause = classifyFailure(code) ?? 'engine'
  const message = cause === 'module' || cause === 'engine' ? `${MESSAGES[cause]} (${code})` : MESSAGES[cause]
  const time = cpuTime !== undefined && { cpuTimeMs: cpuTime }
  return { cause, code, message, ...time, volunteers: all.length }
}

/** Formats a failure as the reason why its task is undecidable. */
export function describeFailure({ message, volunteers }: TaskFailure): string {
  return `failed on ${volunteers === 1 ? '1 volunteer' : `${volunteers} volunteers`}: ${message}`
}
