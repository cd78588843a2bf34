import {
  AskeeError,
  type AuditEvent,
  decode,
  digestOf,
  errorCode,
  errorText,
  type NodeId,
  parse,
  type Timestamp,
} from '@askee/core'
import { verifyDocument } from '@askee/keys'
import { z } from 'zod'
import { type SignedCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import { type LogEntry, parseEntry, parseEventContent } from '../entry.ts'
import { attempt } from '../errors.ts'
import { leafHash, verifyInclusion } from '../merkle.ts'
import { RemovedEntryTracker } from '../removals/coverage.ts'
import {
  type ContentRemoval,
  isEventContentRemovable,
  isRemovalAction,
  parseRemoval,
} from '../removals/removal-event.ts'
import {
  EXPORT_EVENT_ACTION,
  EXPORT_SIGNATURE_DOMAIN,
  type ExportEventContent,
  type ExportFileItem,
  type ExportFileTrailer,
  exportEventContentSchema,
  exportFileItemSchema,
  exportFileTrailerSchema,
  MAX_EXPORT_ITEM_BYTES,
  splitExportFile,
} from './format.ts'

/** Maximum size of an export file's trailer, including its signature and encoding overhead. */
const MAX_BODY_BYTES = 128 * 1024

const envelopeSchema = z.strictObject({
  body: z.instanceof(Uint8Array),
  signer: z.string().max(64),
  signature: z.instanceof(Uint8Array),
})

export interface ExportedEntry {
  readonly index: number
  readonly entry: LogEntry
  readonly event: AuditEvent | 'erased' | 'purged' | 'withheld' | 'damaged'
}

export interface VerifiedExport
  extends Readonly<Pick<ExportFileTrailer, 'exporter' | 'reason' | 'at' | 'from' | 'to' | 'number'>> {
  readonly node: NodeId
  /** The number of earlier exports that the file cannot prove, because an alarm prevented signing a new checkpoint. */
  readonly unproven: number
  /** SHA-256 of the file, which the node's log also records. */
  readonly digest: string
  readonly checkpoint: SignedCheckpoint
  readonly entries: readonly ExportedEntry[]
  /** The records of earlier exports, oldest first, each with its verified position in the log. */
  readonly previous: readonly (ExportEventContent & { readonly index: number })[]
  /** The purge and erasure events in the file, oldest first. */
  readonly removals: readonly ExportedRemovalEvent[]
}

/** A purge or erasure event in an export file, with its position in the log. */
export interface ExportedRemovalEvent {
  readonly index: number
  readonly at: Timestamp
  readonly removal: ContentRemoval
}

/**
 * Verifies an export from its bytes alone:
 * - every entry is included under a checkpoint that the node signed, and none is missing
 * - every content matches the hash in its entry, or a purge or erasure event accounts for its absence
 * - earlier exports form a chain
 * - the node signed the whole file
 * @param node the expected owner of the log; by default, the node that the file names
 * @throws AskeeError `audit/export-too-large`, `audit/export-format`, `audit/export-truncated`,
 * `audit/export-node`, `audit/export-checkpoint`, `audit/export-root`, `audit/export-missing`,
 * `audit/export-order`, `audit/export-entry`, `audit/export-content`, `audit/content-missing`,
 * `audit/export-removal`, `audit/export-custody`, `audit/export-signature`
 */
export function verifyExport(file: Uint8Array, node?: NodeId): VerifiedExport {
  const unframed = splitExportFile(file)
  const { body, signer } = checked('format', 'this is not an audit log export', () => {
    const { body, signer } = decode(unframed.end, envelopeSchema, MAX_BODY_BYTES)
    return { body: decode(body, exportFileTrailerSchema, MAX_BODY_BYTES), signer }
  })
  if (node !== undefined && body.node !== node) {
    throw exportError('node', `this is an export of ${body.node}'s log, not of ${node}'s`)
  }
  const checkpoint = checked('checkpoint', 'the checkpoint in this export is invalid', () =>
    verifyAuditCheckpoint(body.note),
  )
  if (signer !== body.node || checkpoint.origin !== body.node) {
    throw exportError('node', `some parts of this export are not from ${body.node}`)
  }
  const items = readItems(unframed.items, checkpoint)
  // Check the signature last, because the other checks give more specific errors.
  checkRange(body, items.entry, checkpoint)
  checkInclusion(items)
  const entries = items.entry.map(entryOrThrow)
  const previous = checkCustody(body, items.export.map(entryOrThrow), checkpoint)
  const removals = removalsOf(entries, items.removal.map(entryOrThrow))
  checkRemovedContents(body, entries, removals)
  if (body.items !== unframed.digest) {
    throw exportError(
      'signature',
      `${body.node} did not sign these entries: something in the file was changed`,
    )
  }
  const options = { maxBytes: MAX_BODY_BYTES, signer: checkpoint.origin }
  checked('signature', `${body.node} did not sign this export`, () =>
    verifyDocument(unframed.end, EXPORT_SIGNATURE_DOMAIN, exportFileTrailerSchema, options),
  )
  const { exporter, reason, at, from, to, number, unproven = 0 } = body
  const trailer = { node: checkpoint.origin, exporter, reason, at, from, to, number, unproven }
  return { ...trailer, digest: digestOf(file), checkpoint, entries, previous, removals }
}

const KINDS = ['entry', 'export', 'removal'] as const

/** A decoded item of an export file. To save memory, its inclusion proof is discarded once it has been checked. */
interface ReadItem {
  readonly index: number
  /** Whether the item's Merkle inclusion proof is valid. */
  readonly isIncluded: boolean
  /** The parsed entry, or the parse error. */
  readonly read: ExportedEntry | AskeeError
}
type Items = { readonly [Kind in ExportFileItem['kind']]: ReadItem[] }

/** Decodes and checks items one at a time, and groups them by kind in file order. */
function readItems(parts: readonly Uint8Array[], { size, root }: SignedCheckpoint): Items {
  const items: Items = { entry: [], export: [], removal: [] }
  let reached = 0
  for (const [i, part] of parts.entries()) {
    const read = () => decode(part, exportFileItemSchema, MAX_EXPORT_ITEM_BYTES)
    const item = checked('format', `item ${i} of this export is invalid`, read)
    const kind = KINDS.indexOf(item.kind)
    if (kind < reached) throw exportError('order', `item ${i} of this export is out of order`)
    reached = kind
    const { index, entry, proof } = item
    const isIncluded = verifyInclusion(leafHash(entry), index, size, proof, root)
    items[item.kind].push({ index, isIncluded, read: attempt(() => parseItem(item)) })
  }
  return items
}

/** Returns the item's parsed entry, or throws its parse error. */
function entryOrThrow({ read }: ReadItem): ExportedEntry {
  if (read instanceof AskeeError) throw read
  return read
}

function checkRange({ from, to }: ExportFileTrailer, items: ReadItem[], { size }: SignedCheckpoint): void {
  if (from >= to || to > size)
    throw exportError('missing', `the checkpoint covers ${size} entries, not ${from} to ${to - 1}`)
  const present = new Set(items.map(({ index }) => index))
  for (let index = from; index < to; index++) {
    if (!present.has(index)) throw exportError('missing', `entry ${index} was left out`, index)
  }
  const misplaced = items.findIndex(({ index }, i) => index !== from + i)
  if (misplaced >= 0 || items.length !== to - from) {
    throw exportError('order', `the entries are not consecutive at ${from + misplaced}`, from + misplaced)
  }
}

function checkInclusion(items: Items): void {
  const all = [...items.entry, ...items.export, ...items.removal]
  const outside = all.filter(({ isIncluded }) => !isIncluded)
  const [first] = outside
  if (first === undefined) return
  if (all.length > 1 && outside.length === all.length) {
    throw exportError('root', 'none of the entries is in the tree that the checkpoint signed')
  }
  throw exportError('entry', `entry ${first.index} is not the one in the log`, first.index)
}

function parseItem({ index, entry: bytes, content }: ExportFileItem): ExportedEntry {
  const entry = checked('entry', `entry ${index} is invalid`, () => parseEntry(bytes), index)
  if (typeof content === 'string') return { index, entry, event: content }
  const text = `the content of entry ${index} is not what was written`
  return { index, entry, event: checked('content', text, () => parseEventContent(content, entry), index) }
}

/**
 * Parses all purge and erasure events of an export file.
 * @param entries the entries that the export was asked for
 * @param added further events, which the exporter included to explain missing contents
 */
function removalsOf(entries: ExportedEntry[], added: ExportedEntry[]): ExportedRemovalEvent[] {
  const events = new Map<number, ExportedRemovalEvent>()
  for (const [i, { index, entry, event }] of [...added, ...entries].entries()) {
    const isRemoval = typeof event !== 'string' && isRemovalAction(entry.action)
    if (!isRemoval && i >= added.length) continue
    const read = (): ContentRemoval => {
      const removal = isRemoval ? parseRemoval(index, event) : undefined
      if (removal === undefined) throw new AskeeError('audit/removal', 'it is not a removal')
      return removal
    }
    const text = `entry ${index} does not say which contents were removed`
    events.set(index, { index, at: entry.at, removal: checked('removal', text, read, index) })
  }
  return [...events.values()].sort((a, b) => a.index - b.index)
}

/**
 * Checks that every unreadable content is listed by a later purge or erasure event. Such an event may also list entries outside
 * the exported range. Those are ignored, because an attacker could list huge indexes to exhaust memory.
 */
function checkRemovedContents(
  { from, to }: ExportFileTrailer,
  entries: readonly ExportedEntry[],
  removals: VerifiedExport['removals'],
): void {
  const coverage = new RemovedEntryTracker({ from, to })
  for (const { index, removal } of removals) coverage.add(index, removal)
  for (const { index, entry, event } of entries) {
    if (typeof event !== 'string' || event === 'withheld') continue
    if (event !== 'damaged' && isEventContentRemovable(event, entry.action) && coverage.has(event, index))
      continue
    const why =
      event === 'damaged'
        ? 'it was damaged and cannot be read'
        : `it is marked as ${event}, but no act in this export records its removal`
    const text = `the content of entry ${index} is missing: ${why}`
    throw new AskeeError('audit/content-missing', text, { index })
  }
}

/** Checks that the log's exports form an unbroken chain: each export, including this one, must refer to the one before it. */
function checkCustody(
  { number, unproven = 0 }: ExportFileTrailer,
  previous: readonly ExportedEntry[],
  { size }: SignedCheckpoint,
): VerifiedExport['previous'] {
  const events = previous.map(({ entry, event, index }) => {
    if (typeof event === 'string' || entry.action !== EXPORT_EVENT_ACTION || index >= size) {
      throw exportError('custody', `entry ${index} does not say that an export was made`, index)
    }
    const read = () => parse(event.content, exportEventContentSchema)
    return { index, ...checked('custody', `entry ${index} is not a valid export entry`, read, index) }
  })
  const proven = number - unproven
  for (const [i, record] of events.entries()) {
    const before = events[i - 1]
    const follows =
      record.number === proven - events.length + i &&
      (before === undefined || record.previous === before.digest)
    if (follows) continue
    throw exportError('custody', `export ${record.number} does not follow the one before it`, record.index)
  }
  if (events.length === 0 && proven !== 1)
    throw exportError('custody', `the exports before number ${number} are not named`)
  return events
}

/** Runs one step of the verification, and wraps whatever it throws in an `audit/export-*` error that starts with `text`. */
function checked<T>(what: string, text: string, step: () => T, index?: number): T {
  try {
    return step()
  } catch (cause) {
    throw exportError(what, `${text}: ${errorText(cause)}`, index, cause)
  }
}

function exportError(what: string, text: string, index?: number, cause?: unknown): AskeeError {
  const code = errorCode(cause)
  const details = { ...(index === undefined ? {} : { index }), ...(code === undefined ? {} : { code }) }
  return new AskeeError(`audit/export-${what}`, text, details, { cause })
}
