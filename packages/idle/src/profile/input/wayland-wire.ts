/** The Wayland wire format, for messages whose arguments are integers and strings. */

export interface WaylandMessage {
  readonly object: number
  readonly opcode: number
  readonly body: Buffer
}

const HEADER_BYTES = 8
const padded = (length: number): number => (length + 3) & ~3

export function encodeMessage(object: number, opcode: number, ...args: (number | string)[]): Buffer {
  const word = (value: number): Buffer => Buffer.from(Uint32Array.of(value).buffer)
  const parts = args.flatMap((arg) => {
    if (typeof arg === 'number') return [word(arg)]
    const length = Buffer.byteLength(arg) + 1
    return [word(length), Buffer.concat([Buffer.from(arg)], padded(length))]
  })
  const size = parts.reduce((sum, part) => sum + part.length, HEADER_BYTES)
  return Buffer.concat([word(object), word(size * 0x10000 + opcode), ...parts])
}

/**
 * Decodes the complete messages in a buffer, and returns them with the remaining bytes.
 * @throws RangeError if a message is shorter than its header
 */
export function decodeMessages(bytes: Buffer): { messages: WaylandMessage[]; rest: Buffer } {
  const messages: WaylandMessage[] = []
  let rest = bytes
  while (rest.length >= HEADER_BYTES) {
    const size = rest.readUInt16LE(6)
    if (size < HEADER_BYTES) throw new RangeError(`expected at least ${HEADER_BYTES} bytes, found ${size}`)
    if (rest.length < size) break
    const body = rest.subarray(HEADER_BYTES, size)
    messages.push({ object: rest.readUInt32LE(0), opcode: rest.readUInt16LE(4), body })
    rest = rest.subarray(size)
  }
  return { messages, rest }
}

/**
 * Decodes the event `wl_registry.global`.
 * @throws RangeError if it is truncated
 */
export function decodeRegistryGlobalEvent(body: Buffer): { id: number; name: string; version: number } {
  const length = body.readUInt32LE(4)
  const version = body.readUInt32LE(8 + padded(length))
  return { id: body.readUInt32LE(0), name: body.toString('utf8', 8, 7 + length), version }
}
