import { shellQuote } from '@askee/core'
import { formatCount, formatDataSize } from '@askee/core/text'
import type { Command } from 'commander'
import { tuneGarbageCollection } from '../../garbage-collection.ts'
import { printNpxHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { ProgressLine } from '../../terminal/progress-line.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { collectOptionValues, createDecimalParser } from '../options.ts'
import { type ExportedRecord, type ExportOptions, exportRecord } from './export-record.ts'
import { describeContents, omitsNames } from './record-listing.ts'

export function createRecordCommand(): Command {
  return createClientCommand('record')
    .description('save an ended job as one file that anybody can verify')
    .argument('<job>', 'its name, its id, or a prefix of the id')
    .option('--dry-run', 'list what the record would publish, and write no file')
    .option('--all', 'list every name, instead of the first of each kind')
    .option('--output <file>', 'the file to write (default: askee-ID.crate.zip)')
    .option(
      '--author <name>',
      'an author, as NAME or "NAME <https://orcid.org/ID>"; repeat it for several',
      collectOptionValues,
    )
    .option('--license <id>', 'the license of your code, inputs and results, such as CC-BY-4.0')
    .option(
      '--max-input-mb <size>',
      'leave out larger input files, and name them by their SHA-256',
      createDecimalParser(0, 1e6),
    )
    .addHelpText('after', '\nIn the manual:\n  askee help researchers/records')
    .action(async (job: string, options: ClientOptions & ExportOptions & { author?: string[] }) => {
      tuneGarbageCollection()
      const progress = new ProgressLine()
      const record = await exportRecord(
        createClient(options),
        job,
        { ...options, authors: options.author },
        (bytes) => progress.update(() => `written: ${formatDataSize(bytes)}`),
      ).finally(() => progress.clear())
      if (options.json) printJson(record)
      else printRecord(record, options.all === true)
      for (const warning of record.warnings) printNote(`warning: ${warning}`)
      if (!options.json && record.path !== undefined)
        printNpxHint(`To check it: askee verify ${escapeTerminalText(shellQuote(record.path))}`)
    })
}

function printRecord(
  { path, bytes, tasks, signer, contents, hasReplaced }: ExportedRecord,
  listsAll: boolean,
): void {
  if (contents.length > 0) {
    printToStdout(`The record ${path === undefined ? 'would publish' : 'publishes'}:\n`)
    printToStdout(describeContents(contents, listsAll ? Number.POSITIVE_INFINITY : undefined), 'verbatim')
    printToStdout(!listsAll && omitsNames(contents) ? '\nTo list every name, add --all.' : '')
  }
  const [amount, size] = [formatCount(tasks, 'task'), formatDataSize(bytes)]
  printToStdout(
    path === undefined
      ? `Nothing was written. The file would have ${amount} (${size}).`
      : `Saved ${amount} in ${escapeTerminalText(path)} (${size}).${hasReplaced ? ' It has replaced an earlier record.' : ''}\nPublish this key with it: ${signer}`,
  )
}
