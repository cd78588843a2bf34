import * as dagCbor from '@ipld/dag-cbor'
import * as cborg from 'cborg'
import type { z } from 'zod'
import { bytesEqual } from './bytes.ts'
import { AskeeError } from './errors.ts'

/** Error codes for untrusted bytes that fail to decode. */
export type CodecErrorCode = 'codec/too-large' | 'codec/malformed' | 'codec/not-canonical' | 'codec/schema'

/** Encodes a value as canonical dag-cbor: shortest integers, 64-bit floats, map keys sorted by length, then bytes. */
export function encode(value: unknown): Uint8Array {
  return dagCbor.encode(value)
}

/**
 * Decodes untrusted dag-cbor, checking size, well-formedness, canonical form and the schema, in that order.
 *
 * A whole number may be encoded as an integer or as a 64-bit float, because some languages write `0.0` for a float
 * field. The bytes differ, so digests and signatures must cover the received bytes, never a re-encoded value.
 * @param maxBytes maximum accepted size
 * @throws AskeeError `codec/*`
 */
export function decode<S extends z.ZodType>(bytes: Uint8Array, schema: S, maxBytes: number): z.output<S> {
  if (bytes.byteLength > maxBytes) {
    throw new AskeeError(
      'codec/too-large',
      `expected at most ${maxBytes} bytes, received ${bytes.byteLength}`,
    )
  }
  let value: unknown
  try {
    value = dagCbor.decode(bytes)
  } catch (cause) {
    const text = 'expected dag-cbor, received bytes that do not decode'
    throw new AskeeError('codec/malformed', text, {}, { cause })
  }
  let isCanonical: boolean
  try {
    isCanonical = bytesEqual(bytes, dagCbor.encode(value)) || bytesEqual(bytes, encodeKeepingFloats(bytes))
  } catch (cause) {
    throw new AskeeError('codec/not-canonical', 'the value cannot be encoded again', {}, { cause })
  }
  if (!isCanonical) {
    const text = 'expected canonical dag-cbor, received another form of the same value'
    throw new AskeeError('codec/not-canonical', text)
  }
  return parse(value, schema)
}

/**
 * Validates a value against a schema.
 * @throws AskeeError `codec/schema` naming the first invalid field
 */
export function parse<S extends z.ZodType>(value: unknown, schema: S): z.output<S> {
  const result = schema.safeParse(value)
  if (result.success) return result.data
  // Parsed again, because an option would slow down every valid value.
  const issue = schema.safeParse(value, { error: describeIssue }).error?.issues[0]
  const where = issue === undefined || issue.path.length === 0 ? 'the document' : issue.path.join('.')
  throw new AskeeError('codec/schema', `${where}: ${issue?.message ?? 'does not fit the schema'}`)
}

const COUNTED: Readonly<Record<string, string>> = { string: ' characters', array: ' items' }

/** Words the issues that people's input causes. A schema's own message takes precedence. */
function describeIssue(issue: z.core.$ZodRawIssue): string | undefined {
  const unit = COUNTED[String(issue.origin)] ?? ''
  if (issue.code === 'too_big')
    return `expected ${issue.inclusive ? 'at most' : 'less than'} ${issue.maximum}${unit}`
  if (issue.code === 'too_small' && unit !== '' && issue.minimum === 1) return 'must not be empty'
  if (issue.code === 'too_small')
    return `expected ${issue.inclusive ? 'at least' : 'more than'} ${issue.minimum}${unit}`
  if (issue.code === 'invalid_value') return `expected ${issue.values.join(' or ')}`
  if (issue.code === 'invalid_type')
    return issue.input === undefined ? 'is missing' : `expected a value of type ${issue.expected}`
  return issue.code === 'unrecognized_keys' ? undefined : 'is not written in a valid form'
}

/** Marks a number that was encoded as a float, since JavaScript does not distinguish 0.0 from 0. */
class Float {
  readonly value: number
  constructor(value: number) {
    this.value = value
  }
}

class FloatTokenizer extends cborg.Tokenizer {
  override next(): cborg.Token {
    const token = super.next()
    if (!cborg.Type.equals(token.type, cborg.Type.float)) return token
    return new cborg.Token(token.type, new Float(token.value), token.encodedLength)
  }
}

/** Re-encodes `bytes` canonically, keeping floats as floats. */
function encodeKeepingFloats(bytes: Uint8Array): Uint8Array {
  const { decodeOptions, encodeOptions } = dagCbor
  const tokenizer = new FloatTokenizer(bytes, decodeOptions)
  const { Object: encodeObject, ...encoders } = encodeOptions.typeEncoders
  return cborg.encode(cborg.decode(bytes, { ...decodeOptions, tokenizer }), {
    ...encodeOptions,
    typeEncoders: {
      ...encoders,
      Object: (item) =>
        item instanceof Float ? [new cborg.Token(cborg.Type.float, item.value)] : encodeObject(item),
    },
  })
}
