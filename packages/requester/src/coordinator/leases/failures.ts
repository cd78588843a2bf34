import {
  classifyFailure,
  type FailureCause,
  isVolunteerLimitCode,
} from '@askee/compute-protocol/failure-codes'
import type { Milliseconds, NodeId } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import { countVoters, establishesClaim, isCredible } from '../state/credibility.ts'
import {
  CANCELLED_REASON,
  type CoordinatorState,
  DEADLINE_PASSED_REASON,
  type LeaseRecord,
} from '../state/state.ts'
import type { FailureRecord, OpenTask, TaskRecord } from '../state/task.ts'
import { updateTaskPart } from '../state/updates.ts'
import { leasesOf } from '../state/votes.ts'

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

/** The lead that ends a task. Nodes that make up 30 % of a pool win this many draws in a row once in two million times. */
const DRAWS_FOR_VERDICT = 12

/** Returns how many attempts a failure with this error code counts as, out of `MAX_ATTEMPTS_PER_NODE`. */
export function attemptsUsedByFailure(code: string): number {
  const cause = classifyFailure(code)
  return MAX_ATTEMPTS_PER_NODE / ((cause && ATTEMPTS[cause]) ?? MAX_ATTEMPTS_PER_NODE)
}

/** Whether the lease is old enough for the failure that its node reports. Half the limit allows for differing clocks. */
export function isFailurePlausible({ state, now }: StepContext, lease: LeaseRecord, code: string): boolean {
  return classifyFailure(code) !== 'time' || now - lease.issued >= state.config.wallTime / 2
}

/** Whether the replica has used twice the task's time limit. That margin allows for work that is repeated after a crash. */
export function isFarOverTimeLimit({ config }: CoordinatorState, { progress }: LeaseRecord): boolean {
  return (progress?.spent ?? 0) > 2 * config.wallTime
}

/** Records a task failure that a worker reported, for the campaign report and for deciding when to give up. */
export function recordFailure(ctx: StepContext, task: TaskRecord, lease: LeaseRecord, code: string): void {
  if (classifyFailure(code) === undefined) return
  const cpuTime = lease.progress && Math.min(lease.progress.cpuTime, ctx.state.config.wallTime)
  updateTaskPart(ctx, task, 'attempts', {
    failures: {
      ...task.attempts.failures,
      [lease.node]: { code, ...(cpuTime !== undefined && { cpuTime }) },
    },
  })
}

/** Counts a random draw that gave no result. `code` is the reason why its lease was lost, if it had one. */
export function recordEmptyDraw(ctx: StepContext, task: TaskRecord, code = ''): void {
  const counter = classifyFailure(code) && !isVolunteerLimitCode(code) ? 'failedDraws' : 'missedDraws'
  updateTaskPart(ctx, task, 'attempts', { [counter]: (task.attempts[counter] ?? 0) + 1 })
}

/** Whether f+2 nodes have reported that the task fails. Its replicas are then drawn at random, because such nodes are idle. */
export function isReportedFailing(
  { config }: CoordinatorState,
  { attempts: { failures } }: TaskRecord,
): boolean {
  if (failures === null) return false
  return Object.values(failures).filter(({ code }) => !isVolunteerLimitCode(code)).length >= config.f + 2
}

/**
 * Whether credible nodes have established that the task fails. Time and memory depend on the machine, so one node suffices
 * only if it is the fastest and ran out of time. A failure that may be transient must have recurred.
 */
export function hasCredibleFailure(state: CoordinatorState, task: TaskRecord): boolean {
  const { nodes, config } = state
  const { failures, tried } = task.attempts
  const reporters = (Object.keys(failures ?? {}) as NodeId[]).filter(
    (id) =>
      isCredible(nodes[id]) &&
      !nodes[id]?.hasRefutedFailure &&
      !isVolunteerLimitCode(failures?.[id]?.code ?? ''),
  )
  const attempts = reporters.reduce((sum, id) => sum + (tried[id]?.failures ?? 0), 0)
  const voters = countVoters(state, reporters)
  if (attempts < MAX_ATTEMPTS_PER_NODE || voters <= config.f) return false
  if (voters > 1) return true
  return (
    state.referee.lastFailureReport === 'confirmed' &&
    reporters.some((id) => classifyFailure(failures?.[id]?.code ?? '') === 'time' && isFastest(state, id))
  )
}

/** Whether other nodes are present, and each of them has been measured as slower. */
function isFastest({ nodes, present }: CoordinatorState, id: NodeId): boolean {
  const speed = nodes[id]?.speed ?? 0
  for (const other of present) if (other !== id && (nodes[other]?.speed ?? speed) >= speed) return false
  return present.size > 1
}

export function hasCredibleAnswer(state: CoordinatorState, task: TaskRecord): boolean {
  return leasesOf(state, task).some(({ stage, node }) => stage !== 'live' && isCredible(state.nodes[node]))
}

/** How many more of the task's random draws led to a failure than to anything else so far. */
export function drawnFailureLead(state: CoordinatorState, task: TaskRecord): number {
  const { failedDraws = 0, missedDraws = 0 } = task.attempts
  return failedDraws - missedDraws - leasesOf(state, task).filter(({ isDrawn }) => isDrawn).length
}

/** Whether the task needs no further replica. Before the first result no node has a record, so random draws replace them. */
export function isFailureEstablished(state: CoordinatorState, task: OpenTask): boolean {
  if (task.reference !== null || task.delivered !== null) return false
  if (hasCredibleFailure(state, task)) return true
  const { turnarounds, referee } = state
  const failure = summarizeTaskFailure(task)
  if (failure === undefined || turnarounds !== undefined || referee.lastFailureReport === 'refuted')
    return false
  if (countVoters(state, Object.keys(task.attempts.failures ?? {}) as NodeId[]) <= state.config.f)
    return false
  // If one node has completed the task, a second may too.
  if (leasesOf(state, task).some(({ stage }) => stage !== 'live')) return false
  return (
    drawnFailureLead(state, task) * attemptsUsedByFailure(failure.code) >=
    MAX_ATTEMPTS_PER_NODE * DRAWS_FOR_VERDICT
  )
}

/** Whether the task failed on the requester's machine in the way that a volunteer reported. */
export function isConfirmedByReferee({ attempts, review: { refereeFailure } }: TaskRecord): boolean {
  return Object.values(attempts.failures ?? {}).some(({ code }) => code === refereeFailure)
}

/**
 * Returns the failure that the referee confirmed, or else the most frequent one. Exceeding a volunteer's own limit counts only
 * if the task had no other failure.
 */
export function summarizeTaskFailure({
  attempts: { failures },
  review,
  status,
}: TaskRecord): TaskFailure | undefined {
  if (failures === null || status === 'accepted') return undefined
  const all: FailureRecord[] = Object.values(failures)
  const confirmed = all.filter(({ code }) => code === review.refereeFailure)
  const own = confirmed.length > 0 ? confirmed : all.filter(({ code }) => !isVolunteerLimitCode(code))
  const groups = [...Map.groupBy(own.length > 0 ? own : all, ({ code }) => code).values()]
  const [[{ code, cpuTime }]] = groups.sort((a, b) => b.length - a.length) as [[FailureRecord]]
  const cause = classifyFailure(code) ?? 'engine'
  const text = code === 'fault/start' ? 'the sandbox did not start' : MESSAGES[cause]
  const message = cause === 'module' || cause === 'engine' ? `${text} (${code})` : text
  const time = cpuTime !== undefined && { cpuTimeMs: cpuTime }
  return { cause, code, message, ...time, volunteers: all.length }
}

/** The failure to show for a task. After a cancellation or the deadline, unproven reports are omitted. */
export function failureToReport(state: CoordinatorState, task: TaskRecord): TaskFailure | undefined {
  const reason = task.outcome?.kind === 'undecidable' ? task.outcome.reason : ''
  const isCutShort = reason.startsWith(CANCELLED_REASON) || reason.startsWith(DEADLINE_PASSED_REASON)
  const reporters = Object.keys(task.attempts.failures ?? {}) as NodeId[]
  const isUnproven = isCutShort && !establishesClaim(state, reporters) && !isConfirmedByReferee(task)
  return isUnproven ? undefined : summarizeTaskFailure(task)
}

/** Formats a failure as the reason why its task is undecidable. */
export function describeFailure({ message, volunteers }: TaskFailure): string {
  return `failed on ${volunteers === 1 ? '1 volunteer' : `${volunteers} volunteers`}: ${message}`
}
