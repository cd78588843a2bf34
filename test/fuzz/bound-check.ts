import type { ScenarioResult } from '../../packages/simulator/src/mesh/scenario.ts'

/** The share of campaigns that may have more wrong results than their bound, which has a confidence of 95 %. */
const ALPHA = 0.05
/** A correct bound fails the check after one sample by chance with at most this probability. */
const FALSE_ALARM = 1e-5

/** What one campaign with colluders shows about its reported bound on wrong results. */
export type BoundSample =
  | { readonly kind: 'lied'; readonly isExceeded: boolean }
  /**
   * The colluders could have lied in the tasks that they got together. `exposed` of these lies would have been found, and the
   * bound holds only if `promised` are. This needs far fewer campaigns than waiting for bounds to be exceeded.
   */
  | { readonly kind: 'waited'; readonly promised: number; readonly exposed: number }

export function sampleBound({ requester, jobs: [job] }: ScenarioResult): BoundSample | undefined {
  const bound = job?.end?.report.confidence
  if (!job?.end || !bound || bound.wrongAtMost >= bound.results - bound.refereed) return undefined
  const colluders = [...requester.volunteers.values()].filter(({ cheater }) => cheater)
  if (colluders.some(({ cheater }) => cheater?.has('plotter')))
    return { kind: 'lied', isExceeded: job.end.wrong > bound.wrongAtMost }
  const colludes = (machine: string): boolean => colluders.some(({ name }) => name === machine)
  const chances = job.tasks
    .map(({ id }) => requester.accounts.of(id))
    .filter(({ assignedTo }) => assignedTo.slice(0, job.f + 1).every(colludes))
  return {
    kind: 'waited',
    promised: chances.length * (1 - ALPHA ** (1 / (bound.wrongAtMost + 1))),
    exposed: chances.filter(({ isRefereed, finishedBy }) => isRefereed || !finishedBy.every(colludes)).length,
  }
}

/** Checks the bound's confidence over many campaigns. */
export class BoundCheck {
  #campaigns = 0
  #exceeded = 0
  #promised = 0
  #exposed = 0

  /** Returns false if the samples so far refute the bound. */
  add(sample: BoundSample): boolean {
    if (sample.kind === 'lied') {
      const allowed = ALPHA * ++this.#campaigns
      return !sample.isExceeded || ++this.#exceeded <= allowed || isPlausible(this.#exceeded, allowed)
    }
    this.#promised += sample.promised
    this.#exposed += sample.exposed
    return this.#exposed >= this.#promised || isPlausible(this.#exposed, this.#promised)
  }

  toString(): string {
    return (
      `${this.#exceeded} of ${this.#campaigns} campaigns with lying colluders exceeded their bound; ` +
      `in the others ${this.#exposed} lies would have been found, and the bounds need ${Math.ceil(this.#promised)}`
    )
  }
}

/** Whether a count of independent events can differ this much from its mean by chance, by the Chernoff bound. */
function isPlausible(count: number, mean: number): boolean {
  return count - mean + (count === 0 ? 0 : count * Math.log(mean / count)) >= Math.log(FALSE_ALARM)
}
