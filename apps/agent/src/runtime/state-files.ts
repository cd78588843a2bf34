import { readFileSync } from 'node:fs'
import { orUndefined } from '@askee/core'
import { type NodeContext, openStateFile, type StateFileName } from '@askee/data-directory'
import type { z } from 'zod'

/** Opens a state file whose default is safe. A file that is lost reads like one that was never written. */
export function openDisposableStateFile<S extends z.ZodType>(
  base: NodeContext,
  name: StateFileName,
  schema: S,
): { read(): z.output<S> | undefined; write(value: z.output<S>): void } {
  const file = openStateFile(base, name, schema)
  return {
    read() {
      const stored = file.read()
      return stored === 'damaged' ? undefined : stored
    },
    write: file.write,
  }
}

/** Reads a JSON file. Returns undefined if the file is missing, unreadable or does not match the schema. */
export function readJsonFile<S extends z.ZodType>(path: string | URL, schema: S): z.output<S> | undefined {
  return orUndefined(() => schema.parse(JSON.parse(readFileSync(path, 'utf8'))))
}
