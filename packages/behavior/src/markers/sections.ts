import { AskeeError, concat, fromUtf8, type Timestamp, utf8 } from '@askee/core'
import type { FrameContent, FrameMetadata } from '@askee/keys'
import { RESTORE_PROOF_BYTES } from './partner.ts'
import {
  MARKER_MODES,
  type MarkerMode,
  type MarkerTraits,
  MESSAGE_SECTION_COUNT,
  type MessageStyle,
  PADDING_LENGTHS,
} from './style.ts'

/**
 * A message with markers. It is encoded as eight sections in any order, each as `u8 number | u32 length | bytes`.
 * The section numbers are: 0 message type, 1 session checkpoint, 2 that checkpoint's leaf hashes, 3 body, 4 time (six bytes),
 * 5 marker mode and restore proof, 6 control data, 7 padding.
 */
export interface MarkedMessage {
  readonly content: FrameContent
  readonly mode: MarkerMode
  /** Control data: empty, the partners' shared secret, or a clone-detection token. Default: empty. */
  readonly control?: Uint8Array
  /** The sender's restore proof for this partner. Default: none. */
  readonly restoreProof?: Uint8Array
}

/** The sections of a complete message, by number. */
type Sections = Uint8Array[] & Record<0 | 1 | 2 | 3 | 4 | 5 | 6 | 7, Uint8Array>

const HEAD_BYTES = 5
const TIME_BYTES = 6
/** Maximum length of a message's type name. It equals the limit for unmarked messages, which store that length in one byte. */
const MAX_TYPE_BYTES = 255
/** For each mode, the minimum difference in milliseconds between the timestamps in a message's time section and its header. */
const OFFSETS: Readonly<Record<MarkerMode, number>> = { normal: 20, attacked: 40, stealth: 20 }
const HUNDREDTH = 10
const EMPTY = new Uint8Array(0)

/** @param extraPadding returns the number of bytes to add to a message of a given length */
export function encodeMessageSections(
  { content, mode, control = EMPTY, restoreProof = EMPTY }: MarkedMessage,
  ts: Timestamp,
  style: MessageStyle,
  traits: MarkerTraits,
  extraPadding: (length: number) => number = () => 0,
): Uint8Array {
  const { typ, checkpoint, body } = content
  const sections = [
    utf8(typ),
    checkpoint?.document ?? EMPTY,
    checkpoint?.leaves ?? EMPTY,
    body,
    timeBytes(ts, style, mode, traits),
    Uint8Array.of(MARKER_MODES.indexOf(mode), ...restoreProof),
    control,
    new Uint8Array(PADDING_LENGTHS[style.padding] ?? 0),
  ]
  // The length of section 7 is a marker. Every version ignores zeros at the end of section 5, so extra padding goes there.
  const extra = extraPadding(sections.reduce((sum, { byteLength }) => sum + HEAD_BYTES + byteLength, 0))
  if (extra > 0) sections[5] = concat(sections[5] as Uint8Array, new Uint8Array(extra))
  return concat(
    ...style.order.flatMap((number) => {
      const bytes = sections[number] as Uint8Array
      const head = new Uint8Array(HEAD_BYTES)
      head[0] = number
      new DataView(head.buffer).setUint32(1, bytes.byteLength)
      return [head, bytes]
    }),
  )
}

/**
 * Parses a message and detects the markers that it carries.
 * @throws AskeeError `session/malformed`
 */
export function decodeMessageSections(
  bytes: Uint8Array,
  header: FrameMetadata,
): MarkedMessage & Required<Pick<MarkedMessage, 'control'>> & { readonly style: MessageStyle } {
  const order: number[] = []
  const sections: Uint8Array[] = []
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  while (at < bytes.byteLength) {
    const number = bytes[at] as number
    const isCutOff = at + HEAD_BYTES > bytes.byteLength
    if (isCutOff || number >= MESSAGE_SECTION_COUNT || sections[number] !== undefined) throw malformed()
    const end = at + HEAD_BYTES + view.getUint32(at + 1)
    if (end > bytes.byteLength) throw malformed()
    order.push(number)
    sections[number] = bytes.subarray(at + HEAD_BYTES, end)
    at = end
  }
  if (order.length !== MESSAGE_SECTION_COUNT) throw malformed()
  const [typ, document, leaves, body, time, modeByte, control, filling] = sections as Sections
  const mode = MARKER_MODES[modeByte[0] ?? MARKER_MODES.length]
  const padding = PADDING_LENGTHS.indexOf(filling.byteLength as (typeof PADDING_LENGTHS)[number])
  const hasValidSizes = time.byteLength === TIME_BYTES && typ.byteLength <= MAX_TYPE_BYTES
  if (!hasValidSizes || mode === undefined || padding < 0) throw malformed()
  const markerTime = Buffer.from(time.buffer, time.byteOffset, TIME_BYTES).readUIntBE(0, TIME_BYTES)
  const restoreProof = modeByte.subarray(1, 1 + RESTORE_PROOF_BYTES)
  const hasProof = restoreProof.byteLength === RESTORE_PROOF_BYTES && restoreProof.some((byte) => byte !== 0)
  return {
    content: { typ: textOf(typ), checkpoint: header.checkpoint ? { document, leaves } : undefined, body },
    mode,
    control,
    ...(hasProof && { restoreProof }),
    style: {
      order,
      padding,
      precision: markerTime % HUNDREDTH === 0 ? 'coarse' : 'fine',
      timing: markerTime < header.ts ? 'early' : 'late',
    },
  }
}

function timeBytes(
  ts: Timestamp,
  { precision, timing }: MessageStyle,
  mode: MarkerMode,
  traits: MarkerTraits,
): Uint8Array {
  const isEarly = timing === 'early'
  // Patience stretches the offset to at most twice its minimum, and formal personalities round to 100 ms.
  const offset = mode === 'stealth' ? OFFSETS[mode] : Math.round(OFFSETS[mode] * (1 + traits.patience))
  const unit = mode === 'stealth' || traits.formality < 0.5 ? HUNDREDTH : 100
  const shifted = isEarly ? ts - offset : ts + offset
  const coarse = unit * (isEarly ? Math.floor(shifted / unit) : Math.ceil(shifted / unit))
  // A fine timestamp that ends in zero would be mistaken for a coarse one.
  const markerTime = precision === 'coarse' ? coarse : shifted % HUNDREDTH === 0 ? shifted + 1 : shifted
  const out = Buffer.alloc(TIME_BYTES)
  out.writeUIntBE(markerTime, 0, TIME_BYTES)
  return out
}

function textOf(bytes: Uint8Array): string {
  try {
    return fromUtf8(bytes)
  } catch {
    throw malformed()
  }
}

function malformed(): AskeeError {
  return new AskeeError('session/malformed', 'the sealed content is not a message in sections')
}
