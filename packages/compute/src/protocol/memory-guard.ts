import { surveyModule, type TrapCode } from '@askee/wasm'

/**
 * The trap that a module with a memory guard raises when it is refused memory below its declared maximum. A node with
 * less memory thus returns the right result or this trap, never the output of a program whose allocation failed.
 */
export const MEMORY_GUARD_TRAP: TrapCode = 'integer-overflow'

const PAGE_BYTES = 65_536

/**
 * Returns the memory limit that a module's memory guard declares, or undefined if it has no guard. Guards of stepwise
 * modules are ignored: fraud proofs replay them with the manifest's limit, so any other limit could frame an honest
 * node.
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
