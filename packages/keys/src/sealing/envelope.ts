import { AskeeError, concat, decode, encode, utf8 } from '@askee/core'
import { anyBytes, exactBytes, hexId } from '@askee/core/schemas'
import { z } from 'zod'
import { nodeIdSchema, sequenceNumber, wholeNumber } from '../schemas.ts'

/** Maximum size of a message body. Send larger data as an encrypted block, with its key in a message. */
export const MAX_BODY_BYTES = 1_048_576
const MAX_HEADER_BYTES = 1024
/** Upper bound for what an envelope adds to its body: header, keys, tags, signature and CBOR framing of both layers. */
const OVERHEAD_BYTES = 2048
export const MAX_ENVELOPE_BYTES = MAX_BODY_BYTES + OVERHEAD_BYTES

/** Maximum difference between an envelope's timestamp and the local clock. */
export const MAX_CLOCK_SKEW = 5 * 60_000
/**
 * Maximum time from an envelope's creation to its expiry. A longer lifetime would have no effect, because the recipient also
 * rejects envelopes whose timestamp is older than `MAX_CLOCK_SKEW`.
 */
export const MAX_ENVELOPE_LIFETIME = 10 * 60_000

const SIGNATURE_DOMAIN = utf8('askee/envelope/1\0')
/** Length of an X25519 encapsulated key. */
const ENCAPSULATED_BYTES = 32
const SIGNATURE_BYTES = 64
export const MESSAGE_ID_BYTES = 16
export const NONCE_BYTES = 16

const bytes = (length: number) => exactBytes(length, `expected ${length} bytes`)
const name = z.string().regex(/^[a-z0-9][a-z0-9./-]{0,63}$/)

const headerSchema = z.strictObject({
  v: z.literal(1),
  /** The type of the body. */
  typ: name,
  /** A random 128-bit message ID. */
  mid: bytes(MESSAGE_ID_BYTES),
  from: nodeIdSchema,
  fromKid: hexId,
  to: nodeIdSchema,
  /** The ID of the recipient's key that the body is encrypted to. */
  toKid: hexId,
  /** The creation time in Unix milliseconds. `exp` is the expiry time. */
  ts: wholeNumber,
  exp: wholeNumber,
  nonce: bytes(NONCE_BYTES),
  /** A sequence number that increases with each message of one sender in one conversation. */
  seq: sequenceNumber,
  conv: name,
})
export type EnvelopeHeader = z.output<typeof headerSchema>

const envelopeSchema = z.strictObject({
  hdr: anyBytes,
  /** The encapsulated key of HPKE. */
  enc: bytes(ENCAPSULATED_BYTES),
  ct: anyBytes,
  /** The sender's Ed25519 signature over the header, the encapsulated key and the ciphertext. */
  sig: bytes(SIGNATURE_BYTES),
})

export interface ParsedEnvelope extends Readonly<z.output<typeof envelopeSchema>> {
  readonly header: EnvelopeHeader
}

/**
 * The signed bytes: domain, header, encapsulated key and ciphertext. The concatenation is unambiguous, because the
 * header is one CBOR value and `enc` has a fixed length.
 */
export function envelopeSigningInput(parts: Pick<ParsedEnvelope, 'hdr' | 'enc' | 'ct'>): Uint8Array {
  return concat(SIGNATURE_DOMAIN, parts.hdr, parts.enc, parts.ct)
}

/** @throws AskeeError `envelope/conversation` if `typ`, `conv` or `seq` is invalid */
export function encodeHeader(header: EnvelopeHeader): Uint8Array {
  const { error } = headerSchema.safeParse(header)
  if (error === undefined) return encode(header)
  throw new AskeeError('envelope/conversation', `no envelope can be made: ${error.issues[0]?.path.join('.')}`)
}

/** Rejects an envelope or session message whose timestamp is more than `MAX_CLOCK_SKEW` from the local clock. */
export function assertRecent(area: 'envelope' | 'session', ts: number, now: number): void {
  if (ts > now + MAX_CLOCK_SKEW) {
    throw new AskeeError(`${area}/future`, `it is dated ${ts - now} ms ahead; set the clocks`)
  }
  if (ts < now - MAX_CLOCK_SKEW) {
    throw new AskeeError(`${area}/stale`, `it is ${now - ts} ms old, the limit is ${MAX_CLOCK_SKEW} ms`)
  }
}

/**
 * Parses an envelope without verifying it.
 * @throws AskeeError `codec/*`
 */
export function parseEnvelope(received: Uint8Array): ParsedEnvelope {
  const envelope = decode(received, envelopeSchema, MAX_ENVELOPE_BYTES)
  return { ...envelope, header: decode(envelope.hdr, headerSchema, MAX_HEADER_BYTES) }
}
