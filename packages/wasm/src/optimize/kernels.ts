import { ByteWriter } from '../binary/writer.ts'
import { isAdmissionError, refuseModule } from '../errors.ts'
import { emitFunction } from '../instrument/function.ts'
import { type MeteredFunction, validationContext } from '../instrument/meter.ts'
import type { EncodedModule } from '../instrument/module.ts'
import { createBlockTypeLookup, type InstrumentationPlan } from '../instrument/plan.ts'
import { type Module, typeOfFunction } from '../module/model.ts'
import { VariantEmitter } from '../resumable/emit.ts'
import { analyzeLiveness, createWorkBudget } from '../resumable/liveness.ts'
import { lowerFunction } from '../resumable/lower.ts'
import { BodyValidator } from '../validate/body.ts'
import { validateBody } from '../validate/function.ts'
import { createScratchLocals } from './context.ts'
import { decodeInstructions, encodeInstructions } from './instructions.ts'
import { replaceBodies } from './module.ts'
import { deferNaNChecks } from './nan.ts'

/** Limits on a kernel's metered size, and on the work for all kernels, which keep the pass fast. */
const MAX_KERNEL_BYTES = 64 * 1024
const MAX_WORK = 2 ** 22
/** A kernel neither calls nor suspends, so these indices are never used. */
const NO_CALLS = { mayUnwind: () => false, yieldMarker: -1 }
const NO_FRAMES = {
  runtime: { loopFuel: -1, unwinding: -1, site: -1, firstResult: -1, firstSlot: -1, pushFrame: -1 },
  ordinal: -1,
  fuelLocal: -1,
}

/** Defers the NaN checks in the vector kernels of a module without checkpoints. They halve the speed of a matrix product. */
export function optimizeKernels(
  encoded: EncodedModule,
  module: Module,
  plan: InstrumentationPlan,
  functions: readonly MeteredFunction[],
): EncodedModule {
  const original = new BodyValidator(validationContext(module, plan))
  const globals = [...module.globals, ...plan.globals.map((global) => ({ ...global, imported: false }))]
  const declarations = { ...original.context, types: plan.types, globals }
  const blockType = createBlockTypeLookup(plan)
  const spendOnLiveness = createWorkBudget()
  let work = 0
  const spend = (more: number): void => {
    work += more
    if (work > MAX_WORK) refuseModule('wasm/too-large', 0, 'too many kernels to optimize')
  }

  function optimize(metered: MeteredFunction, at: number): Uint8Array {
    const type = typeOfFunction(module, module.importedFunctions + at)!
    const { start, end } = module.bodies[at]!
    validateBody(original, type, start, end)
    const code = new ByteWriter()
    emitFunction(code, original, plan.counters, blockType(type), true)
    const body = new BodyValidator({ ...declarations, bytes: code.view() })
    const lowered = lowerFunction(body, type, { start: 0, end: code.length }, NO_CALLS)
    spend(lowered.code.length + lowered.controls.length)
    analyzeLiveness(lowered, spendOnLiveness)
    const context = { ...createScratchLocals(lowered), module: declarations, metered, spend }
    const list = deferNaNChecks(decodeInstructions(lowered), context, false)
    const out = new ByteWriter()
    new VariantEmitter(out, { ...context.lowered, ...encodeInstructions(list) }, 'plain', NO_FRAMES).run()
    if (out.length > 2 * code.length) refuseModule('wasm/too-large', start, 'kernel that grows')
    return out.view().slice()
  }

  const bodies = new Map<number, Uint8Array>()
  try {
    for (const [at, metered] of functions.entries()) {
      if (metered.isVectorKernel && metered.end - metered.start <= MAX_KERNEL_BYTES)
        bodies.set(module.importedFunctions + at, optimize(metered, at))
    }
  } catch (error) {
    // The remaining kernels keep their metered code.
    if (!isAdmissionError(error)) throw error
  }
  return bodies.size === 0 ? encoded : replaceBodies(encoded, module.importedFunctions, bodies)
}
