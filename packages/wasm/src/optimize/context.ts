import type { MeteredFunction } from '../instrument/meter.ts'
import type { InstrumentationGlobals } from '../instrument/sequences.ts'
import type { Module } from '../module/model.ts'
import type { LoweredFunction } from '../resumable/model.ts'
import type { StepRuntime } from '../resumable/runtime.ts'
import type { Instruction } from './instructions.ts'

export interface ModuleContext {
  /** The metered module's declarations. */
  readonly module: Module
  readonly functions: readonly MeteredFunction[]
  readonly counters: InstrumentationGlobals
  readonly runtime: StepRuntime
  readonly stackBudget: number
  readonly frameMemoryBytes: number
  /** Index of the first `resume` variant. */
  readonly firstCopy: number
}

export interface FunctionContext extends ModuleContext, OptimizerSettings {
  readonly metered: MeteredFunction
  readonly lowered: LoweredFunction
  /** Code that runs first, also when the function resumes. */
  readonly prologue: Uint8Array[]
  /** Returns a temporary local, which no frame saves. Equal arguments give the same local. */
  scratch(type: number, ordinal?: number): number
  /** Counts work that is not linear in the function's size. Beyond the budget it throws, and the step is skipped. */
  spend(work: number): void
}

/** The part of the context that does not depend on checkpoints. */
export type PlainFunctionContext = Pick<
  FunctionContext,
  'module' | 'metered' | 'lowered' | 'scratch' | 'spend'
>

/** Returns a copy of the function, to which `scratch` adds locals. */
export function createScratchLocals(lowered: LoweredFunction): Pick<FunctionContext, 'lowered' | 'scratch'> {
  const locals = [...lowered.locals]
  const scratch = new Map<number, number>()
  return {
    lowered: { ...lowered, locals },
    scratch(type, ordinal = 0) {
      const key = ordinal * 128 + type
      if (!scratch.has(key)) scratch.set(key, locals.push(type) - 1)
      return scratch.get(key)!
    },
  }
}

export interface OptimizerSettings {
  readonly optimizations: readonly Optimization[]
  /** Whether suspension points that save this many locals in all should each have their own code for that. */
  isCheapToSave(locals: number, sites: number): boolean
}

/** Rewrites a function without changing its effects, its fuel at any trap, or the frames that it saves. */
export type Optimization = (
  list: Instruction[],
  context: FunctionContext,
  hasShadowFrame: boolean,
) => Instruction[]
