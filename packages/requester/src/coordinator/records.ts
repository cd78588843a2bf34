import type { LeaseId, NodeId } from '@askee/core'
import { verificationPolicyOf } from './policies/index.ts'
import type { TrackedState, VerificationPolicy } from './state/context.ts'
import { LeaseTable } from './state/lease-table.ts'
import type { CoordinatorConfig, CoordinatorState, LeaseRecord } from './state/state.ts'
import { createTask, fromStoredTask, type TaskRecord, toStoredTask } from './state/task.ts'
import type { StateRecordKey } from './state/types.ts'
import {
  CAMPAIGN_FIELDS,
  putAccusation,
  putEntry,
  putLease,
  putNode,
  putTask,
  TABLES,
  updateCampaign,
} from './state/updates.ts'
import { countMissingReplicas } from './state/votes.ts'

/** A journal record. Its value is JSON, or null if that part of the state was deleted. */
export interface StateRecord {
  readonly key: StateRecordKey
  readonly value: string | null
}

export function initialCoordinatorState(config: CoordinatorConfig): CoordinatorState {
  const { plan } = verificationPolicyOf(config)
  const wanted = initialReplicas({ config, plan })
  return {
    config,
    plan,
    phase: 'running',
    ...(config.priority !== undefined && { priority: config.priority }),
    tasks: Array.from({ length: config.count }, (_, index) => createTask(index, wanted)),
    leases: new LeaseTable<LeaseRecord>(),
    nodes: {},
    present: new Set(),
    absent: new Set(),
    nextFresh: 0,
    retry: new Set(),
    active: {},
    open: config.count,
    poolChangedAt: 0,
    stuckSince: null,
    referee: { computed: 0, cpuTime: 0, answers: 0, volunteerAudits: 0 },
    accusations: [],
    credit: {},
    confirmed: {},
    unsettled: {},
  }
}

/** How many replicas a task starts with. Two engines need two nodes, even with f = 0. */
export function initialReplicas({ config, plan }: Pick<CoordinatorState, 'config' | 'plan'>): number {
  return Math.max(plan.replicas, config.engines === 'diverse' ? 2 : 1)
}

/** Derives the state's `config` and `plan` from `lowered`, and returns their policy. */
export function applyLoweredVerification(state: CoordinatorState): VerificationPolicy {
  const config = { ...state.config, ...state.lowered }
  const policy = verificationPolicyOf(config)
  // The signed manifest stays, and promises volunteers that no single node makes the checkpoints that they resume.
  Object.assign(state, { config, plan: { ...policy.plan, checkpointQuorum: state.plan.checkpointQuorum } })
  return policy
}

/** Serializes the parts of the state that these keys name, one journal record per key. */
export function serializeStateRecords(
  state: CoordinatorState,
  keys: Iterable<StateRecordKey>,
): StateRecord[] {
  return [...keys].map((key) => {
    const value = partAt(state, key)
    return { key, value: value === undefined ? null : JSON.stringify(value) }
  })
}

/**
 * Rebuilds the coordinator's state from its journal records. No decision is recomputed, so assignments and accepted results
 * stay valid even if a new version of Askee would decide differently.
 * @yields after each page of records
 */
export function* restoreState(
  config: CoordinatorConfig,
  pages: Iterable<Iterable<StateRecord>>,
): Generator<void, CoordinatorState> {
  const state = initialCoordinatorState(config)
  const untracked: TrackedState = { state, changes: { add: () => {} } }
  for (const records of pages) {
    for (const { key, value } of records) {
      if (value !== null) putPart(untracked, key, JSON.parse(value) as never)
    }
    yield
  }
  if (state.lowered !== undefined) applyLoweredVerification(state)
  for (const task of state.tasks) {
    if (task.status !== 'open' || task.index >= state.nextFresh) continue
    state.active[task.index] = true
    if (countMissingReplicas(state, task) > 0) state.retry.add(task.index)
  }
  return state
}

function partAt(state: CoordinatorState, key: StateRecordKey): unknown {
  const [kind, id] = split(key)
  switch (kind) {
    case 'campaign': {
      const fields = Object.fromEntries(CAMPAIGN_FIELDS.map((field) => [field, state[field]]))
      return { ...fields, referee: state.referee }
    }
    case 'task':
      return toStoredTask(state.tasks[Number(id)] as TaskRecord)
    case 'node':
      return state.nodes[id as NodeId]
    case 'accusation':
      return state.accusations[Number(id)]
    case 'lease':
      return state.leases.get(id as LeaseId)
    default:
      return state[TABLES[kind]][id as never]
  }
}

function putPart(ctx: TrackedState, key: StateRecordKey, value: never): void {
  const [kind, id] = split(key)
  if (kind === 'campaign') updateCampaign(ctx, value)
  else if (kind === 'task') putTask(ctx, fromStoredTask(value))
  else if (kind === 'accusation') putAccusation(ctx, Number(id), value)
  else if (kind === 'lease') putLease(ctx, id as LeaseId, value)
  else if (kind === 'node') putNode(ctx, id as NodeId, value)
  else putEntry(ctx, kind, id as never, value)
}

type RecordKind = 'campaign' | 'task' | 'accusation' | 'lease' | 'node' | keyof typeof TABLES

function split(key: StateRecordKey): [kind: RecordKind, id: string] {
  const at = key.indexOf('/')
  return at < 0 ? ['campaign', ''] : ([key.slice(0, at), key.slice(at + 1)] as ReturnType<typeof split>)
}
