import { isAdmissionError, refuseModule } from '../errors.ts'
import type { EncodedModule } from '../instrument/module.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { type FunctionVariant, VariantEmitter } from '../resumable/emit.ts'
import { analyzeLiveness, createWorkBudget } from '../resumable/liveness.ts'
import type { LoweredFunction } from '../resumable/model.ts'
import {
  createScratchLocals,
  type FunctionContext,
  type ModuleContext,
  type OptimizerSettings,
} from './context.ts'
import { forwardFuel } from './fuel.ts'
import { predictNaNTests } from './hints.ts'
import { decodeInstructions, encodeInstructions, generated, type Instruction } from './instructions.ts'
import { threadJumps } from './jumps.ts'
import { writeOptimizedModule } from './module.ts'
import { deferNaNChecks } from './nan.ts'
import { ShadowFrame } from './shadow-frame.ts'
import { Spiller } from './spill.ts'

export const DEFAULT_OPTIMIZER: OptimizerSettings = {
  // The order matters, because no optimization can analyze the code that an earlier one has generated.
  optimizations: [deferNaNChecks, predictNaNTests, threadJumps, forwardFuel],
  isCheapToSave: (locals, sites) => locals <= 1000 + 10 * sites,
}
export const STRESS_OPTIMIZER: OptimizerSettings = {
  ...DEFAULT_OPTIMIZER,
  isCheapToSave: (locals) => locals % 3 === 0,
}

/** Limits on the size of a function and on the work of its analyses, which bound the optimizer's memory and time. */
const MAX_CODE_BYTES = 1024 * 1024
const MAX_STEP_WORK = 2 ** 20
const MAX_MODULE_WORK = 2 ** 25

/** Collects faster bodies for the functions of a resumable task. docs/internals/execution.md describes the design. */
export class Optimizer {
  readonly #context: ModuleContext & OptimizerSettings
  /** The new bodies by function index. */
  readonly #bodies = new Map<number, Uint8Array>()
  readonly #spendOnLiveness = createWorkBudget()
  #work = 0
  #workBeforeStep = 0

  constructor(settings: OptimizerSettings, context: ModuleContext) {
    this.#context = { ...settings, ...context }
  }

  /** Optimizes a function that never suspends. */
  addPlain(index: number, lower: () => LoweredFunction): void {
    this.#withinLimits(() => {
      const context = this.#functionContext(index, lower())
      analyzeLiveness(context.lowered, this.#spendOnLiveness)
      this.#bodies.set(index, encodeVariant(this.#optimize(context, false), context, 'plain', 0))
    })
  }

  /**
   * Optimizes a function that the reference module has in this variant. Of the compact functions only numeric kernels qualify:
   * a frame that calls share also saves dead locals, whose values the optimizations do not preserve.
   */
  addResumable(index: number, lowered: LoweredFunction, variant: FunctionVariant, ordinal: number): void {
    const isKernel = (): boolean =>
      this.#metered(index).nanLocals.length > 0 &&
      lowered.controls.every(({ action }) => action.kind !== 'call')
    if (variant === 'compact' && !isKernel()) return
    this.#withinLimits(() => {
      const context = this.#functionContext(index, lowered)
      const copy = context.firstCopy + ordinal
      const frame = ShadowFrame.plan(context)
      const list = this.#optimize(context, frame !== null)
      if (frame === null) {
        const resume = encodeVariant(list, context, 'resume', ordinal)
        this.#bodies.set(index, encodeVariant(list, context, 'normal', ordinal)).set(copy, resume)
        return
      }
      const enter = generated((out) => frame.emitEnter(out)).bytes
      const suspend = generated((out) => frame.emitSuspend(out, copy)).bytes
      const converter = checkedBody(generated((out) => frame.emitConverter(out, index, ordinal)))
      const spilled = new Spiller(frame, context).run(list)
      this.#bodies
        .set(index, encodeVariant(spilled, context, 'shadowed', ordinal, { enter, suspend }))
        .set(copy, converter)
    })
  }

  apply(reference: EncodedModule): EncodedModule {
    return writeOptimizedModule(reference, this.#context.module.importedFunctions, this.#bodies)
  }

  hasOptimized(index: number): boolean {
    return this.#bodies.has(index)
  }

  /** A step that exceeds a limit is skipped, so optimization never changes what can be converted. */
  #withinLimits<T>(step: () => T): T | undefined {
    try {
      return this.#work <= MAX_MODULE_WORK ? step() : undefined
    } catch (error) {
      if (!isAdmissionError(error)) throw error
      return undefined
    } finally {
      this.#workBeforeStep = this.#work
    }
  }

  #optimize(context: FunctionContext, hasShadowFrame: boolean): Instruction[] {
    return context.optimizations.reduce(
      (list, optimize) => this.#withinLimits(() => optimize(list, context, hasShadowFrame)) ?? list,
      decodeInstructions(context.lowered),
    )
  }

  #functionContext(index: number, lowered: LoweredFunction): FunctionContext {
    expectAtMost(lowered.code.length + lowered.controls.length, MAX_CODE_BYTES)
    return {
      ...this.#context,
      ...createScratchLocals(lowered),
      metered: this.#metered(index),
      prologue: [],
      spend: (work) => {
        this.#work += work
        expectAtMost(this.#work - this.#workBeforeStep, MAX_STEP_WORK)
      },
    }
  }

  #metered(index: number): FunctionContext['metered'] {
    return this.#context.functions[index - this.#context.module.importedFunctions]!
  }
}

function encodeVariant(
  list: readonly Instruction[],
  { lowered, runtime, prologue, metered: { fuelLocal } }: FunctionContext,
  variant: FunctionVariant,
  ordinal: number,
  shadow?: { enter: Uint8Array; suspend: Uint8Array },
): Uint8Array {
  const optimized = { ...lowered, ...encodeInstructions(list) }
  const context = { runtime, ordinal, fuelLocal, prologue, ...(shadow && { shadow }) }
  return checkedBody(generated((out) => new VariantEmitter(out, optimized, variant, context).run()))
}

function checkedBody({ bytes }: Instruction): Uint8Array {
  expectAtMost(bytes.length, ADMISSION_LIMITS.instrumentedBodyBytes)
  return bytes
}

function expectAtMost(amount: number, limit: number): void {
  if (amount > limit) refuseModule('wasm/too-large', 0, 'function too large to optimize')
}
