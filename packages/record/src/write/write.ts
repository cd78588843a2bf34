import type { CampaignEvidence, CampaignSummary, Requester } from '@askee/compute'
import { requiresZkProof, type SignedManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import {
  AskeeError,
  BoundedMap,
  type CampaignId,
  type Clock,
  CooperativeYield,
  type Digest,
  type NodeId,
  parse,
  type Timers,
} from '@askee/core'
import { KIB, MIB } from '@askee/core/units'
import type { Identity } from '@askee/keys'
import { asBuffer, TextBuffer } from '../bytes.ts'
import type { ContentKind } from '../format/layout.ts'
import { renderMetadata } from '../format/metadata.ts'
import { renderPage } from '../format/page.ts'
import * as paths from '../format/paths.ts'
import { claimOf, readReceipts, VolunteerTally } from '../format/receipts.ts'
import {
  type About,
  headerSchema,
  type Line,
  type PartLine,
  signedBytesOf,
  type TaskLine,
} from '../format/schema.ts'
import { type Described, isSuccess, Summary, TABLE_HEADER } from '../format/summary.ts'
import { INDEX_PROGRESS } from '../progress.ts'
import { ContentWriter, type Split, split, type Writing } from './content.ts'

/** The size at which the next file of the index begins. */
const INDEX_FILE_BYTES = 2 * MIB
const CHUNK_BYTES = 256 * KIB

interface Components {
  readonly requester: Pick<Requester, 'evidence' | 'taskNames' | 'attributions'>
  readonly identity: Identity
  readonly clock: Clock
  readonly timers: Timers
  /** The version of Askee. */
  readonly version: string
  /** The user's folder. The name of a task may begin with its path, if the job's inputs lie far apart. */
  readonly home: string
}

export interface RecordedJob {
  readonly id: string
  readonly title: string
  /** Oldest first. */
  readonly campaigns: readonly { readonly id: string; readonly job?: Labels | undefined }[]
}

type Labels = Pick<NonNullable<CampaignSummary['job']>, 'program' | 'format' | 'okExit' | 'unsent'>

export interface RecordOptions {
  /** Files of inputs and of shared data above this size are left out, and named by their digests. */
  readonly maxInputBytes?: number | undefined
  readonly authors?: readonly string[] | undefined
  /** An SPDX identifier. */
  readonly license?: string | undefined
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
  const { requester, identity } = components
  const turn = new CooperativeYield(components)
  const refuse = (why: string): AskeeError =>
    new AskeeError('record/unavailable', `the job has no record: ${why}`)
  for (const { id } of job.campaigns) {
    const evidence = requester.evidence(id as CampaignId)
    const { manifest } = verifyManifest(evidence.manifest)
    if (requiresZkProof(manifest)) throw refuse('its results are proofs, which name their volunteers')
    if (manifest.requester !== identity.id) throw refuse('it was sent under another key')
    if ((await evidence.open(manifest.inputs)) === undefined)
      throw refuse('an earlier version of Askee has deleted the list of its inputs. Run the job again')
    await turn.pause()
  }
  // A node that may not sign, such as a standby, fails here.
  identity.sign(signedBytesOf(new Uint8Array()))
  return joinSmallChunks(new RecordWriter(components, options).write(job))
}

/** One campaign of the job. */
interface Part {
  readonly evidence: CampaignEvidence
  readonly signed: SignedManifest
  readonly labels: Labels
  /** Null for a task that was replaced. */
  nameOf(task: number): string | null
  inputOf(task: number): Digest
}

/** For each task: who returned its result, whose receipt is in the record, and who resumed another's checkpoint. */
type Tallies = Record<'returned' | 'signed' | 'resumed', VolunteerTally>

class RecordWriter {
  readonly #components: Components
  readonly #options: RecordOptions
  readonly #created: Date
  readonly #turn: CooperativeYield
  readonly #files: ContentWriter
  readonly #summary = new Summary()
  readonly #table = new TextBuffer()
  readonly #index: Digest[] = []
  readonly #volunteers = new Set<NodeId>()
  /** The parts of a job mostly have the same module and shared data. */
  readonly #common = new BoundedMap<Digest, Described>(8)
  #lines = new TextBuffer()

  constructor(components: Components, options: RecordOptions) {
    this.#components = components
    this.#options = options
    this.#created = new Date(components.clock.now())
    this.#turn = new CooperativeYield(components)
    this.#files = new ContentWriter(this.#created, options.maxInputBytes)
  }

  async *write(job: RecordedJob): Writing<void> {
    const files = this.#files
    this.#table.append(TABLE_HEADER)
    for (const { id, job: labels = {} } of job.campaigns)
      yield* this.#part(await this.#open(id as CampaignId, labels))
    yield* this.#flushIndex()
    const about = this.#describe(job)
    const generated = {
      table: yield* files.file(paths.TABLE_PATH, this.#table.chunks()),
      page: yield* files.file(paths.PAGE_PATH, [Buffer.from(renderPage(about, this.#summary))]),
      metadata: yield* files.file(paths.METADATA_PATH, [Buffer.from(renderMetadata(about, this.#summary))]),
    }
    const header = Buffer.from(`${JSON.stringify(parse({ ...about, generated }, headerSchema), null, 2)}\n`)
    yield* files.file(paths.HEADER_PATH, [header])
    yield* files.file(paths.SIGNATURE_PATH, [this.#components.identity.sign(signedBytesOf(header))])
    yield* files.zip.end()
  }

  #describe({ id, title, campaigns }: RecordedJob): About {
    const { requester, identity, version } = this.#components
    const { program = 'the program', unsent = 0 } = campaigns.at(-1)?.job ?? {}
    const names = [...this.#volunteers].flatMap((node) => requester.attributions.of(node).name ?? [])
    return {
      format: 'askee-record',
      version: 1,
      signer: identity.id,
      created: this.#created.toISOString(),
      askee: version,
      job: id as Digest,
      title,
      program: program.replace(/^.*[\\/]/s, '').slice(0, 200),
      authors: [...(this.#options.authors ?? [])],
      license: this.#options.license,
      tasks: this.#summary.counts.tasks,
      lost: this.#summary.counts.lost,
      unsent,
      // Sorted, because the order of first results would connect names with receipts.
      volunteers: { count: this.#volunteers.size, names: names.sort() },
      index: this.#index,
    }
  }

  async #open(id: CampaignId, labels: Labels): Promise<Part> {
    const { requester, home } = this.#components
    const evidence = requester.evidence(id)
    const signed = verifyManifest(evidence.manifest)
    const list = await evidence.open(signed.manifest.inputs)
    if (list === undefined) throw new AskeeError('record/unavailable', 'the job was deleted')
    const inputs = asBuffer(await list.read(0, list.size))
    const names = requester.taskNames(id)
    return {
      evidence,
      signed,
      labels,
      nameOf: (task) => (names === undefined ? String(task) : toPublicName(names[task] ?? null, home)),
      inputOf: (task) => inputs.toString('hex', 32 * task, 32 * task + 32) as Digest,
    }
  }

  async *#part(part: Part): Writing<void> {
    const { evidence, signed, labels } = part
    const { manifest } = signed
    const image = sharedImageOf(manifest)
    const module = yield* this.#commonContent('module', manifest.module, () => evidence.open(manifest.module))
    const shared =
      image && (yield* this.#commonContent('shared', image.digest, () => evidence.openImage(image)))
    const line: PartLine = {
      type: 'part',
      manifest: asBuffer(evidence.manifest).toString('base64'),
      assurance: evidence.assurance,
      loweredF: evidence.loweredF,
      okExit: labels.okExit ?? [],
      module: module.content,
      shared: shared?.content,
    }
    this.#summary.addPart(line, signed, module, shared)
    yield* this.#append(line)
    const tallies = yield* this.#receipts(part)
    for (let index = 0; index < manifest.count; index++)
      yield* this.#append(yield* this.#task(part, index, tallies))
  }

  async *#commonContent(
    kind: ContentKind,
    digest: Digest,
    open: () => ReturnType<CampaignEvidence['open']>,
  ): Writing<Described> {
    const known = this.#common.get(digest)
    if (known !== undefined) return known
    const stored = await open()
    const described = yield* this.#files.content(kind, digest, stored && (await split(kind, stored, true)))
    this.#common.set(digest, described)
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
      if (isPublic && agreeing.length > 0)
        yield* this.#append({ type: 'receipts', document: asBuffer(document).toString('base64') })
    }
    return tallies
  }

  async *#task({ evidence, labels, nameOf, inputOf }: Part, index: number, tallies: Tallies): Writing<Line> {
    const [name, digest] = [nameOf(index), inputOf(index)]
    if (name === null) {
      this.#summary.counts.replaced++
      return { type: 'replaced', input: digest }
    }
    const { result, decidedBy, cpuTimeMs, failure } = evidence.task(index)
    const open = async (kind: ContentKind, sha256: Digest): Promise<Split | undefined> => {
      const stored = await evidence.open(sha256)
      if (stored === undefined) return undefined
      const data = await split(kind, stored, labels.format !== 'task')
      // A WASI program exits or traps. So these bytes, of a job that states no format, only resemble a program's output.
      return data.layout.exitCode === null && result?.trap === null ? split(kind, stored, false) : data
    }
    const input = yield* this.#files.content('input', digest, await open('input', digest))
    const line: TaskLine = { type: 'task', name, input: input.content, failure: failure ?? undefined }
    let output: Described | undefined
    if (result !== null) {
      const data = await open('output', result.output)
      const isOk = isSuccess(result.trap, data?.layout, labels.okExit ?? [])
      output = yield* this.#files.content('output', result.output, data, (...file) =>
        paths.resultPath(name, isOk, ...file),
      )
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
    this.#table.append(await this.#summary.addTask(line, input, output))
    return line
  }

  async *#append(line: Line): Writing<void> {
    await this.#turn.pause()
    if (this.#lines.size >= INDEX_FILE_BYTES) yield* this.#flushIndex()
    this.#lines.append(`${JSON.stringify(line)}\n`)
  }

  async *#flushIndex(): Writing<void> {
    this.#index.push(yield* this.#files.file(paths.indexPath(this.#index.length), this.#lines.chunks()))
    this.#lines = new TextBuffer()
    INDEX_PROGRESS.publish(undefined)
  }
}

function toPublicName(name: string | null, home: string): string | null {
  if (name === null) return null
  const path = name.replaceAll('\\', '/')
  const prefix = `${home.replaceAll('\\', '/').replace(/^[^/]*\//, '')}/`
  // A home such as /root cannot be told from a folder of the job.
  return /.\/./.test(prefix) && path.startsWith(prefix) ? `~/${path.slice(prefix.length)}` : path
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
