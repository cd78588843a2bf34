import { parseDuration } from '@askee/core/text'
import { HOUR, SECOND } from '@askee/core/units'
import { Command, InvalidArgumentError, Option } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import { collectDuringRecords, tuneGarbageCollection } from '../../garbage-collection.ts'
import { type JsonOption, printResult } from '../../terminal/output.ts'
import { ProgressLine } from '../../terminal/progress-line.ts'
import { collectOptionValues, createIntegerParser, JSON_OPTION } from '../options.ts'

const MANUAL = '\nIn the manual:\n  askee help researchers/records'
const EXIT_BY_VERDICT = {
  verified: EXIT_CODES.ok,
  different: EXIT_CODES.failure,
  incomplete: EXIT_CODES.unwitnessed,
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
