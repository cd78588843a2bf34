/** How thoroughly a job's results were verified. The requester has such figures only for whole campaigns. */
import {
  addConfidenceSummary,
  type CampaignOverviewView,
  type ConfidenceView,
  mergeConfidenceReports,
} from '@askee/client'
import type { JobHost } from '../host.ts'

interface CheckedPart {
  readonly view: CampaignOverviewView
  /** Has the indexes of the tasks that the job uses. */
  readonly names: Pick<ReadonlySet<number>, 'has'>
}

/** Returns the figures of the job that has this campaign, or undefined if none of its campaigns has a referee. */
export async function loadJobConfidence(
  client: JobHost,
  campaign: string,
): Promise<ConfidenceView | undefined> {
  const parts: CheckedPart[] = []
  for (const { id } of (await client.campaigns([campaign])).toReversed()) {
    const { names } = await client.taskNames(id)
    parts.push({ view: await client.overview(id), names: { has: (index) => names?.[index] !== null } })
  }
  return mergeJobConfidence(parts)
}

/** Sums the figures for the results that the job uses. It gives no bound if one of its parts has none. */
export function mergeJobConfidence(parts: readonly CheckedPart[]): ConfidenceView | undefined {
  if (parts.every(({ view }) => view.confidence === undefined)) return undefined
  const reports = parts.map(restrictConfidence)
  const merged = mergeConfidenceReports(reports)
  const lacksBound = ({ wrongAtMost, results, refereed }: ConfidenceView): boolean =>
    wrongAtMost > 0 && wrongAtMost >= results - refereed
  if (merged === undefined || reports.length === 1 || !reports.some(lacksBound)) return merged
  return addConfidenceSummary({ ...merged, wrongAtMost: merged.results })
}

/** Returns figures that hold for the results in use, even if all checks went to the replaced ones. */
function restrictConfidence(part: CheckedPart): ConfidenceView {
  const results = part.view.tasks.filter(
    ({ index, result }) => result !== null && part.names.has(index),
  ).length
  const unverified = { audited: 0, lies: 0, recomputed: 0, refereed: 0, refereeBudget: 0 }
  const { confidence } = part.view
  if (confidence === undefined)
    return addConfidenceSummary({ ...unverified, results, corrected: [], wrongAtMost: results })
  const ofUsed = (count: number): number => Math.max(0, count - (confidence.results - results))
  return addConfidenceSummary({
    ...confidence,
    results,
    audited: ofUsed(confidence.audited),
    recomputed: ofUsed(confidence.recomputed),
    refereed: ofUsed(confidence.refereed),
    corrected: confidence.corrected.filter((index) => part.names.has(index)),
    wrongAtMost: Math.min(results, confidence.wrongAtMost),
    own: Math.min(results, confidence.own ?? 0),
  })
}
