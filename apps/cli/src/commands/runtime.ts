import { MIB } from '@askee/core/units'
import { Command, Option } from 'commander'
import { findRuntime, type InterpreterRuntime, listRuntimeContents } from '../python/runtime.ts'
import { printJson, printNote, printToStdout } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'
import { type ClientOptions, createClient } from './client.ts'
import { MAX_MEMORY_MB } from './limits.ts'
import { createIntegerParser } from './options.ts'
import { CommonFiles } from './run/common-files.ts'
import { sendModule, uploadSharedImage } from './send-campaign.ts'
import { readAndPrepareModule } from './task-module.ts'

interface RuntimeOptions extends ClientOptions {
  readonly runtime?: string
  readonly store?: boolean
  readonly files?: readonly string[]
  readonly memoryMb: number
}

export function createRuntimeCommand(): Command {
  return new Command('runtime')
    .description('download the Python that volunteers run, and list its packages')
    .option('--runtime <path>', 'another Python for WASI: its module or its folder')
    .option('--json', 'print one object')
    .addOption(
      new Option('--store', 'store it in the agent, and print its digests for the control API').implies({
        json: true,
      }),
    )
    .option('--files <file...>', 'with --store: files and folders to share beside its library')
    .option(
      '--memory-mb <MiB>',
      'with --store: memory allowed per task',
      createIntegerParser(1, MAX_MEMORY_MB),
      2048,
    )
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .action(show)
}

async function show(options: RuntimeOptions): Promise<void> {
  const runtime = await findRuntime(options.runtime)
  const contents = await listRuntimeContents(runtime)
  if (options.json === true) {
    const stored = options.store === true && (await store(runtime, options))
    return printJson({ path: runtime.module, args: runtime.args, env: runtime.env, ...contents, ...stored })
  }
  printToStdout(formatTable(['package', 'version'], Object.entries(contents.packages)))
  printNote(`These come with the standard library of ${runtime.module}`)
}

async function store(runtime: InterpreterRuntime, options: RuntimeOptions): Promise<object> {
  const client = createClient(options)
  const common = await CommonFiles.find({
    names: options.files ?? [],
    library: runtime.library,
    inlineBytes: 0,
  })
  const image = await common.image()
  const form = { input: 'described', stack: 'deep', shared: image !== undefined } as const
  const task = await readAndPrepareModule(runtime.module, { ...form, memoryBytes: options.memoryMb * MIB })
  return {
    module: await sendModule(client, task.module),
    shared: image && (await uploadSharedImage(client, image)),
  }
}
