/**
 * Moves deep recursion from the call stack, whose budget is small, to the program's own stack in linear memory (its shadow stack).
 *
 * Chosen functions get a resumable copy. A copy does not call: it saves its frame on the shadow stack and returns to a trampoline,
 * which makes the call and resumes the copy with the result. The original functions run until the shadow stack has reached a
 * given depth, so shallow code keeps its speed. The result is a plain module, which every release runs.
 */
import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { chargedFrameBytes } from '../instrument/function.ts'
import { internType } from '../instrument/plan.ts'
import { OP } from '../instrument/sequences.ts'
import { createOpcodeFilter, walkInstructions } from '../link/instructions.ts'
import { readLocalGroups, skipExtensionImmediates } from '../lower/instructions.ts'
import { type FunctionType, type Module, typeOfFunction } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'
import { BodyValidator } from '../validate/body.ts'
import { validateBody } from '../validate/function.ts'
import { VariantEmitter } from './emit.ts'
import { analyzeLiveness } from './liveness.ts'
import { lowerFunction } from './lower.ts'
import {
  type Callee,
  encodeEntry,
  encodePopFrame,
  encodePushFrame,
  encodeRequest,
  encodeResolver,
  encodeTrampoline,
  MAX_ARGUMENTS,
  type StackPolicy,
  type TrampolineRuntime,
} from './trampoline-runtime.ts'

/** Functions are given by index. They must not contain exception instructions, and global 0 must be the stack pointer. */
export interface TrampolinePlan extends StackPolicy {
  /** The functions at which the trampoline can take over. Each recursion must pass through a direct call of one. */
  readonly entries: readonly number[]
  /** Other functions that take part in recursion. Those with other types than i32, or without a result, are ignored. */
  readonly recursive: readonly number[]
  /** The calls of `entries` are redirected in the functions below this index. */
  readonly callersEnd: number
  /** Whether a function is known not to recurse, so that a copy can call it without the trampoline. */
  isTerminal(index: number): boolean
}

/** New bodies by function index, and what to append to a module's sections. The globals are mutable and start as 0. */
export interface TrampolineEdits {
  readonly bodies: Map<number, Uint8Array>
  readonly types: readonly FunctionType[]
  readonly globals: readonly number[]
  readonly functions: readonly { readonly type: number; readonly body: Uint8Array }[]
}

const CALLS = createOpcodeFilter(OP.call, OP.block, OP.loop, OP.if)

/** @throws AskeeError `wasm/*` */
export function planTrampoline(module: Module, plan: TrampolinePlan): TrampolineEdits {
  const moved = [...new Set([...plan.entries, ...plan.recursive])].filter((index) => {
    const type = typeOfFunction(module, index)!
    return isSupported(type) && type.results.length === 1
  })
  const runtime = layOutRuntime(module)
  const types = [...module.types]
  const typeOf = (params: number, results = [I32]): number =>
    internType(types, new Array<number>(params).fill(I32), results)
  const requests = Array.from({ length: MAX_ARGUMENTS + 1 }, (_, count) => ({
    type: typeOf(count + 1),
    body: encodeRequest(runtime, count),
  }))
  const helperTypes = [typeOf(2, []), typeOf(0), typeOf(2), typeOf(1)]
  const functions = [...module.functions, ...helperTypes, ...requests.map(({ type }) => type)]
  const converter = new Converter({ ...module, types, functions }, plan, runtime, moved)
  const copies = moved.map((index) => ({ type: module.functions[index]!, body: converter.convert(index) }))
  const entries = plan.entries.map((index) => {
    const callee = { opcode: OP.call, index, type: typeOfFunction(module, index)! }
    const body = encodeEntry(runtime, plan, callee, moved.indexOf(index), frameBytesOf(module, index))
    return { type: module.functions[index]!, body }
  })
  const helpers = [
    encodePushFrame(runtime, converter.slots),
    encodePopFrame(runtime, converter.slots),
    encodeResolver(runtime, tableSlotsOf(module, moved)),
    encodeTrampoline(runtime, converter.callees),
  ].map((body, at) => ({ type: helperTypes[at]!, body }))
  const firstEntry = runtime.firstCopy + copies.length
  const wrappers = new Map(plan.entries.map((index, at) => [index, firstEntry + at]))
  return {
    bodies: redirectCalls(module, wrappers, plan.callersEnd),
    types: types.slice(module.types.length),
    globals: [
      ...new Array<number>(runtime.firstResult - module.globals.length).fill(I32),
      ...new Array<number>(1 + converter.slots).fill(I64),
    ],
    functions: [...helpers, ...requests, ...copies, ...entries],
  }
}

function layOutRuntime({ globals, functions }: Module): TrampolineRuntime {
  const firstArgument = globals.length + 4
  const firstRequest = functions.length + 4
  return {
    unwinding: globals.length,
    site: globals.length + 1,
    callee: globals.length + 2,
    tableSlot: globals.length + 3,
    firstArgument,
    firstResult: firstArgument + MAX_ARGUMENTS,
    firstSlot: firstArgument + MAX_ARGUMENTS + 1,
    // This code is not metered yet.
    loopFuel: -1,
    pushFrame: functions.length,
    popFrame: functions.length + 1,
    resolver: functions.length + 2,
    trampoline: functions.length + 3,
    firstRequest,
    firstCopy: firstRequest + MAX_ARGUMENTS + 1,
  }
}

/** Writes the resumable copies, and collects what they ask the trampoline to call. */
class Converter {
  /** A callee's id is its position here. The copies come first. */
  readonly callees: Callee[]
  /** The size of the largest saved frame, in 64-bit words. */
  slots = 0
  readonly #module: Module
  readonly #plan: TrampolinePlan
  readonly #runtime: TrampolineRuntime
  readonly #copies: ReadonlyMap<number, number>
  readonly #others = new Map<string, number>()

  constructor(module: Module, plan: TrampolinePlan, runtime: TrampolineRuntime, moved: readonly number[]) {
    this.#module = module
    this.#plan = plan
    this.#runtime = runtime
    this.#copies = new Map(moved.map((index, id) => [index, id]))
    this.callees = moved.map((index, id) => ({
      opcode: OP.call,
      index: runtime.firstCopy + id,
      type: typeOfFunction(module, index)!,
    }))
  }

  convert(index: number): Uint8Array {
    const [module, runtime] = [this.#module, this.#runtime]
    const bytes = this.#withRequests(index)
    const lowered = lowerFunction(
      createValidator({ ...module, bytes }),
      typeOfFunction(module, index)!,
      { start: 0, end: bytes.byteLength },
      { mayUnwind: (callee) => callee >= runtime.firstRequest, yieldMarker: -1 },
    )
    analyzeLiveness(lowered, () => {})
    const out = new ByteWriter()
    const context = { runtime, ordinal: this.#copies.get(index)!, fuelLocal: -1 }
    this.slots = Math.max(this.slots, new VariantEmitter(out, lowered, 'compact', context).run())
    return out.view()
  }

  /** Returns a function's body in which the calls that may recurse are requests to the trampoline. */
  #withRequests(caller: number): Uint8Array {
    const [module, plan, runtime] = [this.#module, this.#plan, this.#runtime]
    // A small frame may stay on the call stack while a function without a copy runs.
    const isLarge = frameBytesOf(module, caller) > plan.cycleBytes
    return replaceCalls(module, caller, (opcode, index) => {
      const type = opcode === OP.call ? typeOfFunction(module, index)! : module.types[index]!
      const copy = opcode === OP.call ? this.#copies.get(index) : undefined
      const hasResult = type.results.length > 0
      const isRequest =
        opcode === OP.call ? copy !== undefined || (isLarge && !plan.isTerminal(index)) : hasResult || isLarge
      if (!isRequest || !isSupported(type)) return undefined
      const code = new ByteWriter(16).u8(OP.i32Const).s32(copy ?? this.#idOf({ opcode, index, type }))
      if (opcode === OP.callIndirect) code.op(OP.call, runtime.resolver)
      code.op(OP.call, runtime.firstRequest + type.params.length)
      return (hasResult ? code : code.u8(OP.drop)).view()
    })
  }

  #idOf(callee: Callee): number {
    const key = `${callee.opcode} ${callee.index}`
    if (!this.#others.has(key)) this.#others.set(key, this.callees.push(callee) - 1)
    return this.#others.get(key)!
  }
}

function isSupported({ params, results }: FunctionType): boolean {
  const isI32 = (type: number): boolean => type === I32
  return params.length <= MAX_ARGUMENTS && results.length <= 1 && [...params, ...results].every(isI32)
}

function createValidator(module: Module): BodyValidator {
  return new BodyValidator({
    ...module,
    wrappers: new Map(),
    growWrapper: null,
    tables: 'mutable',
    savesOperands: false,
  })
}

function frameBytesOf(module: Module, index: number): number {
  const body = createValidator(module)
  const { start, end } = module.bodies[index - module.importedFunctions]!
  validateBody(body, typeOfFunction(module, index)!, start, end)
  return chargedFrameBytes(body)
}

/** Returns the table slots that hold one of `moved`, in ascending order, each with the id of its copy. */
function tableSlotsOf({ elements }: Module, moved: readonly number[]): [slot: number, id: number][] {
  const ids = new Map(moved.map((index, id) => [index, id]))
  const slots: [number, number][] = []
  for (const { at, items } of elements) {
    const first = at?.i32 ?? null
    if (first === null) continue
    for (const [offset, item] of items.entries())
      if (ids.has(item)) slots.push([first + offset, ids.get(item)!])
  }
  return slots.sort(([a], [b]) => a - b)
}

/**
 * Returns the bodies that call a wrapped function, with calls of its wrapper instead. The wrapped functions keep their place,
 * because the conversion for checkpoints makes the functions at the end of a large module slower.
 */
function redirectCalls(
  module: Module,
  wrappers: ReadonlyMap<number, number>,
  end: number,
): Map<number, Uint8Array> {
  const bodies = new Map<number, Uint8Array>()
  for (let caller = module.importedFunctions; caller < end; caller++) {
    let isChanged = false
    const body = replaceCalls(module, caller, (opcode, index) => {
      const wrapper = opcode === OP.call ? wrappers.get(index) : undefined
      if (wrapper === undefined) return undefined
      isChanged = true
      return new ByteWriter(8).op(OP.call, wrapper).view()
    })
    if (isChanged) bodies.set(caller, body)
  }
  return bodies
}

/** Copies a function's body. `replace` gets each call's opcode and its function or type, and may return other code for it. */
function replaceCalls(
  module: Module,
  caller: number,
  replace: (opcode: number, index: number) => Uint8Array | undefined,
): Uint8Array {
  const { start, end } = module.bodies[caller - module.importedFunctions]!
  const reader = new ByteReader(module.bytes, start, end)
  const out = new ByteWriter(end - start + 64)
  let copied = start
  readLocalGroups(reader)
  const visit = (opcode: number, offset: number): boolean => {
    if (opcode !== OP.call && opcode !== OP.callIndirect) return skipExtensionImmediates(reader, opcode)
    const code = replace(opcode, reader.u32())
    if (opcode === OP.callIndirect) reader.u32()
    if (code !== undefined) {
      out.range(module.bytes, copied, offset).bytes(code)
      copied = reader.pos
    }
    return true
  }
  walkInstructions(reader, visit, CALLS)
  return out.range(module.bytes, copied, end).view()
}
