import type { AssuranceMode, EnginePolicy } from '@askee/compute'
import { TASK_KINDS } from '@askee/consent/terms'
import { type Command, Option } from 'commander'
import type { CampaignTermsOptions } from './campaign-terms.ts'
import type { ClientOptions } from './client.ts'
import { createLimitOptions, type LimitOptions } from './limits.ts'
import {
  addRefereeOptions,
  createAssuranceOption,
  createDecimalParser,
  createEnginesOption,
  createFaultToleranceOption,
  createIntegerParser,
  type RefereeOptions,
} from './options.ts'

const MAX_DEADLINE_MINUTES = 90 * 24 * 60

/** The options that describe a campaign and select the agent that sends it. */
export interface CampaignOptions extends LimitOptions, CampaignTermsOptions, RefereeOptions, ClientOptions {
  readonly f: number
  readonly engines: EnginePolicy
  readonly assurance: AssuranceMode
  readonly provisional: number
  readonly minReputation: number
  /** If undefined, the campaign lasts as long as it makes progress. */
  readonly deadlineMinutes?: number | undefined
  readonly check?: string
  readonly prove?: 'factors'
  readonly attested?: boolean
}

/** Adds the options of every command that sends a campaign. For `defaults`, see {@link createLimitOptions}. */
export function addCampaignOptions(command: Command, defaults: 'fixed' | 'invitation'): Command {
  const deadline = new Option(
    '--deadline-minutes <minutes>',
    `deadline for the whole campaign, at most 90 days${defaults === 'fixed' ? '' : '; by default it ends after 7 days without progress'}`,
  ).argParser(createIntegerParser(1, MAX_DEADLINE_MINUTES))
  command
    .option('--invitation <id>', 'invitation to take purpose and kind from; not needed if there is only one')
    .option(
      '--purpose <text>',
      'without an invitation: the purpose, exactly as in the consents of your volunteers',
    )
    .addOption(new Option('--kind <kind>', 'kind of work').choices(TASK_KINDS))
    .addOption(createFaultToleranceOption().default(1))
    .addOption(createEnginesOption())
    .addOption(createAssuranceOption(defaults === 'fixed' ? 'strict' : 'audited'))
  addRefereeOptions(command)
    .option(
      '--check <module>',
      'your own checker: this computer runs it on each answer, and one volunteer computes each task (docs/researchers/checkers.md)',
    )
    .addOption(
      new Option(
        '--prove <what>',
        'one volunteer computes each task and proves that it knows the answer, without showing it: factors of a number. A proof takes a few minutes (docs/researchers/checkers.md#proofs)',
      )
        .choices(['factors'])
        .conflicts('check'),
    )
    .option(
      '--provisional <count>',
      "with --assurance adaptive: how many results at a time may rest on a single volunteer's answer",
      createIntegerParser(0, 100_000),
      1000,
    )
    .option(
      '--min-reputation <number>',
      'send work only to computers with at least this reputation, 0 to 1; above 0 newcomers get none (docs/researchers/trust.md)',
      createDecimalParser(0, 1),
      0,
    )
    .option(
      '--attested',
      'use only computers that attest that they sandbox tasks and run this version of Askee or a newer one (docs/reference/protocol.md)',
    )
    .addOption(defaults === 'fixed' ? deadline.default(60) : deadline)
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
  for (const option of createLimitOptions(defaults)) command.addOption(option)
  return command
}

/** Returns the assurance level that the options select, or `checked` if a checker or a proof replaces voting. */
export function selectAssuranceLevel(options: CampaignOptions): AssuranceMode | 'checked' {
  return options.check === undefined && options.prove === undefined ? options.assurance : 'checked'
}
