import { AskeeError, type BlockStore } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { type Database, type Migration, openDatabase } from '@askee/store'

type Statement = ReturnType<Database['prepare']>

/**
 * The disk of one simulated machine. It holds the product's own SQLite databases and blocks in memory, outlives the processes
 * that use it, and can be full.
 */
export class SimulatedDisk {
  /** While this is set, writes of new data fail as on a full disk. */
  isFull = false
  readonly #databases = new Map<string, Database>()
  readonly #blocks = new Map<string, BlockStore>()
  /** The files of the current process. */
  #process = { isAlive: true, pins: new Set<() => void>() }

  /** Opens or creates a database, like `openDatabase` of `@askee/store`. Closing it keeps its contents. */
  readonly openDatabase = (path: string, migrations: readonly Migration[]): Database => {
    const database = this.#databases.get(path) ?? openDatabase(':memory:', migrations)
    this.#databases.set(path, database)
    const process = this.#process
    let isOpen = true
    const mayWrite = (): boolean => {
      if (!isOpen) throw new TypeError('The database connection is not open')
      if (this.isFull) throw Object.assign(new Error('database or disk is full'), { code: 'SQLITE_FULL' })
      return process.isAlive
    }
    const prepare = (sql: string): Statement => {
      const statement = database.prepare(sql)
      const run = statement.run.bind(statement)
      statement.run = (...values) => (mayWrite() ? run(...values) : { changes: 0, lastInsertRowid: 0 })
      return statement
    }
    const close = (): void => {
      isOpen = false
    }
    return Object.create(database, {
      open: { get: () => isOpen },
      prepare: { value: prepare },
      exec: { value: (sql: string) => mayWrite() && database.exec(sql) },
      transaction: { value: database.transaction.bind(database) },
      close: { value: close },
    })
  }

  /** Opens or creates a block store. */
  openBlocks(path: string): BlockStore {
    const blocks = this.#blocks.get(path) ?? createMemoryBlockStore()
    this.#blocks.set(path, blocks)
    const process = this.#process
    const write = async <T>(operation: () => Promise<T>, needsSpace = true): Promise<T> => {
      if (!process.isAlive) return new Promise(() => {})
      if (needsSpace && this.isFull) throw new AskeeError('file/disk-full', 'the disk is full')
      return operation()
    }
    return {
      ...blocks,
      put: (bytes, digest) => write(() => blocks.put(bytes, digest)),
      receive: (digest, length, pieces) => write(() => blocks.receive(digest, length, pieces)),
      resume: (block) => write(async () => blocks.resume?.(block)),
      remove: (digest) => write(() => blocks.remove(digest), false),
      removeAllBut: (kept) => write(() => blocks.removeAllBut(kept), false),
      pin(digest) {
        const unpin = blocks.pin(digest)
        process.pins.add(unpin)
        return () => {
          process.pins.delete(unpin)
          unpin()
        }
      },
    }
  }

  /** Ends the process that has opened files so far. Whatever it still writes is discarded. */
  endProcess(): void {
    this.#process.isAlive = false
    for (const unpin of this.#process.pins) unpin()
    this.#process = { isAlive: true, pins: new Set() }
  }

  /** Erases the disk, and frees its memory. */
  erase(): void {
    this.endProcess()
    for (const database of this.#databases.values()) database.close()
    this.#databases.clear()
    this.#blocks.clear()
  }
}
