import { surveyModule, type TrapCode } from '@askee/wasm'

/**
 * The trap that a module with a memory guard raises when it cannot get the memory that it declared. A node with too little
 * memory therefore returns either the correct result or this trap, never a result distorted by a failed allocation.
 */
export const MEMORY_GUARD_TRAP: TrapCode = 'integer-overflow'

const PAGE_BYTES = 65_536

/**
 * Returns the memory limit that a module's memory guard declares, or undefined if the module has no guard.
 *
 * A stepwise module's guard is ignored. Fraud proofs replay stepwise modules with the manifest's memory limit, so an honest
 * node that ran with a different limit could appear to have cheated.
 */
export function readMemoryGuardLimit(module: Uint8Array): number | undefined {
  const { exports } = surveyModule(module)
  if (!exports.includes('run')) return undefined
  for (const name of exports) {
    const pages = Number(/^memory_guard_(\d{1,5})$/.exec(name)?.[1])
    if (pages <= 65_536) return pages * PAGE_BYTES
  }
  return undefined
}
