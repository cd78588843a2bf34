import { isVolunteerLimitCode } from '@askee/compute-protocol/failure-codes'
import type { NodeId, Timestamp } from '@askee/core'
import { isOwnNode } from '../state/credibility.ts'
import { findSharedEngine } from '../state/engines.ts'
import type { CoordinatorState, NodeRecord } from '../state/state.ts'
import type { EngineName } from '../state/types.ts'
import { isEligibleForCampaign } from './pool.ts'

/** Counts of the nodes that offered to work on a campaign, by availability. */
export interface VolunteerCounts {
  /** Nodes that can be given work, now or after a backoff. */
  readonly ready: number
  /** Number of `ready` nodes per WebAssembly engine. */
  readonly engines: Readonly<Partial<Record<EngineName, number>>>
  /** Nodes that are offline or currently without consent; they may offer again. */
  readonly gone: number
  /** Nodes that were proven wrong in this campaign. */
  readonly accused: number
  /** Nodes whose consent would expire within one task's time limit. */
  readonly ending: number
  /** Nodes whose consent allows too little disk space for the last task that they were given. */
  readonly cramped: number
  /** Nodes below the campaign's minimum reputation. */
  readonly disreputable: number
  /** Nodes without the software claims that the campaign requires. */
  readonly unattested: number
  /** How many of the nodes counted in `gone` were paused by their owners or rules. Absent when 0. */
  readonly paused?: number
  /** How many of the nodes counted in `gone` have a consent that expired or was revoked. Absent when 0. */
  readonly unconsented?: number
  /** How many of the nodes counted in `ready` have frozen their tasks because a person uses the machine. Absent when 0. */
  readonly frozen?: number
  /** How many of the nodes counted in `ready` allow less memory or time than an undecided task needs. Absent when 0. */
  readonly limited?: number
  /** How many of the nodes counted in `ready` are the researcher's own, and decide tasks alone. Absent when 0. */
  readonly own?: number
}

/** Why a node's offer was refused: its reputation is too low, it lacks the required software claims, or it is paused. */
export type OfferRefusal = 'disreputable' | 'unattested' | 'paused'

type Availability = Exclude<
  keyof VolunteerCounts,
  'engines' | 'paused' | 'unconsented' | 'frozen' | 'limited' | 'own'
>

/**
 * Counts the campaign's volunteers by availability.
 * @param turnedAway nodes whose offers were refused
 */
export function countVolunteers(
  state: CoordinatorState,
  now: Timestamp,
  turnedAway: ReadonlyMap<NodeId, OfferRefusal> = new Map(),
): VolunteerCounts {
  const count = { ready: 0, gone: 0, accused: 0, ending: 0, cramped: 0, disreputable: 0, unattested: 0 }
  const detail = { paused: 0, unconsented: 0, frozen: 0, limited: 0, own: 0 }
  for (const [node, why] of turnedAway) {
    if (Object.hasOwn(state.nodes, node)) continue
    count[why === 'paused' ? 'gone' : why]++
    if (why === 'paused') detail.paused++
  }
  const frozen = new Set(state.leases.values().flatMap(({ frozen, node }) => (frozen ? [node] : [])))
  const limited = limitedNodes(state)
  const engines: Partial<Record<EngineName, number>> = {}
  for (const node of Object.values(state.nodes)) {
    const availability = availabilityOf(state, node, now)
    count[availability]++
    if (availability === 'gone' && (node.unconsented || node.consentExpires <= now)) detail.unconsented++
    else if (availability === 'gone' && (node.paused || turnedAway.get(node.id) === 'paused')) detail.paused++
    if (availability === 'ready' && frozen.has(node.id)) detail.frozen++
    if (availability === 'ready' && limited.has(node.id)) detail.limited++
    if (availability === 'ready' && isOwnNode(node)) detail.own++
    if (node.engine === null || availability !== 'ready') continue
    engines[node.engine] = (engines[node.engine] ?? 0) + 1
  }
  return { ...count, engines, ...Object.fromEntries(Object.entries(detail).filter(([, n]) => n > 0)) }
}

function limitedNodes({ active, tasks }: CoordinatorState): ReadonlySet<string> {
  const failures = Object.keys(active).flatMap((index) =>
    Object.entries(tasks[Number(index)]?.attempts.failures ?? {}),
  )
  return new Set(failures.filter(([, { code }]) => isVolunteerLimitCode(code)).map(([node]) => node))
}

function availabilityOf(state: CoordinatorState, node: NodeRecord, now: Timestamp): Availability {
  if (isEligibleForCampaign(state, node, now)) return node.cramped === true ? 'cramped' : 'ready'
  if (node.accused || node.isStopped) return 'accused'
  if (!node.present) return 'gone'
  return node.reputation < state.config.minReputation ? 'disreputable' : 'ending'
}

/** The engine shared by all eligible nodes or, if none is eligible, by all registered nodes. */
export function engineSharedByVolunteers(state: CoordinatorState, now: Timestamp): EngineName | null {
  const all = Object.values(state.nodes)
  const ready = all.filter((node) => isEligibleForCampaign(state, node, now))
  return findSharedEngine(ready.length > 0 ? ready : all)
}

/** Formats the counts, as in `2 volunteers are here (wasmtime 2), 1 is gone`. */
export function describeVolunteerCounts(volunteers: VolunteerCounts): string {
  const { ready, engines, gone, accused, ending, cramped, disreputable, unconsented = 0 } = volunteers
  const names = Object.entries(engines).map(([engine, count]) => `${engine} ${count}`)
  const here = `${ready === 1 ? '1 volunteer is' : `${ready} volunteers are`} here`
  const others: readonly (readonly [number, string])[] = [
    [gone - unconsented, 'gone'],
    [unconsented, 'under a consent that has ended'],
    [accused, 'proven wrong'],
    [ending, 'under a consent that ends before a task could'],
    [cramped, 'under a consent that allows too little disk for it'],
    [disreputable, 'below the reputation asked for'],
  ]
  return [
    names.length === 0 ? here : `${here} (${names.join(', ')})`,
    ...others.filter(([n]) => n > 0).map(([n, why]) => `${n} ${n === 1 ? 'is' : 'are'} ${why}`),
  ].join(', ')
}
