import { AskeeError, errorCode, type Timestamp } from '@askee/core'
import {
  type BackupEntry,
  type BackupGeneration,
  damagedBackupError,
  parseGenerationTimes,
  readGeneration,
  readGenerationHeader,
  readPiece,
  unpackPieceNames,
} from './generation.ts'
import type { BackupCipher } from './sealing.ts'
import type { BackupTarget } from './target.ts'

/** The newest backup among several targets, with the problems that the search ran into. */
export interface FoundBackup {
  readonly generation: BackupGeneration
  /** The reachable targets, starting with the one that has the newest backup. The others can supply missing or damaged pieces. */
  readonly places: readonly BackupTarget[]
  /** Messages about targets that are unreachable, out of date or damaged. */
  readonly problems: readonly string[]
}

/**
 * Searches all targets for the newest readable backup.
 * @throws AskeeError `recovery/nothing` if there is none, with the problem of each target
 */
export async function findNewestBackup(
  targets: readonly BackupTarget[],
  sealing: BackupCipher,
): Promise<FoundBackup> {
  const problems: string[] = []
  const times = new Map<BackupTarget, readonly Timestamp[]>()
  for (const target of targets) {
    try {
      times.set(target, parseGenerationTimes(await target.list()))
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
 * Streams a backed-up file, taking each piece from the first target that returns it intact.
 * @param onDamage called for every piece that a target failed to return
 * @throws AskeeError the last error, if no target returns a piece
 */
export async function* readBackupEntry(
  { places }: Pick<FoundBackup, 'places'>,
  sealing: BackupCipher,
  entry: BackupEntry,
  onDamage: (target: BackupTarget, piece: string, error: AskeeError) => void = () => {},
): AsyncGenerator<Uint8Array> {
  for (const name of unpackPieceNames(entry.pieces)) yield await readAnywhere(places, sealing, name, onDamage)
}

/** Reads a target's newest backup completely and returns the names of missing or damaged pieces. */
export async function findDamagedPieces(target: BackupTarget, sealing: BackupCipher): Promise<string[]> {
  const wrong: string[] = []
  const check = async (names: Iterable<string>): Promise<void> => {
    for (const name of names) {
      await readAnywhere([target], sealing, name, () => wrong.push(name)).catch((error: unknown) => {
        if (errorCode(error) !== 'recovery/damaged') throw error
      })
    }
  }
  const [newest] = parseGenerationTimes(await target.generations())
  if (newest === undefined) return wrong
  const { contents } = await readGenerationHeader(target, sealing, newest)
  // Check the table of contents first, because it lists all other pieces.
  await check(unpackPieceNames(contents))
  if (wrong.length === 0) await check((await readGeneration(target, sealing, newest)).pieces)
  return wrong
}

async function readAnywhere(
  targets: readonly BackupTarget[],
  sealing: BackupCipher,
  name: string,
  onDamage: (target: BackupTarget, piece: string, error: AskeeError) => void,
): Promise<Uint8Array> {
  let last: unknown
  for (const target of targets) {
    try {
      const piece = await readPiece(target, sealing, name)
      // An authentic piece with the wrong hash can only come from a bug in Askee.
      if (sealing.nameOf(piece) === name) return piece
      throw damagedBackupError(target, `${name} has different content`)
    } catch (error) {
      last = error
      if (error instanceof AskeeError) onDamage(target, name, error)
    }
  }
  throw last
}

function textOf(error: unknown): string {
  if (error instanceof AskeeError) return error.message
  throw error
}
