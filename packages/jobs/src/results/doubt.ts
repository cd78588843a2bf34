/** Removes the results that a campaign has taken back from an output folder (CMP-20). */
import { escapeTerminalText } from '@askee/core/text'
import { type Emit, note } from '../events.ts'
import { removeOutput } from './outputs.ts'
import type { RunRecord } from './record.ts'

/** The part of a campaign's overview that shows which results still stand. */
interface TaskState {
  readonly result: { readonly output: string } | null
  readonly corrected?: true | undefined
}

/** Deletes a written result, so that its task counts as unfinished. */
export function discardResult(record: RunRecord, outputDir: string | undefined, name: string): void {
  const entry = record.entries.get(name)
  if (entry?.failure === undefined) return
  if (outputDir !== undefined) removeOutput(outputDir, name)
  // Recorded at once. After a kill, the replacement would otherwise look like a result that the user has changed.
  record.save([[name, { ...entry, failure: undefined, written: undefined, tolerates: undefined }]])
}

export function describeRevision(verb: 'corrected' | 'withdrew', name: string): ReturnType<typeof note> {
  const reason = 'the earlier result came from a computer that gave a wrong answer, or lost your trust'
  return note('revised-result', `${verb} ${escapeTerminalText(name)}: ${reason}`)
}

/**
 * Deletes the written results that these campaigns have reopened, replaced or withdrawn. A command that follows a campaign
 * to its end learns of those from the result stream. Any other must call this before it relies on the folder.
 */
export async function withdrawDoubtedResults(
  agent: { overview(campaign: string): Promise<{ readonly tasks: readonly TaskState[] }> },
  campaigns: readonly string[],
  { record, outputDir }: { readonly record: RunRecord; readonly outputDir: string | undefined },
  emit: Emit,
): Promise<void> {
  const written = Map.groupBy(
    record.entries.entries().filter(([, { failure }]) => failure !== undefined),
    ([, { campaign }]) => campaign,
  )
  for (const campaign of campaigns.filter((id) => written.has(id))) {
    const { tasks } = await agent.overview(campaign)
    for (const [name, entry] of written.get(campaign) ?? []) {
      const { result, corrected } = tasks[entry.index] ?? {}
      if (result !== null && (!corrected || result?.output === entry.corrected)) continue
      discardResult(record, outputDir, name)
      emit(describeRevision('withdrew', name))
    }
  }
}
