import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { AGENT_VERSION } from '@askee/agent/version'
import { MIB } from '@askee/core/units'
import {
  CommonFiles,
  compareValues,
  describeRuntime,
  findRuntime,
  findRuntimeLicenses,
  type InterpreterRuntime,
  type JobContext,
  listRuntimeContents,
  MAX_MEMORY_MB,
  omitPackages,
  readAndPrepareModule,
  sendModule,
  uploadSharedImage,
} from '@askee/jobs'
import { Command, Option } from 'commander'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { createTerminalContext } from '../jobs/job-events.ts'
import { assertSupportedPythonPackage } from '../jobs/python-package.ts'
import { createIntegerParser } from '../options.ts'

interface RuntimeOptions extends ClientOptions {
  readonly runtime?: string
  readonly pipUrl?: boolean
  readonly store?: boolean
  readonly files?: readonly string[]
  readonly followLinks?: boolean
  readonly memoryMb: number
  readonly omit?: readonly string[]
  readonly initialMemoryMb?: number
}

export function createRuntimeCommand(): Command {
  return new Command('runtime')
    .description('download the Python that volunteers run, and list its packages')
    .option('--runtime <path>', 'another Python for WASI: its module or its folder')
    .option('--json', 'print one object')
    .addOption(
      new Option('--pip-url', "only print the URL from which pip installs Askee's Python package").conflicts([
        'json',
        'store',
      ]),
    )
    .addOption(
      new Option('--store', 'store it in the agent, and print its digests for the control API').implies({
        json: true,
      }),
    )
    .option('--files <file...>', 'with --store: files and folders to share beside its library')
    .option('--follow-links', 'with --files: also share what links lead to outside them')
    .option(
      '--memory-mb <MiB>',
      'with --store: memory allowed per task',
      createIntegerParser(1, MAX_MEMORY_MB),
      2048,
    )
    .addOption(
      new Option('--omit <package...>', 'internal: packages that are not stored')
        .conflicts('runtime')
        .hideHelp(),
    )
    .addOption(
      new Option('--initial-memory-mb <MiB>', 'internal: the memory that a task starts with')
        .argParser(createIntegerParser(1, MAX_MEMORY_MB))
        .hideHelp(),
    )
    .option('--data <directory>', 'data directory of the agent')
    .option('--control <socket>', 'control socket of the agent')
    .action(show)
}

export function createCompareValuesCommand(): Command {
  return new Command('compare-values')
    .description("internal: judge a function's result against native runs, for the Python package")
    .argument('<directory>', 'the request')
    .action(async (folder: string) => printJson(await compareValues(folder)))
}

/**
 * Returns the URL of the wheel that `scripts/package.ts` adds, or in a checkout that of the sources. Unlike a path, a URL is
 * always ASCII, so Windows shells cannot decode it wrongly.
 */
function locatePythonPackage(): string {
  const folder = new URL('../../../../../packages/python/', import.meta.url)
  const wheel = new URL(`askee-${AGENT_VERSION}-py3-none-any.whl`, folder)
  return (existsSync(wheel) ? wheel : folder).href
}

async function show(options: RuntimeOptions): Promise<void> {
  if (options.pipUrl === true) return printToStdout(locatePythonPackage(), 'verbatim')
  assertSupportedPythonPackage(options.files)
  const context = createTerminalContext()
  const runtime = await findRuntime(options.runtime, context)
  if (options.json === true) {
    const stored = options.store === true && (await store(runtime, options, context))
    return printJson({ ...(await describeRuntime(runtime)), ...stored })
  }
  const contents = await listRuntimeContents(runtime)
  printToStdout(formatTable(['package', 'version'], Object.entries(contents.packages)))
  printNote(`These come with the standard library of ${runtime.module}`)
  const [license] = findRuntimeLicenses(runtime.library)
  if (license !== undefined) printNote(`Their licenses are in ${dirname(license.source)}`)
  for (const { advice } of contents.limits.formats) printNote(advice)
}

async function store(
  runtime: InterpreterRuntime,
  options: RuntimeOptions,
  context: JobContext,
): Promise<object> {
  const client = createClient(options)
  const { emit } = context
  const { omit, initialMemoryMb } = options
  const files = {
    names: options.files ?? [],
    library: runtime.library,
    inlineBytes: 0,
    followLinks: options.followLinks,
  }
  const common = await CommonFiles.find(files, context)
  const source = runtime.library[0]?.source ?? ''
  const image = await common.image(
    omit && { source, bytes: await omitPackages(source, omit) },
    findRuntimeLicenses(runtime.library),
  )
  const form = { input: 'described', stack: 'deep', shared: image !== undefined } as const
  const task = await readAndPrepareModule(
    runtime.module,
    {
      ...form,
      omitted: omit,
      memoryBytes: options.memoryMb * MIB,
      ...(initialMemoryMb && { initialMemoryBytes: initialMemoryMb * MIB }),
    },
    emit,
  )
  return {
    module: await sendModule(client, task.module, emit),
    shared: image && (await uploadSharedImage(client, image, emit)),
  }
}
