import { AskeeError, decode, encode, fromHex, type NodeId, type Timestamp, toHex } from '@askee/core'
import { z } from 'zod'
import { type BackupCipher, MAX_OBJECT_BYTES, PIECE_BYTES } from './sealing.ts'
import { type BackupTarget, generationName, parseGenerationTime } from './target.ts'

const NAME_BYTES = 32
/** Size limit of a table of contents. At 32 bytes per piece, it fits the databases and the results of 100,000 campaigns. */
const MAX_CONTENTS_BYTES = 64 * 1024 * 1024
const MAX_ENTRIES = 1_000_000

/** Identifies one data directory of a node. Each restore creates a new directory, and an agent may run only on the newest. */
export const dataDirectoryIdentitySchema = z.strictObject({
  id: z.string().max(64),
  since: z.number().min(0),
})
export type DataDirectoryIdentity = Readonly<z.output<typeof dataDirectoryIdentitySchema>>

const names = z.instanceof(Uint8Array).refine((bytes) => bytes.byteLength % NAME_BYTES === 0)
/** The header of a backup. The header always fits in one stored object, because the table of contents is stored separately. */
const HEAD = z.strictObject({
  v: z.literal(1),
  node: z.string().max(128),
  machine: dataDirectoryIdentitySchema,
  at: z.int().min(0),
  contents: names,
})
const ENTRY = z.strictObject({ name: z.string().min(1).max(255), bytes: z.int().min(0), pieces: names })
const CONTENTS = z.array(ENTRY).max(MAX_ENTRIES)

/** One backed-up file, with the pieces that it was split into. */
export interface BackupEntry {
  readonly name: string
  readonly bytes: number
  /** The concatenated names of the pieces, 32 bytes each. */
  readonly pieces: Uint8Array
}

/** One complete backup, taken at one time. */
export interface BackupGeneration {
  readonly node: NodeId
  /** The data directory that was backed up. */
  readonly machine: DataDirectoryIdentity
  readonly at: Timestamp
  readonly entries: readonly BackupEntry[]
  /** Every piece that the generation references, including those of its table of contents. */
  readonly pieces: ReadonlySet<string>
}

export function* unpackPieceNames(pieces: Uint8Array): Generator<string> {
  for (let at = 0; at < pieces.byteLength; at += NAME_BYTES) yield toHex(pieces.subarray(at, at + NAME_BYTES))
}

export function packPieceNames(all: readonly string[]): Uint8Array {
  return fromHex(all.join(''))
}

export function encodeGenerationHeader(
  about: Pick<BackupGeneration, 'node' | 'machine' | 'at'>,
  contents: readonly string[],
): Uint8Array {
  const { node, machine, at } = about
  const { id, since } = machine
  const head = encode({ v: 1, node, machine: { id, since }, at, contents: packPieceNames(contents) })
  if (head.byteLength <= PIECE_BYTES) return head
  throw new AskeeError('recovery/too-large', 'there is more to back up than one backup can hold')
}

/** Picks the generations out of a list of object names, and returns their creation times, newest first. */
export function parseGenerationTimes(names: Iterable<string>): Timestamp[] {
  return [...names].flatMap((name) => parseGenerationTime(name) ?? []).sort((a, b) => b - a)
}

/**
 * Fetches and decrypts one piece.
 * @throws AskeeError `recovery/damaged`, `recovery/place`
 */
export async function readPiece(
  target: BackupTarget,
  cipher: BackupCipher,
  name: string,
): Promise<Uint8Array> {
  const object = await target.get(name)
  if (object === undefined) throw damagedBackupError(target, `${name} is missing`)
  if (object.byteLength > MAX_OBJECT_BYTES) throw damagedBackupError(target, `${name} is too large`)
  try {
    return await cipher.open(name, object)
  } catch (cause) {
    throw damagedBackupError(target, `${name} was changed`, cause)
  }
}

/**
 * Reads the header of a generation.
 * @throws AskeeError `recovery/damaged`, `recovery/place`
 */
export async function readGenerationHeader(
  target: BackupTarget,
  sealing: BackupCipher,
  at: Timestamp,
): Promise<z.output<typeof HEAD>> {
  const name = generationName(at)
  const head = await readPiece(target, sealing, name)
  try {
    return decode(head, HEAD, PIECE_BYTES)
  } catch (cause) {
    throw notUnderstood(target, name, cause)
  }
}

/**
 * Reads a generation with its table of contents.
 * @throws AskeeError `recovery/damaged`, `recovery/place`
 */
export async function readGeneration(
  target: BackupTarget,
  sealing: BackupCipher,
  at: Timestamp,
): Promise<BackupGeneration> {
  const { node, machine, contents } = await readGenerationHeader(target, sealing, at)
  const own = [...unpackPieceNames(contents)]
  const parts: Uint8Array[] = []
  for (const piece of own) parts.push(await readPiece(target, sealing, piece))
  const pieces = new Set(own)
  try {
    const entries = decode(new Uint8Array(Buffer.concat(parts)), CONTENTS, MAX_CONTENTS_BYTES)
    for (const entry of entries) for (const piece of unpackPieceNames(entry.pieces)) pieces.add(piece)
    return { node: node as NodeId, machine, at, entries, pieces }
  } catch (cause) {
    throw notUnderstood(target, generationName(at), cause)
  }
}

function notUnderstood(target: BackupTarget, name: string, cause: unknown): AskeeError {
  const what = `${name} cannot be understood: a newer version of Askee may have written it`
  return damagedBackupError(target, what, cause)
}

export function damagedBackupError(target: BackupTarget, what: string, cause?: unknown): AskeeError {
  const text = `${target.name} does not return the backup intact: ${what}`
  return new AskeeError('recovery/damaged', text, { place: target.name }, { cause })
}
