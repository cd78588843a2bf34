/** A difference from the native run stops a job. Its campaigns then have the label `difference`, which every reader obeys. */
import type { JobLabelsView } from '@askee/client'
import { AskeeError } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'

/** @param isStored whether an agent has the finished results */
export function createDifferenceError(difference: string, isStored: boolean): AskeeError {
  const lines = [
    ...difference.split('\n').map(escapeTerminalText),
    'The job was stopped, because its results may be wrong. If you expect a difference, as in a chaotic simulation, send it again with --compare warn or --no-compare (in Python, compare="warn" or "off").',
    ...(isStored
      ? ['Its finished results are stored, and are then delivered without being computed again.']
      : []),
  ]
  return new AskeeError('job/result-differs', lines.join('\n'))
}

/**
 * @param names the names of the campaign's tasks that its job still uses
 * @throws AskeeError `job/result-differs`
 */
export function assertNotStopped({
  campaign,
  names,
}: {
  readonly campaign: { readonly job?: Pick<JobLabelsView, 'difference'> | undefined }
  readonly names: ReadonlyMap<number, string>
}): void {
  const difference = campaign.job?.difference
  if (difference && names.size > 0) throw createDifferenceError(difference, true)
}
