import { surveyModule, type TrapCode } from '@askee/wasm'

/**
 * A module with a memory guard traps with this code when a node refuses it memory below its declared maximum. So an older node that
 * allows less gives either the right result or this trap, and never the output of a program whose allocation failed.
 */
export const MEMORY_GUARD_TRAP: TrapCode = 'integer-overflow'

const PAGE_BYTES = 65_536

/**
 * The memory limit that a guarded module names in an export, or undefined for other modules. The guard of a module with
 * `step` is ignored: fraud proofs replay it with the manifest's limit, so any other limit could frame an honest node.
 */
export function guardedMemoryBytes(module: Uint8Array): number | undefined {
  const { exports } = surveyModule(module)
  if (!exports.includes('run')) return undefined
  for (const name of exports) {
    const pages = Number(/^memory_guard_(\d{1,5})$/.exec(name)?.[1])
    if (pages <= 65_536) return pages * PAGE_BYTES
  }
  return undefined
}
