/** Finds the reasons why the results that `askee results` fetches may be wrong, although the volunteers agree on them. */
import { type ConfidenceView, qualifyConfidence } from '@askee/client'
import { mergeJobConfidence } from '@askee/jobs'
import { escapeTerminalText } from '../../terminal/output.ts'
import type { EndedPart, ResultRow } from './job-results.ts'

const MAX_LISTED = 10

interface Assessment {
  readonly notes: readonly string[]
  readonly confidence: ConfidenceView | undefined
  /** Gives a view of the job, or of one of its parts, a summary that agrees with the notes. */
  qualify<View extends { readonly confidence?: ConfidenceView | undefined }>(view: View): View
}

export function assessJob(parts: readonly EndedPart[], rows: readonly ResultRow[]): Assessment {
  const notes = listWarnings(parts.filter(({ names }) => names.size > 0))
  // A function's task counts as a success even if all of its calls have raised an exception.
  const hasReturned = parts.some(({ names, endings }) =>
    names.keys().some((index) => endings.get(index)?.hasOnlyRaised !== true),
  )
  const hasSuccess = hasReturned && rows.some(({ status }) => status === 'ok')
  const outcome = { hasWarnings: notes.length > 0, hasSuccess }
  const confidence = mergeJobConfidence(parts)
  return {
    notes,
    confidence: confidence && qualifyConfidence(confidence, outcome),
    qualify: (view) =>
      view.confidence ? { ...view, confidence: qualifyConfidence(view.confidence, outcome) } : view,
  }
}

/** Only the run that sent the job knows which local file a path stands for. It rejects the results that lacked one. */
function listWarnings(parts: readonly EndedPart[]): string[] {
  const reportsOf = ({ names, endings }: EndedPart) =>
    [...names.keys()].flatMap((index) => endings.get(index)?.report ?? [])
  const lines: string[] = []
  const unchecked = parts.filter(({ campaign }) => campaign.job?.isReportChecked !== true)
  const missed = [...new Set(unchecked.flatMap(reportsOf).flatMap((report) => report.missed ?? []))]
  if (missed.length > 0) {
    const more = missed.length > MAX_LISTED ? ` and ${missed.length - MAX_LISTED} more` : ''
    lines.push(
      `tasks looked in vain for ${missed.slice(0, MAX_LISTED).join(', ')}${more}. Whether you have such a file and did not send it was not checked. To check that, repeat the command or script that sent the job`,
    )
  }
  return lines.map(escapeTerminalText)
}
