import type { Hash } from 'node:crypto'
import { accessSync, closeSync, constants, openSync, readFileSync, readSync, statSync } from 'node:fs'
import { MIB } from '@askee/core/units'
import { assertInputSize, createFileChangedError, readAgain } from '../campaign/inputs.ts'
import { createUnreadableFileError } from '../errors.ts'
import { tryStat } from './files.ts'

/** The content of an input file, which is read on demand. Methods throw AskeeError `cli/usage` if it has changed or is unreadable. */
export class FileContent {
  readonly byteLength: number
  readonly #path: string
  readonly #modified: number

  constructor(path: string) {
    this.#path = path
    const { size, mtimeMs } = this.#access(() => {
      accessSync(path, constants.R_OK)
      return statSync(path)
    })
    assertInputSize(path, size)
    this.byteLength = size
    this.#modified = mtimeMs
  }

  read(): Uint8Array {
    const bytes = this.#access(() => readFileSync(this.#path))
    this.assertUnchanged()
    return bytes
  }

  stream(): AsyncIterable<Uint8Array> {
    return readAgain(this.#path, this.byteLength)
  }

  addTo(hash: Hash): void {
    const buffer = Buffer.allocUnsafe(Math.min(MIB, this.byteLength))
    this.#access(() => {
      const file = openSync(this.#path, 'r')
      try {
        for (let length = readSync(file, buffer); length > 0; length = readSync(file, buffer))
          hash.update(buffer.subarray(0, length))
      } finally {
        closeSync(file)
      }
    })
    this.assertUnchanged()
  }

  assertUnchanged(): void {
    const { size, mtimeMs } = tryStat(this.#path) ?? {}
    if (size !== this.byteLength || mtimeMs !== this.#modified) throw createFileChangedError(this.#path)
  }

  #access<T>(operation: () => T): T {
    try {
      return operation()
    } catch (error) {
      throw createUnreadableFileError(this.#path, error)
    }
  }
}
