/**
 * The only functions that change journaled state, whose types are read-only. Each one also records the key of the changed
 * record, so the journal cannot miss a change.
 */

import type { LeaseId, NodeId } from '@askee/core'
import type { TrackedState } from './context.ts'
import type { LeaseTable } from './lease-table.ts'
import type { AccusationRecord, CoordinatorState, LeaseRecord, NodeRecord } from './state.ts'
import type { TaskRecord } from './task.ts'
import type { RefereeState, StateRecordKey } from './types.ts'

type Writable<T> = { -readonly [Key in keyof T]: T[Key] }
/** New values for some fields. `undefined` removes an optional field. */
type Patch<T> = { readonly [Key in keyof T]?: T[Key] | (undefined extends T[Key] ? undefined : never) }

/** The fields of the state that the record `campaign` holds, besides the referee's state. */
export const CAMPAIGN_FIELDS = [
  'phase',
  'cancelled',
  'nextFresh',
  'poolChangedAt',
  'stuckSince',
  'isCheckerProven',
  'turnarounds',
  'advancedAt',
  'taskTime',
  'reconnectUntil',
  'isHeld',
  'priority',
  'lowered',
  'losses',
] as const

/** The state's table for each kind of record that is replaced as a whole. */
export const TABLES = { settlement: 'unsettled', credit: 'credit', confirmed: 'confirmed' } as const
type Table<Kind extends keyof typeof TABLES> = CoordinatorState[(typeof TABLES)[Kind]]

export function updateCampaign(
  { state, changes }: TrackedState,
  patch: Patch<Pick<CoordinatorState, (typeof CAMPAIGN_FIELDS)[number]>>,
): void {
  applyPatch(state, patch)
  changes.add('campaign')
}

export function updateReferee({ state, changes }: TrackedState, patch: Patch<RefereeState>): void {
  applyPatch(state.referee, patch)
  changes.add('campaign')
}

/** Changes fields that the task has in its current status. */
export function updateTask<Task extends TaskRecord>(
  { changes }: TrackedState,
  task: Task,
  patch: NoInfer<Partial<Omit<Task, 'index' | 'status' | 'outcome'>>>,
): void {
  Object.assign(task, patch)
  changes.add(`task/${task.index}`)
}

/** Changes a copy of one part of a task, because tasks share the initial values of these parts. */
export function updateTaskPart<Part extends 'attempts' | 'checkpoints' | 'review'>(
  ctx: TrackedState,
  task: TaskRecord,
  part: Part,
  patch: Partial<TaskRecord[Part]>,
): void {
  updateTask(ctx, task, { [part]: { ...task[part], ...patch } })
}

/** Replaces a task with the result of a transition, and updates the indexes of open tasks. */
export function putTask({ state, changes }: TrackedState, task: TaskRecord): void {
  const { index } = task
  const tasks = state.tasks as TaskRecord[]
  const isOpen = task.status === 'open'
  writable(state).open += Number(isOpen) - Number(tasks[index]?.status === 'open')
  tasks[index] = task
  if (!isOpen) {
    delete state.active[index]
    state.retry.delete(index)
  } else if (index < state.nextFresh) state.active[index] = true
  changes.add(`task/${index}`)
}

export function updateLease(
  { changes }: TrackedState,
  lease: LeaseRecord,
  patch: Patch<Omit<LeaseRecord, 'id' | 'task' | 'node'>>,
): void {
  applyPatch(lease, patch)
  changes.add(`lease/${lease.id}`)
}

/** Adds a lease, or removes it if `lease` is undefined. */
export function putLease(
  { state, changes }: TrackedState,
  id: LeaseId,
  lease: LeaseRecord | undefined,
): void {
  const leases = state.leases as LeaseTable<LeaseRecord>
  if (lease === undefined) leases.delete(id)
  else leases.set(id, lease)
  changes.add(`lease/${id}`)
}

export function updateNode(
  { state, changes }: TrackedState,
  node: NodeRecord,
  patch: Patch<Omit<NodeRecord, 'id'>>,
): void {
  applyPatch(node, patch)
  if (patch.present !== undefined) indexPresence(state, node.id, patch.present)
  changes.add(`node/${node.id}`)
}

/** Adds or replaces a node, or removes it if `node` is undefined. */
export function putNode({ state, changes }: TrackedState, id: NodeId, node: NodeRecord | undefined): void {
  setField(state.nodes, id, node)
  indexPresence(state, id, node?.present)
  changes.add(`node/${id}`)
}

/** Adds or replaces an entry of a table, or removes it if `value` is undefined. */
export function putEntry<Kind extends keyof typeof TABLES>(
  { state, changes }: TrackedState,
  kind: Kind,
  id: keyof Table<Kind> & string,
  value: Table<Kind>[keyof Table<Kind>] | undefined,
): void {
  setField(state[TABLES[kind]], id, value)
  changes.add(`${kind}/${id}` as StateRecordKey)
}

export function putAccusation(
  { state, changes }: TrackedState,
  index: number,
  accusation: AccusationRecord,
): void {
  writable(state.accusations)[index] = accusation
  changes.add(`accusation/${index}`)
}

function indexPresence(state: CoordinatorState, id: NodeId, isPresent: boolean | undefined): void {
  const [present, absent] = [state.present as Set<NodeId>, state.absent as Set<NodeId>]
  if (isPresent === true) present.add(id)
  else present.delete(id)
  if (isPresent === false) absent.add(id)
  else absent.delete(id)
}

function applyPatch(target: object, patch: Readonly<Record<string, unknown>>): void {
  for (const key in patch) setField(target, key, patch[key])
}

function setField(target: object, key: string, value: unknown): void {
  const fields = target as Record<string, unknown>
  if (value !== undefined) fields[key] = value
  else if (key in fields) delete fields[key]
}

function writable<T>(value: T): Writable<T> {
  return value
}
