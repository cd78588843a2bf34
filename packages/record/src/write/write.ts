import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import {
  BoundedMap,
  type Clock,
  CooperativeYield,
  type Digest,
  digestOf,
  type NodeId,
  parse,
  type Timers,
} from '@askee/core'
import { KIB, MIB } from '@askee/core/units'
import type { CampaignEvidence } from '@askee/requester'
import { asBuffer, TextBuffer } from '../bytes.ts'
import type { ContentKind } from '../format/layout.ts'
import type { RecordListing } from '../format/listing.ts'
import * as paths from '../format/paths.ts'
import type { PlainCall } from '../format/plain/calls.ts'
import { claimOf, readReceipts, VolunteerTally } from '../format/receipts.ts'
import {
  FORMAT_VERSION,
  type Line,
  type PartLine,
  type SecondAbout,
  type SecondHeader,
  secondHeaderSchema,
  signedBytesOf,
  type TaskLine,
} from '../format/schema.ts'
import { type Described, isSuccess, TABLE_HEADER } from '../format/summary.ts'
import { GeneratedFiles } from '../generated.ts'
import { INDEX_PROGRESS } from '../progress.ts'
import { WORDING } from '../wording/page.ts'
import { parseAuthor } from './authors.ts'
import { CallReader, splitText } from './calls.ts'
import { ContentWriter, type Split, split, type Writing } from './content.ts'
import { PathFinder, toListing } from './listing.ts'
import { openParts, openTaskData, type Part, type RecordedJob, type Source } from './parts.ts'
import { RemovedItems, tasksOf } from './removed.ts'
import { ValuesFile } from './values-file.ts'

/** The size at which the next file of the index begins. */
const INDEX_FILE_BYTES = 2 * MIB
const CHUNK_BYTES = 256 * KIB

interface Components extends Source {
  readonly clock: Clock
  readonly timers: Timers
  /** The version of Askee. */
  readonly version: string
}

export interface RecordOptions {
  /** Files of inputs and of shared data above this size are left out, and named by their digests. */
  readonly maxInputBytes?: number | undefined
  /** Each name may end with an ORCID iD, as in `Name <0000-0002-1825-0097>`. */
  readonly authors?: readonly string[] | undefined
  /** An SPDX identifier. */
  readonly license?: string | undefined
}

export interface ListOptions extends RecordOptions {
  /** How many entries of each kind to list. Default: as many as a saved record reports. */
  readonly maxEntries?: number | undefined
  readonly signal?: AbortSignal | undefined
}

/**
 * Streams the record of an ended job as a ZIP archive.
 * @throws AskeeError `compute/running`, `record/unavailable`. It does so before the stream begins, which can then fail only if
 * the job is deleted or the agent stops
 */
export async function writeRecord(
  components: Components,
  job: RecordedJob,
  options: RecordOptions = {},
): Promise<AsyncIterable<Uint8Array>> {
  return joinSmallChunks((await openWriter(components, job, options)).write())
}

/**
 * Lists what the record of a job would publish. It runs the writer and discards the bytes, so that the two cannot differ.
 * @throws AskeeError `compute/running`, `record/unavailable`
 */
export async function listRecord(
  components: Components,
  job: RecordedJob,
  options: ListOptions = {},
): Promise<RecordListing> {
  const writer = await openWriter(components, job, options)
  const finder = new PathFinder(components.home)
  const chunks = writer.write()
  let homeFoundIn: string | null = null
  for (;;) {
    options.signal?.throwIfAborted()
    const { done, value } = await chunks.next()
    if (done) return toListing(value, finder.bytes, components.home, homeFoundIn)
    finder.add(asBuffer(value))
    if (finder.first !== undefined) homeFoundIn ??= writer.files.current
  }
}

async function openWriter(
  components: Components,
  job: RecordedJob,
  options: ListOptions,
): Promise<RecordWriter> {
  const turn = new CooperativeYield(components)
  const parts = await openParts(components, job, turn)
  // A node that may not sign, such as a standby, fails here.
  components.identity.sign(signedBytesOf(new Uint8Array()))
  return new RecordWriter(components, { job, parts, removed: await RemovedItems.find(parts, turn) }, options)
}

interface OpenJob {
  readonly job: RecordedJob
  readonly parts: readonly Part[]
  readonly removed: RemovedItems
}

/** For each task: who returned its result, whose receipt is in the record, and who resumed another's checkpoint. */
type Tallies = Record<'returned' | 'signed' | 'resumed', VolunteerTally>

class RecordWriter {
  readonly files: ContentWriter
  readonly #components: Components
  readonly #job: OpenJob
  readonly #options: ListOptions
  readonly #authors: readonly ReturnType<typeof parseAuthor>[]
  readonly #created: Date
  readonly #turn: CooperativeYield
  readonly #generated: GeneratedFiles
  readonly #calls: CallReader
  readonly #values = new ValuesFile()
  readonly #table = new TextBuffer()
  readonly #index: Digest[] = []
  readonly #volunteers = new Set<NodeId>()
  readonly #removedFiles = new Set<string>()
  /** The parts of a job mostly have the same module and shared data. */
  readonly #common = new BoundedMap<Digest, Described>(8)
  #lines = new TextBuffer()

  constructor(components: Components, job: OpenJob, options: ListOptions) {
    this.#components = components
    this.#job = job
    this.#options = options
    this.#authors = (options.authors ?? []).map(parseAuthor)
    this.#created = new Date(components.clock.now())
    this.#turn = new CooperativeYield(components)
    this.files = new ContentWriter(this.#created, options.maxInputBytes)
    this.#calls = new CallReader(this.files, this.#turn)
    const onCall = async (call: PlainCall): Promise<void> => {
      this.#values.add(call)
      await this.#turn.pause()
    }
    this.#generated = new GeneratedFiles(FORMAT_VERSION, { onCall, maxEntries: options.maxEntries })
  }

  /** @returns the header, with as many entries in its inventory as the options ask for */
  async *write(): Writing<SecondHeader> {
    const { files } = this
    const generated = this.#generated
    this.#table.append(TABLE_HEADER)
    for (const part of this.#job.parts) yield* this.#part(part)
    yield* this.#flushIndex()
    const about = this.#describe()
    const text = (path: string, content = ''): Writing<Digest> =>
      files.file(path, () => [Buffer.from(content)])
    const hasValues = generated.values.count > 0
    const digests = {
      table: yield* files.file(paths.TABLE_PATH, () => this.#table.chunks()),
      ...(hasValues && { values: yield* files.file(paths.VALUES_PATH, () => this.#values.read()) }),
      page: yield* text(paths.PAGE_PATH, generated.page(about)),
      metadata: yield* text(paths.METADATA_PATH, generated.metadata(about)),
    }
    const header = parse({ ...about, generated: digests }, secondHeaderSchema)
    const signed = Buffer.from(`${JSON.stringify(header, null, 2)}\n`)
    yield* files.file(paths.HEADER_PATH, () => [signed])
    const signature = this.#components.identity.sign(signedBytesOf(signed))
    yield* files.file(paths.SIGNATURE_PATH, () => [signature])
    yield* files.zip.end()
    const contents = generated.contents.list(about.program, this.#options.maxEntries)
    return { ...header, inventory: { ...header.inventory, contents } }
  }

  #describe(): SecondAbout {
    const { requester, identity, version } = this.#components
    const { id, title, campaigns } = this.#job.job
    const { summary, contents, withheld } = this.#generated
    const { program: path = 'the program', unsent = 0 } = campaigns.at(-1)?.job ?? {}
    const program = path.replace(/^.*[\\/]/s, '').slice(0, 200)
    // Sorted, because the order of first results would connect names with receipts.
    const names = [...this.#volunteers].flatMap((node) => requester.attributions.of(node).name ?? []).sort()
    for (const name of names) contents.addVolunteer(name)
    const ended = campaigns.reduce((latest, one) => Math.max(latest, one.ended ?? -1), -1)
    return {
      format: 'askee-record',
      version: FORMAT_VERSION,
      wording: WORDING,
      signer: identity.id,
      created: this.#created.toISOString(),
      ended: ended < 0 ? undefined : new Date(ended).toISOString(),
      askee: version,
      job: id as Digest,
      title,
      program,
      authors: this.#authors.map(({ name }) => name),
      orcids: this.#authors.map(({ orcid }) => orcid),
      license: this.#options.license,
      tasks: summary.counts.tasks,
      lost: summary.counts.lost,
      unsent,
      volunteers: { count: this.#volunteers.size, names },
      index: this.#index,
      inventory: {
        withheld,
        removedFiles: this.#removedFiles.size,
        severalVersions: contents.severalVersions(program),
        contents: contents.list(program),
      },
    }
  }

  /** Whether the record has a task's input and output, and so needs its program and its shared data. */
  #isPublished(part: Part, task: number): boolean {
    return (
      part.nameOf(task) !== null &&
      part.evidence.task(task).result !== null &&
      !this.#job.removed.isIn(part, task)
    )
  }

  async *#part(part: Part): Writing<void> {
    const { evidence, signed, labels } = part
    const { manifest } = signed
    const image = sharedImageOf(manifest)
    const source = tasksOf(part).some((task) => this.#isPublished(part, task)) ? evidence : undefined
    const module = yield* this.#commonContent(
      part,
      'module',
      manifest.module,
      source && (() => source.open(manifest.module)),
    )
    const shared =
      image &&
      (yield* this.#commonContent(part, 'shared', image.digest, source && (() => source.openImage(image))))
    const line: PartLine = {
      type: 'part',
      manifest: asBuffer(evidence.manifest).toString('base64'),
      assurance: evidence.assurance,
      loweredF: evidence.loweredF,
      okExit: labels.okExit ?? [],
      module: module.content,
      shared: shared?.content,
    }
    await this.#generated.addPart(line, signed, module, shared)
    yield* this.#append(line)
    const tallies = yield* this.#receipts(part)
    for (const task of tasksOf(part)) yield* this.#append(yield* this.#task(part, task, tallies))
  }

  /** @param open absent if no result needs the content, of which only the digest is then published */
  async *#commonContent(
    part: Part,
    kind: ContentKind,
    digest: Digest,
    open: (() => ReturnType<CampaignEvidence['open']>) | undefined,
  ): Writing<Described> {
    const known = open && this.#common.get(digest)
    if (known !== undefined) return known
    const stored = await open?.()
    const data = stored && (await split(kind, stored, true))
    const leftOut = await this.#job.removed.filesOf(part, data?.layout.files.map(({ name }) => name) ?? [])
    for (const name of leftOut) this.#removedFiles.add(name)
    const described = yield* this.files.content(kind, digest, data, { leftOut })
    if (data !== undefined) this.#common.set(digest, described)
    return described
  }

  /**
   * A receipt names its volunteer, so it is included only if the volunteer's terms allow that. A batch with a rejected result
   * is withheld too, because it would accuse the volunteer in public.
   */
  async *#receipts({ evidence, signed, nameOf, inputOf }: Part): Writing<Tallies> {
    const create = (): VolunteerTally => new VolunteerTally(signed.manifest.count)
    const tallies = { returned: create(), signed: create(), resumed: create() }
    for (const document of evidence.receipts()) {
      await this.#turn.pause()
      const { v, node, receipts } = readReceipts(document)
      const agreeing: number[] = []
      let isPublic = this.#components.requester.attributions.of(node).mayShowId
      for (const receipt of receipts) {
        const { result } = evidence.task(receipt.task)
        if (result === null) continue
        if (claimOf(receipt) !== claimOf({ ...result, input: inputOf(receipt.task) })) isPublic = false
        else if (nameOf(receipt.task) !== null) agreeing.push(receipt.task)
      }
      for (const task of agreeing) {
        this.#volunteers.add(node)
        tallies.returned.add(task, node)
        if (isPublic) tallies.signed.add(task, node)
        if (v === 2) tallies.resumed.add(task, node)
      }
      if (!isPublic || agreeing.length === 0) continue
      this.#generated.contents.addReceiptBytes(document.byteLength)
      yield* this.#append({ type: 'receipts', document: asBuffer(document).toString('base64') })
    }
    return tallies
  }

  async *#task(part: Part, index: number, tallies: Tallies): Writing<Line> {
    const [name, digest] = [part.nameOf(index), part.inputOf(index)]
    if (name === null) {
      this.#generated.summary.counts.replaced++
      return { type: 'replaced', input: digest }
    }
    const { result, decidedBy, cpuTimeMs, failure } = part.evidence.task(index)
    const isPublished = this.#isPublished(part, index)
    const open = async (kind: 'input' | 'output'): Promise<Split | undefined> =>
      isPublished ? openTaskData(part, index, kind) : undefined
    const input = yield* this.files.content('input', digest, await open('input'))
    const line: TaskLine = { type: 'task', name, input: input.content, failure: failure ?? undefined }
    let output: Described | undefined
    if (result !== null) {
      const data = await open('output')
      const isOk = isSuccess(result.trap, data?.layout, part.labels.okExit ?? [])
      output = yield* this.files.content('output', result.output, data, {
        resultPathOf: (...file) => paths.resultPath(name, isOk, ...file),
      })
      line.result = {
        output: output.content,
        trap: result.trap,
        fuel: String(result.fuel),
        cpuTimeMs: cpuTimeMs === null ? undefined : Math.round(cpuTimeMs),
        decidedBy,
        volunteers: tallies.returned.of(index),
        receipts: tallies.signed.of(index),
        isResumed: tallies.resumed.of(index) > 0 || undefined,
      }
    }
    this.#generated.contents.countReceipts(line.result?.receipts ?? 0)
    const text = isPublished ? undefined : await this.#calls.formatExcerpt(part, index)
    const excerpt = text && (yield* this.files.content('output', digestOf(text), await splitText(text)))
    line.excerpt = excerpt?.content
    this.#values.beginTask(this.#calls.derive.bind(this.#calls, part, index, isPublished))
    this.#table.append(await this.#generated.addTask(line, input, output, excerpt))
    return line
  }

  async *#append(line: Line): Writing<void> {
    await this.#turn.pause()
    if (this.#lines.size >= INDEX_FILE_BYTES) yield* this.#flushIndex()
    this.#lines.append(`${JSON.stringify(line)}\n`)
  }

  async *#flushIndex(): Writing<void> {
    this.#index.push(yield* this.files.file(paths.indexPath(this.#index.length), () => this.#lines.chunks()))
    this.#lines = new TextBuffer()
    INDEX_PROGRESS.publish(undefined)
  }
}

async function* joinSmallChunks(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let pending: Uint8Array[] = []
  let size = 0
  for await (const chunk of chunks) {
    pending.push(chunk)
    size += chunk.byteLength
    if (size < CHUNK_BYTES) continue
    yield pending.length === 1 ? chunk : Buffer.concat(pending)
    pending = []
    size = 0
  }
  yield Buffer.concat(pending)
}
