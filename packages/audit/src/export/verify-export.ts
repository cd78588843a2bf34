import {
  AskeeError,
  type AuditEvent,
  decode,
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
import { leafHash, verifyInclusion } from '../merkle.ts'
import { RemovedEntryTracker } from '../removals/coverage.ts'
import {
  type ContentRemoval,
  ERASURE_EVENT_ACTION,
  isEventContentRemovable,
  PURGE_EVENT_ACTION,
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
  hashExportFile,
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

export interface VerifiedExport {
  readonly node: NodeId
  readonly exporter: string
  readonly reason: string
  readonly at: Timestamp
  readonly from: number
  readonly to: number
  /** This export's sequence number, starting at 1. */
  readonly number: number
  /**
   * The number of earlier exports that were logged after this file's checkpoint, so that the file has no proof of them. This
   * happens when an alarm prevents the node from signing a new checkpoint.
   */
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
  const { body, signer } = parseTrailer(unframed.end)
  if (node !== undefined && body.node !== node) {
    throw exportError('node', `this is an export of ${body.node}'s log, not of ${node}'s`)
  }
  const checkpoint = parseCheckpoint(body.note)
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
  try {
    verifyDocument(unframed.end, EXPORT_SIGNATURE_DOMAIN, exportFileTrailerSchema, {
      maxBytes: MAX_BODY_BYTES,
      signer: checkpoint.origin,
    })
  } catch (cause) {
    throw exportError('signature', `${body.node} did not sign this export: ${errorText(cause)}`, { cause })
  }
  const { exporter, reason, at, from, to, number, unproven = 0 } = body
  return {
    node: checkpoint.origin,
    exporter,
    reason,
    at,
    from,
    to,
    number,
    unproven,
    digest: hashExportFile(file),
    checkpoint,
    entries,
    previous,
    removals,
  }
}

function parseTrailer(document: Uint8Array): { body: ExportFileTrailer; signer: string } {
  try {
    const { body, signer } = decode(document, envelopeSchema, MAX_BODY_BYTES)
    return { body: decode(body, exportFileTrailerSchema, MAX_BODY_BYTES), signer }
  } catch (cause) {
    throw exportError('format', `this is not an audit log export: ${errorText(cause)}`, { cause })
  }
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
    let item: ExportFileItem
    try {
      item = decode(part, exportFileItemSchema, MAX_EXPORT_ITEM_BYTES)
    } catch (cause) {
      throw exportError('format', `item ${i} of this export is invalid: ${errorText(cause)}`, { cause })
    }
    const kind = KINDS.indexOf(item.kind)
    if (kind < reached) throw exportError('order', `item ${i} of this export is out of order`)
    reached = kind
    const { index, entry, proof } = item
    const isIncluded = verifyInclusion(leafHash(entry), index, size, proof, root)
    items[item.kind].push({ index, isIncluded, read: readItem(item) })
  }
  return items
}

/** Returns the item's parsed entry, or throws its parse error. */
function entryOrThrow({ read }: ReadItem): ExportedEntry {
  if (read instanceof AskeeError) throw read
  return read
}

function parseCheckpoint(note: string): SignedCheckpoint {
  try {
    return verifyAuditCheckpoint(note)
  } catch (cause) {
    throw exportError('checkpoint', `the checkpoint in this export is invalid: ${errorText(cause)}`, {
      cause,
    })
  }
}

function checkRange(
  { from, to }: ExportFileTrailer,
  items: readonly ReadItem[],
  { size }: SignedCheckpoint,
): void {
  if (from >= to || to > size)
    throw exportError('missing', `the checkpoint covers ${size} entries, not ${from} to ${to - 1}`)
  const present = new Set(items.map(({ index }) => index))
  for (let index = from; index < to; index++) {
    if (!present.has(index)) throw exportError('missing', `entry ${index} was left out`, { index })
  }
  const misplaced = items.findIndex(({ index }, i) => index !== from + i)
  if (misplaced >= 0 || items.length !== to - from) {
    throw exportError('order', `the entries are not consecutive at ${from + misplaced}`, {
      index: from + misplaced,
    })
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
  throw exportError('entry', `entry ${first.index} is not the one in the log`, { index: first.index })
}

function readItem({ index, entry: bytes, content }: ExportFileItem): ExportedEntry | AskeeError {
  let entry: LogEntry
  try {
    entry = parseEntry(bytes)
  } catch (cause) {
    return exportError('entry', `entry ${index} is invalid: ${errorText(cause)}`, { index, cause })
  }
  if (typeof content === 'string') return { index, entry, event: content }
  try {
    return { index, entry, event: parseEventContent(content, entry) }
  } catch (cause) {
    const text = `the content of entry ${index} is not what was written: ${errorText(cause)}`
    return exportError('content', text, { index, cause })
  }
}

/**
 * Parses all purge and erasure events of an export file.
 * @param entries the entries that the export was asked for
 * @param added further events, which the exporter included to explain missing contents
 */
function removalsOf(
  entries: readonly ExportedEntry[],
  added: readonly ExportedEntry[],
): VerifiedExport['removals'] {
  const events = new Map<number, ExportedRemovalEvent>()
  for (const [i, { index, entry, event }] of [...added, ...entries].entries()) {
    const isRemoval =
      typeof event !== 'string' &&
      (entry.action === PURGE_EVENT_ACTION || entry.action === ERASURE_EVENT_ACTION)
    if (!isRemoval && i >= added.length) continue
    try {
      const removal = isRemoval ? parseRemoval(index, event) : undefined
      if (removal === undefined) throw new AskeeError('audit/removal', 'it is not a removal')
      events.set(index, { index, at: entry.at, removal })
    } catch (cause) {
      throw exportError(
        'removal',
        `entry ${index} does not say which contents were removed: ${errorText(cause)}`,
        {
          index,
          cause,
        },
      )
    }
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
    throw new AskeeError('audit/content-missing', `the content of entry ${index} is missing: ${why}`, {
      index,
    })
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
      throw exportError('custody', `entry ${index} does not say that an export was made`, { index })
    }
    try {
      return { index, ...parse(event.content, exportEventContentSchema) }
    } catch (cause) {
      throw exportError('custody', `entry ${index} is not a valid export record: ${errorText(cause)}`, {
        index,
        cause,
      })
    }
  })
  const proven = number - unproven
  for (const [i, record] of events.entries()) {
    const before = events[i - 1]
    const follows =
      record.number === proven - events.length + i &&
      (before === undefined || record.previous === before.digest)
    if (!follows)
      throw exportError('custody', `export ${record.number} does not follow the one before it`, {
        index: record.index,
      })
  }
  if (events.length === 0 && proven !== 1)
    throw exportError('custody', `the exports before number ${number} are not named`)
  return events
}

function exportError(
  what: string,
  text: string,
  { index, cause }: { index?: number; cause?: unknown } = {},
): AskeeError {
  const code = cause === undefined ? undefined : errorCode(cause)
  return new AskeeError(
    `audit/export-${what}`,
    text,
    { ...(index === undefined ? {} : { index }), ...(code === undefined ? {} : { code }) },
    { cause },
  )
}
