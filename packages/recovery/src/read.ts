import { AskeeError, errorCode, type Timestamp } from '@askee/core'
import {
  damaged,
  type Entry,
  type Generation,
  generationTimes,
  pieceNames,
  readGeneration,
  readHead,
  readPiece,
} from './generation.ts'
import type { Place } from './place.ts'
import type { BackupSealing } from './sealing.ts'

/** The newest backup of several places, and what was wrong with them. */
export interface Found {
  readonly generation: Generation
  /** First the one that it was read from, then all others that answered: what one lost or changed may come from them. */
  readonly places: readonly Place[]
  /** In words: a place that cannot be reached, is older than another, or gives back other than it was given. */
  readonly problems: readonly string[]
}

/**
 * Looks through all places for the newest backup that can be read.
 * @throws AskeeError `recovery/nothing` when no place has one, with what was wrong with each
 */
export async function findNewest(places: readonly Place[], sealing: BackupSealing): Promise<Found> {
  const problems: string[] = []
  const times = new Map<Place, readonly Timestamp[]>()
  for (const place of places) {
    try {
      times.set(place, generationTimes(await place.list()))
    } catch (error) {
      problems.push(textOf(error))
    }
  }
  const newest = Math.max(0, ...[...times.values()].map(([first = 0]) => first))
  for (const [place, [first]] of times) {
    if (first === undefined) problems.push(`${place.name} has no backup of this key`)
    else if (first < newest) {
      const when = (at: Timestamp): string => new Date(at).toISOString()
      problems.push(
        `${place.name} is out of date: its newest backup is from ${when(first)}, another place has one from ${when(newest)}`,
      )
    }
  }
  const all = new Set([...times.values()].flat())
  for (const at of [...all].sort((a, b) => b - a)) {
    for (const [place, own] of times) {
      if (!own.includes(at)) continue
      try {
        const generation = await readGeneration(place, sealing, at)
        return { generation, places: [place, ...[...times.keys()].filter((one) => one !== place)], problems }
      } catch (error) {
        problems.push(textOf(error))
      }
    }
  }
  throw new AskeeError('recovery/nothing', ['no backup can be read', ...problems].join('\n'), { problems })
}

/**
 * What was backed up as `entry`, piece by piece, each from the first place that gives it back unchanged.
 * @param onDamage told of every piece that a place did not give back
 * @throws AskeeError the last of what was wrong, when no place does
 */
export async function* readEntry(
  { places }: Pick<Found, 'places'>,
  sealing: BackupSealing,
  entry: Entry,
  onDamage: (place: Place, piece: string, error: AskeeError) => void = () => {},
): AsyncGenerator<Uint8Array> {
  for (const name of pieceNames(entry.pieces)) yield await readAnywhere(places, sealing, name, onDamage)
}

/** Every piece of a place's newest backup that it does not give back as it was. Reads all of it. */
export async function findDamage(place: Place, sealing: BackupSealing): Promise<string[]> {
  const wrong: string[] = []
  const look = async (names: Iterable<string>): Promise<void> => {
    for (const name of names) {
      await readAnywhere([place], sealing, name, () => wrong.push(name)).catch((error: unknown) => {
        if (errorCode(error) !== 'recovery/damaged') throw error
      })
    }
  }
  const [newest] = generationTimes(await place.generations())
  if (newest === undefined) return wrong
  const { contents } = await readHead(place, sealing, newest)
  // Without them nobody knows what else it needs.
  await look(pieceNames(contents))
  if (wrong.length === 0) await look((await readGeneration(place, sealing, newest)).pieces)
  return wrong
}

async function readAnywhere(
  places: readonly Place[],
  sealing: BackupSealing,
  name: string,
  onDamage: (place: Place, piece: string, error: AskeeError) => void,
): Promise<Uint8Array> {
  let last: unknown
  for (const place of places) {
    try {
      const piece = await readPiece(place, sealing, name)
      // Sealed with the key, and yet another content: only a fault of ours can do that.
      if (sealing.nameOf(piece) === name) return piece
      throw damaged(place, `${name} has different content`)
    } catch (error) {
      last = error
      if (error instanceof AskeeError) onDamage(place, name, error)
    }
  }
  throw last
}

function textOf(error: unknown): string {
  if (error instanceof AskeeError) return error.message
  throw error
}
