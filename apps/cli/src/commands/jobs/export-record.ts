import { resolve } from 'node:path'
import type { ControlClient, RecordListingView } from '@askee/client'
import { type SelectedJob, selectJobs } from '@askee/client'
import { MIB } from '@askee/core/units'
import { describeContents } from './record-listing.ts'

export interface ExportOptions {
  /** Default: a name with the job's id, in the working directory. */
  readonly output?: string | undefined
  readonly authors?: readonly string[] | undefined
  readonly license?: string | undefined
  readonly maxInputMb?: number | undefined
  /** Whether to list the contents without writing the file. */
  readonly dryRun?: boolean | undefined
  /** Whether to list every name, instead of the first of each kind. */
  readonly all?: boolean | undefined
}

export interface ExportedRecord extends RecordListingView {
  /** Absent after a dry run. */
  readonly path?: string
  readonly hasReplaced?: true
  /** The contents as text, with the first names of each kind. */
  readonly report: string
}

/** Saves or lists the record of the job with this name or id. */
export async function exportRecord(
  client: ControlClient,
  word: string,
  { output, maxInputMb, authors, license, dryRun, all }: ExportOptions,
  onProgress?: (bytes: number) => void,
): Promise<ExportedRecord> {
  const notes: string[] = []
  const jobs = selectJobs(await client.campaigns(), [word], 'none', (note) => notes.push(note))
  const [{ id, campaigns }] = jobs as [SelectedJob]
  if (campaigns.some(({ job }) => job?.unchecked))
    await (await import('@askee/jobs')).checkFinishedResults(client, campaigns)
  const campaign = campaigns[0]?.id ?? id
  const maxInputBytes = maxInputMb === undefined ? undefined : Math.floor(maxInputMb * MIB)
  const options = { maxInputBytes, authors: authors?.slice(), license }
  const list = (): Promise<RecordListingView> =>
    client.jobRecordListing(campaign, { ...options, maxEntries: all ? Number.MAX_SAFE_INTEGER : undefined })
  if (dryRun) return describeRecord(await list(), notes)

  const { checkTarget, saveRecord } = await import('@askee/record')
  const path = output ?? `askee-${id.slice(0, 8)}.crate.zip`
  // A refusal after the request would leave the agent's stream open.
  await checkTarget(resolve(path))
  // The file itself has only the first names.
  const whole = all ? await list() : undefined
  // Without `version`, an agent of 0.7.0 writes version 1.
  const saved = await saveRecord(await client.jobRecord(campaign, { ...options, version: 2 }), path, {
    onProgress,
  })
  return describeRecord({ ...saved, contents: whole?.contents ?? saved.contents }, notes)
}

function describeRecord(record: Omit<ExportedRecord, 'report'>, notes: readonly string[]): ExportedRecord {
  return { ...record, warnings: [...notes, ...record.warnings], report: describeContents(record.contents) }
}
