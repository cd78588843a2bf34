import type { ConfidenceView } from './api/campaigns.ts'

type Figures = Omit<ConfidenceView, 'summary'>

/** Adds a summary to a campaign's confidence figures. */
export function addConfidenceSummary(figures: Figures): ConfidenceView {
  const { results, audited, lies, recomputed, corrected, own = 0 } = figures
  const done = `${audited} of ${count(results, 'result')} audited, ${count(lies, 'lie')} found, ${count(recomputed, 'result')} recomputed`
  const changed = corrected.length === 0 ? '' : `, ${corrected.length} corrected`
  const basis =
    own === 0
      ? ''
      : ` ${count(own, 'result')} ${own === 1 ? 'rests' : 'rest'} on one of your own machines alone, which is trusted not to cheat.`
  return { ...figures, summary: `${done}${changed}; ${boundOf(figures)}.${basis}` }
}

function boundOf({ results, audited, wrongAtMost, refereed, own = 0 }: Figures): string {
  if (wrongAtMost === 0 && refereed >= results) return 'no wrong result can remain'
  // A bound that covers every result that the referee did not compute promises nothing.
  if (wrongAtMost >= results - refereed) return 'too few were audited to give a bound on wrong results'
  const bound = `with 95 % confidence at most ${count(wrongAtMost, 'wrong result')} can remain`
  if (own === 0) return `${bound}, even if half of the volunteers collude`
  return own + audited + refereed >= results
    ? bound
    : `${bound}, even if half of the other volunteers collude`
}

/**
 * Sums the confidence reports of several campaigns. The task indexes in `corrected` are concatenated, not renumbered.
 * @returns undefined if no campaign had a referee
 */
export function mergeConfidenceReports(
  reports: readonly (ConfidenceView | undefined)[],
): ConfidenceView | undefined {
  const known = reports.filter((report) => report !== undefined)
  if (known.length === 0) return undefined
  const sum = (field: Exclude<keyof Figures, 'corrected'>): number =>
    known.reduce((total, report) => total + (report[field] ?? 0), 0)
  return addConfidenceSummary({
    results: sum('results'),
    audited: sum('audited'),
    lies: sum('lies'),
    recomputed: sum('recomputed'),
    corrected: known.flatMap(({ corrected }) => corrected),
    wrongAtMost: sum('wrongAtMost'),
    refereed: sum('refereed'),
    refereeBudget: sum('refereeBudget'),
    ...(sum('own') > 0 && { own: sum('own') }),
  })
}

function count(n: number, noun: string): string {
  return `${n} ${noun}${n === 1 ? '' : 's'}`
}
