/** Fits the summary of a job's verification to the results that `askee results` has fetched. */
import { type ConfidenceView, qualifyConfidence } from '@askee/client'
import { mergeJobConfidence } from '@askee/jobs'
import type { EndedPart, ResultRow } from './job-results.ts'

interface Assessment {
  readonly confidence: ConfidenceView | undefined
  /** Gives a view of the job, or of one of its parts, such a summary. */
  qualify<View extends { readonly confidence?: ConfidenceView | undefined }>(view: View): View
}

export function assessJob(parts: readonly EndedPart[], rows: readonly ResultRow[]): Assessment {
  // A function's task counts as a success even if all of its calls have raised an exception.
  const hasReturned = parts.some(({ names, endings }) =>
    names.keys().some((index) => endings.get(index)?.hasOnlyRaised !== true),
  )
  const outcome = {
    hasWarnings: false,
    hasSuccess: hasReturned && rows.some(({ status }) => status === 'ok'),
  }
  const confidence = mergeJobConfidence(parts)
  return {
    confidence: confidence && qualifyConfidence(confidence, outcome),
    qualify: (view) =>
      view.confidence ? { ...view, confidence: qualifyConfidence(view.confidence, outcome) } : view,
  }
}
