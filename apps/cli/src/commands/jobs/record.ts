import { shellQuote } from '@askee/core'
import { formatCount, formatDataSize } from '@askee/core/text'
import type { Command } from 'commander'
import { tuneGarbageCollection } from '../../garbage-collection.ts'
import { printNpxHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printNote, printResult } from '../../terminal/output.ts'
import { ProgressLine } from '../../terminal/progress-line.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { collectOptionValues, createDecimalParser } from '../options.ts'
import { type ExportOptions, exportRecord } from './export-record.ts'

const MANUAL = '\nIn the manual:\n  askee help researchers/records'

export function createRecordCommand(): Command {
  return createClientCommand('record')
    .description('save an ended job as one file that anybody can verify')
    .argument('<job>', 'its name, its id, or a prefix of the id')
    .option('--output <file>', 'the file to write (default: askee-ID.crate.zip)')
    .option('--author <name>', 'an author; repeat it for several', collectOptionValues)
    .option('--license <id>', 'the license of the record, such as CC-BY-4.0')
    .option(
      '--max-input-mb <size>',
      'leave out larger input files, and name them by their SHA-256',
      createDecimalParser(0, 1e6),
    )
    .addHelpText('after', MANUAL)
    .action(async (job: string, options: ClientOptions & ExportOptions & { author?: string[] }) => {
      tuneGarbageCollection()
      const progress = new ProgressLine()
      const saved = await exportRecord(
        createClient(options),
        job,
        { ...options, authors: options.author },
        (bytes) => progress.update(() => `written: ${formatDataSize(bytes)}`),
      ).finally(() => progress.clear())
      const { path, bytes, tasks, signer, warnings } = saved
      const text = `Saved ${formatCount(tasks, 'task')} in ${escapeTerminalText(path)} (${formatDataSize(bytes)}).
Publish this key with it: ${signer}`
      printResult(options, saved, text)
      for (const warning of warnings) printNote(`warning: ${warning}`)
      if (!options.json) printNpxHint(`To check it: askee verify ${escapeTerminalText(shellQuote(path))}`)
    })
}
