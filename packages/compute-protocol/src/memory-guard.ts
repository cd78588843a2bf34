import { surveyModule } from '@askee/wasm'

const PAGE_BYTES = 65_536

/**
 * Returns the memory limit that a module's memory guard declares, or undefined if the module has no guard. A guarded module
 * traps if it cannot get that memory, so a failed allocation never distorts its result.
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
