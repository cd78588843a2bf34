import { AskeeError, bytesEqual, digestOf, utf8 } from '@askee/core'
import { hexDigest } from '@askee/core/schemas'
import { z } from 'zod'
import { MAX_NOTE_CHARACTERS } from '../checkpoint.ts'
import { MAX_DECRYPTED_CONTENT_BYTES, MAX_ENTRY_BYTES } from '../entry.ts'
import { MAX_PROOF_HASHES } from '../merkle.ts'

/** Maximum file size. Longer logs are exported in parts. */
export const MAX_EXPORT_BYTES = 64 * 1024 * 1024
/** Maximum number of entries per export file. That many take a few seconds to export or verify. */
export const MAX_EXPORT_ENTRIES = 20_000
/** Maximum number of earlier exports that an export file lists. The list shows who has exported the log before. */
export const MAX_PREVIOUS_EXPORTS = 100
export const MAX_EXPORT_REASON_LENGTH = 500
/** Maximum number of items in a file: the entries, one purge or erasure event per entry, and the records of earlier exports. */
const MAX_ITEMS = 2 * MAX_EXPORT_ENTRIES + MAX_PREVIOUS_EXPORTS

/** Domain separation string for an export's signature. */
export const EXPORT_SIGNATURE_DOMAIN = 'askee/audit/export/2'
/** The action of the log event that records an export. */
export const EXPORT_EVENT_ACTION = 'audit.exported'

export const EXPORT_MAGIC_BYTES = utf8('askee audit export 2\n')
/** Size of the header (type and length) before each item and before the trailer of an export file. */
const FRAME_BYTES = 5
const ITEM = 0
const END = 1
/** Maximum size of the signed trailer. */
const MAX_END_BYTES = MAX_NOTE_CHARACTERS * 4 + 8_192

const bytes = (max: number) =>
  z.custom<Uint8Array>((b) => b instanceof Uint8Array && b.byteLength <= max, `expected at most ${max} bytes`)
const hash = z.custom<Uint8Array>((b) => b instanceof Uint8Array && b.byteLength === 32, 'expected 32 bytes')
const position = z.int().min(0)

export const exportFileItemSchema = z.strictObject({
  /** Whether the item is a requested entry, the record of an earlier export, or the record of a purge or erasure. */
  kind: z.enum(['entry', 'export', 'removal']),
  index: position,
  entry: bytes(MAX_ENTRY_BYTES),
  /** Inclusion proof for `index` under the checkpoint's root. */
  proof: z.array(hash).max(MAX_PROOF_HASHES),
  /** The entry's decrypted content, or why it is absent. */
  content: z.union([bytes(MAX_DECRYPTED_CONTENT_BYTES), z.enum(['erased', 'purged', 'withheld', 'damaged'])]),
})
export type ExportFileItem = z.output<typeof exportFileItemSchema>
/** Maximum size of an item in canonical encoding. */
export const MAX_EXPORT_ITEM_BYTES =
  MAX_ENTRY_BYTES + MAX_DECRYPTED_CONTENT_BYTES + 40 * MAX_PROOF_HASHES + 256

/** The signed trailer at the end of an export file. */
export const exportFileTrailerSchema = z.strictObject({
  v: z.literal(2),
  /** The node that owns the log. */
  node: z.string().max(64),
  /** The id of the owner on whose behalf the export was made. */
  exporter: z.string().min(1).max(255),
  reason: z.string().min(1).max(MAX_EXPORT_REASON_LENGTH),
  at: position,
  /** Index of the first entry. */
  from: position,
  /** Index after the last entry. */
  to: position,
  /** This export's sequence number, starting at 1. */
  number: z.int().min(1),
  /** How many earlier exports were logged after this file's checkpoint, because an alarm prevented signing a new one. */
  unproven: z.int().min(1).optional(),
  /** Signed checkpoint with its cosignatures. */
  note: z.string().max(MAX_NOTE_CHARACTERS),
  /** SHA-256 of everything before the trailer, so that the signature covers every item. */
  items: hexDigest,
})
export type ExportFileTrailer = z.output<typeof exportFileTrailerSchema>

/** The content of the log event that records an export. */
export const exportEventContentSchema = z.strictObject({
  number: z.int().min(1),
  /** SHA-256 of the file. */
  digest: hexDigest,
  /** SHA-256 of the previous export. */
  previous: hexDigest.nullable(),
  from: position,
  to: position,
  reason: z.string(),
  exporter: z.string(),
  content: z.enum(['included', 'withheld']),
})
export type ExportEventContent = z.output<typeof exportEventContentSchema>

/** Prefixes an export file's item or signed trailer with its type and length. */
export function encodeExportFilePart(kind: 'item' | 'end', body: Uint8Array): Uint8Array {
  const framed = new Uint8Array(FRAME_BYTES + body.byteLength)
  framed[0] = kind === 'item' ? ITEM : END
  new DataView(framed.buffer).setUint32(1, body.byteLength)
  framed.set(body, FRAME_BYTES)
  return framed
}

/**
 * Splits an export file into its items and its signed trailer (`end`), without decoding them. `digest` is the SHA-256 of
 * everything before the trailer.
 * @throws AskeeError `audit/export-too-large`, `audit/export-format`, `audit/export-truncated`
 */
export function splitExportFile(file: Uint8Array): { items: Uint8Array[]; end: Uint8Array; digest: string } {
  if (file.byteLength > MAX_EXPORT_BYTES) {
    throw new AskeeError(
      'audit/export-too-large',
      `an export has at most ${MAX_EXPORT_BYTES} bytes, received ${file.byteLength}`,
    )
  }
  const known = Math.min(file.byteLength, EXPORT_MAGIC_BYTES.byteLength)
  if (!bytesEqual(file.subarray(0, known), EXPORT_MAGIC_BYTES.subarray(0, known))) {
    throw malformed('this is not an audit log export: its first line is wrong')
  }
  const view = new DataView(file.buffer, file.byteOffset, file.byteLength)
  const items: Uint8Array[] = []
  for (let at = EXPORT_MAGIC_BYTES.byteLength; at + FRAME_BYTES <= file.byteLength;) {
    const kind = view.getUint8(at)
    const length = view.getUint32(at + 1)
    if (kind > END || length > (kind === END ? MAX_END_BYTES : MAX_EXPORT_ITEM_BYTES)) {
      throw malformed(`the export has an invalid part at byte ${at}`)
    }
    const start = at + FRAME_BYTES
    if (start + length > file.byteLength) break
    const body = file.subarray(start, start + length)
    if (kind === END) {
      if (start + length < file.byteLength) throw malformed('something was added after the end of the export')
      return { items, end: body, digest: digestOf(file.subarray(0, at)) }
    }
    if (items.push(body) > MAX_ITEMS) throw malformed(`an export has at most ${MAX_ITEMS} items`)
    at = start + length
  }
  throw new AskeeError('audit/export-truncated', 'the file ends before its content does: it was cut off')
}

function malformed(text: string): AskeeError {
  return new AskeeError('audit/export-format', text)
}
