import type { ControlClient } from '@askee/client'
import { MIB } from '@askee/core/units'
import type { RecordOptions, SavedRecord } from '@askee/record'
import { type SelectedJob, selectJobs } from './job-selection.ts'

export interface ExportOptions extends Omit<RecordOptions, 'maxInputBytes'> {
  /** Default: a name with the job's id, in the working directory. */
  readonly output?: string | undefined
  readonly maxInputMb?: number | undefined
}

/** Saves the record of the job with this name or id. */
export async function exportRecord(
  client: ControlClient,
  word: string,
  { output, maxInputMb, authors, license }: ExportOptions,
  onProgress?: (bytes: number) => void,
): Promise<SavedRecord> {
  const { saveRecord } = await import('@askee/record')
  const [{ id, campaigns }] = selectJobs(await client.campaigns(), [word], 'none') as [SelectedJob]
  const maxInputBytes = maxInputMb === undefined ? undefined : Math.floor(maxInputMb * MIB)
  const stream = await client.jobRecord(campaigns[0]?.id ?? id, {
    maxInputBytes,
    authors: authors?.slice(),
    license,
  })
  return saveRecord(stream, output ?? `askee-${id.slice(0, 8)}.crate.zip`, { onProgress })
}
