import { surveyModule, type TrapCode } from '@askee/wasm'

/**
 * A module with a memory guard traps with this code when a node refuses it memory below its declared maximum. So an older node that
 * allows less gives either the right result or this trap, and never the output of a program whose allocation failed.
 */
export const MEMORY_GUARD_TRAP: TrapCode = 'integer-overflow'

const PAGE_BYTES = 65_536

/** The memory limit of a module with a guard, which names it in an export; undefined for other modules. */
export function guardedMemoryBytes(module: Uint8Array): number | undefined {
  for (const name of surveyModule(module).exports) {
    const pages = Number(/^memory_guard_(\d{1,5})$/.exec(name)?.[1])
    if (pages <= 65_536) return pages * PAGE_BYTES
  }
  return undefined
}
