import type { FunctionType, GlobalType } from '../module/model.ts'

/** What function bodies of one module are validated against and instrumented for. */
export interface BodyContext {
  readonly bytes: Uint8Array
  readonly types: readonly FunctionType[]
  readonly functions: readonly number[]
  readonly globals: readonly GlobalType[]
  readonly hasTable: boolean
  readonly hasMemory: boolean
  readonly elementSegments: number
  /** Null without a data count section. */
  readonly dataSegments: number | null
  /** Maps an imported function's index to that of its wrapper. Empty if nothing is wrapped. */
  readonly wrappers: ReadonlyMap<number, number>
  /** Index of the wrapper for memory.grow, or null. */
  readonly growWrapper: number | null
  /** Whether segments and the table may change: not in a task that is checkpointed between steps. */
  readonly tables: 'constant' | 'mutable'
  /** Whether operands may be saved at calls and loops. Those NaNs must be canonical, so that all engines save the same bytes. */
  readonly savesOperands: boolean
}
