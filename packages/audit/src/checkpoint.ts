import {
  AskeeError,
  bytesEqual,
  concat,
  type NodeId,
  sha256,
  type Timestamp,
  toBase64,
  utf8,
} from '@askee/core'
import { isNodeId, publicKeyFromNodeId, verifySignature } from '@askee/keys'
import type { Hash } from './merkle.ts'

/** Maximum length of a checkpoint's text, including all its signature lines. */
export const MAX_NOTE_CHARACTERS = 16_384
/** Maximum number of signature lines. A note with more is rejected before any is verified. */
const MAX_SIGNATURES = 64
const MAX_EXTENSIONS = 32
const SIGNATURE_BYTES = 64
const KEY_HASH_BYTES = 4

/** The type codes of signatures in a C2SP signed note: Ed25519 for the log's node, cosignature/v1 for witnesses. */
const ED25519 = 1
const COSIGNATURE_V1 = 4

export interface NoteSigner {
  readonly id: NodeId
  sign(message: Uint8Array): Uint8Array
}

/** The state of a log at one time (C2SP tlog-checkpoint). */
export interface Checkpoint {
  /** The node that owns the log. */
  readonly origin: NodeId
  /** The log's name, which changes when the node starts a new log. Empty in old checkpoints, signed before logs had names. */
  readonly log: string
  readonly size: number
  readonly root: Hash
  /** Additional signed lines, such as database fingerprints. */
  readonly extensions: readonly string[]
}

export interface Cosignature {
  readonly witness: NodeId
  /** When the witness cosigned, in Unix milliseconds truncated to seconds. */
  readonly at: Timestamp
}

/** A parsed checkpoint with verified signatures. */
export interface SignedCheckpoint extends Checkpoint {
  /** The checkpoint's text without its signature lines. */
  readonly text: string
  /** The complete C2SP signed note: the text followed by its signature lines. */
  readonly note: string
  readonly cosignatures: readonly Cosignature[]
}

const ORIGIN_PREFIX = 'askee/audit/'
/** Matches a log's name, which is 16 random bytes in hexadecimal. */
export const LOG_NAME_PATTERN = /^[0-9a-f]{32}$/

/**
 * Encodes a checkpoint as a signed note.
 * @throws AskeeError `audit/checkpoint` if an extension is not a single line of text
 */
export function signCheckpoint(
  signer: NoteSigner,
  state: Omit<Checkpoint, 'origin' | 'log'> & Partial<Pick<Checkpoint, 'log'>>,
): string {
  const { log = '' } = state
  for (const line of state.extensions) {
    if (!/^[\x20-\x7e]{1,500}$/.test(line) || line.startsWith(' '))
      throw malformed('an extension of one line')
  }
  if (state.extensions.length > MAX_EXTENSIONS) throw malformed(`at most ${MAX_EXTENSIONS} extensions`)
  if (log !== '' && !LOG_NAME_PATTERN.test(log)) throw malformed('a log named by 32 hexadecimal digits')
  const origin = ORIGIN_PREFIX + signer.id + (log === '' ? '' : `/${log}`)
  const lines = [origin, state.size, toBase64(state.root), ...state.extensions]
  const text = lines.map((line) => `${line}\n`).join('')
  return `${text}\n${signatureLine(origin, signer.id, ED25519, signer.sign(utf8(text)))}`
}

/** Returns a witness's cosignature line, which attests that it has seen nothing that contradicts the checkpoint `text`. */
export function cosign(witness: NoteSigner, text: string, now: Timestamp): string {
  const seconds = Math.floor(now / 1000)
  const time = new Uint8Array(8)
  new DataView(time.buffer).setBigUint64(0, BigInt(seconds))
  const signature = witness.sign(utf8(`cosignature/v1\ntime ${seconds}\n${text}`))
  return signatureLine(ORIGIN_PREFIX + witness.id, witness.id, COSIGNATURE_V1, concat(time, signature))
}

/**
 * Parses a checkpoint in C2SP signed note format, and verifies the log owner's signature and every cosignature. Signatures of
 * unknown names or types are ignored, as the format requires.
 * @throws AskeeError `audit/checkpoint`, `audit/signature`
 */
export function verifyAuditCheckpoint(note: string): SignedCheckpoint {
  if (note.length > MAX_NOTE_CHARACTERS) throw malformed(`at most ${MAX_NOTE_CHARACTERS} characters`)
  const end = note.indexOf('\n\n')
  if (end < 0 || !note.endsWith('\n')) throw malformed('a text, an empty line and signatures')
  const text = note.slice(0, end + 1)
  const [origin = '', size = '', root = '', ...extensions] = text.slice(0, -1).split('\n')
  const hash = new Uint8Array(Buffer.from(root, 'base64'))
  if (!/^(0|[1-9]\d{0,15})$/.test(size) || !Number.isSafeInteger(Number(size))) throw malformed('a size')
  if (hash.byteLength !== 32 || toBase64(hash) !== root) throw malformed('a root of 32 bytes')
  if (extensions.length > MAX_EXTENSIONS || extensions.includes('')) throw malformed('extensions')
  const [, owner = '', log = ''] = /^([^/]*\/[^/]*\/[^/]*)(?:\/([0-9a-f]{32}))?$/.exec(origin) ?? []
  const node = nodeOf(owner)
  if (node === undefined) throw malformed(`an origin ${ORIGIN_PREFIX}<computer ID>/<log>`)
  const lines = note.slice(end + 2, -1).split('\n')
  if (lines.length > MAX_SIGNATURES) throw malformed(`at most ${MAX_SIGNATURES} signatures`)
  const signatures = lines.map(parseSignature)
  if (!signatures.some((line) => line.name === origin && verifies(line, node, ED25519, text))) {
    const message = `${node} did not sign this checkpoint of its log`
    throw new AskeeError('audit/signature', message, { origin: node })
  }
  const cosigned = signatures.flatMap((line) => cosignatureOf(line, text))
  // An owner cannot witness its own log.
  const cosignatures = cosigned.filter(({ witness }) => witness !== node)
  return { origin: node, log, size: Number(size), root: hash, extensions, text, note, cosignatures }
}

interface SignatureLine {
  readonly name: string
  readonly keyHash: Uint8Array
  readonly body: Uint8Array
}

function cosignatureOf(line: SignatureLine, text: string): Cosignature[] {
  const witness = nodeOf(line.name)
  if (witness === undefined || !verifies(line, witness, COSIGNATURE_V1, text)) return []
  return [{ witness, at: Number(secondsOf(line)) * 1000 }]
}

function secondsOf({ body }: SignatureLine): bigint {
  return new DataView(body.buffer, body.byteOffset).getBigUint64(0)
}

function verifies(line: SignatureLine, node: NodeId, kind: number, text: string): boolean {
  const key = publicKeyFromNodeId(node)
  if (!bytesEqual(line.keyHash, keyHash(line.name, kind, key))) return false
  if (kind === ED25519) {
    return line.body.byteLength === SIGNATURE_BYTES && verifySignature(key, utf8(text), line.body)
  }
  if (line.body.byteLength !== 8 + SIGNATURE_BYTES) return false
  return verifySignature(key, utf8(`cosignature/v1\ntime ${secondsOf(line)}\n${text}`), line.body.subarray(8))
}

function signatureLine(name: string, node: NodeId, kind: number, body: Uint8Array): string {
  return `\u2014 ${name} ${toBase64(concat(keyHash(name, kind, publicKeyFromNodeId(node)), body))}\n`
}

function parseSignature(line: string): SignatureLine {
  const [, name = '', encoded = ''] = /^\u2014 ([^\s+]{1,255}) ([A-Za-z0-9+/]+={0,2})$/.exec(line) ?? []
  const bytes = new Uint8Array(Buffer.from(encoded, 'base64'))
  if (bytes.byteLength <= KEY_HASH_BYTES || toBase64(bytes) !== encoded) throw malformed('signature lines')
  return { name, keyHash: bytes.slice(0, KEY_HASH_BYTES), body: bytes.slice(KEY_HASH_BYTES) }
}

/** The key ID used in a C2SP signed note: a prefix of the hash of the signer's name, type and public key. */
function keyHash(name: string, kind: number, publicKey: Uint8Array): Uint8Array {
  const hash = sha256(`${name}\n`, Uint8Array.of(kind), publicKey)
  return new Uint8Array(hash.subarray(0, KEY_HASH_BYTES))
}

function nodeOf(origin: string): NodeId | undefined {
  const id = origin.slice(ORIGIN_PREFIX.length)
  return origin.startsWith(ORIGIN_PREFIX) && isNodeId(id) ? id : undefined
}

function malformed(expected: string): AskeeError {
  return new AskeeError('audit/checkpoint', `not a checkpoint: expected ${expected}`)
}
