import { formatCount } from '@askee/core/text'
import type { ConfidenceView } from './api/campaigns.ts'

type Figures = Omit<ConfidenceView, 'summary'>

const MAX_LISTED_HOSTS = 10

/** Adds a summary to a campaign's confidence figures. */
export function addConfidenceSummary(figures: Figures): ConfidenceView {
  return summarize(figures, `; ${boundOf(figures)}`)
}

/** Removes the bound on wrong results from the summary if it would mislead. An audit only finds volunteers who lie. */
export function qualifyConfidence(
  confidence: ConfidenceView,
  { hasWarnings, hasSuccess = true }: { readonly hasWarnings: boolean; readonly hasSuccess?: boolean },
): ConfidenceView {
  if (!hasSuccess) return summarize(confidence, '. No result is a success')
  if (!hasWarnings) return confidence
  return summarize(
    confidence,
    '. An audit only repeats a task, so results may still be wrong: see the warnings',
  )
}

function summarize(figures: Figures, conclusion: string): ConfidenceView {
  const { results, audited, lies, recomputed, corrected, own = 0, faultyHosts } = figures
  const done = `${audited} of ${formatCount(results, 'result')} audited, ${formatCount(lies, 'lie')} found, ${formatCount(recomputed, 'result')} recomputed`
  const changed = corrected.length === 0 ? '' : `, ${corrected.length} corrected`
  const basis =
    own === 0
      ? ''
      : ` ${formatCount(own, 'result')} ${own === 1 ? 'rests' : 'rest'} on one of your own computers alone, which is trusted not to cheat.`
  const hosts = faultyHosts ? ` ${describeFaultyHosts(faultyHosts)}` : ''
  return { ...figures, summary: `${done}${changed}${conclusion}.${basis}${hosts}` }
}

/** Names the hosts of a site that gave wrong results, and the remedy. */
export function describeFaultyHosts(hosts: readonly string[]): string {
  const [noun, pronoun] = hosts.length === 1 ? ['host', 'it'] : ['hosts', 'them']
  return `The cluster's ${noun} ${listHosts(hosts)} gave wrong results. Ask the cluster's operator to take ${pronoun} out of service.`
}

/** Lists the first few hosts. */
export function listHosts(hosts: readonly string[]): string {
  return hosts.slice(0, MAX_LISTED_HOSTS).join(', ') + (hosts.length > MAX_LISTED_HOSTS ? ', …' : '')
}

function boundOf({ results, audited, wrongAtMost, refereed, own = 0 }: Figures): string {
  if (wrongAtMost === 0 && refereed >= results) return 'no wrong result can remain'
  // A bound that covers every result that the referee did not compute promises nothing.
  if (wrongAtMost >= results - refereed) return 'too few were audited to give a bound on wrong results'
  const bound = `with 95 % confidence at most ${formatCount(wrongAtMost, 'wrong result')} can remain`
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
  const sum = (field: Exclude<keyof Figures, 'corrected' | 'faultyHosts'>): number =>
    known.reduce((total, report) => total + (report[field] ?? 0), 0)
  const faultyHosts = [...new Set(known.flatMap((report) => report.faultyHosts ?? []))]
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
    ...(faultyHosts.length > 0 && { faultyHosts }),
  })
}
