import { AskeeError, encode, errorCode, isDiskFull, type NodeId, type Timestamp } from '@askee/core'
import { splitStream } from '@askee/store'
import {
  type BackupEntry,
  type DataDirectoryIdentity,
  encodeGenerationHeader,
  packPieceNames,
  parseGenerationTimes,
  readGeneration,
  readGenerationHeader,
} from './generation.ts'
import { isOverQuota } from './peer-target.ts'
import { retainedGenerations } from './retention.ts'
import { type BackupCipher, PIECE_BYTES } from './sealing.ts'
import { type BackupTarget, generationName } from './target.ts'

/** A file to back up. Every read must return the same bytes. */
export interface BackupSourceFile {
  readonly name: string
  /** Streams the contents in chunks of any size. */
  read(): AsyncIterable<Uint8Array>
}

export interface WriteGenerationInit {
  readonly place: BackupTarget
  readonly sealing: BackupCipher
  /** The time of the snapshot. A backup has the same time on all targets, so that a restore can combine pieces from several. */
  readonly at: Timestamp
  readonly node: NodeId
  /** The data directory that is being backed up. */
  readonly machine: DataDirectoryIdentity
  readonly sources: readonly BackupSourceFile[]
  readonly signal?: AbortSignal
}

/** Statistics of a finished backup. */
export interface BackupStats {
  readonly at: Timestamp
  /** Total size before deduplication and compression. */
  readonly bytes: number
  /** Bytes uploaded. The rest was already on the target. */
  readonly sent: number
  /** The error from reading an older generation, if any. No old data is deleted until that generation expires. */
  readonly unreadable: AskeeError | undefined
}

/**
 * Writes a generation, then prunes expired generations and unreferenced pieces. A crash leaves at most unreferenced pieces, which
 * the next backup reuses or removes. If the quota on a hosting peer is used up, this function prunes first and retries once.
 * @throws AskeeError `recovery/place`, `recovery/elsewhere`
 */
export async function writeGeneration(init: WriteGenerationInit): Promise<BackupStats> {
  const { place, sealing, node, machine, sources, signal } = init
  await assertNotSuperseded(init)
  const existing = new Set(await place.list())
  let bytes = 0
  let sent = 0
  const used = new Set<string>()
  let hasPruned = false
  const store = async (name: string, plain: Uint8Array): Promise<void> => {
    used.add(name)
    if (existing.has(name)) return
    signal?.throwIfAborted()
    const object = await sealing.seal(name, plain)
    await place.put(name, object).catch(async (error: unknown) => {
      if (hasPruned || !(isOverQuota(error) || isDiskFull(error))) throw error
      hasPruned = true
      await assertNotSuperseded(init)
      const times = parseGenerationTimes(existing)
      const recent = retainedGenerations([...times, init.at])
      // The newest generation stays until its successor is complete.
      const retained = times.filter((at, i) => i === 0 || recent.has(at))
      await prune(init, existing, retained, used)
      await place.put(name, object)
    })
    existing.add(name)
    sent += object.byteLength
  }
  /** Stores a stream in pieces, and returns their names and total size. */
  const storeStream = async (stream: AsyncIterable<Uint8Array> | Iterable<Uint8Array>) => {
    const names: string[] = []
    let size = 0
    for await (const piece of splitStream(stream, PIECE_BYTES)) {
      const name = sealing.nameOf(piece)
      await store(name, piece)
      names.push(name)
      size += piece.byteLength
    }
    return { names, size }
  }

  const entries: BackupEntry[] = []
  for (const source of sources) {
    const { names, size } = await storeStream(source.read())
    entries.push({ name: source.name, bytes: size, pieces: packPieceNames(names) })
    bytes += size
  }
  const contents = await storeStream([encode(entries)])
  // Check again, because the upload may have taken days. If the node was restored elsewhere meanwhile, pruning would
  // delete its pieces.
  await assertNotSuperseded(init)
  const times = parseGenerationTimes(existing)
  // Later than every existing generation, even if the clock was set back.
  const at = Math.max(init.at, (times[0] ?? 0) + 1)
  await store(generationName(at), encodeGenerationHeader({ node, machine, at }, contents.names))
  const unreadable = await prune(init, existing, retainedGenerations(parseGenerationTimes(existing)), used)
  return { at, bytes, sent, unreadable }
}

/**
 * Checks cheaply that no other machine has restored this node and then written a backup to the target.
 * @returns the time of the target's newest backup, or undefined if it has none
 * @throws AskeeError `recovery/elsewhere` with `since`, `recovery/place`
 */
export async function assertNotSuperseded({
  place,
  sealing,
  machine,
}: Pick<WriteGenerationInit, 'place' | 'sealing' | 'machine'>): Promise<Timestamp | undefined> {
  const [newest] = parseGenerationTimes(await place.generations())
  if (newest === undefined) return undefined
  const head = await readGenerationHeader(place, sealing, newest).catch((error: unknown) => {
    // A damaged header identifies no machine; the next generation will.
    if (errorCode(error) === 'recovery/damaged') return undefined
    throw error
  })
  if (head === undefined || head.machine.id === machine.id || head.machine.since <= machine.since)
    return newest
  const { since } = head.machine
  throw new AskeeError(
    'recovery/elsewhere',
    `this agent was restored on another computer at ${new Date(since).toISOString()}, and runs there now`,
    { since },
  )
}

/**
 * Deletes all objects from the target except the `retained` generations, their pieces and the objects named in `used`. Removes
 * the deleted names from `existing`.
 * @returns the read error if a retained generation is unreadable. Nothing is deleted in that case.
 */
async function prune(
  { place, sealing }: WriteGenerationInit,
  existing: Set<string>,
  retained: Iterable<Timestamp>,
  used: ReadonlySet<string>,
): Promise<AskeeError | undefined> {
  const needed = new Set(used)
  try {
    for (const at of retained) {
      needed.add(generationName(at))
      for (const piece of (await readGeneration(place, sealing, at)).pieces) needed.add(piece)
    }
  } catch (error) {
    if (error instanceof AskeeError && error.code === 'recovery/damaged') return error
    throw error
  }
  const rest = [...existing].filter((name) => !needed.has(name))
  // Delete generations before pieces, so that no generation with missing pieces is ever visible.
  await place.remove(rest.sort((a, b) => Number(b.startsWith('g')) - Number(a.startsWith('g'))))
  for (const name of rest) existing.delete(name)
  return undefined
}
