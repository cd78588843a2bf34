import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import {
  appendInstrumentedBody,
  createBodyValidationContext,
  maxInstrumentedBytes,
  meterFunctions,
} from '../instrument/meter.ts'
import { writeInstrumentedModule } from '../instrument/module.ts'
import {
  type AddedGlobal,
  type InstrumentationPlan,
  internType,
  planInstrumentation,
} from '../instrument/plan.ts'
import { checkpointWordCount } from '../instrument/words.ts'
import type { AdmittedModuleInfo } from '../module/admission.ts'
import type { FunctionType, Module } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'
import { BodyValidator } from '../validate/body.ts'
import { emitFunctionVariant, emitResumeWrapper } from './emit.ts'
import { analyzeLiveness } from './liveness.ts'
import { lowerFunction } from './lower.ts'
import {
  DISPATCHER_INDEX_BITS,
  encodeDispatcher,
  encodePopFrameFunction,
  encodePushFrameFunction,
  encodeStepFunction,
  type ResumeRuntimeIndices,
} from './runtime.ts'

const PAGE_BYTES = 65_536
/** Maximum estimated work of one pass of the liveness analysis, which can be quadratic. The limit also bounds memory use. */
const MAX_PASS_WORK = 2 ** 24
const MAX_TOTAL_WORK = 2 ** 30
/** Indices of the runtime's helper functions, relative to the first one. */
const HELPER = { pushFrame: 0, popFrame: 1, dispatch: 2, step: 3, count: 4 } as const

export interface ResumableOptions {
  /** Fuel of one step. */
  readonly sliceFuel: number
  /** Functions that start at or after this byte offset in the instrumented code get the smaller but slower `compact` variant. */
  readonly compactFrom: number
}

/**
 * Converts a task with `run` into a metered task with `step`. Each step runs one slice of fuel and then unwinds the call stack into
 * state that an executor can read. docs/internals/checkpoints.md describes the design.
 * @throws AskeeError `wasm/*` when the module is invalid, or cannot be converted within the limits
 */
export function makeResumable(
  module: Module,
  admission: AdmittedModuleInfo,
  { sliceFuel, compactFrom }: ResumableOptions,
): Uint8Array {
  const basePlan = planInstrumentation(module, admission, true)
  const types = [...basePlan.types]
  const voidType = internType(types, [], [])
  const dispatchType = internType(types, [I32], [])
  const resultType = internType(types, [], [I32])
  const helperTypes = [internType(types, [I32, I32], []), resultType, dispatchType, resultType]
  const plan = { ...basePlan, types }
  const firstHelper = plan.firstFunction + plan.functions.length
  const firstCopy = firstHelper + HELPER.count
  const { runtime, globals } = planRuntime(module, plan, firstHelper + HELPER.pushFrame)
  const { code, resumeCode, copies, slots, hasCompact } = convertFunctions(
    module,
    plan,
    runtime,
    voidType,
    compactFrom,
  )

  // The stack accounting bounds the saved frames, but a shared frame may hold each operand both as i32 and as i64. The extra page is
  // for the two frames that the accounting leaves out: the entry and a leaf.
  const framePages = ((hasCompact ? 2 : 1) * plan.stackBudget) / PAGE_BYTES + 1
  const memoryBytes = framePages * PAGE_BYTES
  const group = 1 << DISPATCHER_INDEX_BITS
  const leaves = Array.from({ length: Math.ceil(copies / group) }, (_, leaf) =>
    encodeDispatcher('leaf', firstCopy + leaf * group, Math.min(group, copies - leaf * group)),
  )
  const helpers = [
    encodePushFrameFunction(runtime, slots, memoryBytes),
    encodePopFrameFunction(runtime, slots),
    encodeDispatcher('root', firstCopy + copies, leaves.length),
    encodeStepFunction(runtime, {
      sliceFuel,
      memoryBytes,
      run: plan.entryWrapper as number,
      popFrame: firstHelper + HELPER.popFrame,
      dispatch: firstHelper + HELPER.dispatch,
      stateWords: plan.stateWordsGlobal as number,
      globalWords: plan.state.length,
    }),
  ]
  const limit = maxInstrumentedBytes(module, plan)
  for (const body of helpers) appendInstrumentedBody(code, body, 0, limit)
  code.bytes(resumeCode)
  for (const body of leaves) appendInstrumentedBody(code, body, 0, limit)
  return writeInstrumentedModule(module, plan, code.view(), {
    functionTypes: [...helperTypes, ...repeat(copies, voidType), ...repeat(leaves.length, dispatchType)],
    globals: [...globals, ...repeat(slots, zeroGlobal(I64))],
    step: firstHelper + HELPER.step,
    framePages,
  })
}

function planRuntime(
  module: Module,
  plan: InstrumentationPlan,
  pushFrame: number,
): { runtime: ResumeRuntimeIndices; globals: AddedGlobal[] } {
  const { fuel, slices } = plan.counters
  const resultWords = module.types.reduce(
    (largest, { results }) =>
      Math.max(
        largest,
        results.reduce((sum, type) => sum + checkpointWordCount(type), 0),
      ),
    0,
  )
  const first = module.globals.length + plan.globals.length
  const globals = [I64, I32, I32, I32, ...repeat(resultWords, I64)].map(zeroGlobal)
  const runtime = {
    ...slices!,
    fuel,
    stackBytes: plan.savedBytesGlobal as number,
    loopFuel: first,
    unwinding: first + 1,
    site: first + 2,
    unwoundBytes: first + 3,
    firstResult: first + 4,
    firstSlot: first + globals.length,
    pushFrame,
  }
  return { runtime, globals }
}

interface Converted {
  /** The bodies of all instrumented functions. `resumeCode` has those of their `resume` variants. */
  readonly code: ByteWriter
  readonly resumeCode: Uint8Array
  readonly copies: number
  /** Size of the largest saved frame, in 64-bit words. */
  readonly slots: number
  readonly hasCompact: boolean
}

function convertFunctions(
  module: Module,
  plan: InstrumentationPlan,
  runtime: ResumeRuntimeIndices,
  voidType: number,
  compactFrom: number,
): Converted {
  const meteredCode = new ByteWriter(module.bytes.byteLength * 2 + 1024)
  const metered = meterFunctions(module, plan, meteredCode)
  const bytes = meteredCode.view()
  // The last entry is the yield marker.
  const functions = [...module.functions, ...plan.functions.map(({ type }) => type), voidType]
  const body = new BodyValidator({
    ...createBodyValidationContext(module, plan),
    bytes,
    types: plan.types,
    functions,
    globals: [...module.globals, ...plan.globals.map((global) => ({ ...global, imported: false }))],
  })
  const context = {
    mayUnwind: (index: number) => metered[index - module.importedFunctions]?.mayUnwind === true,
    yieldMarker: functions.length - 1,
  }
  let totalWork = 0
  const spend = (work: number): void => {
    totalWork += work
    if (work > MAX_PASS_WORK || totalWork > MAX_TOTAL_WORK) {
      refuseModule('wasm/not-checkpointable', 0, 'function with too many locals and branches')
    }
  }

  const code = new ByteWriter(bytes.byteLength * 2)
  const resumeCode = new ByteWriter(Math.min(bytes.byteLength, compactFrom) * 3 + 1024)
  const limit = maxInstrumentedBytes(module, plan)
  const one = new ByteWriter(4096)
  let copies = 0
  let slots = 0
  metered.forEach((meteredFunction, index) => {
    const { start, end, mayUnwind, fuelLocal } = meteredFunction
    const offset = module.bodies[index]?.start ?? 0
    if (!mayUnwind) {
      appendInstrumentedBody(code, bytes.subarray(start, end), offset, limit)
      return
    }
    const type = plan.types[functions[module.importedFunctions + index] as number] as FunctionType
    const lowered = lowerFunction(body, type, meteredFunction, context)
    analyzeLiveness(lowered, spend)
    const emitContext = { runtime, ordinal: copies++, fuelLocal }
    const isCompact = start >= compactFrom
    one.clear()
    slots = Math.max(slots, emitFunctionVariant(one, lowered, isCompact ? 'compact' : 'normal', emitContext))
    appendInstrumentedBody(code, one.view(), offset, limit)
    one.clear()
    if (isCompact) emitResumeWrapper(one, lowered, module.importedFunctions + index, runtime)
    else emitFunctionVariant(one, lowered, 'resume', emitContext)
    appendInstrumentedBody(resumeCode, one.view(), offset, limit)
  })
  return { code, resumeCode: resumeCode.view(), copies, slots, hasCompact: bytes.byteLength > compactFrom }
}

function zeroGlobal(type: number): AddedGlobal {
  return { type, mutable: true, initial: 0n }
}

function repeat<T>(count: number, value: T): T[] {
  return new Array<T>(count).fill(value)
}
