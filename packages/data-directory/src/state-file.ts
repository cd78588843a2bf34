import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AskeeError, decode, encode, errorText, fileErrorReason } from '@askee/core'
import { createFileCipher, type FileCipher, writeDurably } from '@askee/store'
import type { z } from 'zod'
import type { NodeContext } from './context.ts'
import type { StateFileName } from './file-classes.ts'

const MAX_BYTES = 4 * 1024 * 1024

/** A small persistent value in an encrypted file, which each write replaces whole. */
export interface StateFile<T> {
  /** Returns undefined if nothing was written yet, and `damaged` if the file is unreadable. */
  read(): T | undefined | 'damaged'
  /** Writes the value durably before it returns. @throws AskeeError `agent/not-written` */
  write(value: T): void
}

/** Opens the state file called `name`. The encryption authenticates the name, so one state file cannot be swapped for another. */
export function openStateFile<S extends z.ZodType>(
  { paths, secrets, random, logger }: Pick<NodeContext, 'paths' | 'secrets' | 'random' | 'logger'>,
  name: StateFileName,
  schema: S,
): StateFile<z.output<S>> {
  const path = join(paths.remembered, `${name}.sealed`)
  const sealing: FileCipher = createFileCipher(random, secrets.sealing.key, 'remembered')
  return {
    read() {
      if (!existsSync(path)) return undefined
      try {
        return decode(sealing.open(name, new Uint8Array(readFileSync(path))), schema, MAX_BYTES)
      } catch (error) {
        logger.warn({ path, error: errorText(error) }, 'a file cannot be read')
        return 'damaged'
      }
    },
    write(value) {
      try {
        writeDurably(path, sealing.seal(name, encode(value)))
      } catch (cause) {
        const text = `The change is in effect, but ${path} could not be written, so a restart of the agent would undo it: ${fileErrorReason(cause)}.`
        throw new AskeeError('agent/not-written', text, { path }, { cause })
      }
    },
  }
}
