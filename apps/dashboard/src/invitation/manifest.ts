import {
  DATA_CATEGORIES,
  eachLimit,
  LIMIT_NAMES,
  LIMITS,
  type Limits,
  MAX_PURPOSES,
  purposeSchema,
  TASK_KINDS,
} from '@askee/consent/terms'
import { AskeeError, fromBase64, fromUtf8, toBase64, utf8 } from '@askee/core'
import { ed25519 } from '@noble/curves/ed25519.js'
import { base58btc } from 'multiformats/bases/base58'
import { z } from 'zod'

/** Longest accepted manifest, as in the agent. */
const MAX_CHARACTERS = 6144
const TYPE = 'consent-manifest+jwt'
/** Of a peer id, before the 32 bytes of its Ed25519 key (libp2p specification "peer-ids"). */
const KEY_PREFIX = [0x00, 0x24, 0x08, 0x01, 0x12, 0x20]

const claims = (part: 'resources' | 'tasks'): Record<string, z.ZodNumber> =>
  Object.fromEntries(
    LIMIT_NAMES.filter((name) => LIMITS[name].part === part).map((name) => [LIMITS[name].claim, z.number()]),
  )
const headerSchema = z.strictObject({ alg: z.literal('EdDSA'), typ: z.literal(TYPE), kid: z.string() })
const manifestSchema = z.object({
  ver: z.literal(1),
  jti: z.string(),
  /** Who signed. */
  iss: z.string().max(64),
  /** Whose work it is. */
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
/** What is asked, in the words of who signed it. */
export type Manifest = z.output<typeof manifestSchema>

/** Its numbers by their names in the API. */
export function askedLimits({ resources, tasks }: Manifest): Limits {
  const all = { ...resources, ...tasks } as Record<string, unknown>
  return eachLimit((name) => Number(all[LIMITS[name].claim]))
}

/**
 * The words of an invitation, after its signature was checked here: the window shows none that it did not check itself.
 * @throws AskeeError `invitation/damaged`, `invitation/version`, `invitation/forged`
 */
export function openManifest(text: string): Manifest {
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
  // Terms that somebody else wrote in the requester's name are no invitation.
  if (!isSigned || iss !== aud) throw new AskeeError('invitation/forged', 'the requester did not sign it')
  return manifest.data
}

/**
 * Strictly, so that nothing passes here which the agent refuses. The library's default takes more forms of keys and signatures, and its
 * strict mode still takes points with a part of small order.
 */
export function isValidSignature(key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (key.length !== 32 || signature.length !== 64) return false
  if (!ed25519.verify(signature, message, key, { zip215: false })) return false
  return [key, signature.subarray(0, 32)].every((point) => ed25519.Point.fromBytes(point).isTorsionFree())
}

function damaged(): AskeeError {
  return new AskeeError('invitation/damaged', 'not a manifest')
}

function keyOf(node: string): Uint8Array {
  try {
    const bytes = base58btc.baseDecode(node)
    if (KEY_PREFIX.every((byte, at) => bytes[at] === byte)) return bytes.subarray(KEY_PREFIX.length)
  } catch {
    // Told below.
  }
  throw damaged()
}

/** In its one form: what another reader would read in another way is refused. */
function jsonOf(segment: string): unknown {
  try {
    const text = fromUtf8(bytesOf(segment))
    const value: unknown = JSON.parse(text)
    if (JSON.stringify(value) === text) return value
  } catch {
    // Told below.
  }
  throw damaged()
}

function bytesOf(segment: string): Uint8Array {
  const text = segment.replace(/-/g, '+').replace(/_/g, '/')
  try {
    const bytes = fromBase64(text)
    if (toBase64(bytes).replace(/=+$/, '') === text && !/[+/=]/.test(segment)) return bytes
  } catch {
    // Told below.
  }
  throw damaged()
}
