import type { FunctionType, GlobalType } from '../module/model.ts'

/** The module-level information needed to validate and instrument a function body. */
export interface BodyValidationContext {
  readonly bytes: Uint8Array
  readonly types: readonly FunctionType[]
  readonly functions: readonly number[]
  readonly globals: readonly GlobalType[]
  readonly hasTable: boolean
  readonly hasMemory: boolean
  readonly elementSegments: number
  /** Number of data segments, or null if the module has no data count section. */
  readonly dataSegments: number | null
  /**
   * Maps an imported function's index to the index of the wrapper that is called in its place. Empty if no import has a
   * wrapper.
   */
  readonly wrappers: ReadonlyMap<number, number>
  /** Index of the wrapper for memory.grow, or null. */
  readonly growWrapper: number | null
  /**
   * Whether code may modify the table and drop segments. A task with checkpoints needs `constant`, because checkpoints do not
   * save such changes.
   */
  readonly tables: 'constant' | 'mutable'
  /**
   * Whether a checkpoint may save operands at calls and loops. NaNs must then be canonical at those points, so that engines
   * agree.
   */
  readonly savesOperands: boolean
}
