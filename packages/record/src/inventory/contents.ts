/** Sorts a record's files into the kinds of content that its author and its page list. */
import { CONTENT_KINDS, type ContentGroup, MAX_ENTRIES, MAX_ENTRY_NAME_LENGTH } from '../format/listing.ts'
import { isFunctionTask, LARGE_VALUE_FILE, readBatch, readFile } from '../format/plain/batch.ts'
import { findScriptArgs, findSources, SUPPORT_FILE } from '../format/python.ts'
import type { TaskLine } from '../format/schema.ts'
import type { Described, NamedFile } from '../format/summary.ts'
import { HashTable } from '../hash-table.ts'
import { Group } from './group.ts'
import { importPathOf, SentModules } from './modules.ts'
import { findVariables } from './variables.ts'
import { Versions } from './versions.ts'

type Kind = ContentGroup['kind']

/** The key of the WebAssembly module among the {@link Versions}. No file has this name. */
const PROGRAM = '/program'
const DEFAULT_ENTRIES = 100
const ITEM_FILE = /^\.askee-items\/[^/]+\//
const DEFINITION = /^[ \t]*(?:async )?(?:def|class) (\w+)/m

export class Contents {
  isPython = false
  readonly modules: SentModules
  readonly #groups: ReadonlyMap<Kind, Group>
  readonly #versions = new Versions()
  readonly #seen = new HashTable()
  /** The shared data of a part whose first input, which names the script, is yet to come. */
  #shared: Described | undefined
  #isFirstTask = false
  #script: string | undefined
  /** The files of a part's first task that may be small shared ones, which travel in every input. */
  readonly #undecided = new Map<string, NamedFile>()
  /** The size of each large value that the record has, by its file's name. */
  readonly #largeValues = new Map<string, number>()
  /** The size of the largest value that each variable has in any task. */
  readonly #variables = new Map<string, number>()

  /** @param maxEntries how many entries of each kind {@link list} can return */
  constructor(maxEntries = 0) {
    const kept = Math.max(maxEntries, DEFAULT_ENTRIES)
    this.modules = new SentModules(kept)
    this.#groups = new Map(
      CONTENT_KINDS.map((kind) => [kind, new Group(kind === 'volunteers' ? undefined : kept)]),
    )
  }

  async addPart(module: Described, shared: Described | undefined): Promise<void> {
    this.#decide()
    this.#versions.beginPart()
    this.#shared = shared
    this.#isFirstTask = true
    const { sha256, stored } = module.content
    if (stored === undefined) return
    this.#versions.add(PROGRAM, sha256)
    if (this.#seen.add(sha256) === 0) this.#group('program').add({ name: '', bytes: stored.bytes })
  }

  async addTask(line: TaskLine, input: Described, output?: Described, excerpt?: Described): Promise<void> {
    const isFunction = isFunctionTask(input, output)
    this.isPython ||= isFunction || excerpt !== undefined
    const isFirst = this.#isFirstTask && input.layout !== undefined
    if (isFirst) await this.#readProgram(input, isFunction)
    else if (input.layout !== undefined) this.#decide(filesOf(input).map(([, file]) => file))
    await this.#addShared()
    for (const [index, file] of filesOf(input)) {
      if (file.name !== 'stdin') await this.#addFile(input, index, file, { name: line.name, isFirst })
      else if (!isFunction || file.path === undefined) this.#add('inputs', { ...file, name: line.name })
      else this.#add('items', { ...file, name: `calls of task ${line.name}` })
    }
    if (isFunction) await this.#addVariables(input, line.name)
    for (const [, file] of [...filesOf(output), ...filesOf(excerpt)])
      this.#group('results').add({ name: file.path?.replace(/^results\//, '') ?? '', bytes: file.bytes })
  }

  /** @param program the name of the program, the script or the function */
  list(program: string, maxEntries?: number): ContentGroup[] {
    const programName = this.isPython ? 'Python interpreter' : program
    return CONTENT_KINDS.flatMap((kind) => {
      const { count, bytes, entries } = this.filesOf(kind)
      const limit =
        maxEntries ?? (['packages', 'variables', 'volunteers'].includes(kind) ? MAX_ENTRIES : DEFAULT_ENTRIES)
      const listed = entries.slice(0, limit).map(({ name, version, bytes }) => ({
        name: cut(kind === 'program' ? programName : name),
        ...(version !== undefined && { version: cut(version) }),
        bytes,
      }))
      return count === 0 ? [] : { kind, count, bytes, entries: listed }
    })
  }

  /** Call it after the last task. */
  filesOf(kind: Kind): Group {
    this.#decide()
    if (kind === 'packages') return this.modules.packages()
    if (kind === 'variables') {
      const group = new Group()
      for (const [name, bytes] of [...this.#variables].sort(([, a], [, b]) => b - a))
        group.add({ name, bytes })
      return group
    }
    return kind === 'code' ? Group.join([this.#group(kind), ...this.modules.own()]) : this.#group(kind)
  }

  addVolunteer(name: string): void {
    this.#group('volunteers').add({ name, bytes: Buffer.byteLength(name) })
  }

  /** Only the receipts of the record's results count, as in its verification. A signed batch may have others too. */
  countReceipts(count: number): void {
    this.#group('receipts').count += count
  }

  addReceiptBytes(bytes: number): void {
    this.#group('receipts').bytes += bytes
  }

  severalVersions(program: string): { name: string; count: number }[] {
    const programName = this.isPython ? 'the Python interpreter' : program
    return this.#versions
      .list()
      .slice(0, MAX_ENTRIES)
      .map(({ name, count }) => ({ name: cut(name === PROGRAM ? programName : name), count }))
  }

  #group(kind: Kind): Group {
    return this.#groups.get(kind) as Group
  }

  async #readProgram(input: Described, isFunction: boolean): Promise<void> {
    this.#isFirstTask = false
    this.#script = findScriptArgs(input.layout?.command?.args ?? [])?.[0]?.replace(/^\.?\//, '')
    this.isPython ||= this.#script !== undefined
    if (!isFunction) return
    const [batch, pickled] = [await readBatch(input), await readFile(input, 'stdin')]
    if (typeof batch === 'string' || typeof pickled === 'string') return
    this.modules.addOwn(batch.ownModules)
    for (const source of findSources(pickled, { maxCount: Infinity, maxLength: Infinity })) {
      const defined = DEFINITION.exec(source)?.[1]
      const name = defined === undefined ? 'lambda' : `${defined}()`
      // Lambdas have no name by which to recognize another version.
      if (defined !== undefined) this.#versions.add(name, source)
      if (this.#seen.add(source) === 0) this.#group('code').add({ name, bytes: Buffer.byteLength(source) })
    }
  }

  /** Every task is read, because the calls of an executor may each have another function. */
  async #addVariables(input: Described, task: string): Promise<void> {
    const [, file] = filesOf(input).find(([, { name }]) => name === 'stdin') ?? []
    if (file?.path === undefined) return
    const pickled = await readFile(input, 'stdin')
    const found = typeof pickled === 'string' ? undefined : findVariables(pickled, this.#largeValues)
    for (const [name, bytes] of found ?? [
      [`(any in task ${task}, whose calls could not be read)`, file.bytes] as const,
    ])
      this.#variables.set(name, Math.max(bytes, this.#variables.get(name) ?? 0))
  }

  async #addShared(): Promise<void> {
    const shared = this.#shared
    this.#shared = undefined
    for (const [index, file] of filesOf(shared)) await this.#addFile(shared as Described, index, file)
  }

  /** @param task absent for a file of the shared data */
  async #addFile(
    data: Described,
    index: number,
    file: NamedFile,
    task?: { name: string; isFirst: boolean },
  ): Promise<void> {
    const { name, sha256 } = file
    const importPath = importPathOf(name)
    if (importPath !== undefined && file.path !== undefined) {
      // A package's version is in its name, and its files would only repeat it.
      if (this.modules.isOwn(importPath)) this.#versions.add(importPath, sha256)
      if (!this.#isNew(file)) return
      const dependency = await this.modules.add({ ...file, name: importPath }, data, index)
      if (dependency !== undefined) this.#versions.add(dependency.name, dependency.version)
    } else if (SUPPORT_FILE.test(name) || name === '.askee/aliases') this.#add('runtime', file)
    else if (LARGE_VALUE_FILE.test(name)) {
      if (file.path !== undefined) this.#largeValues.set(name, file.bytes)
      this.#add('items', file)
    } else if (ITEM_FILE.test(name)) this.#add('inputs', { ...file, name: name.replace(ITEM_FILE, '') })
    else {
      const isCode = name === this.#script || (this.isPython && name.endsWith('.py'))
      const isInput = !isCode && task !== undefined && isNamedBy(name, task.name)
      if (!isInput) this.#versions.add(name, sha256)
      if (task?.isFirst && !isCode && !isInput) this.#undecided.set(name, file)
      else this.#add(isCode ? 'code' : task === undefined ? 'shared' : 'inputs', file)
    }
  }

  /** @param second the files of the part's second task, if it has one. A file that it lacks is an input */
  #decide(second?: readonly NamedFile[]): void {
    if (this.#undecided.size === 0) return
    const digests = second && new Map(second.map(({ name, sha256 }) => [name, sha256]))
    for (const [name, file] of this.#undecided)
      this.#add(digests === undefined || digests.get(name) === file.sha256 ? 'shared' : 'inputs', file)
    this.#undecided.clear()
  }

  #isNew({ name, sha256 }: NamedFile): boolean {
    return this.#seen.add(`${sha256}/${name}`) === 0
  }

  #add(kind: Kind, file: NamedFile): void {
    if (this.#isNew(file)) this.#group(file.path === undefined ? 'leftOut' : kind).add(file)
  }
}

/** Whether a file is the input after which its task is named, as opposed to a small file that every task gets. */
function isNamedBy(file: string, task: string): boolean {
  const words = new Set(task.split(/[/,=]/))
  return file.split('/').some((segment) => words.has(segment))
}

/** The files that are not empty, with their indexes. */
function filesOf(data: Described | undefined): [number, NamedFile][] {
  return (data?.content.stored?.files ?? []).flatMap((file, i): [number, NamedFile][] =>
    file.bytes === 0 ? [] : [[i, { ...file, name: data?.layout?.files[i]?.name ?? '' }]],
  )
}

function cut(text: string): string {
  return text.slice(0, MAX_ENTRY_NAME_LENGTH)
}
