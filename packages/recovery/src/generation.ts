import { AskeeError, decode, encode, fromHex, type NodeId, type Timestamp, toHex } from '@askee/core'
import { z } from 'zod'
import { generationName, generationTime, type Place } from './place.ts'
import { type BackupSealing, MAX_OBJECT_BYTES, PIECE_BYTES } from './sealing.ts'

const NAME_BYTES = 32
/** 100,000 campaigns' worth of results and some databases; each piece takes 32 bytes. */
const MAX_CONTENTS_BYTES = 64 * 1024 * 1024
const MAX_ENTRIES = 1_000_000

const names = z.instanceof(Uint8Array).refine((bytes) => bytes.byteLength % NAME_BYTES === 0)
/** Small enough for one object: what it speaks of stands in pieces itself. */
const HEAD = z.strictObject({
  v: z.literal(1),
  node: z.string().max(128),
  machine: z.strictObject({ id: z.string().max(64), since: z.number().min(0) }),
  at: z.int().min(0),
  contents: names,
})
const ENTRY = z.strictObject({
  name: z.string().min(1).max(255),
  bytes: z.int().min(0),
  pieces: names,
})
const CONTENTS = z.array(ENTRY).max(MAX_ENTRIES)

/** One data directory of a node. Each restore makes a new one; the newest is the node. */
export interface Machine {
  readonly id: string
  readonly since: Timestamp
}

/** Something that was backed up, and the pieces that it was cut into. */
export interface Entry {
  readonly name: string
  readonly bytes: number
  /** Their names, 32 bytes each. */
  readonly pieces: Uint8Array
}

/** All that was backed up at one time. */
export interface Generation {
  readonly node: NodeId
  /** Where it was made. */
  readonly machine: Machine
  readonly at: Timestamp
  readonly entries: readonly Entry[]
  /** Every piece that it needs, its own contents included. */
  readonly pieces: ReadonlySet<string>
}

export function* pieceNames(pieces: Uint8Array): Generator<string> {
  for (let at = 0; at < pieces.byteLength; at += NAME_BYTES) yield toHex(pieces.subarray(at, at + NAME_BYTES))
}

export function packNames(all: readonly string[]): Uint8Array {
  return fromHex(all.join(''))
}

export function encodeContents(entries: readonly Entry[]): Uint8Array {
  return encode(entries)
}

export function encodeHead(
  about: Pick<Generation, 'node' | 'machine' | 'at'>,
  contents: readonly string[],
): Uint8Array {
  const { node, machine, at } = about
  const { id, since } = machine
  const head = encode({ v: 1, node, machine: { id, since }, at, contents: packNames(contents) })
  if (head.byteLength <= PIECE_BYTES) return head
  throw new AskeeError('recovery/too-large', 'there is more to back up than one backup can hold')
}

/** When the generations of a place were made, the newest first. */
export function generationTimes(names: Iterable<string>): Timestamp[] {
  return [...names].flatMap((name) => generationTime(name) ?? []).sort((a, b) => b - a)
}

/** A piece as it was backed up. @throws AskeeError `recovery/damaged`, `recovery/place` */
export async function readPiece(place: Place, sealing: BackupSealing, name: string): Promise<Uint8Array> {
  const object = await place.get(name)
  if (object === undefined) throw damaged(place, `${name} is missing`)
  if (object.byteLength > MAX_OBJECT_BYTES) throw damaged(place, `${name} is too large`)
  try {
    return await sealing.open(name, object)
  } catch (cause) {
    throw damaged(place, `${name} was changed`, cause)
  }
}

/** What a generation says of itself. @throws AskeeError `recovery/damaged`, `recovery/place` */
export async function readHead(
  place: Place,
  sealing: BackupSealing,
  at: Timestamp,
): Promise<z.output<typeof HEAD>> {
  const name = generationName(at)
  const head = await readPiece(place, sealing, name)
  try {
    return decode(head, HEAD, PIECE_BYTES)
  } catch (cause) {
    throw notUnderstood(place, name, cause)
  }
}

/** @throws AskeeError `recovery/damaged`, `recovery/place` */
export async function readGeneration(
  place: Place,
  sealing: BackupSealing,
  at: Timestamp,
): Promise<Generation> {
  const { node, machine, contents } = await readHead(place, sealing, at)
  const own = [...pieceNames(contents)]
  const parts: Uint8Array[] = []
  for (const piece of own) parts.push(await readPiece(place, sealing, piece))
  const pieces = new Set(own)
  try {
    const entries = decode(new Uint8Array(Buffer.concat(parts)), CONTENTS, MAX_CONTENTS_BYTES)
    for (const entry of entries) for (const piece of pieceNames(entry.pieces)) pieces.add(piece)
    return { node: node as NodeId, machine, at, entries, pieces }
  } catch (cause) {
    throw notUnderstood(place, generationName(at), cause)
  }
}

function notUnderstood(place: Place, name: string, cause: unknown): AskeeError {
  return damaged(place, `${name} cannot be understood: a newer version of Askee may have written it`, cause)
}

export function damaged(place: Place, what: string, cause?: unknown): AskeeError {
  const text = `${place.name} does not return the backup intact: ${what}`
  return new AskeeError('recovery/damaged', text, { place: place.name }, { cause })
}
