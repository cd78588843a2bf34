import { ByteReader } from '../binary/reader.ts'
import { iterateSections, withSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { emitWordToValue } from '../instrument/words.ts'
import { lowerSections } from '../lower/sections.ts'
import { encodeBodies } from '../module/extend.ts'
import { type FunctionType, SECTION_ID, typeOfFunction } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'

/** Name prefix of the trapping stubs to which wasm-ld redirects calls with a wrong signature. */
const STUB_PREFIX = 'signature_mismatch:'
const FUNCTION_NAMES = 1
const MAX_NAME_BYTES = 1 << 20

/**
 * Repairs calls to C functions whose declaration does not match their definition, in the cases where such calls work on x86.
 * Extra arguments and results are dropped, missing ones become zero, and integers are converted. Only calls to exported functions
 * can be repaired.
 *
 * @returns the module, and the names of the functions whose calls still trap
 * @throws AskeeError `wasm/*`
 */
export function repairCallSignatures(bytes: Uint8Array): { module: Uint8Array; unrepaired: string[] } {
  const { module } = lowerSections(bytes)
  const typeOf = (index: number) => typeOfFunction(module, index)!
  const exported = new Map(module.exports.map(({ name, index }) => [name, index]))
  const bodies = new Map<number, Uint8Array>()
  const unrepaired = new Set<string>()
  for (const [stub, stubName] of functionNames(bytes)) {
    if (!stubName.startsWith(STUB_PREFIX)) continue
    const name = stubName.slice(STUB_PREFIX.length)
    const target = exported.get(name)
    const body = target === undefined ? undefined : forward(typeOf(stub), typeOf(target), target)
    if (body === undefined) unrepaired.add(name)
    else bodies.set(stub, body)
  }
  const code = encodeBodies(module, bodies, new ByteWriter(bytes.byteLength).u32(module.bodies.length))
  return { module: withSections(bytes, new Map([[SECTION_ID.code, code]])), unrepaired: [...unrepaired] }
}

/** Encodes a function of type `declared` that calls `target`. Returns undefined if a float would have to be converted. */
function forward(declared: FunctionType, real: FunctionType, target: number): Uint8Array | undefined {
  const out = new ByteWriter().u8(0)
  /** Converts the value on the stack, or returns false if that is not supported. An undefined type means a missing value. */
  const convert = (from: number | undefined, to: number | undefined): boolean => {
    if (from === to) return true
    if (to === undefined) out.u8(OP.drop)
    else if (from === undefined) emitWordToValue(out.u8(OP.i64Const).u8(0), to, 0)
    else if (from === I32 && to === I64) out.u8(OP.i64ExtendS)
    else if (from === I64 && to === I32) out.u8(OP.i32WrapI64)
    else return false
    return true
  }
  for (const [local, type] of real.params.entries()) {
    if (local < declared.params.length) out.op(OP.localGet, local)
    if (!convert(declared.params[local], type)) return undefined
  }
  out.op(OP.call, target)
  return convert(real.results[0], declared.results[0]) ? out.u8(OP.end).view() : undefined
}

/** Reads the name section. */
function* functionNames(bytes: Uint8Array): Generator<[index: number, name: string]> {
  for (const { id, start, end } of iterateSections(bytes)) {
    const reader = new ByteReader(bytes, start, end)
    if (id !== SECTION_ID.custom || reader.name(MAX_NAME_BYTES) !== 'name') continue
    while (!reader.atEnd) {
      const [kind, length] = [reader.u8(), reader.u32()]
      if (kind !== FUNCTION_NAMES) reader.skip(length)
      else for (let left = reader.u32(); left > 0; left--) yield [reader.u32(), reader.name(MAX_NAME_BYTES)]
    }
  }
}
