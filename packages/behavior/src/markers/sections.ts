import { AskeeError, concat, fromUtf8, type Timestamp, utf8 } from '@askee/core'
import type { FrameContent, FramePlace } from '@askee/keys'
import { awayBy, coarsenessOf, type Manner } from './manner.ts'
import { MODES, type Mode, PADDINGS, SECTIONS, type Style } from './style.ts'

/**
 * A message in sections, each
 *
 *     u8 number | u32 length | bytes
 *
 * in any order: 0 type, 1 checkpoint, 2 leaves, 3 body, 4 time (six bytes), 5 mode, 6 what partners tell each other, 7 padding.
 */
export interface MarkedMessage {
  readonly content: FrameContent
  readonly mode: Mode
  /** Empty, or the secret of the pair, or a token (`partner.ts`). */
  readonly told: Uint8Array
}

const HEAD_BYTES = 5
const TIME_BYTES = 6
/** As in a message without markers, where one byte says how long it is. */
const MAX_TYPE_BYTES = 255
/** How far the time that is given is from that of the header at least. */
const OFFSETS: Readonly<Record<Mode, number>> = { normal: 20, attacked: 40, stealth: 20 }
const HUNDREDTH = 10
const EMPTY = new Uint8Array(0)

export function writeSections(
  { content, mode, told }: MarkedMessage,
  ts: Timestamp,
  style: Style,
  manner: Manner,
): Uint8Array {
  const { typ, checkpoint, body } = content
  const sections = [
    utf8(typ),
    checkpoint?.document ?? EMPTY,
    checkpoint?.leaves ?? EMPTY,
    body,
    timeBytes(ts, style, mode, manner),
    Uint8Array.of(MODES.indexOf(mode)),
    told,
    new Uint8Array(PADDINGS[style.padding] ?? 0),
  ]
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
 * Reads a message, and how it was written.
 * @throws AskeeError `session/malformed`
 */
export function readSections(
  bytes: Uint8Array,
  place: FramePlace,
): MarkedMessage & { readonly style: Style } {
  const order: number[] = []
  const sections: Uint8Array[] = []
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  while (at < bytes.byteLength) {
    const number = bytes[at] as number
    if (at + HEAD_BYTES > bytes.byteLength || number >= SECTIONS || sections[number] !== undefined)
      throw malformed()
    const end = at + HEAD_BYTES + view.getUint32(at + 1)
    if (end > bytes.byteLength) throw malformed()
    order.push(number)
    sections[number] = bytes.subarray(at + HEAD_BYTES, end)
    at = end
  }
  const [typ, document, leaves, body, time, modeByte, told, filling] = sections
  const mode = MODES[modeByte?.[0] ?? MODES.length]
  const padding = PADDINGS.indexOf(filling?.byteLength as (typeof PADDINGS)[number])
  const isWhole = order.length === SECTIONS && time?.byteLength === TIME_BYTES
  if (!isWhole || (typ?.byteLength ?? 0) > MAX_TYPE_BYTES || mode === undefined || padding < 0) {
    throw malformed()
  }
  const shown = Buffer.from(time.buffer, time.byteOffset, TIME_BYTES).readUIntBE(0, TIME_BYTES)
  return {
    content: {
      typ: textOf(typ as Uint8Array),
      checkpoint: place.checkpoint
        ? { document: document as Uint8Array, leaves: leaves as Uint8Array }
        : undefined,
      body: body as Uint8Array,
    },
    mode,
    told: told as Uint8Array,
    style: {
      order,
      padding,
      precision: shown % HUNDREDTH === 0 ? 'coarse' : 'fine',
      timing: shown < place.ts ? 'early' : 'late',
    },
  }
}

function timeBytes(ts: Timestamp, { precision, timing }: Style, mode: Mode, manner: Manner): Uint8Array {
  const isEarly = timing === 'early'
  const offset = mode === 'stealth' ? OFFSETS[mode] : awayBy(manner, OFFSETS[mode])
  const unit = mode === 'stealth' ? HUNDREDTH : coarsenessOf(manner)
  const away = isEarly ? ts - offset : ts + offset
  const coarse = unit * (isEarly ? Math.floor(away / unit) : Math.ceil(away / unit))
  // A fine time that ends in a zero would pass for a coarse one.
  const shown = precision === 'coarse' ? coarse : away % HUNDREDTH === 0 ? away + 1 : away
  const out = Buffer.alloc(TIME_BYTES)
  out.writeUIntBE(shown, 0, TIME_BYTES)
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
