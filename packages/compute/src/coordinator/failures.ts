import type { Milliseconds, NodeId } from '@askee/core'
import type { Context } from './context.ts'
import {
  type CoordinatorState,
  DEFAULT_POLICY,
  type FailureRecord,
  type LeaseRecord,
  type TaskRecord,
} from './state.ts'

/** `time` and `memory` are the campaign's limits; `volunteer-time` and `volunteer-memory` are a volunteer's lower ones. */
export type FailureCause = 'time' | 'memory' | 'volunteer-time' | 'volunteer-memory' | 'module' | 'engine'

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

/** Codes with which a worker reports that a task exceeded its own limits, which are below the campaign's. */
export const OVER_VOLUNTEER_TIME = 'consent/task-time'
export const OVER_VOLUNTEER_MEMORY = 'consent/task-memory'

const MESSAGES: Readonly<Record<FailureCause, string>> = {
  time: 'the task exceeded its time limit',
  memory: 'the task exceeded its memory limit',
  'volunteer-time': 'the task needs more time than its volunteers allow',
  'volunteer-memory': 'the task needs more memory than its volunteers allow',
  module: 'the program was refused',
  engine: 'the engine failed',
}

/** Attempts of one node at one task. Repeating helps only where the failure may be the machine's. */
export const MAX_ATTEMPTS = 4
const ATTEMPTS: Readonly<Partial<Record<FailureCause, number>>> = { time: 1, module: 2, memory: 2 }

/** The cause that a worker's error code stands for; undefined if the lease was lost without a failure of the task. */
export function causeOf(code: string): FailureCause | undefined {
  if (code === 'fault/wall-time') return 'time'
  if (code === 'fault/host-memory') return 'memory'
  if (code === OVER_VOLUNTEER_TIME) return 'volunteer-time'
  if (code === OVER_VOLUNTEER_MEMORY) return 'volunteer-memory'
  if (code === 'fault/module' || code.startsWith('wasm/')) return 'module'
  return code.startsWith('fault/') || code === 'compute/internal' ? 'engine' : undefined
}

/** How many of a node's attempts a failure uses up. */
export function attemptsUsedBy(code: string): number {
  const cause = causeOf(code)
  return MAX_ATTEMPTS / ((cause && ATTEMPTS[cause]) ?? MAX_ATTEMPTS)
}

export function isVolunteerLimit(code: string): boolean {
  return code === OVER_VOLUNTEER_TIME || code === OVER_VOLUNTEER_MEMORY
}

/** Remembers a failure that a worker reported, for the researcher and for `hasFailed`. */
export function recordFailure(
  { changes }: Context,
  task: TaskRecord,
  lease: LeaseRecord,
  code: string,
): void {
  if (causeOf(code) === undefined) return
  const cpuTime = lease.progress?.cpuTime
  task.failures = { ...task.failures, [lease.node]: { code, ...(cpuTime !== undefined && { cpuTime }) } }
  changes.add(`task/${lease.task}`)
}

/**
 * Whether to give up on a task that nobody is computing. That takes failures of 2f+3 owners, or a period in which no known volunteer
 * could take it. So a single volunteer cannot fail a task that another one can compute.
 */
export function hasFailed({ state, now }: Context, task: TaskRecord): boolean {
  if (task.failures === undefined) return false
  const leases = task.leases.flatMap((id) => state.leases.get(id) ?? [])
  if (leases.some(({ stage, away }) => !away && (stage === 'live' || stage === 'asked'))) return false
  const isExhausted = (node: NodeId): boolean => (task.tried[node]?.failures ?? 0) >= MAX_ATTEMPTS
  const exhausted = (Object.keys(task.failures) as NodeId[]).filter(isExhausted)
  const owners = new Set(exhausted.map((node) => state.nodes[node]?.operator ?? node))
  if (leases.length === 0 && owners.size >= 2 * state.config.f + 3) return true
  if (task.stuckSince === null) return false

  const { failureGrace, misfitGrace, absenceGrace } = { ...DEFAULT_POLICY, ...state.config.policy }
  const waited = now - task.stuckSince
  if (waited < failureGrace) return false
  const mayReturn = Object.values(state.nodes).some(
    ({ id, present, accused, consentExpires }) =>
      !present && !accused && consentExpires > now && !isExhausted(id) && task.misfits?.[id] === undefined,
  )
  if (mayReturn || leases.some(({ away }) => away)) return waited >= absenceGrace
  if (exhausted.length > 0 && leases.length === 0) return true
  // Another volunteer may well succeed, and waiting for one costs nothing while other tasks run.
  return waited >= misfitGrace && !hasRunningTasks(state)
}

function hasRunningTasks({ leases }: CoordinatorState): boolean {
  return leases.values().some(({ stage, away }) => stage === 'live' && !away)
}

/** The most frequent failure of a task without a result. The campaign's own limits say more than a volunteer's, so they come first. */
export function failureOf({ failures, outcome }: TaskRecord): TaskFailure | undefined {
  if (failures === undefined || outcome?.kind === 'accepted') return undefined
  const all: FailureRecord[] = Object.values(failures)
  const own = all.filter(({ code }) => !isVolunteerLimit(code))
  const groups = [...Map.groupBy(own.length > 0 ? own : all, ({ code }) => code).values()]
  const [[{ code, cpuTime }]] = groups.sort((a, b) => b.length - a.length) as [[FailureRecord]]
  const cause = causeOf(code) ?? 'engine'
  const message = cause === 'module' || cause === 'engine' ? `${MESSAGES[cause]} (${code})` : MESSAGES[cause]
  return {
    cause,
    code,
    message,
    ...(cpuTime !== undefined && { cpuTimeMs: cpuTime }),
    volunteers: all.length,
  }
}

/** The reason of a task that ends with this failure. */
export function describeFailure({ message, volunteers }: TaskFailure): string {
  return `failed on ${volunteers === 1 ? '1 volunteer' : `${volunteers} volunteers`}: ${message}`
}
