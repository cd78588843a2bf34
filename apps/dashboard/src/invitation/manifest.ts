import {
  CONSENT_LIMIT_DEFINITIONS,
  type ConsentLimitValues,
  DATA_CATEGORIES,
  LIMIT_NAMES,
  MAX_PURPOSES,
  mapLimits,
  purposeSchema,
  TASK_KINDS,
} from '@askee/consent/terms'
import { AskeeError, fromUtf8, utf8 } from '@askee/core'
import { ed25519 } from '@noble/curves/ed25519.js'
import { base64urlnopad } from '@scure/base'
import { base58btc } from 'multiformats/bases/base58'
import { z } from 'zod'

/** The maximum length of a manifest. The agent enforces the same limit. */
const MAX_CHARACTERS = 6144
const TYPE = 'consent-manifest+jwt'
/** The bytes of a peer id that precede its Ed25519 key (libp2p specification "peer-ids"). */
const KEY_PREFIX = [0x00, 0x24, 0x08, 0x01, 0x12, 0x20]

const claims = (part: 'resources' | 'tasks'): Record<string, z.ZodNumber> =>
  Object.fromEntries(
    LIMIT_NAMES.filter((name) => CONSENT_LIMIT_DEFINITIONS[name].part === part).map((name) => [
      CONSENT_LIMIT_DEFINITIONS[name].claim,
      z.number(),
    ]),
  )
const headerSchema = z.strictObject({ alg: z.literal('EdDSA'), typ: z.literal(TYPE), kid: z.string() })
const manifestSchema = z.object({
  ver: z.literal(1),
  jti: z.string(),
  /** The ID of the node that signed the manifest. */
  iss: z.string().max(64),
  /** The ID of the requester's node. */
  aud: z.string().max(64),
  exp: z.number(),
  name: z.string().min(1).max(100).optional(),
  domain: z.string().max(253).optional(),
  resources: z.object(claims('resources')),
  tasks: z.object({ kinds: z.array(z.enum(TASK_KINDS)).min(1) }).and(z.object(claims('tasks'))),
  purpose: z.array(purposeSchema).min(1).max(MAX_PURPOSES),
  data: z.array(z.enum(DATA_CATEGORIES)),
  lifetime_s: z.number(),
  max_renewals: z.number(),
})
/** The signed payload of an invitation. */
export type Manifest = z.output<typeof manifestSchema>

/** Returns a manifest's limits, with the field names that the control API uses. */
export function requestedLimits({ resources, tasks }: Manifest): ConsentLimitValues {
  const all = { ...resources, ...tasks } as Record<string, unknown>
  return mapLimits((name) => Number(all[CONSENT_LIMIT_DEFINITIONS[name].claim]))
}

/**
 * Verifies a manifest's signature and parses the manifest. The window checks the signature itself before it shows any
 * of the text.
 * @throws AskeeError `invitation/damaged`, `invitation/version`, `invitation/forged`
 */
export function verifyAndParseManifest(text: string): Manifest {
  const [head = '', body = '', signature = '', ...more] = text.split('.')
  if (text.length > MAX_CHARACTERS || more.length > 0) throw damaged()
  const payload = jsonOf(body)
  const version = (payload as { ver?: unknown } | null)?.ver
  if (typeof version === 'number' && version !== 1)
    throw new AskeeError('invitation/version', `version ${version}`)
  const header = headerSchema.safeParse(jsonOf(head))
  const manifest = manifestSchema.safeParse(payload)
  if (!header.success || !manifest.success) throw damaged()
  const { iss, aud } = manifest.data
  const isSigned =
    header.data.kid === iss && isValidSignature(keyOf(iss), utf8(`${head}.${body}`), bytesOf(signature))
  // An invitation must be signed by the requester itself.
  if (!isSigned || iss !== aud) throw new AskeeError('invitation/forged', 'the requester did not sign it')
  return manifest.data
}

/**
 * Returns the payload of another compact JWS that `signer` signed, such as a project's profile.
 * @throws AskeeError `invitation/damaged`, `invitation/forged`
 */
export function verifySignedPayload(text: string, type: string, signer: string): unknown {
  const [head = '', body = '', signature = ''] = text.split('.')
  const isSigned = isValidSignature(keyOf(signer), utf8(`${head}.${body}`), bytesOf(signature))
  if (isSigned && (jsonOf(head) as { typ?: unknown } | null)?.typ === type) return jsonOf(body)
  throw new AskeeError('invitation/forged', `not a ${type} of ${signer}`)
}

/**
 * Verifies an Ed25519 signature as strictly as the agent does. The library's default mode accepts non-canonical keys
 * and signatures, and its strict mode still accepts points with a small-order component.
 */
export function isValidSignature(key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (key.length !== 32 || signature.length !== 64) return false
  if (!ed25519.verify(signature, message, key, { zip215: false })) return false
  return [key, signature.subarray(0, 32)].every((point) => ed25519.Point.fromBytes(point).isTorsionFree())
}

function damaged(): AskeeError {
  return new AskeeError('invitation/damaged', 'not a manifest')
}

/** Runs a parser that reports bad input by throwing or by returning undefined. */
function orDamaged<T>(parse: () => T | undefined): T {
  try {
    const value = parse()
    if (value !== undefined) return value
  } catch {
    // Falls through to the error below.
  }
  throw damaged()
}

function keyOf(node: string): Uint8Array {
  const bytes = orDamaged(() => base58btc.baseDecode(node))
  if (!KEY_PREFIX.every((byte, at) => bytes[at] === byte)) throw damaged()
  return bytes.subarray(KEY_PREFIX.length)
}

/** Parses JSON, but accepts only its canonical form, because different parsers can read other forms differently. */
function jsonOf(segment: string): unknown {
  const text = orDamaged(() => fromUtf8(bytesOf(segment)))
  return orDamaged((): unknown => {
    const value: unknown = JSON.parse(text)
    return JSON.stringify(value) === text ? value : undefined
  })
}

function bytesOf(segment: string): Uint8Array {
  return orDamaged(() => base64urlnopad.decode(segment))
}
