import type { ConfidenceView } from './api/campaigns.ts'

type Figures = Omit<ConfidenceView, 'summary'>

/** Adds a one-sentence summary to a campaign's confidence figures. */
export function addConfidenceSummary(figures: Figures): ConfidenceView {
  const { results, audited, lies, recomputed, corrected, wrongAtMost } = figures
  const done = `${audited} of ${count(results, 'result')} audited, ${count(lies, 'lie')} found, ${count(recomputed, 'result')} recomputed`
  const changed = corrected.length === 0 ? '' : `, ${corrected.length} corrected`
  return { ...figures, summary: `${done}${changed}; ${boundOf(results, wrongAtMost, figures.refereed)}.` }
}

function boundOf(results: number, wrongAtMost: number, refereed: number): string {
  if (wrongAtMost === 0 && refereed >= results) return 'no wrong result can remain'
  // A bound that covers every result that the referee did not compute promises nothing.
  if (wrongAtMost >= results - refereed) return 'too few were audited to give a bound on wrong results'
  return `with 95 % confidence at most ${count(wrongAtMost, 'wrong result')} can remain, even if half of the volunteers collude`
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
    known.reduce((total, report) => total + report[field], 0)
  return addConfidenceSummary({
    results: sum('results'),
    audited: sum('audited'),
    lies: sum('lies'),
    recomputed: sum('recomputed'),
    corrected: known.flatMap(({ corrected }) => corrected),
    wrongAtMost: sum('wrongAtMost'),
    refereed: sum('refereed'),
    refereeBudget: sum('refereeBudget'),
  })
}

function count(n: number, noun: string): string {
  return `${n} ${noun}${n === 1 ? '' : 's'}`
}
