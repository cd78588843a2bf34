import { ChunkedWriter, totalLength } from '../binary/chunked-writer.ts'
import { ByteWriter } from '../binary/writer.ts'
import { appendBody, maxInstrumentedBytes, meterFunctions, validationContext } from '../instrument/meter.ts'
import { partsOf, type ResumableAdditions, writeInstrumentedModule } from '../instrument/module.ts'
import { type InstrumentationPlan, internType, planInstrumentation } from '../instrument/plan.ts'
import { withReset } from '../instrument/reset.ts'
import type { AdmittedModuleInfo } from '../module/admission.ts'
import { zeroGlobal } from '../module/extend.ts'
import { type Module, PAGE_BYTES } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'
import type { OptimizerSettings } from '../optimize/context.ts'
import { Optimizer } from '../optimize/optimizer.ts'
import { BodyValidator } from '../validate/body.ts'
import { emitResumeWrapper, VariantEmitter } from './emit.ts'
import { maxResultWords } from './frames.ts'
import { analyzeLiveness, createWorkBudget } from './liveness.ts'
import { lowerFunction } from './lower.ts'
import { type ConversionCounts, encodeConversionRecord } from './record.ts'
import {
  encodeDispatchers,
  encodePopFrame,
  encodePushFrame,
  encodeStep,
  type StepRuntime,
} from './runtime.ts'

interface ConversionOptions {
  readonly sliceFuel: number
  readonly compactFrom: number
  /** With null, the result is the reference module, whose bytes are the same in all releases. */
  readonly optimizer: OptimizerSettings | null
  /** Whether the optimized module gets the export `RESET_EXPORT`. */
  readonly isResettable?: boolean
  readonly keepsRecord?: boolean
}

/**
 * Converts a task with `run` into a metered task with `step`. Each step runs one slice of fuel and then unwinds the call stack into
 * state that an executor can read. docs/internals/execution.md describes the design.
 * @throws AskeeError `wasm/*` when the module is invalid, or cannot be converted within the limits
 */
export function makeResumable(
  module: Module,
  admission: AdmittedModuleInfo,
  options: ConversionOptions,
): { parts: Uint8Array[]; record?: Uint8Array[] } {
  const { reference, optimizer, limit, counts, isGrowOptimized } = writeReference(module, admission, options)
  const optimized = optimizer?.apply(reference)
  if (!optimizer || !optimized || totalLength(partsOf(optimized)) > limit)
    return { parts: partsOf(reference) }
  const parts = partsOf(options.isResettable ? withReset(optimized, module) : optimized)
  // Reuse encodes the wrapper of memory.grow again, without the optimizer.
  if (!options.keepsRecord || isGrowOptimized) return { parts }
  const isReplaced = (index: number): boolean => optimizer.hasOptimized(index)
  return {
    parts,
    record: encodeConversionRecord(counts, reference.code, module.importedFunctions, isReplaced),
  }
}

/** Decides what the conversion adds. `additionsFor` completes that once the function bodies are known. */
export function planConversion(module: Module, admission: AdmittedModuleInfo) {
  const basePlan = planInstrumentation(module, admission, true)
  const types = [...basePlan.types]
  const voidType = internType(types, [], [])
  const dispatchType = internType(types, [I32], [])
  const resultType = internType(types, [], [I32])
  const helperTypes = [internType(types, [I32, I32], []), resultType, dispatchType, resultType]
  const plan = { ...basePlan, types }
  const pushFrame = plan.firstFunction + plan.functions.length
  const [popFrame, dispatch, step, firstCopy] = [pushFrame + 1, pushFrame + 2, pushFrame + 3, pushFrame + 4]
  const first = module.globals.length + plan.globals.length
  const globals = [I64, I32, I32, I32, ...repeat(maxResultWords(module), I64)]
  const runtime: StepRuntime = {
    ...plan.counters.slices!,
    fuel: plan.counters.fuel,
    stackBytes: plan.savedBytesGlobal as number,
    loopFuel: first,
    unwinding: first + 1,
    site: first + 2,
    unwoundBytes: first + 3,
    firstResult: first + 4,
    firstSlot: first + globals.length,
    stateWords: plan.stateWordsGlobal as number,
    globalWords: plan.state.length,
    run: plan.entryWrapper as number,
    pushFrame,
    popFrame,
    dispatch,
  }
  const additionsFor = ({ copies, leaves, slots, framePages }: ConversionCounts): ResumableAdditions => ({
    functionTypes: [...helperTypes, ...repeat(copies, voidType), ...repeat(leaves, dispatchType)],
    globals: [...globals, ...repeat(slots, I64)].map(zeroGlobal),
    step,
    framePages,
  })
  return { plan, runtime, voidType, firstCopy, additionsFor }
}

function writeReference(module: Module, admission: AdmittedModuleInfo, options: ConversionOptions) {
  const { plan, runtime, voidType, firstCopy, additionsFor } = planConversion(module, admission)
  const converted = convertFunctions(module, plan, runtime, { ...options, voidType, firstCopy })
  const { code, resumeCode, copies, slots, framePages, optimizer, isGrowOptimized } = converted

  const memoryBytes = framePages * PAGE_BYTES
  const { root, leaves } = encodeDispatchers(firstCopy, copies)
  const limit = maxInstrumentedBytes(module, plan)
  const append = (body: Uint8Array) => appendBody(code, body, 0, limit)
  append(encodePushFrame(runtime, slots, memoryBytes))
  append(encodePopFrame(runtime, slots))
  append(root)
  append(encodeStep(runtime, options.sliceFuel, memoryBytes))
  for (const leaf of leaves) appendBody(resumeCode, leaf, 0, limit)
  const counts = { copies, leaves: leaves.length, slots, framePages }
  const chunks = [...code.chunks, ...resumeCode.chunks]
  const reference = writeInstrumentedModule(module, plan, chunks, additionsFor(counts))
  return { reference, optimizer, limit, counts, isGrowOptimized }
}

/**
 * Meters the functions and makes them resumable. `code` receives all bodies, and `resumeCode` their `resume` variants, of which
 * there are `copies`. `slots` is the size of the largest saved frame, in 64-bit words.
 */
function convertFunctions(
  module: Module,
  plan: InstrumentationPlan,
  runtime: StepRuntime,
  {
    compactFrom,
    optimizer: settings,
    voidType,
    firstCopy,
  }: ConversionOptions & { voidType: number; firstCopy: number },
) {
  const meteredCode = new ChunkedWriter()
  const metered = meterFunctions(module, plan, meteredCode)
  // The last entry is the yield marker.
  const functions = [...module.functions, ...plan.functions.map(({ type }) => type), voidType]
  const globals = [...module.globals, ...plan.globals.map((global) => ({ ...global, imported: false }))]
  const declarations = { ...validationContext(module, plan), types: plan.types, functions, globals }
  const context = {
    mayUnwind: (index: number) => metered[index - module.importedFunctions]?.mayUnwind === true,
    yieldMarker: functions.length - 1,
  }
  const spend = createWorkBudget()

  const [code, resumeCode] = [new ChunkedWriter(), new ChunkedWriter()]
  const limit = maxInstrumentedBytes(module, plan)
  const [one, straight] = [new ByteWriter(4096), new ByteWriter(4096)]
  // The stack accounting bounds the saved frames, but a shared frame may hold each operand both as i32 and as i64. The extra page
  // is for the two frames that the accounting leaves out: the entry and a leaf.
  const framePages = ((meteredCode.length > compactFrom ? 2 : 1) * plan.stackBudget) / PAGE_BYTES + 1
  const optimizer =
    settings &&
    new Optimizer(settings, {
      stackBudget: plan.stackBudget,
      frameMemoryBytes: framePages * PAGE_BYTES,
      firstCopy,
      module: declarations,
      counters: plan.counters,
      runtime,
      functions: metered,
    })
  let copies = 0
  let slots = 0
  let chunkStart = 0
  let body = new BodyValidator({ ...declarations, bytes: new Uint8Array() })
  for (const [at, { start, end, mayUnwind, fuelLocal }] of metered.entries()) {
    const offset = module.bodies[at]?.start ?? 0
    const index = module.importedFunctions + at
    if (start > chunkStart + body.context.bytes.byteLength) {
      chunkStart += body.context.bytes.byteLength
      // The garbage collector would free the converted chunks much later.
      ;(body.context.bytes.buffer as ArrayBuffer).transfer(0)
      body = new BodyValidator({ ...declarations, bytes: meteredCode.chunks.shift()! })
    }
    const range = { start: start - chunkStart, end: end - chunkStart }
    const lower = () => lowerFunction(body, plan.types[functions[index]!]!, range, context, straight)
    if (!mayUnwind) {
      if (start < compactFrom) optimizer?.addPlain(index, lower)
      appendBody(code, body.context.bytes.subarray(range.start, range.end), offset, limit)
      continue
    }
    const lowered = lower()
    analyzeLiveness(lowered, spend)
    const emitContext = { runtime, ordinal: copies++, fuelLocal }
    const variant = start >= compactFrom ? 'compact' : 'normal'
    one.clear()
    slots = Math.max(slots, new VariantEmitter(one, lowered, variant, emitContext).run())
    appendBody(code, one.view(), offset, limit)
    one.clear()
    if (variant === 'compact') emitResumeWrapper(one, lowered, index, runtime)
    else new VariantEmitter(one, lowered, 'resume', emitContext).run()
    appendBody(resumeCode, one.view(), offset, limit)
    optimizer?.addResumable(index, lowered, variant, emitContext.ordinal)
  }
  const isGrowOptimized = metered[plan.growWrapper! - module.importedFunctions]!.start < compactFrom
  return { code, resumeCode, copies, slots, framePages, optimizer, isGrowOptimized }
}

function repeat(count: number, value: number): number[] {
  return new Array<number>(count).fill(value)
}
