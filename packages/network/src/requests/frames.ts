import { AskeeError, fromUtf8, isErrorCode, utf8 } from '@askee/core'
import { MAX_FRAME_BYTES } from '../defaults.ts'

/**
 * The frame kinds of a request stream. Frames have this layout, with big-endian integers:
 *
 *     u32 length of the rest | u8 kind | u32 id | payload
 *     1 request   u32 deadline in ms | u32 maximum response size | u8 n | n bytes protocol name | body
 *     2 answer    body
 *     3 refusal   u8 origin (0 mesh, 1 handler) | u8 n | n bytes code
 *     4 cancel    (no payload)
 */
export const FRAME_KINDS = { request: 1, answer: 2, refusal: 3, cancel: 4 } as const

export const FRAME_HEADER_BYTES = 9
const REQUEST_HEADER_BYTES = 9
/** Bytes of a frame that are buffered before `FrameSink.open` is called, enough for the largest header. */
const PEEK_BYTES = FRAME_HEADER_BYTES + REQUEST_HEADER_BYTES + 255
/** Initial size of a payload buffer. It grows with the bytes received, not with the length that the header claims. */
const FIRST_BUFFER_BYTES = 64 * 1024
/** Growth factor of a payload buffer. It is large because each growth copies the data, and unwritten pages take no RAM. */
const GROWTH = 32
const MAX_CODE_BYTES = 64

/** A frame's header and first payload bytes, enough to decide whether to buffer or skip the rest. */
export interface FrameHead {
  readonly kind: number
  readonly id: number
  readonly payloadBytes: number
  /** The payload's first bytes. */
  readonly peek: Uint8Array
}

export interface RequestHead {
  readonly timeout: number
  readonly maxResponseBytes: number
  readonly protocol: string
  readonly bodyOffset: number
}

/** Encodes the header of a frame whose payload is `head` followed by `bodyBytes` more bytes. */
export function encodeFrameHead(kind: number, id: number, head: Uint8Array, bodyBytes: number): Uint8Array {
  const out = new Uint8Array(FRAME_HEADER_BYTES + head.byteLength)
  const view = new DataView(out.buffer)
  view.setUint32(0, 5 + head.byteLength + bodyBytes)
  view.setUint8(4, kind)
  view.setUint32(5, id)
  out.set(head, FRAME_HEADER_BYTES)
  return out
}

export function encodeRequestHead(protocol: string, timeout: number, maxResponseBytes: number): Uint8Array {
  const name = utf8(protocol)
  const out = new Uint8Array(REQUEST_HEADER_BYTES + name.byteLength)
  const view = new DataView(out.buffer)
  view.setUint32(0, Math.min(0xffff_ffff, Math.max(1, Math.round(timeout))))
  view.setUint32(4, Math.min(0xffff_ffff, maxResponseBytes))
  view.setUint8(8, name.byteLength)
  out.set(name, REQUEST_HEADER_BYTES)
  return out
}

/**
 * Parses the timeout, response size limit and protocol at the start of a request payload.
 * @throws AskeeError `mesh/malformed`
 */
export function decodeRequestHead(peek: Uint8Array): RequestHead {
  if (peek.byteLength < REQUEST_HEADER_BYTES) throw malformedFrameError('a request shorter than its header')
  const view = new DataView(peek.buffer, peek.byteOffset, peek.byteLength)
  const nameBytes = view.getUint8(8)
  const bodyOffset = REQUEST_HEADER_BYTES + nameBytes
  if (peek.byteLength < bodyOffset) throw malformedFrameError('a request shorter than its protocol name')
  const name = Buffer.from(peek.buffer, peek.byteOffset + REQUEST_HEADER_BYTES, nameBytes)
  const protocol = name.toString('latin1')
  return { timeout: view.getUint32(0), maxResponseBytes: view.getUint32(4), protocol, bodyOffset }
}

export function encodeRefusal(origin: 'mesh' | 'handler', code: string): Uint8Array {
  const codeBytes = utf8(code).subarray(0, MAX_CODE_BYTES)
  return Uint8Array.of(origin === 'mesh' ? 0 : 1, codeBytes.byteLength, ...codeBytes)
}

/** Parses the origin and error code of a refusal frame. @throws AskeeError `mesh/malformed` */
export function decodeRefusal(payload: Uint8Array): { origin: 'mesh' | 'handler'; code: string } {
  const length = payload[1]
  if (length === undefined || length > MAX_CODE_BYTES || payload.byteLength < 2 + length) {
    throw malformedFrameError('a refusal without a code')
  }
  const code = codeIn(payload.subarray(2, 2 + length))
  if (code === undefined) throw malformedFrameError('a refusal with an invalid code')
  return { origin: payload[0] === 0 ? 'mesh' : 'handler', code }
}

function codeIn(bytes: Uint8Array): string | undefined {
  try {
    const text = fromUtf8(bytes)
    return isErrorCode(text) ? text : undefined
  } catch {
    return undefined
  }
}

export function malformedFrameError(what: string): AskeeError {
  return new AskeeError('mesh/malformed', `expected a well-formed frame, received ${what}`)
}

export interface FrameSink {
  /** Decides whether to buffer the payload or skip it. Called once per frame. May throw. */
  open(head: FrameHead): 'keep' | 'skip'
  /** Receives a complete frame and takes ownership of its payload. May throw. */
  frame(head: FrameHead, payload: Uint8Array): void
}

/** Splits a byte stream into frames. It buffers little more than the received part of the current frame. */
export class FrameReader {
  readonly #sink: FrameSink
  readonly #peek = new Uint8Array(PEEK_BYTES)
  #peeked = 0
  #skip = 0
  /** Number of completed frames. */
  #ended = 0
  #open: { head: FrameHead; payload: Uint8Array; filled: number } | undefined

  constructor(sink: FrameSink) {
    this.#sink = sink
  }

  /** The index in the stream of the partially received frame, if any. */
  get unfinished(): number | undefined {
    return this.#open !== undefined || this.#skip > 0 || this.#peeked > 0 ? this.#ended : undefined
  }

  /**
   * Parses the next chunk of the stream. After an error the reader is unusable.
   * @throws AskeeError `mesh/malformed`, or the sink's error
   */
  push(chunk: Uint8Array): void {
    let at = 0
    while (at < chunk.byteLength) {
      if (this.#skip > 0) at += this.#skipSome(chunk.byteLength - at)
      else if (this.#open !== undefined) at += this.#fill(chunk.subarray(at))
      else if (this.#peeked === 0) at += this.#whole(chunk.subarray(at))
      else at += this.#gather(chunk.subarray(at))
    }
  }

  #skipSome(available: number): number {
    const taken = Math.min(this.#skip, available)
    this.#skip -= taken
    if (this.#skip === 0) this.#ended++
    return taken
  }

  #fill(rest: Uint8Array): number {
    const open = this.#open as { head: FrameHead; payload: Uint8Array; filled: number }
    const taken = Math.min(open.head.payloadBytes - open.filled, rest.byteLength)
    const needed = open.filled + taken
    if (needed > open.payload.byteLength) {
      const grown = new Uint8Array(
        Math.min(open.head.payloadBytes, Math.max(needed, GROWTH * open.payload.byteLength)),
      )
      grown.set(open.payload.subarray(0, open.filled))
      open.payload = grown
    }
    open.payload.set(rest.subarray(0, taken), open.filled)
    open.filled = needed
    if (needed === open.head.payloadBytes) {
      this.#open = undefined
      this.#ended++
      this.#sink.frame(open.head, open.payload)
    }
    return taken
  }

  /** Fast path for a frame that lies entirely within the chunk. */
  #whole(rest: Uint8Array): number {
    const total = totalBytes(rest)
    if (total === undefined || total > rest.byteLength) return this.#gather(rest)
    const frame = rest.subarray(0, total)
    const head = headOf(frame, total)
    this.#ended++
    // Copied, so that a small body does not keep a whole network buffer alive.
    if (this.#sink.open(head) === 'keep') {
      this.#sink.frame(head, new Uint8Array(frame.subarray(FRAME_HEADER_BYTES)))
    }
    return total
  }

  #gather(rest: Uint8Array): number {
    const known = totalBytes(this.#peek.subarray(0, this.#peeked))
    const wanted = known === undefined ? 4 : Math.min(known, PEEK_BYTES)
    const taken = Math.min(wanted - this.#peeked, rest.byteLength)
    this.#peek.set(rest.subarray(0, taken), this.#peeked)
    this.#peeked += taken
    const total = totalBytes(this.#peek.subarray(0, this.#peeked))
    if (total !== undefined && this.#peeked === Math.min(total, PEEK_BYTES)) this.#begin(total)
    return taken
  }

  #begin(total: number): void {
    const frame = this.#peek.slice(0, this.#peeked)
    this.#peeked = 0
    const head = headOf(frame, total)
    const first = frame.subarray(FRAME_HEADER_BYTES)
    const wanted = this.#sink.open(head) === 'keep'
    if (frame.byteLength === total) {
      this.#ended++
      if (wanted) this.#sink.frame(head, first)
    } else if (!wanted) {
      this.#skip = total - frame.byteLength
    } else {
      const payload = new Uint8Array(Math.min(head.payloadBytes, FIRST_BUFFER_BYTES))
      payload.set(first)
      this.#open = { head, payload, filled: first.byteLength }
    }
  }
}

/** Returns the size of the frame at the start of `bytes`, or undefined if its length prefix is incomplete. */
function totalBytes(bytes: Uint8Array): number | undefined {
  if (bytes.byteLength < 4) return undefined
  const length = new DataView(bytes.buffer, bytes.byteOffset, 4).getUint32(0)
  if (length < 5 || length > MAX_FRAME_BYTES) throw malformedFrameError(`a frame of ${length} bytes`)
  return 4 + length
}

function headOf(frame: Uint8Array, total: number): FrameHead {
  const view = new DataView(frame.buffer, frame.byteOffset, FRAME_HEADER_BYTES)
  return {
    kind: view.getUint8(4),
    id: view.getUint32(5),
    payloadBytes: total - FRAME_HEADER_BYTES,
    peek: frame.subarray(FRAME_HEADER_BYTES, PEEK_BYTES),
  }
}
