import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import type { Module } from '../module/model.ts'
import { BodyValidator } from '../validate/body.ts'
import type { BodyValidationContext } from '../validate/body-context.ts'
import { validateBody } from '../validate/function.ts'
import { encodeAddedFunction } from './added-functions.ts'
import { emitFunction } from './function.ts'
import { chargedFrameBytes } from './layout.ts'
import { createBlockTypeLookup, type InstrumentationPlan } from './plan.ts'

/** An instrumented function. `start` and `end` delimit its body in the output, without the length prefix. */
export interface MeteredFunction {
  readonly start: number
  readonly end: number
  /** Whether the task can be suspended inside this function or one of its callees. */
  readonly mayUnwind: boolean
  /** The local that caches the fuel counter, or −1. */
  readonly fuelLocal: number
}

/**
 * Validates and instruments the module's functions, then appends the functions that the plan adds.
 * @param code receives the bodies, each with its length prefix
 * @throws AskeeError `wasm/*`
 */
export function meterFunctions(
  module: Module,
  plan: InstrumentationPlan,
  code: ByteWriter,
): MeteredFunction[] {
  const body = new BodyValidator(createBodyValidationContext(module, plan))
  const blockType = createBlockTypeLookup(plan)
  const limit = maxInstrumentedBytes(module, plan)
  const one = new ByteWriter(4096)
  const own = module.bodies.map(({ start, end }, index) => {
    const type = module.types[module.functions[module.importedFunctions + index] as number]!
    validateBody(body, type, start, end)
    one.clear()
    const fuelLocal = emitFunction(one, body, plan.counters, blockType(type))
    // A function whose frame is accounted, because it calls or is large, has a yield point at its entry.
    const mayUnwind = chargedFrameBytes(body) > 0 || body.tape.loopParent.length > 0
    return { ...appendInstrumentedBody(code, one.view(), start, limit), mayUnwind, fuelLocal }
  })
  const added = plan.functions.map((one) => ({
    ...appendInstrumentedBody(code, encodeAddedFunction(one, plan, module), module.bytes.byteLength, limit),
    mayUnwind: one.kind === 'entry',
    fuelLocal: -1,
  }))
  return [...own, ...added]
}

export function createBodyValidationContext(
  module: Module,
  plan: InstrumentationPlan,
): BodyValidationContext {
  return {
    bytes: module.bytes,
    types: module.types,
    functions: module.functions,
    globals: module.globals,
    hasTable: module.table !== null,
    hasMemory: module.memory !== null,
    elementSegments: module.elements.length,
    dataSegments: module.dataCount,
    wrappers: plan.wrappers,
    growWrapper: plan.growWrapper,
    tables: plan.stateWordsGlobal === null ? 'mutable' : 'constant',
    savesOperands: plan.counters.slices !== null,
  }
}

/**
 * Appends a body with its length. It checks the total size, so that a module designed to expand is rejected early.
 *
 * @param offset the function's offset in the original module, for the error
 *
 * @throws AskeeError `wasm/too-large`
 */
export function appendInstrumentedBody(
  code: ByteWriter,
  body: Uint8Array,
  offset: number,
  limit: number,
): { start: number; end: number } {
  if (body.byteLength > ADMISSION_LIMITS.instrumentedBodyBytes) {
    refuseModule('wasm/too-large', offset, `function body that grows to ${body.byteLength} bytes`)
  }
  code.u32(body.byteLength).bytes(body)
  checkInstrumentedSize(code.length, limit, offset)
  return { start: code.length - body.byteLength, end: code.length }
}

/** Maximum size of the instrumented module. */
export function maxInstrumentedBytes(module: Module, plan: InstrumentationPlan): number {
  const metered = Math.max(
    ADMISSION_LIMITS.instrumentedBytes,
    ADMISSION_LIMITS.growth * module.bytes.byteLength,
  )
  return plan.counters.slices === null ? metered : metered + ADMISSION_LIMITS.instrumentedBytes
}

export function checkInstrumentedSize(bytes: number, limit: number, offset: number): void {
  if (bytes > limit) refuseModule('wasm/too-large', offset, `module that grows to more than ${limit} bytes`)
}
