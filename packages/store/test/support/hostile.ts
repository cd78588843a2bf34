import { cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join, normalize } from 'node:path'
import { AskeeError, type Digest } from '@askee/core'
import { removeFolder } from './folder.ts'
import {
  copyStoreFiles,
  fillWithSampleData,
  listFilesRecursively,
  openTestStore,
  readStoreContents,
} from './whole-store.ts'

/** A snapshot of a store on disk, with its expected contents. */
export interface StoreSnapshot {
  readonly directory: string
  readonly device: string
  readonly digests: readonly Digest[]
  readonly contents: unknown
}

/**
 * Takes three snapshots of one store: `closed` after a clean close, `crashed` with some rows only in the write-ahead log, and
 * `older` from before those rows were added.
 */
export async function makeSnapshots(
  folder: string,
  rows: number,
): Promise<{ closed: StoreSnapshot; crashed: StoreSnapshot; older: StoreSnapshot }> {
  const device = join(folder, 'device')
  const live = join(folder, 'live')
  const at = (name: string) => join(folder, name)
  mkdirSync(live)

  let store = await openTestStore(live, device)
  const digests = await fillWithSampleData(store, rows)
  const old = await readStoreContents(store, digests)
  store.close()
  copyStoreFiles(live, at('older'))

  store = await openTestStore(live, device)
  for (let x = rows; x < rows + 8; x++) store.rows.prepare('INSERT INTO n VALUES (?, ?)').run(x, `row ${x}`)
  const contents = await readStoreContents(store, digests)
  copyStoreFiles(live, at('crashed'))
  store.close()
  copyStoreFiles(live, at('closed'))

  const stored = (name: string, what: unknown) => ({ directory: at(name), device, digests, contents: what })
  return {
    closed: stored('closed', contents),
    crashed: stored('crashed', contents),
    older: stored('older', old),
  }
}

export type CorruptionOutcome =
  /** The store threw or reported an `AskeeError` that names the corrupted file. */
  | { readonly kind: 'named'; readonly code: string; readonly text: string }
  /** All data is present and correct. */
  | { readonly kind: 'whole' }
  /** A block is missing, and the store reported no error. */
  | { readonly kind: 'lost' }
  /** The store returned wrong data or threw an error without an Askee code, which must never happen. */
  | { readonly kind: 'failed'; readonly text: string }

/** Applies `change` to a copy of the snapshot, opens it and classifies the outcome. */
export async function classifyCorruption(
  stored: StoreSnapshot,
  work: string,
  change: (directory: string) => void,
): Promise<CorruptionOutcome> {
  await removeFolder(work)
  cpSync(stored.directory, work, { recursive: true })
  change(work)
  const first = await read(stored, work)
  if (first.kind !== 'whole') return first
  // A store that seemed intact must still be intact after a clean close.
  const second = await read(stored, work)
  return second.kind === 'whole' ? first : { kind: 'failed', text: `at the second opening: ${second.kind}` }
}

async function read(stored: StoreSnapshot, directory: string): Promise<CorruptionOutcome> {
  try {
    const store = await openTestStore(directory, stored.device)
    try {
      return compare(stored.contents, await readStoreContents(store, stored.digests), store.reports)
    } finally {
      store.close()
    }
  } catch (error) {
    if (error instanceof AskeeError) return { kind: 'named', code: error.code, text: error.message }
    return { kind: 'failed', text: `not named: ${error}` }
  }
}

function compare(expected: unknown, found: unknown, reports: readonly AskeeError[]): CorruptionOutcome {
  const [a, b] = [expected, found] as { blocks: (string | null)[] }[]
  if (JSON.stringify({ ...a, blocks: 0 }) !== JSON.stringify({ ...b, blocks: 0 })) {
    return { kind: 'failed', text: `other rows or fields: ${JSON.stringify(b).slice(0, 300)}` }
  }
  const lost = b!.blocks.filter((block, i) => block !== a!.blocks[i])
  if (lost.some((block) => block !== null)) return { kind: 'failed', text: 'a wrong block' }
  const [report] = reports
  if (report !== undefined) return { kind: 'named', code: report.code, text: report.message }
  return lost.length === 0 ? { kind: 'whole' } : { kind: 'lost' }
}

export function flipBitInFile(file: string, at: number): (directory: string) => void {
  return (directory) => {
    const path = join(directory, file)
    const bytes = readFileSync(path)
    bytes[at] = bytes[at]! ^ (1 << (at % 8))
    writeFileSync(path, bytes)
  }
}

export function truncateFile(file: string, length: number): (directory: string) => void {
  return (directory) => {
    const path = join(directory, file)
    writeFileSync(path, readFileSync(path).subarray(0, length))
  }
}

/** The non-empty files of a snapshot, with their sizes. */
export function listFileSizes({ directory }: StoreSnapshot): [file: string, size: number][] {
  return listFilesRecursively(directory)
    .map((file): [string, number] => [file, statSync(join(directory, file)).size])
    .filter(([, size]) => size > 0)
}

/** The file name that error messages use: a write-ahead log or its index is reported under its database's name. */
export function reportedFileName(file: string): string {
  return normalize(file).replace(/-(wal|shm)$/, '')
}

/** About `count` byte positions in a file: its beginning, its end, and pseudorandom positions in between. */
export function pickBytePositions(size: number, count: number, seed: number): number[] {
  const positions = new Set<number>([0, size - 1])
  const head = Math.min(size, Math.floor(count / 3))
  for (let i = 0; i < head; i++) positions.add(i)
  const step = size / Math.max(1, count - head)
  for (let at = (seed % 97) / 97; at < count - head; at++)
    positions.add(Math.min(size - 1, Math.floor(at * step)))
  return [...positions].sort((a, b) => a - b)
}

/**
 * Whether corrupting this file may be harmless. SQLite rebuilds a damaged WAL index. After a crash, SQLite may also replace a
 * damaged database page with the page's copy in the write-ahead log.
 */
export function isCorruptionPossiblyHarmless(state: 'closed' | 'crashed', file: string): boolean {
  return /-shm$/.test(file) || (state === 'crashed' && file.endsWith('.db'))
}
