/** Pairs recorded traces with the TLA+ specification that checks them. */
import { STOP_REASON_SOURCES } from './governor-recorder.ts'
import type { TraceRecording } from './replay.ts'

type Traces = TraceRecording['traces']

/**
 * Prepares task traces for checking against `Replication.tla`. `nodes` lists all nodes that vote, and `liars` the ones that
 * cheat.
 */
export function createReplicationRecording(
  nodes: readonly string[],
  liars: readonly string[],
  traces: Traces,
  f = 1,
): TraceRecording {
  return {
    specification: 'ReplicationTrace',
    constants: { Nodes: nodes, Liars: liars, Reliable: [], F: f, Answers: ['right', 'wrong'] },
    invariants: ['NoWrongResult', 'AcceptedHasQuorum', 'HonestNeverAccused', 'OnlyWillingNodesWork'],
    traces,
  }
}

export function createConsentRecording(traces: Traces): TraceRecording {
  const tasks = new Set(traces.flat().flatMap(({ task }) => (task === undefined ? [] : [String(task)])))
  return {
    specification: 'ConsentTrace',
    constants: { Kinds: [...tasks], MaxRenewals: 3 },
    invariants: ['WorkRequiresConsent', 'AllowedWasAgreed'],
    traces,
  }
}

/** Prepares governor traces for checking against `Governor.tla`, for machines that run up to two tasks at a time. */
export function createGovernorRecording(traces: Traces): TraceRecording {
  return {
    specification: 'GovernorTrace',
    constants: { Sources: STOP_REASON_SOURCES, Slots: 2 },
    invariants: ['PauseStopsWork', 'ProtectionsNotOverridden', 'WorksWithoutObjection'],
    traces,
  }
}
