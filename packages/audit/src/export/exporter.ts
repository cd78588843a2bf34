import { createHash } from 'node:crypto'
import { AskeeError, type Clock, encode, errorText, type Logger, parse, SerialQueue } from '@askee/core'
import { type Identity, signDocument } from '@askee/keys'
import type { Database } from '@askee/store'
import { parseEntry, parseEventContent } from '../entry.ts'
import { attempt, attemptOr } from '../errors.ts'
import type { AuditLog } from '../log.ts'
import { scanRemovalEvents } from '../removals/list.ts'
import type { CheckpointService } from '../witness/checkpointing.ts'
import { createEventLoopYielder, type EventLoopYielder, type YielderComponents } from '../yielder.ts'
import {
  EXPORT_EVENT_ACTION,
  EXPORT_MAGIC_BYTES,
  EXPORT_SIGNATURE_DOMAIN,
  type ExportEventContent,
  type ExportFileItem,
  type ExportFileTrailer,
  encodeExportFilePart,
  exportEventContentSchema,
  MAX_EXPORT_BYTES,
  MAX_EXPORT_ENTRIES,
  MAX_EXPORT_REASON_LENGTH,
  MAX_PREVIOUS_EXPORTS,
} from './format.ts'

/** The audit subject under which exports are logged. */
const SUBJECT = 'audit-exports'
/** Bytes of an export file that are reserved for its header and signed trailer. */
const END_BYTES = 128 * 1024
/** The cost of exporting one entry with its inclusion proof, in the work units of `EventLoopYielder`. */
const ITEM_UNITS = 4
/** How many buffers of an export file (about 700 bytes each) can be copied for one work unit of `EventLoopYielder`. */
const PARTS_PER_UNIT = 64

export interface AuditExporterComponents extends YielderComponents {
  readonly log: AuditLog
  readonly database: Database
  readonly checkpointing: CheckpointService
  readonly identity: Identity
  readonly clock: Clock
  readonly logger: Logger
}

export interface ExportRequest {
  /** The reason for the export, 1 to 500 characters. It is recorded in the file and in the log. */
  readonly reason: string
  /** The id of the owner on whose behalf the export is made. */
  readonly exporter: string
  /** Index of the first entry. Default: 0. */
  readonly from?: number
  /** Index after the last entry. Default: the log's size. */
  readonly to?: number
  readonly content: 'included' | 'withheld'
}

/** Exports parts of the log for others to verify (AUD-3). */
export interface AuditExporter {
  /**
   * Builds an export file in memory, and logs the export with the file's digest. `verifyExport` checks such a file.
   * While a rollback or tampering alarm is open, the node signs no new checkpoint. The export may then contain only entries that
   * an earlier checkpoint covers. That checkpoint must also cover every purge or erasure of those entries.
   * @throws AskeeError `audit/export-range`, `audit/export-too-large`, `audit/export-reason`, `audit/export-held`
   */
  make(request: ExportRequest): Promise<Uint8Array>
}

export function createAuditExporter(components: AuditExporterComponents): AuditExporter {
  // Exports run one at a time, because each refers to the previous one.
  const queue = new SerialQueue()
  return { make: (request) => queue.run(() => make(components, request)) }
}

async function make(components: AuditExporterComponents, request: ExportRequest): Promise<Uint8Array> {
  const { log, checkpointing, identity, clock, logger } = components
  const signed = attempt(() => checkpointing.sign())
  const signError = signed instanceof AskeeError ? signed : undefined
  // An open alarm prevents signing, but earlier signed entries are needed as evidence just then.
  const signedSize = signError === undefined ? log.size() : (checkpointing.latest()?.size ?? 0)
  const { from, to } = checkRequest(request, signedSize, signError)
  const { exporter, reason, content } = request
  const yielder = createEventLoopYielder(components)
  const found = await collect(components, { from, to, content, signedSize, signError }, yielder)
  if (signError === undefined) {
    // Sign after collecting, so that the checkpoint covers every removal event.
    checkpointing.sign()
    // Best effort: an export without cosignatures is weaker but still valid.
    await checkpointing
      .cosign()
      .catch((error: unknown) => logger.debug({ error: errorText(error) }, 'witnesses could not be asked'))
  }
  const items = signError === undefined ? found.items : found.items.filter(({ index }) => index < signedSize)
  const unproven = found.items.filter(({ kind, index }) => kind === 'export' && index >= signedSize).length
  const end = 1 + items.reduce((last, { index }) => Math.max(last, index), to - 1)
  const checkpoint = checkpointing.covering(end) ?? checkpointing.sign()
  const file = new ExportFile()
  // Pop from a reversed list, so that each content can be freed once it is in the file.
  items.reverse()
  for (let item = items.pop(); item !== undefined; item = items.pop()) {
    const { kind, index, content } = item
    await yielder.spend(ITEM_UNITS)
    const { entry, hashes } = log.prove(index, checkpoint.size)
    file.add({ kind, index, entry, proof: [...hashes], content })
  }
  const number = (found.newest?.number ?? 0) + 1
  const common = { number, from, to, reason, exporter }
  const body: Omit<ExportFileTrailer, 'items'> = {
    v: 2,
    node: identity.id,
    ...common,
    at: clock.now(),
    ...(signError === undefined || unproven === 0 ? {} : { unproven }),
    note: checkpoint.note,
  }
  const digest = file.end((items) => signDocument(identity, EXPORT_SIGNATURE_DOMAIN, { ...body, items }))
  const exported: ExportEventContent = { ...common, digest, previous: found.newest?.digest ?? null, content }
  const bytes = await file.bytes(yielder)
  await log.append({ action: EXPORT_EVENT_ACTION, subject: SUBJECT, outcome: 'done', content: exported })
  return bytes
}

/** Builds an export file, hashing each item as it is added, so that no call blocks the event loop for long. */
class ExportFile {
  readonly #parts: Uint8Array[] = []
  readonly #hash = createHash('sha256')
  #bytes = 0

  constructor() {
    this.#push(EXPORT_MAGIC_BYTES)
  }

  #push(part: Uint8Array): void {
    this.#parts.push(part)
    this.#hash.update(part)
    this.#bytes += part.byteLength
  }

  /** @throws AskeeError `audit/export-too-large` */
  add(item: ExportFileItem): void {
    this.#push(encodeExportFilePart('item', encode(item)))
    if (this.#bytes > MAX_EXPORT_BYTES - END_BYTES) throw tooLarge()
  }

  /**
   * Appends the signed trailer and returns the SHA-256 of the whole file.
   * @param sign creates the trailer from the SHA-256 of everything before it
   */
  end(sign: (items: string) => Uint8Array): string {
    this.#push(encodeExportFilePart('end', sign(this.#hash.copy().digest('hex'))))
    return this.#hash.digest('hex')
  }

  /** Returns the complete file and frees the buffers that it was assembled from. */
  async bytes(yielder: EventLoopYielder): Promise<Uint8Array> {
    const bytes = new Uint8Array(this.#bytes)
    let at = 0
    for (const [i, part] of this.#parts.entries()) {
      bytes.set(part, at)
      at += part.byteLength
      if (i % PARTS_PER_UNIT === 0) await yielder.spend(1)
    }
    this.#parts.length = 0
    return bytes
  }
}

type CollectedItem = Pick<ExportFileItem, 'kind' | 'index' | 'content'>

interface CollectOptions extends Required<Pick<ExportRequest, 'from' | 'to' | 'content'>> {
  readonly signedSize: number
  /** The error that prevented signing a new checkpoint. Entries from index `signedSize` on are then not covered by any. */
  readonly signError: AskeeError | undefined
}

/** Reads the entries to export, without inclusion proofs. Call it before signing the checkpoint that must cover them all. */
async function collect(
  components: AuditExporterComponents,
  { from, to, content, signedSize, signError }: CollectOptions,
  yielder: EventLoopYielder,
): Promise<{ items: CollectedItem[]; newest: ExportEventContent | undefined }> {
  const { log } = components
  const items: CollectedItem[] = []
  const removed = { purged: new Set<number>(), erased: new Set<number>() }
  let bytes = 0
  for (let index = from; index < to; index++) {
    await yielder.spend(1)
    const found = content === 'included' ? contentOf(log, index) : 'withheld'
    if (found === 'purged' || found === 'erased') removed[found].add(index)
    bytes += typeof found === 'string' ? 0 : found.byteLength
    if (bytes > MAX_EXPORT_BYTES) throw tooLarge()
    items.push({ kind: 'entry', index, content: found })
  }
  const events = await previousExports(components, yielder)
  for (const { index } of events) items.push({ kind: 'export', index, content: contentOf(log, index) })
  if (removed.purged.size + removed.erased.size > 0) {
    const explained = new Set<number>()
    for await (const { index, removal } of scanRemovalEvents(components, yielder, from + 1)) {
      const covered: number[] = []
      for (const { first, last } of removal.ranges) {
        for (let at = Math.max(first, from); at <= Math.min(last, to - 1); at++) {
          if (removed[removal.kind].has(at)) covered.push(at)
        }
      }
      if (signError !== undefined && index >= signedSize) {
        // Without its removal event, the file would suggest that the content was tampered with.
        const unexplained = covered.find((at) => !explained.has(at))
        if (unexplained === undefined) continue
        const text = `entry ${unexplained} was ${removal.kind} by entry ${index}, which cannot be signed now (${signError.code}): leave it out with --from and --to, export --without-content, or accept the state first with askee audit accept --reason WHY`
        throw new AskeeError('audit/export-held', text, { index: unexplained }, { cause: signError })
      }
      for (const at of covered) explained.add(at)
      if (covered.length > 0) items.push({ kind: 'removal', index, content: contentOf(log, index) })
    }
  }
  return { items, newest: events.at(-1)?.exported }
}

function contentOf(log: AuditLog, index: number): ExportFileItem['content'] {
  // A damaged content must not block the export that is needed to investigate it.
  return attemptOr(() => log.content(index), 'damaged')
}

function tooLarge(): AskeeError {
  return new AskeeError(
    'audit/export-too-large',
    `an export has at most ${MAX_EXPORT_BYTES} bytes: export fewer entries at once, with --from and --to`,
  )
}

function checkRequest(
  { reason, from = 0, to, exporter }: ExportRequest,
  size: number,
  signError: AskeeError | undefined,
): { from: number; to: number } {
  if (reason.length === 0 || reason.length > MAX_EXPORT_REASON_LENGTH || exporter.length === 0) {
    throw new AskeeError(
      'audit/export-reason',
      `an export needs a reason of 1 to ${MAX_EXPORT_REASON_LENGTH} characters and an exporter`,
    )
  }
  const end = to ?? size
  if (signError !== undefined && (size === 0 || end > size)) {
    throw new AskeeError(
      'audit/export-held',
      `nothing new can be signed (${signError.code}): ${size === 0 ? 'no entry was signed before it' : `the entries before ${size} can be exported, with --to ${size}`}`,
      {},
      { cause: signError },
    )
  }
  if (!(Number.isSafeInteger(from) && Number.isSafeInteger(end) && from >= 0 && from < end && end <= size)) {
    throw new AskeeError(
      'audit/export-range',
      `the log has ${size === 0 ? 'no entries yet' : `the entries 0 to ${size - 1}`}: it cannot export from ${from} up to, but not including, ${end}`,
    )
  }
  if (end - from > MAX_EXPORT_ENTRIES) {
    throw new AskeeError(
      'audit/export-range',
      `an export has at most ${MAX_EXPORT_ENTRIES} entries, asked for ${end - from}: export them in parts`,
    )
  }
  return { from, to: end }
}

/** The log events of earlier exports, oldest first. If one is unreadable, it and all older ones are left out. */
async function previousExports(
  { log, database }: AuditExporterComponents,
  yielder: EventLoopYielder,
): Promise<{ index: number; exported: ExportEventContent }[]> {
  const sql = 'SELECT idx FROM audit_contents WHERE action = ? ORDER BY idx DESC LIMIT ?'
  const indices = database.prepare(sql).pluck().all(EXPORT_EVENT_ACTION, MAX_PREVIOUS_EXPORTS) as number[]
  const events: { index: number; exported: ExportEventContent }[] = []
  for (const index of indices) {
    await yielder.spend(ITEM_UNITS)
    const { entry } = log.prove(index)
    const content = contentOf(log, index)
    if (typeof content === 'string') break
    const event = parseEventContent(content, parseEntry(entry))
    events.unshift({ index, exported: parse(event.content, exportEventContentSchema) })
  }
  return events
}
