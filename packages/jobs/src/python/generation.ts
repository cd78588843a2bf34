/**
 * Tasks of a script are identified by the generation of Askee's code in the sandbox, not by that code's bytes, so that an update
 * keeps finished results: docs/internals/execution.md, "Generations".
 */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/**
 * The generation of the stand-ins. Raise it if a change can alter a finished result, or if the launcher changes. It is recorded with each
 * task, except those of generation 1, which is that of 0.5.0 and earlier.
 */
export const RUNTIME_GENERATION = 2

/** Returns the files, by name, that take the place of the stand-ins when a task's key is computed. */
export function describeGeneration(generation: number = RUNTIME_GENERATION): Record<string, string> {
  if (generation !== 2) return { generation: String(generation) }
  // The keys of 0.6.0 cover its stand-ins in the middle of a digest, so only the same bytes reproduce them.
  const archive = readFileSync(new URL('../../assets/stand-ins-0.6.0.json.gz', import.meta.url))
  return JSON.parse(gunzipSync(archive).toString())
}
