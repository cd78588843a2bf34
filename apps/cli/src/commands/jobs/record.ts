import { shellQuote } from '@askee/core'
import { formatCount, formatDataSize, parseDuration } from '@askee/core/text'
import { HOUR, SECOND } from '@askee/core/units'
import { Command, InvalidArgumentError, Option } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import { collectDuringRecords, tuneGarbageCollection } from '../../garbage-collection.ts'
import { printNpxHint } from '../../terminal/hints.ts'
import { escapeTerminalText, type JsonOption, printNote, printResult } from '../../terminal/output.ts'
import { ProgressLine } from '../../terminal/progress-line.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { collectOptionValues, createDecimalParser, createIntegerParser, JSON_OPTION } from '../options.ts'
import { type ExportOptions, exportRecord } from './export-record.ts'

const MANUAL = '\nIn the manual:\n  askee help researchers/records'
const EXIT_BY_VERDICT = {
  verified: EXIT_CODES.ok,
  different: EXIT_CODES.failure,
  incomplete: EXIT_CODES.unwitnessed,
}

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

interface VerifyCommandOptions extends JsonOption {
  readonly all?: boolean
  readonly sample?: number
  readonly inputs?: string[]
  readonly signer?: string
  readonly time?: number
}

export function createVerifyCommand(): Command {
  return new Command('verify')
    .description("check a job's record, and replay its tasks; needs no agent and no network")
    .argument('<file>', 'the record, or its unpacked folder')
    .option('--sample <count>', 'how many random tasks to replay (default: 10)', createIntegerParser(0, 1e9))
    .addOption(new Option('--all', 'replay every task').conflicts('sample'))
    .option('--inputs <directory>', 'a folder with the files that were left out', collectOptionValues)
    .option('--signer <key>', 'fail unless the record is signed with this key')
    .option('--time <time>', 'the CPU time that each replay may take (default: 10m)', parseTime)
    .option(...JSON_OPTION)
    .addHelpText('after', MANUAL)
    .action(async (path: string, options: VerifyCommandOptions) => {
      const { describeVerification, verifyRecord } = await import('@askee/record')
      tuneGarbageCollection()
      collectDuringRecords()
      const { all, sample, inputs, signer, time } = options
      const progress = new ProgressLine()
      const found = await verifyRecord(path, {
        sample: all ? 'all' : sample,
        inputs,
        signer,
        timeMs: time,
        onProgress: (step, done, total) =>
          progress.update(() =>
            step === 'check' ? `tasks checked: ${done}` : `tasks replayed: ${done} of ${total}`,
          ),
      }).finally(() => progress.clear())
      const report = describeVerification(found)
      printResult(options, { ...found, report }, report)
      process.exitCode = EXIT_BY_VERDICT[found.verdict]
    })
}

function parseTime(text: string): number {
  const time = parseDuration(text)
  if (time >= SECOND && time <= 500 * HOUR) return time
  throw new InvalidArgumentError('expected 1s to 500h, such as 45s, 90m or 1h30m')
}
