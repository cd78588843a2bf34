import type { SubmitRequest } from '@askee/client'
import type { Assurance, EnginePolicy } from '@askee/compute'
import { TASK_KINDS } from '@askee/consent/terms'
import type { PreparedTask } from '@askee/wasi'
import { type Command, Option } from 'commander'
import type { InvitedWork, InvitedWorkOptions } from './invited-work.ts'
import { type LimitOptions, limitOptions, limitsOf } from './limits.ts'
import { assuranceOption, decimal, enginesOption, integer, toleratedOption } from './options.ts'
import { readTask } from './task-module.ts'

const PAGE_BYTES = 65_536

/** What the command line says of a campaign, and of the agent that sends it. */
export interface CampaignOptions extends LimitOptions, InvitedWorkOptions {
  readonly f: number
  readonly engines: EnginePolicy
  readonly assurance: Assurance
  readonly provisional: number
  readonly minReputation: number
  readonly deadlineMinutes: number
  readonly check?: string
  readonly prove?: 'factors'
  readonly attested?: boolean
  readonly data?: string
  readonly control?: string
}

/** Adds the options of every command that sends a campaign. */
export function campaignOptions(command: Command): Command {
  command
    .option('--invitation <id>', 'invitation to take purpose and kind from; not needed if there is only one')
    .option(
      '--purpose <text>',
      'without an invitation: the purpose, exactly as in the consents of your volunteers',
    )
    .addOption(new Option('--kind <kind>', 'kind of work').choices(TASK_KINDS))
    .addOption(toleratedOption().default(1))
    .addOption(enginesOption())
    .addOption(assuranceOption())
    .option(
      '--check <module>',
      'your own checker: this computer runs it on each answer, and one volunteer computes each task (docs/checkers.md)',
    )
    .addOption(
      new Option(
        '--prove <what>',
        'one volunteer computes each task and proves that it knows the answer, without showing it: factors of a number. A proof takes a few minutes (docs/checkers.md#proofs)',
      )
        .choices(['factors'])
        .conflicts('check'),
    )
    .option(
      '--provisional <count>',
      "with --assurance adaptive: how many results at a time may rest on a single volunteer's answer",
      integer(0, 100_000),
      1000,
    )
    .option(
      '--min-reputation <number>',
      'send work only to computers with at least this reputation, 0 to 1; above 0 newcomers get none (docs/trust.md)',
      decimal(0, 1),
      0,
    )
    .option(
      '--attested',
      'use only computers that attest that they sandbox tasks and run this version of Askee or a newer one (docs/protocol.md)',
    )
    .option('--deadline-minutes <minutes>', 'deadline for the whole campaign', integer(1, 2880), 60)
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
  for (const option of limitOptions()) command.addOption(option)
  return command
}

/** The checker that the command line names, as it is sent. @throws AskeeError `cli/usage`, `wasm/*` */
export async function readChecker(options: CampaignOptions): Promise<Uint8Array | undefined> {
  if (options.check === undefined) return undefined
  const { memoryBytes } = limitsOf(options)
  return (await readTask(options.check, { memoryBytes, stack: 'usual' })).module
}

/** How the results come about that these options ask for. */
export function assuranceOf({
  check,
  prove,
  assurance,
}: Pick<CampaignOptions, 'check' | 'prove' | 'assurance'>): Assurance | 'checked' {
  return check === undefined && prove === undefined ? assurance : 'checked'
}

/** The campaign as the agent is asked for it. */
export function requestOf(
  module: string,
  inputs: SubmitRequest['inputs'],
  { purpose, kind }: InvitedWork,
  options: CampaignOptions,
  { memory }: Pick<PreparedTask['admission'], 'memory'>,
): SubmitRequest {
  const { fuel, memoryBytes: given, outputBytes, wallTime } = limitsOf(options)
  // It never takes more than it declares, and asking for more would keep out volunteers who allow less.
  const memoryBytes = Math.min(given, Math.max(1, memory?.max ?? Infinity) * PAGE_BYTES)
  return {
    purpose,
    kind,
    module,
    inputs,
    resources: { fuel: String(fuel), memoryBytes, outputBytes, wallTimeMs: wallTime },
    f: options.f,
    engines: options.engines,
    // An agent that runs on in the version before an upgrade knows none of them, and refuses what it does not know.
    ...(options.prove !== undefined && { prove: options.prove }),
    ...(options.assurance === 'adaptive' && {
      assurance: options.assurance,
      provisional: options.provisional,
    }),
    ...(options.attested === true && { claims: true }),
    deadlineMs: options.deadlineMinutes * 60_000,
    minReputation: options.minReputation,
  }
}
