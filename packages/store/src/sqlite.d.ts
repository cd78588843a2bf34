/**
 * Types for the part of the SQLite driver that this package uses. The driver ships its own types, but TypeScript cannot find
 * them, because the `exports` in the driver's package.json omit them.
 */
declare module 'better-sqlite3-multiple-ciphers' {
  export interface RunResult {
    changes: number
    lastInsertRowid: number | bigint
  }
  export interface Statement {
    run(...parameters: unknown[]): RunResult
    get(...parameters: unknown[]): unknown
    all(...parameters: unknown[]): unknown[]
    iterate(...parameters: unknown[]): IterableIterator<unknown>
    /** Makes the statement return only the first column of each row. */
    pluck(): this
    /** Makes the statement return each row as an array. */
    raw(): this
    /** Makes the statement return integers as bigints. */
    safeIntegers(): this
  }
  export default class Database {
    constructor(path: string, options?: { readonly?: boolean; fileMustExist?: boolean; timeout?: number })
    readonly open: boolean
    readonly name: string
    readonly memory: boolean
    readonly inTransaction: boolean
    prepare(sql: string): Statement
    exec(sql: string): this
    pragma(source: string, options?: { simple?: boolean }): unknown
    transaction<A extends unknown[], R>(body: (...args: A) => R): (...args: A) => R
    /** Sets the encryption key. It must be called before any read. */
    key(key: Buffer): number
    /** Re-encrypts the open database with another key. */
    rekey(key: Buffer): number
    /** Turns off SQLite's defensive mode. */
    unsafeMode(isUnsafe: boolean): this
    close(): this
  }
}
