import type { LeaseId } from '@askee/core'
import { setPresence } from './pool.ts'
import { type CoordinatorConfig, type CoordinatorState, initialCoordinatorState } from './state.ts'
import type { StateRecordKey } from './types.ts'
import { countMissingReplicas } from './votes.ts'

/** A journal record. Its value is JSON, or null if that part of the state was deleted. */
export interface StateRecord {
  readonly key: StateRecordKey
  readonly value: string | null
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
  for (const records of pages) {
    for (const { key, value } of records) {
      if (value !== null) putPart(state, key, JSON.parse(value) as never)
    }
    yield
  }
  for (const node of Object.values(state.nodes)) setPresence(state, node, node.present)
  for (const [index, task] of state.tasks.entries()) {
    if (task.outcome !== null) state.open--
    else if (index < state.nextFresh) {
      state.active[index] = true
      if (countMissingReplicas(state, task) > 0) state.retry.add(index)
    }
  }
  return state
}

function partAt(state: CoordinatorState, key: StateRecordKey): unknown {
  const [kind, id] = split(key)
  switch (kind) {
    case 'campaign': {
      const fields = Object.fromEntries(CAMPAIGN_FIELDS.map((field) => [field, state[field]]))
      return { ...fields, referee: state.config.referee && state.referee }
    }
    case 'task':
      return state.tasks[Number(id)]
    case 'accusation':
      return state.accusations[Number(id)]
    case 'lease':
      return state.leases.get(id as LeaseId)
    default:
      return state[TABLES[kind]][id as never]
  }
}

function putPart(state: CoordinatorState, key: StateRecordKey, value: never): void {
  const [kind, id] = split(key)
  if (kind === 'campaign') Object.assign(state, value)
  else if (kind === 'task') state.tasks[Number(id)] = value
  else if (kind === 'accusation') state.accusations[Number(id)] = value
  else if (kind === 'lease') state.leases.set(id as LeaseId, value)
  else state[TABLES[kind]][id as never] = value
}

const CAMPAIGN_FIELDS = [
  'phase',
  'cancelled',
  'nextFresh',
  'poolChangedAt',
  'stuckSince',
  'isCheckerProven',
  'slowestRight',
  'advancedAt',
] as const
const TABLES = { node: 'nodes', settlement: 'unsettled', credit: 'credit', confirmed: 'confirmed' } as const

type RecordKind = 'campaign' | 'task' | 'accusation' | 'lease' | keyof typeof TABLES

function split(key: StateRecordKey): [kind: RecordKind, id: string] {
  const at = key.indexOf('/')
  return at < 0 ? ['campaign', ''] : ([key.slice(0, at), key.slice(at + 1)] as ReturnType<typeof split>)
}
