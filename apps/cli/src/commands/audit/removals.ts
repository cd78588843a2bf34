import type { ContentRemovalsView } from '@askee/client'
import { Command } from 'commander'
import { escapeTerminalText, printJson, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions } from '../options.ts'

/** Maximum length of the list of entry numbers in the table; `--json` does not truncate it. */
const MAX_SHOWN = 60

export function createAuditRemovalsCommand(): Command {
  return addAgentClientOptions(new Command('removals'))
    .description(
      'list purges and erasures, each with its reason and the entry that proves it; to export that proof: askee audit export FILE --removal ENTRY',
    )
    .action(async (options: AgentClientOptions) => {
      const removals = await createClientFromOptions(options).auditRemovals()
      if (options.json === true) printJson(removals)
      else printToStdout(removalsText(removals))
    })
}

function removalsText(removals: ContentRemovalsView): string {
  if (removals.length === 0) return 'no content was ever purged or erased'
  const rows = removals.map(({ index, at, kind, because, count, positions, left }) => [
    String(index),
    new Date(at).toISOString(),
    kind,
    escapeTerminalText(because),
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
