import type { ExecutorPolicy } from '@askee/sandbox'
import type { PreparedTask } from '@askee/wasi'
import { Command } from 'commander'
import { EXIT, usageError } from '../../exit.ts'
import { printNote } from '../../terminal/output.ts'
import { trapLines } from '../../terminal/traps.ts'
import { assuranceOf, type CampaignOptions, campaignOptions } from '../campaign-options.ts'
import { invitedWork } from '../invited-work.ts'
import { limitsOf } from '../limits.ts'
import { controlClient, executorOption } from '../options.ts'
import { readTask } from '../task-module.ts'
import { commonFiles, findInputs, type InputOptions, inputOf, type NamedInput, type Start } from './inputs.ts'
import { runOnMesh } from './mesh.ts'
import { writeEnding } from './outputs.ts'
import { RunRecord } from './record.ts'

export interface RunOptions extends CampaignOptions, InputOptions {
  readonly outputDir?: string
  readonly local?: boolean
  readonly executor: ExecutorPolicy
}

/** `askee run`: a program as its compiler made it, on the machines of volunteers, as if it ran here. */
export function runCommand(): Command {
  const running = new Command('run')
    .description('run a program for WASI preview 1 on the machines of volunteers, once for each input')
    .argument('<program>', 'a program compiled for WASI, for example by clang, rustc or go')
    .argument(
      '[arguments...]',
      'arguments for the program, after --; {} stands for the input file; without {} the input is standard input',
    )
    .option('--each <file...>', 'one task per file; quoted patterns like "data/*.csv" work too')
    .option('--input-dir <directory>', 'one task for each file in it')
    .option('--files <file...>', 'small files that every task finds in its folder: scripts, parameters')
    .option('--output-dir <directory>', 'writes NAME.out for each input as its result is accepted')
    .option('--local', 'run the first input here, in the same sandbox, and send nothing')
    .addOption(executorOption())
    .action(run)
  return campaignOptions(running)
}

async function run(program: string, args: readonly string[], options: RunOptions): Promise<void> {
  const { memoryBytes } = limitsOf(options)
  const isChecked = assuranceOf(options) === 'checked'
  const input = isChecked ? 'plain' : 'described'
  const prepared = await readTask(program, { memoryBytes, input, stack: 'deep' })
  // A check compares what was read with what was written, and nothing else.
  const task = isChecked ? { ...prepared, kind: 'task' as const } : prepared
  if (task.kind === 'task' && (args.length > 0 || options.files !== undefined)) {
    const why =
      prepared.kind === 'task'
        ? `${program} is not a WASI program`
        : 'only standard input and output are checked'
    throw usageError(`${why}: leave out arguments and --files`)
  }
  if (task.networkFunctions.length > 0) {
    printNote(
      `${program} can use a network (${task.networkFunctions.join(', ')}); as a task it has no network access`,
    )
  }
  const inputs = await findInputs(options)
  const start = { program, args, files: await commonFiles(options) }
  if (options.local === true) await runFirst(start, task, inputs, options)
  else {
    const client = controlClient(options)
    const work = await invitedWork(client, options)
    await runOnMesh(client, { start, task, inputs, work }, options)
  }
}

async function runFirst(
  start: Start,
  task: PreparedTask,
  [first]: readonly NamedInput[],
  options: RunOptions,
): Promise<void> {
  const { name, path } = first as NamedInput
  const input = await inputOf({ name, path }, task.kind, start)
  const record = await RunRecord.open(options.outputDir)
  await record.makeRoom([name])
  // What is written here makes way for what comes from the mesh.
  record.set(name, { key: 'local', campaign: '', index: 0 })
  await record.save()
  const { runLocally } = await import('./local.ts')
  const ending = await runLocally(task, input, limitsOf(options), options.executor)
  process.stdout.write(ending.output.stdout)
  process.stderr.write(ending.output.stderr)
  const problem = options.outputDir === undefined ? null : await writeEnding(options.outputDir, name, ending)
  if (problem !== null) printNote(problem)
  for (const line of trapLines([ending.trap])) printNote(line)
  printNote(
    `${path ?? 'no input (name files with --each, or give one with < FILE)'}: ${ending.fuel} units of fuel`,
  )
  process.exitCode = ending.output.exitCode ?? EXIT.failure
}
