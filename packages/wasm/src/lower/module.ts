import { ByteWriter } from '../binary/writer.ts'
import { EMPTY_BLOCK_TYPE, emitTrapIfTrue, OP } from '../instrument/sequences.ts'
import { extendModule } from '../module/extend.ts'
import { type FunctionType, KIND, type Module, signatureKey, typeOfFunction } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'
import { PendingException } from './exception.ts'
import { FunctionLowerer } from './function.ts'
import { lowerSections, type PartlyLoweredModule } from './sections.ts'
import { findThrowingCalls } from './throwing.ts'

/**
 * Rewrites a module so that it no longer uses exceptions (legacy and `exnref`), exception references, typed `select` or
 * extended constants. The result uses only features that admission allows. Fuel metering and checkpoints therefore need no
 * special cases, and every engine can run the result.
 *
 * An uncaught exception traps with `unreachable`. This function does not validate the code; admission does that afterwards.
 *
 * @throws AskeeError `wasm/*`
 */
export function lowerModule(bytes: Uint8Array): Uint8Array {
  return lowerCode(lowerSections(bytes), [])
}

/**
 * Rewrites the function bodies so that they no longer use exceptions. Appends the globals of {@link PendingException}, its
 * `flag` first.
 * @param exits indices of imported functions that end the program by setting `flag` to 1; every function on the stack then
 * returns
 */
export function lowerCode({ module, tags }: PartlyLoweredModule, exits: readonly number[]): Uint8Array {
  const pending = new PendingException(module.globals.length, tags)
  const throwing = findThrowingCalls(module, exits)
  const types: FunctionType[] = []
  const typeIndices = new Map<string, number>()
  const blockType = (params: Uint8Array, results: Uint8Array): number => {
    if (params.length === 0 && results.length <= 1) return (results[0] ?? EMPTY_BLOCK_TYPE) - 0x80
    const key = signatureKey({ params, results })
    if (!typeIndices.has(key)) typeIndices.set(key, module.types.length + types.push({ params, results }) - 1)
    return typeIndices.get(key) as number
  }
  const lowering = new FunctionLowerer({ module, pending, throwing, blockType })
  const code = new ByteWriter(Math.ceil(module.bytes.byteLength * 1.25))
  for (let index = module.importedFunctions; index < module.functions.length; index++)
    lowering.write(code, index)

  const functions: { type: number; body: Uint8Array }[] = []
  const guarded = (index: number): number => {
    if (tags.length === 0 || !throwing.direct(index)) return index
    functions.push({ type: module.functions[index] as number, body: entryBody(module, index, pending) })
    return module.functions.length + functions.length - 1
  }
  return extendModule(module, {
    types,
    globals: [I32, ...new Array<number>(pending.words).fill(I64)],
    exports: module.exports.map((one) =>
      one.kind === KIND.function ? { ...one, index: guarded(one.index) } : one,
    ),
    ...(module.start === null ? {} : { start: guarded(module.start) }),
    functions,
    code: code.view(),
  })
}

/** Encodes a wrapper for an entry point, which traps if the function ends with an uncaught exception. */
function entryBody(module: Module, index: number, pending: PendingException): Uint8Array {
  const out = new ByteWriter(32).u8(0)
  for (const local of typeOfFunction(module, index)!.params.keys()) out.op(OP.localGet, local)
  pending.matches(out.op(OP.call, index), null)
  emitTrapIfTrue(out)
  return out.u8(OP.end).view()
}
