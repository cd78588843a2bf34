/** The RESERVE exchange of circuit relay v2. libp2p exports no codec for it, and discards the limits in the response. */
import { concat } from '@askee/core'
import type { Stream } from '@libp2p/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { areSignalingLimits } from './limited-relays.ts'

/** A `HopMessage` of type RESERVE, after its length. */
const REQUEST = Uint8Array.of(2, 0x08, 0)
const STATUS_OK = 100
/** Field numbers in `HopMessage`, `Reservation` and `Limit`. */
const FIELDS = { reservation: 3, limit: 4, status: 5, addresses: 2, duration: 1, data: 2 }
const WIRE_TYPES = { varint: 0, bytes: 2 }
const MAX_RESPONSE_BYTES = 8192
const MAX_VARINT_BYTES = 10

export interface Reservation {
  readonly addresses: readonly Multiaddr[]
  readonly isLimited: boolean
}

/** Returns undefined if the relay refuses. @throws if its response is malformed */
export async function requestReservation(stream: Stream): Promise<Reservation | undefined> {
  stream.send(REQUEST)
  let received: Uint8Array = new Uint8Array()
  for await (const chunk of stream) {
    received = concat(received, chunk.subarray())
    if (received.byteLength > MAX_RESPONSE_BYTES) break
    if (received.byteLength < 2) continue
    const [length, rest] = readVarint(received)
    if (rest.byteLength >= length) return decodeResponse(rest.subarray(0, length))
  }
  throw malformed()
}

function decodeResponse(bytes: Uint8Array): Reservation | undefined {
  const { numbers, messages } = decodeFields(bytes)
  if (numbers.get(FIELDS.status) !== STATUS_OK) return undefined
  const limit = decodeFields(messages(FIELDS.limit)[0]).numbers
  // Zero means no limit.
  const [data, seconds] = [limit.get(FIELDS.data), limit.get(FIELDS.duration)]
  return {
    addresses: decodeFields(messages(FIELDS.reservation)[0])
      .messages(FIELDS.addresses)
      .map((one) => multiaddr(one)),
    isLimited: areSignalingLimits({
      ...(data ? { bytes: BigInt(data) } : {}),
      ...(seconds ? { seconds } : {}),
    }),
  }
}

function decodeFields(bytes: Uint8Array = new Uint8Array()): {
  numbers: Map<number, number>
  messages: (field: number) => Uint8Array[]
} {
  const numbers = new Map<number, number>()
  const nested: [field: number, bytes: Uint8Array][] = []
  for (let rest = bytes; rest.byteLength > 0;) {
    const [tag, afterTag] = readVarint(rest)
    const [value, afterValue] = readVarint(afterTag)
    rest = afterValue
    if ((tag & 7) === WIRE_TYPES.varint) numbers.set(tag >> 3, value)
    else if ((tag & 7) === WIRE_TYPES.bytes && value <= rest.byteLength) {
      nested.push([tag >> 3, rest.subarray(0, value)])
      rest = rest.subarray(value)
    } else throw malformed()
  }
  return { numbers, messages: (wanted) => nested.filter(([field]) => field === wanted).map(([, one]) => one) }
}

function readVarint(bytes: Uint8Array): [value: number, rest: Uint8Array] {
  let value = 0
  for (const [i, byte] of bytes.subarray(0, MAX_VARINT_BYTES).entries()) {
    value += (byte & 0x7f) * 2 ** (7 * i)
    if (byte < 0x80) return [value, bytes.subarray(i + 1)]
  }
  throw malformed()
}

function malformed(): Error {
  return new Error("the relay's response is malformed")
}
