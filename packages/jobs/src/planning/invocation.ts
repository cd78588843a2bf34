import { createHash } from 'node:crypto'
import { basename, dirname, isAbsolute, posix, relative, resolve, sep } from 'node:path'
import { escapeTerminalText } from '@askee/core/text'
import type { PreparedTask, ProgramFile, ProgramInput } from '@askee/wasi'
import { assertInputSize } from '../campaign/inputs.ts'
import { usageError } from '../errors.ts'
import { type JobContext, warning } from '../events.ts'
import type { CommonFiles } from '../inputs/common-files.ts'
import { tryStat } from '../inputs/files.ts'
import { createInputReader } from '../inputs/find.ts'
import { createDuplicatePathError, toTaskPath, walkFiles } from '../inputs/task-paths.ts'
import { type FileTemplates, fillFile, type RenamedFile } from '../parameters/file-template.ts'
import {
  type ArgumentTemplate,
  fillTemplate,
  listTemplateFields,
  parseTemplate,
  type TemplateField,
} from '../parameters/template.ts'
import type { ProgramToRun } from '../program/find.ts'
import { FUNCTION_SCRIPT } from '../python/launcher.ts'
import type { JobDefinition, ParameterValue } from './combinations.ts'
import type { TaskConditions } from './conditions.ts'
import { createOrderIdentifier } from './file-order.ts'
import type { EnvironmentCompleter } from './program-environment.ts'

/** Matches a relative path that stays inside its folder, unlike a URL, a fraction such as 1/2, or most scripts. */
const INNER_PATH = /^(?!\.\.?\/|[\d./]+$)[^\0\\/:*?"<>|]+(?:\/(?!\.\.?(?:\/|$))[^\0\\/:*?"<>|]+)*\/?$/
const TIMER_START = Date.UTC(2000, 0, 1)
const OUTPUT_OPTION = /^--?(?:o|[\w-]*out[\w-]*)=?$/

/** The command-line template of a run's tasks, before its placeholders are filled in. */
export interface TaskCommandBuilderInit {
  readonly program: Pick<ProgramToRun, 'args' | 'env' | 'script'>
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** The text in the arguments that stands for the input's file name. */
  readonly placeholder: string
  readonly parameters: readonly string[]
  readonly isParameterUsedAsInput: boolean
  /** The patterns of `--results` and `--return`. */
  readonly results?: readonly string[] | undefined
  readonly returns?: readonly string[] | undefined
  readonly fileTemplates: FileTemplates
  readonly outputFolders: readonly string[]
  readonly common: CommonFiles
  readonly context: JobContext
  readonly readsFileTimes?: boolean
  readonly completeEnvironment: EnvironmentCompleter
}

export interface TaskCommand {
  /** The arguments that follow the program or script. */
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** Whether the task receives its input on standard input. */
  readonly isPiped: boolean
  /** The paths at which the task finds its input. */
  readonly inputPaths: readonly string[]
  /** The files and folders that the task's parameters refer to, as a map from task path to local path. */
  readonly attached: ReadonlyMap<string, string>
  /** The text of each parameter, which for a file is its path in the task. */
  readonly values: readonly string[]
  /** The files that the task is expected to write. */
  readonly returns: readonly string[]
}

/** A local file that receives a part of a task's result. */
interface Destination {
  readonly pattern: string
  readonly path: string
  /** The folder that the pattern names, and that no value may lead out of. */
  readonly folder: string
  /** The folder that a parameter at the start of the pattern chooses instead. */
  readonly chosenFolder?: string
  /** The created file that it receives. Default: standard output. */
  readonly file?: string
}

/** Turns jobs into the commands and inputs of tasks. */
export class TaskCommandBuilder {
  /** The path of the script, or the program's name if there is no script. */
  readonly name: string
  /** Identifies the program among those of this computer. */
  readonly location: string
  /** The empty folders that new tasks get. Their keys do not cover them. */
  readonly outputFolders: readonly string[]
  readonly common: CommonFiles
  readonly parameters: readonly string[]
  /** The paths in a task of the files that are filled in, and their local paths. */
  readonly templatePaths: readonly string[]
  readonly templateSources: readonly string[]
  /** Identifies what the program can see of the order of its files' times. Empty if that is nothing. */
  readonly identifyFileOrder: (files: readonly ProgramFile<unknown>[]) => string
  readonly #init: TaskCommandBuilderInit
  readonly #args: readonly ArgumentTemplate[]
  readonly #env: readonly (readonly [string, ArgumentTemplate])[]
  readonly #inputFields: readonly TemplateField[]
  readonly #results: readonly ArgumentTemplate[]
  readonly #returns: readonly ArgumentTemplate[]
  readonly #commonFolders: ReadonlySet<string>

  /** @throws AskeeError `cli/usage` if a placeholder names an unknown parameter */
  constructor(init: TaskCommandBuilderInit) {
    const parse = (word: string): ArgumentTemplate =>
      parseTemplate(word, init.placeholder, init.parameters).map((part) =>
        typeof part !== 'string' && part.source === 'input' && init.isParameterUsedAsInput
          ? { ...part, source: 0 }
          : part,
      )
    this.#init = init
    this.name = init.program.script ?? init.program.args[0] ?? ''
    this.location = resolve(init.context.root, this.name)
    this.outputFolders = init.outputFolders
    this.common = init.common
    this.parameters = init.parameters
    this.templatePaths = init.fileTemplates.filled.map(({ path }) => path)
    this.templateSources = init.fileTemplates.filled.map(({ source }) => source)
    this.identifyFileOrder = init.readsFileTimes ? createOrderIdentifier(init.common.times) : () => ''
    this.#args = init.args.map((word) => parse(init.common.translate(word)))
    this.#env = Object.entries(init.env).map(([name, value]) => [name, parse(init.common.translate(value))])
    this.#results = (init.results ?? []).map(parse)
    this.#returns = (init.returns ?? []).map(parse)
    const texts = [...this.#results, ...this.#returns].flat().filter((part) => typeof part === 'string')
    const [unknown] = /\{[^{}]*\}/.exec(texts.join('/')) ?? []
    if (unknown !== undefined)
      throw usageError(
        `${escapeTerminalText(unknown)} is no placeholder. {/.} is the input's name without its extension`,
      )
    this.#commonFolders = new Set(init.common.mounted.flatMap(({ path }) => parentsOf(path)))
    this.#inputFields = listTemplateFields([...this.#args, ...this.#env.map(([, value]) => value)]).filter(
      ({ source }) => source === 'input',
    )
  }

  /**
   * Fills in the placeholders for one task.
   * @throws AskeeError `cli/usage` if the arguments refer to an input but there is none, or if the input is a folder and no
   * argument refers to it
   */
  commandOf({ input, cells, number }: JobDefinition): TaskCommand {
    const { placeholder, context } = this.#init
    const isNamed = this.#inputFields.some(({ modifier }) => modifier === '')
    if (this.#inputFields.length > 0 && input.path === null && input.read().byteLength === 0) {
      throw usageError(
        `${placeholder} stands for an input: name them with --each or --input-dir. To pass it on as text, choose another --placeholder`,
      )
    }
    // `{}` alone is the base name. Beside `{.}` or `{/}` it is the path, so that all mean what they do in GNU parallel.
    const hasModifiers = this.#inputFields.some(({ modifier }) => modifier !== '')
    const name =
      input.path === null
        ? 'stdin'
        : (hasModifiers && toTaskPath(input.path, context.root)) || basename(input.path)
    const { renamed } = this.#init.fileTemplates
    const attached = new Map(renamed.map((one) => [one.path, this.#findRenamed(one, input.path, cells)]))
    const isInputName = (path: string, file: string): boolean =>
      this.#inputFields.length > 0 && file !== input.path && [name, posix.basename(name)].includes(path)
    const values = {
      input: name,
      number,
      parameters: cells.map((cell, i) => {
        const fixed = renamed.find(({ from }) => from === i)
        return fixed?.path ?? this.#attach(cell, i, attached, isInputName)
      }),
    }
    const args = this.#args.map((template) => fillTemplate(template, values))
    const env = Object.fromEntries(this.#env.map(([key, template]) => [key, fillTemplate(template, values)]))
    const isMentioned = (path: string): boolean =>
      (isNamed && path === name) || (hasModifiers && args.some((word) => word.endsWith(path)))
    const inputPaths = [...new Set([name, posix.basename(name)])].filter(
      (path) => isMentioned(path) && (path === name || !isNamed),
    )
    const isRenamed = renamed.some(({ from }) => from === 'input')
    if (input.isFolder === true && inputPaths.length === 0 && !isRenamed) {
      throw usageError(
        `${escapeTerminalText(input.path ?? '')} is a folder, which cannot be standard input. Put ${placeholder} among the arguments for one task per folder, or name it with --input-dir for one task per file`,
      )
    }
    const returns = this.#returns.map((template) => posix.normalize(fillTemplate(template, values)))
    const outside = returns.find((path) => /^\/|^\.\.\/|\\/.test(path))
    if (outside !== undefined)
      throw usageError(`--return needs a path inside the task's folder, not ${escapeTerminalText(outside)}`)
    const isPiped = !isNamed && !isRenamed && input.isFolder !== true
    return { args, env, isPiped, inputPaths, attached, values: values.parameters, returns }
  }

  /** @throws AskeeError `cli/usage` if a template does not work for a task, so that nothing is sent */
  checkTemplates(jobs: readonly JobDefinition[]): void {
    const { filled, renamed } = this.#init.fileTemplates
    const shared = [...filled, ...renamed].find(({ path }) => this.common.has(path))
    if (shared !== undefined) throw createDuplicatePathError(shared.path)
    for (const job of filled.length + renamed.length > 0 ? jobs : []) this.#fillFiles(this.commandOf(job))
  }

  #fillFiles({ values }: TaskCommand): ProgramFile[] {
    return this.#init.fileTemplates.filled.map((one) => ({ path: one.path, bytes: fillFile(one, values) }))
  }

  #findRenamed({ path, from }: RenamedFile, input: string | null, cells: readonly ParameterValue[]): string {
    const file = from === 'input' ? input : cells[from]?.file
    if (file) return file
    const problem =
      from === 'input' ? '{} stands for an input of --each' : `"${cells[from]?.text}" names no file`
    throw usageError(escapeTerminalText(`--template: a task has nothing for ${path}: ${problem}`))
  }

  destinationsOf(job: JobDefinition): Destination[] {
    const { context, results = [], returns = [] } = this.#init
    const source = job.input.path
    const input = source === null ? 'stdin' : relative(context.root, source).replaceAll(sep, '/') || '.'
    const values = { input, number: job.number, parameters: job.cells.map(({ text }) => text) }
    const isInputPath = ({ source, modifier }: TemplateField): boolean =>
      ['', '.', '//'].includes(modifier) &&
      (source === 'input' || job.cells[Number(source)]?.file !== undefined)
    const outputs = this.#results.map((template, i) => {
      const [first = '', ...rest] = template.filter((part, at) => part !== '' && (at > 0 || part !== './'))
      const destination = { pattern: results[i] ?? '', path: fillTemplate(template, values) }
      // A pattern that starts with a placeholder names the place of that value, wherever it is. An empty value names none.
      const folder = fixedFolderOf([fillTemplate([first], values) || first, ...rest])
      if (typeof first === 'string' || isInputPath(first)) return { ...destination, folder }
      const isConfined = template[0] === './'
      return { ...destination, folder: '.', ...(!isConfined && { chosenFolder: folder }) }
    })
    const files = this.commandOf(job).returns.map((path, i) => ({
      pattern: returns[i] ?? '',
      path,
      folder: fixedFolderOf(this.#returns[i] ?? []),
      file: path,
    }))
    return [...outputs, ...files]
  }

  /** The folders that a command names as the place of a file, and that its task would lack. */
  #missingFolders({ args, returns }: TaskCommand, files: readonly ProgramFile<unknown>[]): string[] {
    const paths = args.flatMap((word, i) => {
      const [, option, path = ''] = /^([\w-]+=)?(?:\.\/)?(.*)$/s.exec(word) ?? []
      // An empty folder in the place of a forgotten input folder would hide the mistake.
      const mayBeInput = path.endsWith('/') && !OUTPUT_OPTION.test(option ?? args[i - 1] ?? '')
      return INNER_PATH.test(path) && !mayBeInput ? path : []
    })
    const isFile = (path: string): boolean =>
      this.common.has(path) || files.some((file) => file.path === path)
    const lists = [...paths, ...returns].map(parentsOf).filter((parents) => !parents.some(isFile))
    return lists.flatMap((parents) => parents.slice(-1)).filter((folder) => !this.#commonFolders.has(folder))
  }

  /** Attaches the local file that a value names, unless every task has it. Returns the text to pass for the value. */
  #attach(
    { text, file }: ParameterValue,
    index: number,
    attached: Map<string, string>,
    isInputName: (path: string, file: string) => boolean,
  ): string {
    if (file === undefined) return text
    const shared = this.common.pathOf(file)
    if (shared !== undefined) return shared
    const typed = posix.normalize(text.replaceAll(sep, '/')).replace(/\/$/, '')
    const isInner = !isAbsolute(text) && !/^(?:\.\.|~)\//.test(typed)
    const defaultPath = isInner ? typed : toTaskPath(file, this.#init.context.root)
    const isTaken =
      (attached.get(defaultPath) ?? file) !== file ||
      this.common.has(defaultPath) ||
      isInputName(defaultPath, file)
    const path = isTaken ? `${index + 1}/${defaultPath}` : defaultPath
    attached.set(path, file)
    return isInner && !isTaken ? text.replaceAll(sep, '/') : path
  }

  /**
   * Builds the arguments, environment, files and standard input of one task.
   * @param bytes the content of the job's input
   * @param common the files of `--files` that are embedded in each task's input
   */
  programInput(job: JobDefinition, bytes: Uint8Array, common = this.common.inline): ProgramInput {
    const { seedParts, ...input } = this.describeInput(
      job,
      bytes,
      (path) => createInputReader(path)(),
      common,
    )
    return {
      ...input,
      seed: seedParts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest(),
    }
  }

  /**
   * Like {@link programInput}, but reads no file. The seed is the SHA-256 of `seedParts`.
   * @param open returns what stands for the content of a local file
   */
  describeInput<Content extends { readonly byteLength: number }>(
    job: JobDefinition,
    bytes: Content,
    open: (path: string) => Content,
    common = this.common.inline,
  ): Omit<ProgramInput<Content | Uint8Array>, 'seed'> & { readonly seedParts: (Content | Uint8Array)[] } {
    const command = this.commandOf(job)
    const { args, env, isPiped, inputPaths, attached } = command
    const { path: source, isFolder } = job.input
    const { root, emit } = this.#init.context
    const clash = inputPaths.find((path) => (this.common.sourceOf(path) ?? source) !== source)
    if (clash !== undefined) throw createDuplicatePathError(clash)
    const folders = isFolder === true ? inputPaths.map((path) => [path, source as string] as const) : []
    const brought = [...folders, ...attached].flatMap(([path, from]) => [
      ...walkFiles(from, path, emit, this.common.skips),
    ])
    assertInputSize(
      `the task ${job.label || relative(root, source ?? '')} (name files that all tasks need with --files)`,
      brought.reduce((sum, { size }) => sum + size, bytes.byteLength),
    )
    const timeOf = (path: string | null): number | undefined => {
      const found = path === null ? undefined : tryStat(path)
      return found?.isFile() ? found.mtimeMs : undefined
    }
    const own = [
      ...(isFolder === true ? [] : inputPaths.map((path) => ({ path, bytes, modified: timeOf(source) }))),
      ...brought.map(({ path, source: from }) => ({ path, bytes: open(from), modified: timeOf(from) })),
    ]
    const files = [
      ...new Map([...own, ...this.#fillFiles(command), ...common].map((file) => [file.path, file])).values(),
    ]
    const { program } = this.#init
    return {
      args: [...program.args, ...(program.script === undefined ? [] : [program.script]), ...args],
      env: { ...program.env, ...env },
      files,
      folders: [...this.#missingFolders(command, files), ...this.common.emptyFolders],
      ...(isPiped && { stdin: bytes }),
      seedParts: [
        bytes,
        ...(job.cells.length > 0 ? [Buffer.from(identifyValues(job))] : []),
        ...(isFolder === true ? own.map((file) => file.bytes) : []),
      ],
    }
  }

  /** Returns the input as a task gets it. Without conditions, that is the form which the task's key covers. */
  withConditions<Content>(
    input: ProgramInput<Content>,
    conditions: TaskConditions | undefined,
  ): ProgramInput<Content> {
    if (conditions === undefined) return input
    // A function's calls bring their own conditions, and move the clock forward to their date.
    if (this.#init.program.script === FUNCTION_SCRIPT) return { ...input, date: TIMER_START }
    const { seed, date, zone } = conditions
    const env = this.#init.completeEnvironment(zone, input.env)
    const folders = [...(input.folders ?? []), ...listFree(conditions.folders ?? [], input.files)]
    return { ...input, env, date, folders, seed: Buffer.from(seed, 'hex') }
  }

  /** Warns about each argument that names a local file which is not sent with the task. */
  reportMissingFiles(job: JobDefinition): void {
    const { args, inputPaths, attached } = this.commandOf(job)
    const { root, emit } = this.#init.context
    const own = [...inputPaths, ...attached.keys(), ...this.templatePaths]
    for (const word of args) {
      const path = posix.normalize(word.replace(/^--?[\w-]+=/, ''))
      const isThere = this.common.has(path) || own.some((one) => `${path}/`.startsWith(`${one}/`))
      if (isThere || tryStat(resolve(root, path))?.isFile() !== true || path.startsWith('/dev/')) continue
      emit(
        warning(
          'missing-file',
          `the tasks do not have the file ${escapeTerminalText(path)}. If the program reads it, add it with --files`,
        ),
      )
    }
  }
}

/** The folder in the text before a template's first placeholder. */
function fixedFolderOf(template: ArgumentTemplate): string {
  const end = template.findIndex((part) => typeof part !== 'string')
  return dirname(`${template.slice(0, end < 0 ? undefined : end).join('')}name`)
}

/** Returns the folders whose paths no file of a task has taken. */
function listFree(folders: readonly string[], files: readonly ProgramFile<unknown>[] = []): string[] {
  return folders.filter((folder) => !files.some(({ path }) => `${folder}/`.startsWith(`${path}/`)))
}

/** For `a/b/c`, returns `a` and `a/b`. */
function parentsOf(path: string): string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))
}

/** Returns text that differs between any two combinations of a run's parameters, and does not depend on the others. */
export function identifyValues({ cells, repeats }: JobDefinition): string {
  // The keys in output folders depend on this form, since it determines the seed that they cover.
  const repeat = repeats.slice(0, -1).some(Boolean) ? repeats : repeats.at(-1)
  return JSON.stringify([cells.map(({ text }) => text), repeat])
}

/** A task's input, which has been read. */
export interface ReadInput {
  /** See {@link TaskCommandBuilder.identifyFileOrder}. */
  readonly fileOrder: string
  encode(conditions?: TaskConditions): Uint8Array
}

/** Returns the function that reads a task's files. For a module that is not a WASI program, the input is passed unchanged. */
export async function createInputEncoder(
  kind: PreparedTask['kind'],
  invocation: TaskCommandBuilder,
): Promise<(job: JobDefinition, bytes: Uint8Array, common?: readonly ProgramFile[]) => ReadInput> {
  if (kind === 'task') return (_, bytes) => ({ fileOrder: '', encode: () => bytes })
  const { encodeProgramInput } = await import('@askee/wasi')
  return (job, bytes, common) => {
    const input = invocation.programInput(job, bytes, common)
    return {
      fileOrder: invocation.identifyFileOrder(input.files ?? []),
      encode: (conditions) => encodeProgramInput(invocation.withConditions(input, conditions)),
    }
  }
}
