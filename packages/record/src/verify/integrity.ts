/** Verifies every digest and signature of a record, in one pass over its index. */
import { createHash, type Hash } from 'node:crypto'
import { type SignedManifest, verifyManifest } from '@askee/compute-protocol/manifest'
import { programDigestOf, sharedImageOf } from '@askee/compute-protocol/shared-image'
import { AskeeError, BoundedMap, type Digest, digestOf, type NodeId, orUndefined, utf8 } from '@askee/core'
import { digestOfChunks, invalidRecord, readChunks, type StoredBytes } from '../bytes.ts'
import type { ContentKind } from '../format/layout.ts'
import {
  HEADER_PATH,
  METADATA_PATH,
  PAGE_PATH,
  resultPath,
  TABLE_PATH,
  VALUES_PATH,
} from '../format/paths.ts'
import { parsePositions } from '../format/plain/batch.ts'
import { type PlainCall, readExcerpt } from '../format/plain/calls.ts'
import { claimOf, readReceipts, VolunteerTally } from '../format/receipts.ts'
import type { Content, Header, Line, PartLine, TaskLine } from '../format/schema.ts'
import { type Described, isSuccess, type Summary, TABLE_HEADER } from '../format/summary.ts'
import { GeneratedFiles } from '../generated.ts'
import { HashTable } from '../hash-table.ts'
import { type ContentReader, Difference, type OpenContent } from './content.ts'
import type { RecordFiles } from './files.ts'
import type { Findings } from './findings.ts'

/** The latest time that a date can hold. */
const MAX_TIMESTAMP = 8.64e15

interface Part {
  readonly line: PartLine
  readonly signed: SignedManifest
  readonly inputs: Hash
  readonly signers: VolunteerTally
  /** Counts the receipts of each task, those of each task and claim, and those of resumed runs. */
  readonly claims: HashTable
  /** The index of the next task. */
  next: number
}

/** @throws AskeeError `record/invalid` */
export function readManifest({ manifest }: PartLine): SignedManifest {
  try {
    const signed = verifyManifest(Buffer.from(manifest, 'base64'))
    if (signed.manifest.created <= MAX_TIMESTAMP) return signed
  } catch (error) {
    if (!(error instanceof AskeeError)) throw error
  }
  throw invalidRecord("the job's signed manifest was changed, or needs a newer Askee")
}

export class IntegrityCheck {
  readonly summary: Summary
  /** The keys that signed the verified receipts. */
  readonly signers = new Set<NodeId>()
  /** How many tasks have an input, a result, a program or shared data that is absent, and so was not verified. */
  incomplete = 0
  /** How many tasks have plain values without the output that they come from. */
  excerpts = 0
  /** False if another release has worded the page and the metadata. */
  isPageCompared = true
  readonly #generated: GeneratedFiles
  readonly #signedValues: Digest | undefined
  readonly #header: Header
  readonly #files: RecordFiles
  readonly #contents: ContentReader
  readonly #findings: Findings
  readonly #table = createHash('sha256').update(TABLE_HEADER)
  readonly #campaigns = new Set<string>()
  readonly #common = new BoundedMap<Digest, OpenContent>(8)
  #part: Part | undefined
  #isPartComplete = true

  constructor(header: Header, files: RecordFiles, contents: ContentReader, findings: Findings) {
    this.#signedValues = header.version === 1 ? undefined : header.generated.values
    const maxValueBytes = (this.#signedValues && files.use(VALUES_PATH)?.size) || 0
    this.#generated = new GeneratedFiles(header.version, { maxValueBytes })
    this.summary = this.#generated.summary
    this.#header = header
    this.#files = files
    this.#contents = contents
    this.#findings = findings
  }

  async add(line: Line): Promise<void> {
    if (line.type === 'part') return this.#beginPart(line)
    const part = this.#part
    if (part === undefined) throw invalidRecord('the index does not begin with a manifest')
    if (line.type === 'receipts') return this.#addReceipts(part, Buffer.from(line.document, 'base64'))
    part.inputs.update(line.type === 'task' ? line.input.sha256 : line.input, 'hex')
    const index = part.next++
    if (line.type === 'replaced') this.summary.counts.replaced++
    else await this.#findings.attempt(line.name, () => this.#addTask(part, index, line))
  }

  async end(): Promise<void> {
    if (this.#part === undefined) throw invalidRecord('the index is empty')
    this.#endPart()
    const findings = this.#findings
    const { generated } = this.#header
    // The generated files and the list of files depend on all others, so after a difference they would only repeat it.
    if (findings.count > 0) return
    const { tasks, lost } = this.summary.counts
    if (this.#header.tasks !== tasks || this.#header.lost !== lost)
      findings.add(undefined, `${HEADER_PATH} miscounts the tasks`)
    const table = this.#table.digest('hex')
    await this.#checkGenerated(TABLE_PATH, generated.table, () => generated.table === table)
    const { values } = this.#generated
    const before = findings.count
    if (this.#signedValues !== undefined)
      await this.#checkGenerated(VALUES_PATH, this.#signedValues, (file) => values.matches(readChunks(file)))
    else if (values.count > 0) findings.add(undefined, `${VALUES_PATH} is missing`)
    // The page shows the values, which were derived only up to the size of their file.
    if (findings.count > before) return
    const worded = [
      [PAGE_PATH, generated.page, this.#generated.page(this.#header)],
      [METADATA_PATH, generated.metadata, this.#generated.metadata(this.#header)],
    ] as const
    for (const [path, signed, text] of worded) {
      this.isPageCompared &&= text !== undefined
      await this.#checkGenerated(path, signed, () => text === undefined || signed === digestOf(utf8(text)))
    }
    if (findings.count > 0) return
    for await (const file of this.#files.unlisted()) findings.addUnlisted(file)
  }

  /** @param isDerived whether the file, which has its signed digest, is what the index gives */
  async #checkGenerated(
    path: string,
    signed: Digest,
    isDerived: (file: StoredBytes) => boolean | Promise<boolean>,
  ): Promise<void> {
    const findings = this.#findings
    const file = this.#files.use(path)
    if (file === undefined) findings.add(undefined, `${path} is missing`)
    else if ((await digestOfChunks(readChunks(file))) !== signed)
      findings.add(undefined, `${path} was changed`)
    else if (!(await isDerived(file))) findings.add(undefined, `${path} does not show what the record holds`)
  }

  async #beginPart(line: PartLine): Promise<void> {
    this.#endPart()
    const signed = readManifest(line)
    const { manifest } = signed
    if (this.#campaigns.has(signed.id)) throw invalidRecord('a part of the job occurs twice')
    this.#campaigns.add(signed.id)
    const signers = new VolunteerTally(manifest.count)
    this.#part = { line, signed, inputs: createHash('sha256'), signers, claims: new HashTable(), next: 0 }
    if (manifest.requester !== this.#header.signer)
      this.#findings.add(undefined, `the job was sent by another key, ${manifest.requester}`)
    await this.#findings.attempt(undefined, async () => {
      if (line.module.sha256 !== manifest.module)
        throw new Difference('the program is not the one that was sent')
      if (line.shared?.sha256 !== sharedImageOf(manifest)?.digest)
        throw new Difference('the shared data is not what was sent')
      const module = await this.#verifyCommon('module', line.module)
      const shared = line.shared && (await this.#verifyCommon('shared', line.shared))
      this.#isPartComplete = [module, shared ?? module].every(({ sources }) => sources)
      await this.#generated.addPart(line, signed, module, shared)
    })
  }

  #endPart(): void {
    if (this.#part === undefined) return
    const { signed, inputs, next } = this.#part
    const { count } = signed.manifest
    if (next !== count) this.#findings.add(undefined, `the list has ${next} tasks, but ${count} were sent`)
    else if (inputs.digest('hex') !== signed.manifest.inputs)
      this.#findings.add(undefined, "the tasks' inputs are not those that were sent")
  }

  async #verifyCommon(kind: ContentKind, content: Content): Promise<OpenContent> {
    const key = digestOf(utf8(JSON.stringify([kind, content])))
    const opened = this.#common.get(key) ?? (await this.#contents.open(kind, content))
    if (this.#common.get(key) === undefined) await this.#contents.verify(kind, opened)
    this.#common.set(key, opened)
    return opened
  }

  #addReceipts({ signed, signers, claims, next }: Part, document: Uint8Array): void {
    const { id, manifest } = signed
    const batch = orUndefined(() => readReceipts(document))
    const isOwn =
      batch?.campaign === id &&
      batch.module === programDigestOf(manifest) &&
      batch.receipts.every(({ task }) => task < manifest.count)
    if (!isOwn || next > 0) {
      this.#findings.add(undefined, 'a receipt was changed, or belongs to another job')
      return
    }
    this.signers.add(batch.node)
    for (const receipt of batch.receipts) {
      claims.add(`${receipt.task}`)
      claims.add(`${receipt.task}/${claimOf(receipt)}`)
      if (batch.v === 2) claims.add(`${receipt.task}/resumed`)
      signers.add(receipt.task, batch.node)
    }
  }

  async #addTask({ line: { okExit }, signers, claims }: Part, index: number, line: TaskLine): Promise<void> {
    const { name, result } = line
    const input = await this.#contents.open('input', line.input)
    await this.#contents.verify('input', input)
    let output: Described | undefined
    if (result !== undefined) {
      const opened = await this.#contents.open('output', result.output)
      const isOk = isSuccess(result.trap, opened.layout, okExit)
      await this.#contents.verify('output', opened, (...file) => resultPath(name, isOk, ...file))
      const claim = claimOf({ ...result, input: line.input.sha256, output: result.output.sha256 })
      if (claims.get(`${index}`) !== claims.get(`${index}/${claim}`))
        throw new Difference('a volunteer signed another input or result')
      if (claims.get(`${index}/resumed`) > 0 && !result.isResumed)
        throw new Difference(
          "a volunteer continued from another's checkpoint, which the record does not state",
        )
      if (signers.of(index) !== result.receipts || result.volunteers < result.receipts)
        throw new Difference(
          `${result.receipts} valid receipts are stated, but the record has ${signers.of(index)}`,
        )
      if (!(this.#isPartComplete && input.sources && opened.sources)) this.incomplete++
      output = opened
    }
    const excerpt = line.excerpt && (await this.#contents.open('output', line.excerpt))
    if (excerpt !== undefined) {
      await this.#contents.verify('output', excerpt)
      if (!isOwnExcerpt(line, await readExcerpt(excerpt)))
        throw new Difference('its plain values are not its own')
      if (result !== undefined) this.excerpts++
    }
    this.#table.update(await this.#generated.addTask(line, input, output, excerpt))
  }
}

/** Whether the lines are for the items that the task's name stands for, and have values only if it has a result. */
function isOwnExcerpt({ name, result }: TaskLine, calls: readonly PlainCall[]): boolean {
  const own = parsePositions(name, calls.length)?.filter((position) => position !== null)
  return calls.every(({ position, json }, i) => {
    const fields: Record<string, unknown> = JSON.parse(json)
    return (
      position === own?.[i] && fields.position === position && (result !== undefined || !('value' in fields))
    )
  })
}
