import { readFileSync } from 'node:fs'
import { basename, relative, resolve } from 'node:path'
import { escapeTerminalText } from '@askee/core/text'
import type { SharedImageReader } from '@askee/sandbox'
import { MAX_INLINE_INPUT_BYTES } from '../campaign/inputs.ts'
import { usageError } from '../errors.ts'
import type { Emit, JobContext } from '../events.ts'
import { CommonFiles, MAX_INLINE_FILE_BYTES } from '../inputs/common-files.ts'
import { fromRoot, tryStat } from '../inputs/files.ts'
import { tryRealPath } from '../inputs/links.ts'
import { type MountedFile, walkFiles } from '../inputs/task-paths.ts'
import type { RunOptions } from '../options.ts'
import { findProgram, type ProgramToRun } from '../program/find.ts'
import { readModule } from '../program/read.ts'
import { createAliasFiles } from '../python/aliases.ts'
import { OMITTED_PACKAGE_EXIT_CODE, omitPackages } from '../python/archive.ts'
import { FUNCTION_SCRIPT, hasStandIns, replaceStandInsByGeneration } from '../python/launcher.ts'
import { findRuntimeLicenses } from '../python/licenses.ts'
import { listUnreachablePackages } from '../python/packages.ts'
import { isDefaultRuntime } from '../python/runtime.ts'
import { CopyRecord } from '../results/copy-record.ts'
import { ResultDestinations } from '../results/destinations.ts'
import { isPlainResultsTable } from '../results/table.ts'
import { createAbsenceTest, listMovedFiles } from '../results/unsent-paths.ts'
import { generateJobs, isParameterUsedAsInput, type JobDefinition } from './combinations.ts'
import { TaskCommandBuilder } from './invocation.ts'
import { findOutputFolders } from './output-folders.ts'
import { completeScriptEnvironment, createProgramCompleter } from './program-environment.ts'

/** The WebAssembly module of a job, and how it is used. */
interface Source {
  readonly path: string
  readonly module: Uint8Array
  /** Whether the tasks receive only standard input, and no arguments or files. */
  readonly isPlain: boolean
  readonly isInterpreter: boolean
}

/** A job whose program, inputs and parameters have been found and checked. */
export interface PlannedJob {
  /** The path of the program or script. */
  readonly program: string
  readonly source: Source
  /** The image of the files that all tasks share. */
  readonly shared: SharedImageReader | undefined
  /** Returns that image as it is sent: with the Python runtime's licenses, and without these packages. Default: `omitted`. */
  readonly trimShared?: ((omitted?: readonly string[]) => Promise<SharedImageReader | undefined>) | undefined
  /** The packages of the default Python runtime that the tasks are not expected to import. */
  readonly omitted?: readonly string[]
  /** The image that the tasks' keys cover. It has no file times, and a script's generation in place of the stand-ins. */
  readonly keyedShared?: SharedImageReader | undefined
  /** The files of the installed Python packages that are sent. */
  readonly packages?: readonly MountedFile[]
  /** The size of the interpreter and its library, without those packages. Absent for other programs. */
  readonly runtimeBytes?: number
  /** Whether the tasks report the paths that they missed, and whether they read the date. */
  readonly isObserved?: boolean
  /** Whether the tasks run a Python script with the stand-ins. */
  readonly isPythonScript?: boolean
  readonly invocation: TaskCommandBuilder
  /** The input and parameter values of each task. */
  readonly definitions: readonly JobDefinition[]
  readonly options: RunOptions
  readonly context: JobContext
  readonly destinations?: ResultDestinations
}

/**
 * Finds a job's program and files, and lists its tasks. It sends nothing and writes no result.
 * @param args the program's arguments, which may contain placeholders
 * @throws AskeeError `cli/usage`, `cli/download`, `wasm/malformed`
 */
export async function planJob(
  path: string,
  args: readonly string[],
  given: RunOptions,
  context: JobContext,
): Promise<PlannedJob> {
  const program = fromRoot(context.root, path)
  const options = withPathsFrom(context.root, given)
  const { placeholder, env = {}, outputDir } = options
  const results = [options.results ?? []].flat()
  const copies = new CopyRecord(outputDir ?? context.root, [...results, ...(options.return ?? [])])
  if (placeholder === '') throw usageError('--placeholder is empty')
  // Node replaces the bytes of other encodings, so the program would get another argument.
  const damaged = args.find((word) => word.includes('\u{fffd}'))
  if (damaged !== undefined) throw usageError(`the argument ${escapeTerminalText(damaged)} is not in UTF-8`)
  const { jobs, parameters, fileTemplates } = await generateJobs(options, [...args, ...Object.values(env)], {
    ...context,
    copies,
  })
  const inputs = listOwnPaths(jobs)
  const started = await findProgram(program, options, context, inputs)
  const module = await readModule(started.module)
  const isCopy = copies.createFilter(jobs)
  const { filled, renamed } = fileTemplates
  // The local file of that name is the template itself, or one case's settings.
  const replaced = new Set([...filled, ...renamed].map(({ path }) => resolve(context.root, path)))
  const files = {
    names: options.files ?? [],
    absolute: options.absoluteFiles,
    code: started.code,
    withheldCode: started.withheldCode ?? [],
    library: started.library,
    outputDir,
    inputs,
    isOwnOutput: (file: string) => isCopy(file) || isPlainResultsTable(file) || replaced.has(file),
    followLinks: options.followLinks,
    // The many tasks of a sweep are sent fastest while their inputs fit into the request.
    inlineBytes: parameters.length > 0 ? MAX_INLINE_INPUT_BYTES / 2 : MAX_INLINE_FILE_BYTES,
  }
  const common = await CommonFiles.find(files, context)
  const isObserved = hasStandIns(started.library) || started.code.length === 0
  const mentions = {
    texts: [
      ...(started.code.length === 0 ? [module] : []),
      Buffer.from([...args, ...Object.values(env)].join(' ')),
    ],
    files: [...filled, ...common.files]
      .map(({ source }) => source)
      .toSpliced(0, 0, ...listOwnPaths(jobs.slice(0, 1))),
  }
  const isAbsent = createAbsenceTest(resolve(context.root), options.absent ?? [])
  const skips = (folder: string): boolean => isAbsent(folder) || common.skips(folder)
  // A task that is not observed would find such a folder empty, and not fail. The window's folder is not the user's.
  const hasFolders = isObserved && context.inputRoot === undefined && started.script !== FUNCTION_SCRIPT
  const invocation = new TaskCommandBuilder({
    outputFolders: hasFolders ? findOutputFolders(resolve(context.root), mentions, skips) : [],
    program: started,
    args,
    env,
    placeholder,
    parameters,
    isParameterUsedAsInput: isParameterUsedAsInput(options, parameters),
    results,
    returns: options.return,
    fileTemplates,
    common,
    context,
    // A module names each function that it imports.
    readsFileTimes: Buffer.from(module.buffer, module.byteOffset, module.byteLength).includes(
      '_filestat_get',
    ),
    completeEnvironment: hasStandIns(started.library)
      ? completeScriptEnvironment
      : createProgramCompleter(module),
  })
  invocation.reportMissingFiles(jobs[0] as JobDefinition)
  invocation.checkTemplates(jobs)
  const isPlain =
    args.length + started.code.length === 0 &&
    [options.files, options.absoluteFiles, options.env, options.return, options.template].every(
      (one) => one === undefined,
    ) &&
    parameters.length === 0
  const source = { path: started.module, module, isPlain, isInterpreter: started.code.length > 0 }
  const isPythonScript = hasStandIns(started.library)
  const moved = listMovedFiles(common, context.root)
  assertNoStandIn(invocation, jobs, isPythonScript, context.root)
  const aliases = isPythonScript ? createAliasFiles(common.files, started.code, moved) : []
  const whole = {
    program,
    source,
    isObserved,
    isPythonScript,
    shared: await common.image(undefined, aliases),
    keyedShared: await common.imageWithLibrary(
      replaceStandInsByGeneration(started.library) ?? started.library,
    ),
    packages: started.packages,
    ...(source.isInterpreter && {
      runtimeBytes: module.byteLength + sizeOf(started.library) - sizeOf(started.packages),
    }),
    invocation,
    definitions: jobs,
    options,
    context,
  }
  const omitted = listOmittedPackages(whole, started)
  const job = { ...whole, omitted, trimShared: createTrimmer(whole, started, omitted, aliases) }
  if (options.results === undefined && options.return === undefined) return job
  const sources = [options.params ?? [], options.check ?? [], listSentFiles(job).map(({ source }) => source)]
  const destinations = new ResultDestinations(
    invocation,
    jobs,
    sources.flat(),
    context.root,
    copies,
    context.emit,
    outputDir,
  )
  const emit: Emit = (event) => {
    if (event.type === 'result' && !event.isUnsaved) destinations.update(event, context.emit)
    if (event.type !== 'output' || event.stream !== 'stdout' || options.results === undefined)
      context.emit(event)
  }
  return { ...job, destinations, context: { ...context, emit } }
}

/**
 * Refuses a shared file whose name in a task is that of a task's input, or may mean another file and is no argument. A script
 * reports if it uses such a name in place of a file of the working directory.
 */
function assertNoStandIn(
  invocation: TaskCommandBuilder,
  jobs: readonly JobDefinition[],
  isPythonScript: boolean,
  root: string,
): void {
  const { common } = invocation
  const { args, env } = invocation.commandOf(jobs[0] as JobDefinition)
  const words = new Set(
    [...args, ...Object.values(env)].map((word) => basename(word.replace(/^[\w-]+=/, ''))),
  )
  const inputs = Map.groupBy(
    jobs.flatMap(({ input }) => input.path ?? []),
    (path) => basename(path),
  )
  for (const file of common.files) {
    const { path, source } = file
    if (path.includes('/')) continue
    const local = resolve(root, path)
    const isMoved = source !== local && !path.endsWith('.py') && !words.has(path)
    const input = inputs.get(path)?.find((one) => resolve(one) !== source)
    const other = input ?? (isMoved ? common.findNamesake(file) : undefined)
    if (other === undefined || (isPythonScript && other === local)) continue
    const remedy = input
      ? 'Do not share it, and put {} among the arguments, as in -- {}'
      : 'Rename one of them'
    const text = `every task that opens ${path} would get the shared file ${relative(root, source)}, and not ${relative(root, other)}. ${remedy}`
    throw usageError(escapeTerminalText(text))
  }
}

/** A file that is mounted at several paths counts once. */
function sizeOf(files: readonly MountedFile[]): number {
  return new Map(files.map(({ source, size }) => [source, size]))
    .values()
    .reduce((sum, size) => sum + size, 0)
}

function createTrimmer(
  job: PlannedJob,
  program: ProgramToRun,
  omitted: readonly string[],
  aliases: readonly MountedFile[],
): PlannedJob['trimShared'] {
  const source = program.library[0]?.source
  if (source === undefined) return undefined
  const licenses = findRuntimeLicenses(program.library)
  if (omitted.length + licenses.length === 0) return undefined
  return async (packages = omitted) => {
    const trimmed = packages.length > 0 ? { source, bytes: await omitPackages(source, packages) } : undefined
    return job.invocation.common.image(trimmed, [...aliases, ...licenses])
  }
}

function listOmittedPackages(job: PlannedJob, { module, code }: ProgramToRun): readonly string[] {
  const hidesFailure = job.options.okExit?.includes(OMITTED_PACKAGE_EXIT_CODE)
  if (!isDefaultRuntime(module) || hidesFailure) return []
  if (job.context.omittedPackages !== undefined) return job.context.omittedPackages
  const sent = listSentFiles({ ...job, context: { ...job.context, emit: () => {} } })
  // A shared file may be a module too.
  const modules = [...code, ...sent.filter(({ source }) => source.endsWith('.py'))]
  const scanned = new Set(modules.map(({ source }) => resolve(source)))
  return listUnreachablePackages(
    [...scanned].map((path) => readFileSync(path, 'utf8')),
    new Set(sent.map((file) => file.source)).difference(scanned),
  )
}

/** Makes the options' paths start at `root`. Patterns are resolved when they are expanded. */
function withPathsFrom(root: string, options: RunOptions): RunOptions {
  const moved = { ...options }
  for (const name of ['params', 'outputDir', 'runtime', 'check'] as const)
    if (moved[name] !== undefined) moved[name] = fromRoot(root, moved[name])
  for (const name of ['inputDir', 'absoluteFiles'] as const)
    if (moved[name] !== undefined) moved[name] = moved[name].map((path) => fromRoot(root, path))
  return moved
}

/** Returns the files and folders that are inputs or values of single tasks. */
function listOwnPaths(jobs: readonly JobDefinition[]): string[] {
  const paths = new Set(jobs.flatMap(({ input, cells }) => [input.path, ...cells.map(({ file }) => file)]))
  return [...paths].filter((path) => typeof path === 'string')
}

export interface SentFile {
  readonly source: string
  /** The real path, which differs from `source` behind a link. */
  readonly target: string
  readonly size: number
}

/** Lists every file of the user that a job sends to volunteers. */
export function listSentFiles({
  program,
  packages = [],
  invocation: { common, templateSources },
  definitions,
  options,
  context,
}: PlannedJob): SentFile[] {
  const own = listOwnPaths(definitions).flatMap((path) =>
    tryStat(path)?.isDirectory()
      ? [...walkFiles(path, '', context.emit, common.skips)].map(({ source }) => source)
      : path,
  )
  const inline = common.inline.flatMap(({ path }) => common.sourceOf(path) ?? [])
  const input = definitions[0]?.input
  const stdin = input?.path === null && input.read().byteLength > 0 ? ['/dev/stdin'] : []
  const paths = [
    program,
    options.runtime ?? [],
    [...common.files, ...packages].map(({ source }) => source),
    inline,
    templateSources,
    own,
    stdin,
  ].flat()
  return [...new Set(paths.map((path) => resolve(path)))].map((source) => ({
    source,
    target: tryRealPath(source) ?? source,
    size: tryStat(source)?.size ?? 0,
  }))
}
