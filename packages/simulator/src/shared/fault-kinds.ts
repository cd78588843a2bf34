/** The ways in which a simulated node can misbehave, in real and virtual simulations. See docs/reference/simulation.md. */
export const FAULT_KINDS = [
  ...(['liar', 'copier', 'colluder', 'crasher', 'silent', 'slow'] as const),
  ...(['turncoat', 'sneak', 'oscillator', 'conspirator', 'returner', 'coalition'] as const),
] as const
export type FaultKind = (typeof FAULT_KINDS)[number]
/** The default fault kinds. Nodes with these faults misbehave from their first task on, and never change their identity. */
export const DEFAULT_FAULTS = FAULT_KINDS.slice(0, 6)

/**
 * How many correct results a node returns before it starts lying. This is three times the number needed to earn trust, because
 * the requester does not check every result.
 */
const HONEST_RESULTS = 30
/** A `sneak` lies once in this many results. An `oscillator` returns this many wrong results, then this many correct ones. */
const LIE_PERIOD = 10

/**
 * Whether a node's next result is a lie, for the fault kinds that first behave honestly to earn trust.
 * @param before the number of results that it has already returned
 */
export function isNextResultALie(fault: FaultKind | null, before: number): boolean {
  if (before < HONEST_RESULTS) return false
  // Pseudorandom, because a fixed interval could hit the same position in every campaign.
  if (fault === 'sneak') return (Math.imul(before, 2_654_435_761) >>> 8) % LIE_PERIOD === 0
  if (fault === 'oscillator') return Math.floor((before - HONEST_RESULTS) / LIE_PERIOD) % 2 === 0
  return fault === 'turncoat' || fault === 'conspirator'
}

/** The extra time that a slow node takes for a task, in milliseconds. */
export const SLOW_NODE_DELAY = 3000
