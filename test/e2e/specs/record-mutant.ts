/**
 * Prints, as JSON, a recording made with a bug seeded into one source file: `node record-mutant.ts MUTATION`. The file
 * is patched in memory only.
 */
import { registerHooks } from 'node:module'

/** A deliberate bug, as a text replacement in one source file, and the function that records a trace of the buggy code. */
export interface SourceMutation {
  readonly file: string
  readonly replace: string
  readonly with: string
  /** The module that exports the function named by `record`. */
  readonly module: string
  readonly record: string
}

const { file, replace, with: wrong, module, record } = JSON.parse(process.argv[2] ?? '') as SourceMutation
registerHooks({
  load: (url, context, nextLoad) => {
    const loaded = nextLoad(url, context)
    if (!url.endsWith(`/${file}`)) return loaded
    const parts = String(loaded.source).split(replace)
    if (parts.length !== 2) throw new Error(`the mistake must replace one place of ${file}: ${replace}`)
    return { ...loaded, source: parts.join(wrong) }
  },
})
const recordings = await import(module)
console.log(JSON.stringify(await recordings[record]()))
