import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AskeeError, decode, encode, errorText, hindranceText } from '@askee/core'
import { type FileSealing, fileSealing, writeDurably } from '@askee/store'
import type { z } from 'zod'
import type { AgentContext } from './context.ts'

const MAX_BYTES = 4 * 1024 * 1024

/** A small value kept beyond the process, sealed and written whole each time. */
export interface StateFile<T> {
  /** Undefined when nothing was written yet, `damaged` when it cannot be read, until the next write. */
  read(): T | undefined | 'damaged'
  /** It is on disk when this returns. @throws AskeeError `agent/not-written` */
  write(value: T): void
}

/** @param name of the file, and of what it is about */
export function stateFile<S extends z.ZodType>(
  { paths, secrets, random, logger }: Pick<AgentContext, 'paths' | 'secrets' | 'random' | 'logger'>,
  name: string,
  schema: S,
): StateFile<z.output<S>> {
  const path = join(paths.remembered, `${name}.sealed`)
  const sealing: FileSealing = fileSealing(random, secrets.sealing.key, 'remembered')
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
        throw new AskeeError(
          'agent/not-written',
          `The change is in effect, but ${path} could not be written, so a restart of the agent would undo it: ${hindranceText(cause)}.`,
          { path },
          { cause },
        )
      }
    },
  }
}
