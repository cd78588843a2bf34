import { BoundedMap, type NodeId } from '@askee/core'
import type { Rating } from './rating.ts'

/** While a volunteer's job runs, its rating is updated only after this many further verdicts. */
const MIN_VERDICTS_PER_UPDATE = 32
/** The reputation is rounded to one part in this many. */
const REPUTATION_STEPS = 20
const MAX_VOLUNTEERS = 20_000

export interface RatingReporterComponents {
  /** The volunteer's exact and current rating. */
  readonly rate: (volunteer: NodeId) => Rating
  /** The number of the volunteer's verdicts so far, or null if none of them is in a running campaign. */
  readonly countVerdicts: (volunteer: NodeId) => number | null
}

/**
 * Decides which rating a volunteer may learn. Only compared results raise a reputation, and probes do not, so a live value
 * would show which of its tasks were checked.
 */
export class RatingReporter {
  readonly #components: RatingReporterComponents
  /** `verdicts` is the count at the last update, or at the first request after it during a job. */
  readonly #reported = new BoundedMap<NodeId, { rating: Rating | null; verdicts: number | null }>(
    MAX_VOLUNTEERS,
  )

  constructor(components: RatingReporterComponents) {
    this.#components = components
  }

  /** Returns null if the volunteer's job runs and no earlier rating is known. */
  report(volunteer: NodeId): Rating | null {
    const { zone, reputation } = this.#components.rate(volunteer)
    const verdicts = this.#components.countVerdicts(volunteer)
    const last = this.#reported.get(volunteer)
    // The answer to its application discloses the start and the end of an exclusion anyway.
    if (verdicts !== null && !isExcluded(zone) && !isExcluded(last?.rating?.zone)) {
      const previous = { rating: last?.rating ?? null, verdicts: last?.verdicts ?? verdicts }
      this.#reported.set(volunteer, previous)
      if (verdicts - previous.verdicts < MIN_VERDICTS_PER_UPDATE) return previous.rating
    }
    // The reputation of an excluded volunteer would show the outcome of its test tasks.
    const steps = isExcluded(zone) ? 0 : Math.max(1, Math.round(reputation * REPUTATION_STEPS))
    const rating = { zone, reputation: steps / REPUTATION_STEPS }
    this.#reported.set(volunteer, { rating, verdicts })
    return rating
  }
}

function isExcluded(zone: Rating['zone'] | undefined): boolean {
  return zone === 'quarantined' || zone === 'isolated'
}
