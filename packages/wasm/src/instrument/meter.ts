import type { ChunkedWriter } from '../binary/chunked-writer.ts'
import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { ADMISSION_LIMITS as LIMITS } from '../limits.ts'
import { type ByteRange, type Module, typeOfFunction } from '../module/model.ts'
import { NAN_KIND_F32X4 } from '../opcodes/types.ts'
import { type BodyValidationContext, BodyValidator } from '../validate/body.ts'
import { validateBody } from '../validate/function.ts'
import { encodeAddedFunction } from './added-functions.ts'
import { chargedFrameBytes, emitFunction } from './function.ts'
import { createBlockTypeLookup, type InstrumentationPlan } from './plan.ts'

/** An instrumented function. `start` and `end` delimit its body in the output, without the length prefix. */
export interface MeteredFunction extends ByteRange {
  /** Whether the task can be suspended inside this function or one of its callees. */
  readonly mayUnwind: boolean
  /** The local that caches the fuel counter, or −1. */
  readonly fuelLocal: number
  /** The scratch locals of NaN canonicalization. */
  readonly nanLocals: readonly number[]
  /** The stack budget that a call of this function is charged. */
  readonly frameBytes: number
  readonly changesTables: boolean
  /** Whether it has loops and floating-point vector arithmetic, but no calls. */
  readonly isVectorKernel: boolean
}

/**
 * Validates and instruments the module's functions, then appends the functions that the plan adds.
 * @param code receives the bodies, each with its length prefix
 * @throws AskeeError `wasm/*`
 */
export function meterFunctions(
  module: Module,
  plan: InstrumentationPlan,
  code: ChunkedWriter,
): MeteredFunction[] {
  const body = new BodyValidator(validationContext(module, plan))
  const blockType = createBlockTypeLookup(plan)
  const limit = maxInstrumentedBytes(module, plan)
  const one = new ByteWriter(4096)
  const own = module.bodies.map(({ start, end }, index) => {
    const type = typeOfFunction(module, module.importedFunctions + index)!
    validateBody(body, type, start, end)
    one.clear()
    const { fuel: fuelLocal, nan } = emitFunction(one, body, plan.counters, blockType(type))
    const nanLocals = nan.filter((local) => local >= 0)
    const frameBytes = chargedFrameBytes(body)
    // A function whose frame is accounted, because it calls or is large, has a yield point at its entry.
    const mayUnwind = frameBytes > 0 || body.tape.loopParent.length > 0
    const isVectorKernel = !body.calls && body.tape.loopParent.length > 0 && nan[NAN_KIND_F32X4] !== -1
    const range = appendBody(code, one.view(), start, limit)
    return {
      ...range,
      mayUnwind,
      fuelLocal,
      nanLocals,
      frameBytes,
      changesTables: body.changesTables,
      isVectorKernel,
    }
  })
  const added = plan.functions.map((one) => ({
    ...appendBody(code, encodeAddedFunction(one, plan, module), module.bytes.byteLength, limit),
    mayUnwind: one.kind === 'entry',
    fuelLocal: -1,
    nanLocals: [],
    frameBytes: 0,
    changesTables: false,
    isVectorKernel: false,
  }))
  return [...own, ...added]
}

export function validationContext(module: Module, plan: InstrumentationPlan): BodyValidationContext {
  const { wrappers, growWrapper } = plan
  const tables = plan.stateWordsGlobal === null ? 'mutable' : 'constant'
  return { ...module, wrappers, growWrapper, tables, savesOperands: plan.counters.slices !== null }
}

/**
 * Appends a body with its length. It checks the total size, so that a module designed to expand is rejected early.
 * @param offset the function's offset in the original module, for the error
 * @throws AskeeError `wasm/too-large`
 */
export function appendBody(code: ChunkedWriter, body: Uint8Array, offset: number, limit: number): ByteRange {
  if (body.byteLength > LIMITS.instrumentedBodyBytes)
    refuseModule('wasm/too-large', offset, `function body that grows to ${body.byteLength} bytes`)
  checkInstrumentedSize(code.sized(body).length, limit, offset)
  return { start: code.length - body.byteLength, end: code.length }
}

export function maxInstrumentedBytes(module: Module, plan: InstrumentationPlan): number {
  const metered = Math.max(LIMITS.instrumentedBytes, LIMITS.growth * module.bytes.byteLength)
  return plan.counters.slices === null ? metered : metered + LIMITS.instrumentedBytes
}

export function checkInstrumentedSize(bytes: number, limit: number, offset: number): void {
  if (bytes > limit) refuseModule('wasm/too-large', offset, `module that grows to more than ${limit} bytes`)
}
