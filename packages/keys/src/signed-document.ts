import { AskeeError, concat, decode, encode, type NodeId, utf8 } from '@askee/core'
import { exactBytes } from '@askee/core/schemas'
import { z } from 'zod'
import type { Identity } from './identity.ts'
import { publicKeyFromNodeId } from './node-id.ts'
import { verifySignature } from './verify.ts'

export type VerificationErrorCode = 'signature/invalid' | 'signature/signer' | `codec/${string}`

const SIGNATURE_BYTES = 64
/** Upper bound for the signer, signature and CBOR framing around a body. */
const ENVELOPE_BYTES = 256

const envelopeSchema = z.strictObject({
  body: z.instanceof(Uint8Array),
  signer: z.string().max(64),
  signature: exactBytes(SIGNATURE_BYTES, 'expected 64 bytes'),
})

export interface SignedDocument<T> {
  readonly signer: NodeId
  readonly value: T
  /** The complete signed document as it was received. */
  readonly bytes: Uint8Array
}

function signedBytes(domain: string, body: Uint8Array): Uint8Array {
  return concat(utf8(`${domain}\0`), body)
}

/**
 * Signs a value and encodes it as dag-cbor `{ body, signer, signature }`. The signature also covers `domain`, so that a
 * document of one kind cannot pass for another.
 * @param domain the document's kind and version, such as `askee/receipt/1`
 */
export function signDocument(identity: Identity, domain: string, value: unknown): Uint8Array {
  const body = encode(value)
  return encode({ body, signer: identity.id, signature: identity.sign(signedBytes(domain, body)) })
}

/** Reads the signer of a signed document without verifying the signature. */
export function readDocumentSigner(bytes: Uint8Array): NodeId {
  return decode(bytes, envelopeSchema, bytes.byteLength).signer as NodeId
}

/**
 * Parses a signed document and verifies the signature over the received bytes.
 * @param options.signer the required signer, if any
 * @throws AskeeError with a VerificationErrorCode
 */
export function verifyDocument<S extends z.ZodType>(
  bytes: Uint8Array,
  domain: string,
  schema: S,
  options: { maxBytes: number; signer?: NodeId },
): SignedDocument<z.output<S>> {
  const envelope = decode(bytes, envelopeSchema, options.maxBytes + ENVELOPE_BYTES)
  const publicKey = publicKeyFromNodeId(envelope.signer)
  const signer = envelope.signer as NodeId
  if (options.signer !== undefined && options.signer !== signer) {
    throw new AskeeError(
      'signature/signer',
      `expected a document of ${options.signer}, received one of ${signer}`,
    )
  }
  if (!verifySignature(publicKey, signedBytes(domain, envelope.body), envelope.signature)) {
    throw new AskeeError('signature/invalid', `the signature of ${signer} does not cover this document`)
  }
  return { signer, value: decode(envelope.body, schema, options.maxBytes), bytes }
}
