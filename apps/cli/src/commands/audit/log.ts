import { type AuditEntryView, type AuditPageQuery, MAX_AUDIT_PAGE_ENTRIES } from '@askee/client'
import { Command } from 'commander'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions, createIntegerParser } from '../options.ts'

export function createAuditLogCommand(): Command {
  return addAgentClientOptions(new Command('log'))
    .description('show the newest entries, oldest first')
    .option('--about <subject>', 'only entries about this consent or node, by its full id')
    .option(
      '--limit <n>',
      `number of entries (default 100, at most ${MAX_AUDIT_PAGE_ENTRIES})`,
      createIntegerParser(1, MAX_AUDIT_PAGE_ENTRIES),
    )
    .option(
      '--before <index>',
      'only entries before this one',
      createIntegerParser(0, Number.MAX_SAFE_INTEGER),
    )
    .action(async (options: AgentClientOptions & AuditPageQuery) => {
      const { about, limit, before } = options
      const page = await createClientFromOptions(options).auditLog({
        ...(about === undefined ? {} : { about }),
        ...(limit === undefined ? {} : { limit }),
        ...(before === undefined ? {} : { before }),
      })
      if (options.json === true) {
        printJson(page)
        return
      }
      printToStdout(entriesTable(page.entries))
      if (page.before !== null) printNote(`For older entries: --before ${page.before}`)
    })
}

function entriesTable(entries: readonly AuditEntryView[]): string {
  return formatTable(
    [
      { title: 'entry', align: 'right' },
      { title: 'when', align: 'left' },
      { title: 'action', align: 'left' },
      { title: 'outcome', align: 'left' },
      { title: 'subject', align: 'left' },
      { title: 'content', align: 'left' },
    ],
    entries.map(({ index, at, action, outcome, state, subject, content }) => [
      String(index),
      new Date(at).toISOString(),
      action,
      outcome,
      escapeTerminalText(subject ?? '—'),
      content === null
        ? // Only `removals` and `verify` can confirm that a purge removed it.
          state === 'purged'
          ? 'gone'
          : state
        : shortened(
            escapeTerminalText(
              Object.entries(content)
                .map(([key, value]) => `${key} ${value}`)
                .join(', '),
            ),
          ),
    ]),
  )
}

/** Maximum length of an entry's content in the table; `--json` does not truncate it. */
const MAX_CONTENT = 120

function shortened(text: string): string {
  return text.length <= MAX_CONTENT ? text : `${text.slice(0, MAX_CONTENT - 1)}…`
}
