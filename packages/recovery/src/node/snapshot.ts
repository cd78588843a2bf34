import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { type BlockStore, type Digest, errorCode, type Milliseconds, type Timers } from '@askee/core'
import { type AgentPaths, type BackedUpAs, listBackedUpAs } from '@askee/data-directory'
import type { Requester } from '@askee/requester'
import { type FrozenDatabase, freezeDatabaseFiles } from '@askee/store'
import type { BackupSourceFile } from '../write.ts'

/** The file name under which a backup stores the node's keys. */
export const KEYS_ENTRY_NAME = 'keys'
/** A folder's section has the folder's key in the table of the data directory. */
export type SnapshotSection = 'database' | BackedUpAs<'sealed-files' | 'own-blocks'>

const READ_BYTES = 1024 * 1024
const RETRY_AFTER: Milliseconds = 200
const ATTEMPTS = 25

export interface SnapshotComponents {
  readonly paths: AgentPaths
  /** The store key. */
  readonly key: Uint8Array
  readonly requester: Pick<Requester, 'needs'>
  readonly blocks: BlockStore
  readonly results: BlockStore
  readonly timers: Timers
  /** Returns the long-lived secrets, encrypted. */
  readonly backUpKeys: () => Promise<Uint8Array>
}

/** A consistent snapshot of a running agent's data. */
export interface BackupSnapshot {
  readonly sources: readonly BackupSourceFile[]
  /** Ends the snapshot, after which the files that it covers may change again. */
  release(): void
}

/** The paths of all databases of an agent. */
export function databasePaths(paths: AgentPaths): string[] {
  return listBackedUpAs('database').map((key) => paths[key])
}

/**
 * Takes a snapshot of this node's own data. Blocks that belong to other requesters are left out, because this node is not allowed
 * to copy their data.
 * @throws AskeeError `store/busy`
 */
export async function takeSnapshot(components: SnapshotComponents): Promise<BackupSnapshot> {
  const { paths, requester, backUpKeys } = components
  const keys = await backUpKeys()
  const databases = await freezeDatabases(components)
  // Read without awaiting, so that these match the frozen journal.
  const needed = requester.needs()
  const release = (): void => {
    for (const database of databases) database.release()
  }
  // These small files may be rewritten at any time, so read them now and every target gets the same bytes.
  const files = (part: BackedUpAs<'sealed-files'>): BackupSourceFile[] =>
    (existsSync(paths[part]) ? readdirSync(paths[part]) : [])
      // Other names are temporary files.
      .filter((name) => name.endsWith('.sealed'))
      .map((name) => memorySource(`${part}/${name}`, new Uint8Array(readFileSync(join(paths[part], name)))))
  try {
    const sources = [
      memorySource(KEYS_ENTRY_NAME, keys),
      ...databases.map(({ path }) => databaseSource(path)),
      ...listBackedUpAs('sealed-files').flatMap(files),
      ...listBackedUpAs('own-blocks').flatMap((part) =>
        needed[part].map((digest) => blockSource(part, components[part], digest)),
      ),
    ]
    return { sources, release }
  } catch (error) {
    release()
    throw error
  }
}

async function freezeDatabases({
  paths,
  key,
  timers,
}: SnapshotComponents): Promise<readonly FrozenDatabase[]> {
  for (let attempt = 1; ; attempt++) {
    try {
      return freezeDatabaseFiles(databasePaths(paths).filter(existsSync), key)
    } catch (error) {
      // A paged query is in progress.
      if (errorCode(error) !== 'store/busy' || attempt === ATTEMPTS) throw error
      await timers.sleep(RETRY_AFTER)
    }
  }
}

function memorySource(name: string, bytes: Uint8Array): BackupSourceFile {
  return {
    name,
    async *read() {
      yield bytes
    },
  }
}

function databaseSource(path: string): BackupSourceFile {
  return {
    name: `database/${basename(path)}`,
    async *read() {
      const file = await open(path)
      try {
        for (;;) {
          const { bytesRead, buffer } = await file.read(new Uint8Array(READ_BYTES), 0, READ_BYTES)
          if (bytesRead === 0) return
          yield buffer.subarray(0, bytesRead)
        }
      } finally {
        await file.close()
      }
    },
  }
}

/** Returns a block as a backup source. The source is empty if the block was deleted meanwhile because its campaign ended. */
function blockSource(part: SnapshotSection, store: BlockStore, digest: Digest): BackupSourceFile {
  return {
    name: `${part}/${digest}`,
    async *read() {
      for (let at = 0; ; at += READ_BYTES) {
        const range = await store.readRange(digest, at, READ_BYTES)
        if (range === undefined || range.byteLength === 0) return
        yield range
      }
    },
  }
}
