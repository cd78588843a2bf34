import { AskeeError, errorCode, type NodeId, type Timestamp } from '@askee/core'
import { cut } from '@askee/store'
import {
  type Entry,
  encodeContents,
  encodeHead,
  generationTimes,
  type Machine,
  packNames,
  readGeneration,
  readHead,
} from './generation.ts'
import { generationName, type Place } from './place.ts'
import { retained } from './retention.ts'
import { type BackupSealing, PIECE_BYTES } from './sealing.ts'

/** Something to be backed up. It gives the same bytes each time that it is read. */
export interface Source {
  readonly name: string
  /** Pieces of any size. */
  read(): AsyncIterable<Uint8Array>
}

export interface WriteInit {
  readonly place: Place
  readonly sealing: BackupSealing
  /** When its data was so. One time for all places of a run: then each can stand in for another. */
  readonly at: Timestamp
  readonly node: NodeId
  /** This one. */
  readonly machine: Machine
  readonly sources: readonly Source[]
  readonly signal?: AbortSignal
}

/** What a backup took. */
export interface Written {
  readonly at: Timestamp
  /** All that it holds, before it was cut and compressed. */
  readonly bytes: number
  /** What was sent: the rest was there. */
  readonly sent: number
  /** An older generation that cannot be read. Nothing is removed until it is too old to be kept: nobody knows what it needs. */
  readonly unreadable: AskeeError | undefined
}

/**
 * Writes one generation, and then removes those that are too old with the pieces that nobody needs any more. A crash leaves at most
 * pieces of no generation, which the next one uses or removes.
 * @throws AskeeError `recovery/place`, `recovery/elsewhere`
 */
export async function writeGeneration(init: WriteInit): Promise<Written> {
  const { place, sealing, node, machine, sources, signal } = init
  await checkMachine(init)
  const there = new Set(await place.list())
  let bytes = 0
  let sent = 0
  const keep = async (name: string, plain: Uint8Array): Promise<void> => {
    if (there.has(name)) return
    signal?.throwIfAborted()
    const object = await sealing.seal(name, plain)
    await place.put(name, object)
    there.add(name)
    sent += object.byteLength
  }
  const keepPieces = async (pieces: AsyncIterable<Uint8Array>): Promise<string[]> => {
    const names: string[] = []
    for await (const piece of pieces) {
      const name = sealing.nameOf(piece)
      await keep(name, piece)
      names.push(name)
    }
    return names
  }

  const entries: Entry[] = []
  for (const source of sources) {
    let size = 0
    const counted = async function* () {
      for await (const piece of cut(source.read(), PIECE_BYTES)) {
        size += piece.byteLength
        yield piece
      }
    }
    const pieces = await keepPieces(counted())
    entries.push({ name: source.name, bytes: size, pieces: packNames(pieces) })
    bytes += size
  }
  const contents = await keepPieces(cut([encodeContents(entries)], PIECE_BYTES))
  // It may have taken days, asleep in between: whoever lives elsewhere by now needs what would be removed here.
  await checkMachine(init)
  const times = generationTimes(there)
  // Above all that are there, also when the clock was set back.
  const at = Math.max(init.at, (times[0] ?? 0) + 1)
  await keep(generationName(at), encodeHead({ node, machine, at }, contents))
  const unreadable = await prune(place, sealing, there).catch((error: unknown) => {
    if (error instanceof AskeeError && error.code === 'recovery/damaged') return error
    throw error
  })
  return { at, bytes, sent, unreadable }
}

/**
 * Looks whether the node was brought back on another machine, which has made a backup since: then it lives there. Cheap.
 * @returns when the newest backup there was made; undefined where there is none
 * @throws AskeeError `recovery/elsewhere` with `since`, `recovery/place`
 */
export async function checkMachine({
  place,
  sealing,
  machine,
}: Pick<WriteInit, 'place' | 'sealing' | 'machine'>): Promise<Timestamp | undefined> {
  const [newest] = generationTimes(await place.generations())
  if (newest === undefined) return undefined
  const head = await readHead(place, sealing, newest).catch((error: unknown) => {
    // Whoever wrote it, the next one says who is there.
    if (errorCode(error) === 'recovery/damaged') return undefined
    throw error
  })
  if (head === undefined || head.machine.id === machine.id || head.machine.since <= machine.since)
    return newest
  const { since } = head.machine
  throw new AskeeError(
    'recovery/elsewhere',
    `this node was restored on another machine at ${new Date(since).toISOString()}, and runs there now`,
    { since },
  )
}

async function prune(place: Place, sealing: BackupSealing, there: ReadonlySet<string>): Promise<undefined> {
  const needed = new Set<string>()
  for (const at of retained(generationTimes(there))) {
    needed.add(generationName(at))
    for (const piece of (await readGeneration(place, sealing, at)).pieces) needed.add(piece)
  }
  const rest = [...there].filter((name) => !needed.has(name))
  // Generations first: one whose pieces are gone must not be found.
  await place.remove(rest.sort((a, b) => Number(b.startsWith('g')) - Number(a.startsWith('g'))))
}
