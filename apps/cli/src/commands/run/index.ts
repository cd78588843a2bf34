import { INVITATION_LIMITS } from '@askee/consent/terms'
import { errorText } from '@askee/core'
import { Command, InvalidArgumentError } from 'commander'
import { usageError } from '../../exit.ts'
import { asTyped } from '../../terminal/hints.ts'
import { printable, printNote } from '../../terminal/output.ts'
import { assuranceOf, campaignOptions } from '../campaign-options.ts'
import { readModule } from '../files.ts'
import { assertInvited, type InvitedWork, invitedWork } from '../invited-work.ts'
import { type Allowance, FIXED_ALLOWANCE, FIXED_DEFAULTS, limitsOf, MAX_MEMORY_MB, MIB } from '../limits.ts'
import { controlClient, executorOption, repeated } from '../options.ts'
import { limitsFor, readChecker } from '../send-campaign.ts'
import { prepareModule } from '../task-module.ts'
import { commonFiles, findInputs, type Invocation } from './inputs.ts'
import { type RunPlan, runOnMesh } from './mesh.ts'
import type { RunOptions } from './options.ts'

const HOUR_MS = 3_600_000
/** What a new invitation asks for. */
const USUAL_ALLOWANCE: Allowance = {
  memoryBytes: INVITATION_LIMITS.ramMbMax * MIB,
  timeMs: INVITATION_LIMITS.maxDurationHours * HOUR_MS,
}
/** Agents of earlier versions accept this deadline for every kind of work. */
const LEGACY_DEADLINE_MINUTES = 480

/** `askee run`: runs an unmodified WASI program on the machines of volunteers. */
export function runCommand(): Command {
  const running = new Command('run')
    .description('run a program for WASI preview 1 on the machines of volunteers, once for each input')
    .argument('<program>', 'a program compiled for WASI, for example by clang, rustc or go')
    .argument(
      '[arguments...]',
      'arguments for the program, after --; {} stands for the input file; without {} the input is standard input',
    )
    .option('--each <file...>', 'one task per file; quoted patterns like "data/*.csv" work too')
    .option(
      '--input-dir <directory>',
      'one task for each file in it, except hidden ones; can be repeated',
      repeated,
    )
    .option('--files <file...>', 'small files that every task finds in its folder: scripts, parameters')
    .option('--output-dir <directory>', 'writes NAME.out for each input as its result is accepted')
    .option('--placeholder <text>', 'the text in the arguments that stands for the input file', '{}')
    .option('--ok-exit <list>', 'exit codes besides 0 that count as success, such as 10,20', exitCodes)
    .option('--local', 'run the first input here, in the same sandbox, and send nothing')
    .addOption(executorOption())
    .action(run)
  return campaignOptions(running, 'invitation')
}

function exitCodes(list: string, earlier: readonly number[] = []): number[] {
  const codes = list.split(',').map((code) => code.trim())
  if (!codes.every((code) => /^-?\d{1,10}$/.test(code)))
    throw new InvalidArgumentError('Expected exit codes separated by commas, such as 10,20.')
  return [...earlier, ...codes.map(Number)]
}

async function run(program: string, args: readonly string[], options: RunOptions): Promise<void> {
  const { placeholder } = options
  if (placeholder === '') throw usageError('--placeholder is empty')
  // Node replaces the bytes of other encodings, so the program would get another argument.
  const damaged = args.find((word) => word.includes('\u{fffd}'))
  if (damaged !== undefined) throw usageError(`the argument ${printable(damaged)} is not in UTF-8`)
  const module = await readModule(program)
  const files = await findInputs(options)
  const invocation = { program, args, placeholder, files: await commonFiles(options) }
  if (options.local === true) {
    const { runFirst } = await import('./local.ts')
    return runFirst(await prepare(module, invocation, options, USUAL_ALLOWANCE), invocation, files)
  }
  const client = controlClient(options)
  const work = await invitedWork(client, options)
  const checker = await readChecker(options)
  const runWith = async (given: RunOptions, defaults: Allowance, areCeilings: boolean): Promise<void> => {
    const prepared = await prepare(module, invocation, given, defaults)
    assertInvited(work, prepared.limits)
    await runOnMesh(client, { ...prepared, work, checker, areCeilings }, invocation, files)
  }
  try {
    await runWith(options, await allowanceOf(work), true)
  } catch (error) {
    if (!/unrecognized key/i.test(errorText(error))) throw error
    printNote(
      asTyped(
        'warning: the agent runs an older version, so the default limits are lower. Restart it: askee agent',
      ),
    )
    const deadlineMinutes = options.deadlineMinutes ?? LEGACY_DEADLINE_MINUTES
    await runWith({ ...options, deadlineMinutes }, FIXED_ALLOWANCE, false)
  }
}

/** The default memory and time: what the invitation asks for, as far as a task of this kind can use it. */
async function allowanceOf({ invited, kind }: InvitedWork): Promise<Allowance> {
  if (invited === undefined) return USUAL_ALLOWANCE
  const memoryBytes = Math.min(invited.memoryBytes, MAX_MEMORY_MB * MIB)
  // Every kind allows the usual time, and loading the package is slow.
  if (invited.timeMs <= USUAL_ALLOWANCE.timeMs) return { memoryBytes, timeMs: invited.timeMs }
  const { KIND_DEADLINES } = await import('@askee/compute')
  return { memoryBytes, timeMs: Math.min(invited.timeMs, KIND_DEADLINES[kind]) }
}

/** Turns the program into a task, and completes its limits. */
async function prepare(
  module: Uint8Array,
  { program, args }: Invocation,
  options: RunOptions,
  defaults: Allowance,
): Promise<Pick<RunPlan, 'task' | 'limits' | 'options'>> {
  // Adaptive campaigns rely on a single volunteer only for outputs up to this size.
  const outputKb =
    options.outputKb ?? (options.assurance === 'adaptive' ? FIXED_DEFAULTS.outputKb : undefined)
  const limits = limitsOf({ ...options, outputKb }, defaults)
  const isChecked = assuranceOf(options) === 'checked'
  const form = { input: isChecked ? 'plain' : 'described', stack: 'deep' } as const
  let prepared = await prepareModule(program, module, { ...form, memoryBytes: limits.memoryBytes })
  if (
    prepared.kind === 'task' &&
    options.memoryMb === undefined &&
    limits.memoryBytes > FIXED_ALLOWANCE.memoryBytes
  ) {
    // Volunteers of earlier versions must allow all the memory of a module that is no WASI program. It keeps the larger
    // limit only if it declares that it needs it.
    const smaller = prepareModule(program, module, { ...form, memoryBytes: FIXED_ALLOWANCE.memoryBytes })
    prepared = (await smaller.catch(() => undefined)) ?? prepared
  }
  // A checker sees only the standard input and output.
  const task = isChecked ? { ...prepared, kind: 'task' as const } : prepared
  if (task.kind === 'task' && (args.length > 0 || options.files !== undefined)) {
    const why =
      prepared.kind === 'task'
        ? `${program} is not a WASI program`
        : 'only standard input and output are checked'
    throw usageError(`${why}: leave out arguments and --files`)
  }
  if (task.kind === 'task' && options.okExit !== undefined)
    throw usageError('--ok-exit needs a WASI program and no checker: other tasks report no exit code')
  if (task.networkFunctions.length > 0) {
    printNote(
      `${program} can use a network (${task.networkFunctions.join(', ')}); as a task it has no network access`,
    )
  }
  return { task, limits: limitsFor(task.admission, limits), options }
}
