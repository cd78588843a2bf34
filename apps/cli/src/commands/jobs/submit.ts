import { digestOf, utf8 } from '@askee/core'
import {
  assertWithinInvitationLimits,
  type CampaignOptions,
  type Emit,
  expandInputs,
  inputFromBytes,
  limitToDeclaredMemory,
  listNamedPaths,
  MAX_CAMPAIGN_TASKS,
  readAndPrepareModule,
  readCheckerModule,
  readInputs,
  refusePrivateInputs,
  reportVolunteerWarnings,
  resendLostBlocks,
  resolveCampaignTerms,
  sendCampaign,
  type TaskInput,
  toAwaitedCampaigns,
  toExecutionLimits,
  undoExpansions,
  warnAboutOtherCampaigns,
} from '@askee/jobs'
import { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { structureHelp } from '../../help.ts'
import { formatCount } from '../../terminal/count.ts'
import { tailorTo } from '../../terminal/details.ts'
import { extractAgentOptions, printNpxHint } from '../../terminal/hints.ts'
import { printNote, printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { addCampaignOptions, JOB_OPTION_GROUPS } from './campaign-options.ts'
import { InterruptNotice } from './interrupt-notice.ts'
import { createTerminalContext } from './job-events.ts'
import { OutputFolder } from './output-folder.ts'
import { showResults } from './results.ts'
import { shortId } from './waiting.ts'

interface SubmitOptions extends CampaignOptions, ClientOptions {
  idempotencyKey?: string
  input?: string[]
  outputDir?: string
  wait?: boolean
}

export function createSubmitCommand(): Command {
  const submitting = new Command('submit')
    .description('send a job: several volunteers run the module on each input')
    .argument(
      '<module>',
      'WebAssembly module: a program for WASI preview 1, or a task with its own interface (askee help reference/determinism)',
    )
    .option(
      '--input <file...>',
      'one task per file; quoted patterns work too; without any, one task with an empty input',
    )
    .option('--wait', 'wait for the results')
    .option(
      '--output-dir <directory>',
      'with --wait: write each accepted output to a file, named by its number',
    )
    .option(
      '--idempotency-key <key>',
      'any text: repeating the command with it returns the first job instead of sending another',
    )
    .option('--json', 'print one object')
    .action(submit)
  return structureHelp(addCampaignOptions(submitting, 'fixed'), JOB_OPTION_GROUPS, {
    'Send a task for each file, and fetch the results later with askee results':
      "askee submit task.wasm --input 'inputs/*' --name first",
    'Wait, and save the outputs': "askee submit task.wasm --input 'inputs/*' --wait --output-dir results",
    'In a script that may run twice': 'askee submit task.wasm --input a.bin --idempotency-key a --json',
  })
}

async function submit(file: string, options: SubmitOptions): Promise<void> {
  if (options.outputDir !== undefined && options.wait !== true) throw usageError('--output-dir needs --wait')
  const notice = new InterruptNotice()
  const { emit } = createTerminalContext(undefined, notice.onEvent)
  const client = createClient(options)
  const work = await resolveCampaignTerms(client, options)
  const given = toExecutionLimits(options)
  const stack = options.deepStack === true ? 'deep' : 'usual'
  const task = await readAndPrepareModule(file, { memoryBytes: given.memoryBytes, stack }, emit)
  const limits = limitToDeclaredMemory(task.admission, given)
  assertWithinInvitationLimits(work, limits)
  const inputs =
    options.input === undefined
      ? [inputFromBytes(new Uint8Array())]
      : await readNamedInputs(options.input, emit)
  const folder = options.outputDir === undefined ? undefined : await OutputFolder.open(options.outputDir)
  const plan = {
    program: file,
    task,
    checker: await readCheckerModule(options, emit),
    work,
    limits,
    areCeilings: false,
    options: { ...options, isAssuranceFixed: true },
  }

  using _listener = notice.listen()
  const status = await client.status(undefined, 0)
  const idempotencyKey = scopeKey(options.idempotencyKey, task.module, inputs)
  const id = await sendCampaign(client, plan, inputs, emit, { status, idempotencyKey })
  await folder?.belongTo(id)
  await warnAboutOtherCampaigns(client, emit, new Set([id]))
  await using _warnings = reportVolunteerWarnings(client, emit)
  if (options.wait !== true) {
    printResult(options, { campaign: id }, id)
    // Standard output stays the id alone, for scripts.
    printNpxHint(
      `sent. To see its results, or which volunteers it still needs: askee results ${shortId(id)}${extractAgentOptions(process.argv)}`,
    )
    return
  }
  printNote(tailorTo('stderr', `campaign ${id}: ${formatCount(inputs.length, 'task')}, f = ${options.f}`))
  using _repairs = resendLostBlocks(client, [id], plan, inputs, emit)
  await showResults(client, toAwaitedCampaigns([id], plan), options, notice, folder)
}

/** Combines the user's key with the work, so that a key that is used again never returns the results of other work. */
function scopeKey(
  key: string | undefined,
  module: Uint8Array,
  inputs: readonly TaskInput[],
): string | undefined {
  if (key === undefined) return undefined
  return digestOf(utf8(JSON.stringify([key, digestOf(module), inputs.map(({ digest }) => digest)])))
}

async function readNamedInputs(names: readonly string[], emit: Emit): Promise<TaskInput[]> {
  const paths = await expandInputs(names)
  if (paths.length > MAX_CAMPAIGN_TASKS) {
    throw usageError(
      `there are ${paths.length} inputs, but askee submit sends at most ${MAX_CAMPAIGN_TASKS} tasks. askee run takes any number.`,
    )
  }
  await refusePrivateInputs(paths, undoExpansions(listNamedPaths(names)), '.')
  return readInputs(paths, emit)
}
