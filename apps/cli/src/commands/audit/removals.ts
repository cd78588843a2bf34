import type { RemovalsView } from '@askee/client'
import { Command } from 'commander'
import { escapeText, printData, printJson } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { type AgentOptions, addAgentOptions } from '../consent/options.ts'
import { controlClient } from '../options.ts'

/** Maximum length of the list of entry numbers in the table; `--json` does not truncate it. */
const MAX_SHOWN = 60

export function auditRemovalsCommand(): Command {
  return addAgentOptions(new Command('removals'))
    .description(
      'list purges and erasures, each with its reason and the entry that proves it; to export that proof: askee audit export FILE --removal ENTRY',
    )
    .action(async (options: AgentOptions) => {
      const removals = await controlClient(options).auditRemovals()
      if (options.json === true) printJson(removals)
      else printData(removalsText(removals))
    })
}

function removalsText(removals: RemovalsView): string {
  if (removals.length === 0) return 'no content was ever purged or erased'
  const rows = removals.map(({ index, at, kind, because, count, positions, left }) => [
    String(index),
    new Date(at).toISOString(),
    kind,
    escapeText(because),
    String(count),
    positions.length <= MAX_SHOWN ? positions : `${positions.slice(0, MAX_SHOWN)}…`,
    left === 0 ? 'gone' : `${left} STILL READABLE: it was interrupted, run it again`,
  ])
  return formatTable(
    ['entry', 'when', 'what', 'because', 'contents', 'of the entries', 'now'].map((title) => ({
      title,
      align: title === 'entry' || title === 'contents' ? 'right' : 'left',
    })),
    rows,
  )
}
