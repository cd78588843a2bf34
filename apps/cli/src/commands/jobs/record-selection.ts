import { existsSync } from 'node:fs'
import type { CampaignSummaryView } from '@askee/client'
import { selectJobs } from '@askee/client'
import { AskeeError, orUndefined } from '@askee/core'
import { escapeTerminalText, printNote } from '../../terminal/output.ts'
import { type ClientOptions, createClient } from '../client.ts'

/** Returns the words that are paths of records. A job comes first, if an agent answers and has one of that name. */
export async function findRecords(
  words: readonly string[],
  options: ClientOptions & { readonly forPython?: boolean },
): Promise<string[]> {
  const paths = [...new Set(words)].filter(
    (word) => options.forPython || existsSync(word) || word.endsWith('.zip'),
  )
  if (paths.length === 0) return []
  // With `json`, the client does not offer to start an agent.
  const ask = () => createClient({ ...options, json: true }).campaigns()
  const campaigns = options.forPython ? [] : await ask().catch(() => [])
  const records: string[] = []
  for (const path of paths.filter((word) => !matchesJob(campaigns, word))) {
    if (await (await import('@askee/record')).resemblesRecord(path)) records.push(path)
    else if (options.forPython) throw new AskeeError('record/absent', `there is no record at ${path}`)
    else if (path.endsWith('.zip'))
      printNote(`There is no record at ${escapeTerminalText(path)}, so that is taken for the name of a job.`)
  }
  return records
}

/** An ambiguous word counts too. */
function matchesJob(campaigns: readonly CampaignSummaryView[], word: string): boolean {
  return orUndefined(() => selectJobs(campaigns, [word], 'all')) !== undefined
}
