import { AskeeError, decode, encode } from '@askee/core'
import { exactBytes, hexId } from '@askee/core/schemas'
import { z } from 'zod'
import { MAX_ENVELOPE_BYTES } from './envelope.ts'
import { HPKE_SUITES, type SealingKeyPair } from './suites.ts'

/** The message type of an envelope whose body is encrypted twice, with independent cipher suites and keys. */
export const DOUBLE_ENCRYPTED_MESSAGE_TYPE = 'double/1'

const innerSchema = z.strictObject({
  kid: hexId,
  enc: exactBytes(65),
  ct: z.instanceof(Uint8Array),
})
const contentSchema = z.strictObject({ typ: z.string().max(64), body: z.instanceof(Uint8Array) })

/** The plaintext of the inner encryption layer: the message's real type and its body. */
type InnerLayerPlaintext = z.output<typeof contentSchema>

export interface RecipientKey {
  readonly kid: string
  readonly publicKey: Uint8Array
}

/** Encrypts the inner layer, bound to the envelope's header so that it cannot be moved to another envelope. */
export async function encryptInnerLayer(
  recipient: RecipientKey,
  content: { typ: string; body: Uint8Array },
  hdr: Uint8Array,
): Promise<Uint8Array> {
  const suite = HPKE_SUITES['sealing-inner']
  const key = await suite.DeserializePublicKey(recipient.publicKey)
  const { encapsulatedSecret: enc, ciphertext: ct } = await suite.Seal(key, encode(content), { aad: hdr })
  return encode({ kid: recipient.kid, enc, ct })
}

/** @throws AskeeError `envelope/unreadable`, and what `keyPair` throws */
export async function decryptInnerLayer(
  bytes: Uint8Array,
  hdr: Uint8Array,
  keyPair: (kid: string) => Promise<SealingKeyPair>,
): Promise<InnerLayerPlaintext> {
  const { kid, enc, ct } = decode(bytes, innerSchema, MAX_ENVELOPE_BYTES)
  const pair = await keyPair(kid)
  try {
    const plain = await HPKE_SUITES['sealing-inner'].Open(pair, enc, ct, { aad: hdr })
    return decode(plain, contentSchema, MAX_ENVELOPE_BYTES)
  } catch (cause) {
    throw new AskeeError('envelope/unreadable', 'the second layer cannot be decrypted', {}, { cause })
  }
}
