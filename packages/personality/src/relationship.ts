import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { PersonalityTraits } from './genesis.ts'

/** The kinds of interaction with a partner, and their weights. */
export const INTERACTION_WEIGHTS = {
  /** The partner assigned a task, which started here. */
  asked: { met: 1, good: 0, bad: 0 },
  /** The partner credited work that this agent did for it. */
  settled: { met: 0, good: 1, bad: 0 },
  /** The partner finished an assigned task. */
  finished: { met: 1, good: 0, bad: 0 },
  right: { met: 0, good: 1, bad: 0 },
  wrong: { met: 0, good: 0, bad: 20 },
  late: { met: 1, good: 0, bad: 0.5 },
  /** The partner's machine was in use or switched off, which carries no penalty. */
  absent: { met: 0, good: 0, bad: 0 },
  declined: { met: 0, good: 0, bad: 0 },
  /** The partner's personality was restored on another node. */
  returned: { met: 0, good: 0, bad: 0 },
} as const satisfies Record<string, Weight>

type Weight = Readonly<Record<'met' | 'good' | 'bad', number>>
export type InteractionKind = keyof typeof INTERACTION_WEIGHTS
export type InteractionCounts = Readonly<Partial<Record<InteractionKind, number>>>

/** This agent's record of one partner. */
export interface PartnerRelationship {
  /** The partner's current node. */
  readonly partner: NodeId
  /** The id of the partner's personality. This and `announcement` are null until the partner sends an announcement. */
  readonly personality: NodeId | null
  readonly announcement: Uint8Array | null
  readonly since: Timestamp
  readonly seen: Timestamp
  readonly counts: InteractionCounts
  /** Weighted counts of contacts and of good and bad outcomes, as of the time `seen`. They halve every thirty days. */
  readonly weight: Weight
}

const HALF_LIFE: Milliseconds = 30 * 24 * 3_600_000
/** Number of recent contacts with a partner at which familiarity reaches 0.5. */
const HALF_FAMILIARITY = 20

export function newRelationship(partner: NodeId, now: Timestamp): PartnerRelationship {
  const weight = { met: 0, good: 0, bad: 0 }
  return { partner, personality: null, announcement: null, since: now, seen: now, counts: {}, weight }
}

/** The traits that scale the penalty for a partner's faults. */
export type PenaltyScalingTraits = Pick<PersonalityTraits, 'paranoia' | 'patience'>

export function applyInteraction(
  before: PartnerRelationship,
  interaction: InteractionKind,
  now: Timestamp,
  traits: PenaltyScalingTraits,
): PartnerRelationship {
  const decay = decayFactor(before, now)
  const { met, good } = INTERACTION_WEIGHTS[interaction]
  const bad = INTERACTION_WEIGHTS[interaction].bad * penaltyFactor(interaction, traits)
  const weight = {
    met: before.weight.met * decay + met,
    good: before.weight.good * decay + good,
    bad: before.weight.bad * decay + bad,
  }
  return {
    ...before,
    seen: Math.max(before.seen, now),
    counts: addInteraction(before.counts, interaction),
    weight,
  }
}

export function addInteraction(counts: InteractionCounts, interaction: InteractionKind): InteractionCounts {
  return { ...counts, [interaction]: (counts[interaction] ?? 0) + 1 }
}

/** A penalty's multiplier. Paranoia raises it from 1 to 2 for a wrong result. Patience lowers it from 2 to 0 for a late task. */
function penaltyFactor(interaction: InteractionKind, { paranoia, patience }: PenaltyScalingTraits): number {
  if (interaction === 'wrong') return 1 + paranoia
  return interaction === 'late' ? 2 * (1 - patience) : 1
}

/** Merges the records of one partner that was known under two node ids. */
export function mergeRelationships(
  older: PartnerRelationship,
  newer: PartnerRelationship,
  now: Timestamp,
): PartnerRelationship {
  const [a, b] = [decayFactor(older, now), decayFactor(newer, now)]
  const both = (name: keyof Weight): number => older.weight[name] * a + newer.weight[name] * b
  const counts = { ...older.counts }
  for (const [name, count] of Object.entries(newer.counts) as [InteractionKind, number][]) {
    counts[name] = (counts[name] ?? 0) + count
  }
  const weight = { met: both('met'), good: both('good'), bad: both('bad') }
  return { ...newer, since: Math.min(older.since, newer.since), seen: now, counts, weight }
}

/**
 * Rebuilds a lost relationship from a partner's report. The relationship regains its start time and a familiarity of at most 0.5.
 * Trust is not restored, because the partner could lie.
 */
export function rebuildRelationship(
  partner: NodeId,
  since: Timestamp,
  interactions: number,
  now: Timestamp,
): PartnerRelationship {
  const weight = { met: Math.min(interactions, HALF_FAMILIARITY), good: 0, bad: 0 }
  return { ...newRelationship(partner, now), since: Math.min(since, now), weight }
}

/** Returns the familiarity with a partner, from 0 to 1. It grows with the number of recent contacts. */
export function computePartnerFamiliarity(relationship: PartnerRelationship, now: Timestamp): number {
  const met = relationship.weight.met * decayFactor(relationship, now)
  return met / (met + HALF_FAMILIARITY)
}

/**
 * Returns the trust in a partner, from 0 to 1: the mean of a Beta distribution over good and bad outcomes. Trust starts at 0.5,
 * and returns to 0.5 as the outcomes age.
 */
export function computePartnerTrust(relationship: PartnerRelationship, now: Timestamp): number {
  const decay = decayFactor(relationship, now)
  const { good, bad } = relationship.weight
  return (good * decay + 1) / ((good + bad) * decay + 2)
}

export function countInteractions({ counts }: Pick<PartnerRelationship, 'counts'>): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0)
}

function decayFactor({ seen }: PartnerRelationship, now: Timestamp): number {
  return 0.5 ** (Math.max(0, now - seen) / HALF_LIFE)
}
