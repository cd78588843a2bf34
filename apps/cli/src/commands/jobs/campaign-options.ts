import { ADMISSION_MODES, MAX_CAMPAIGN_NAME_LENGTH, MAX_CAMPAIGN_PRIORITY } from '@askee/client'
import { TASK_KINDS } from '@askee/consent/terms'
import { DEFAULT_RUN_OPTIONS, OPTION_RANGES } from '@askee/jobs'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { createDetailsOption } from '../../terminal/details.ts'
import { createLimitOptions } from '../limits.ts'
import {
  addRefereeOptions,
  createAssuranceOption,
  createDecimalParser,
  createEnginesOption,
  createFaultToleranceOption,
  createIntegerParser,
} from '../options.ts'

const PRIORITY_RANGE = `-${MAX_CAMPAIGN_PRIORITY} to ${MAX_CAMPAIGN_PRIORITY}`
export const PRIORITY_HELP = `${PRIORITY_RANGE}; your jobs with a higher priority run first`

export function parsePriority(text: string): number {
  if (/^[+-]?\d+$/.test(text) && Math.abs(Number(text)) <= MAX_CAMPAIGN_PRIORITY) return Number(text)
  throw new InvalidArgumentError(`expected a whole number from ${PRIORITY_RANGE}`)
}

function parseName(text: string): string {
  if (text !== '' && text.length <= MAX_CAMPAIGN_NAME_LENGTH) return text
  throw new InvalidArgumentError(`expected 1 to ${MAX_CAMPAIGN_NAME_LENGTH} characters`)
}

/** The headings in the help of `run` and `submit`, with the options under each. */
export const JOB_OPTION_GROUPS = {
  'Common options:':
    '--each --input --params --sweep --template --files --wait --output-dir --time --memory-mb --name --local --dry-run',
  'Inputs and the program:':
    '--input-dir --no-header --decimal-comma --no-decimal-comma --literal --placeholder --absolute-files --absent --follow-links --env --runtime',
  'Where results go:': '--results --return',
  'Failures and repeated runs:':
    '--retry-failed --max-failures --ok-exit --task --all --resend --idempotency-key',
  'Limits and the queue:': '--priority --deadline-minutes --output-kb --fuel --wall-seconds --deep-stack',
  'Who computes:': '--admit --invitation --purpose --kind --min-reputation --attested --engines',
  'Verification:': '--assurance --f --provisional --referee-budget --no-referee --check --prove',
  'Comparison with a native run:': '--compare-with --compare --no-compare --compare-time',
}

/** Adds the options of every command that sends a campaign. For `defaults`, see {@link createLimitOptions}. */
export function addCampaignOptions(command: Command, defaults: 'fixed' | 'invitation'): Command {
  const deadline = new Option(
    '--deadline-minutes <minutes>',
    `deadline for the whole job, at most 90 days${defaults === 'fixed' ? '' : '; by default it ends after 7 days without progress'}`,
  ).argParser(createIntegerParser(...OPTION_RANGES.deadlineMinutes))
  command
    .option(
      '--name <text>',
      'a name for the job, which other commands take in place of its id; never sent to volunteers',
      parseName,
    )
    .addOption(createDetailsOption())
    .option('--priority <number>', `${PRIORITY_HELP} (default: 0)`, parsePriority)
    .option(
      '--max-failures <count>',
      'cancel the job when this many tasks have failed',
      createIntegerParser(...OPTION_RANGES.maxFailures),
    )
    .addOption(
      new Option(
        '--admit <mode>',
        "who may compute this job, and so read its program and data; by default the project's setting",
      ).choices(ADMISSION_MODES),
    )
    .option('--invitation <id>', 'invitation to take purpose and kind from; not needed if there is only one')
    .option(
      '--purpose <text>',
      'without an invitation: the purpose, exactly as in the consents of your volunteers',
    )
    .addOption(new Option('--kind <kind>', 'kind of work').choices(TASK_KINDS))
    .addOption(createFaultToleranceOption().default(DEFAULT_RUN_OPTIONS.f))
    .addOption(createEnginesOption())
    .addOption(createAssuranceOption(defaults === 'fixed' ? 'strict' : DEFAULT_RUN_OPTIONS.assurance))
  addRefereeOptions(command)
    .option(
      '--check <module>',
      'your own checker: this computer runs it on each answer, and one volunteer computes each task (askee help researchers/checkers)',
    )
    .addOption(
      new Option(
        '--prove <what>',
        'one volunteer computes each task and proves that it knows the answer, without showing it: factors of a number. A proof takes a few minutes (askee help researchers/checkers#proofs)',
      )
        .choices(['factors'])
        .conflicts('check'),
    )
    .option(
      '--provisional <count>',
      "with --assurance adaptive: how many results at a time may rest on a single volunteer's answer",
      createIntegerParser(...OPTION_RANGES.provisional),
      DEFAULT_RUN_OPTIONS.provisional,
    )
    .option(
      '--min-reputation <number>',
      'send work only to computers with at least this reputation, 0 to 1; above 0 newcomers get none (askee help researchers/reputation#reputation)',
      createDecimalParser(0, 1),
      DEFAULT_RUN_OPTIONS.minReputation,
    )
    .option(
      '--attested',
      'use only computers that attest that they sandbox tasks and run this version of Askee or a newer one (askee help reference/protocol/verification#attested-campaigns)',
    )
    .addOption(defaults === 'fixed' ? deadline.default(60) : deadline)
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
  for (const option of createLimitOptions(defaults)) command.addOption(option)
  return command
}
