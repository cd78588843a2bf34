import { OP } from '../instrument/sequences.ts'
import type { Module } from '../module/model.ts'
import { NUMERIC_SIGNATURES, SATURATING_SIGNATURES } from '../opcodes/numeric.ts'
import type { InstructionSignature } from '../opcodes/signature.ts'
import { LANE_INSTRUCTIONS, SIMD_SIGNATURES } from '../opcodes/simd.ts'
import { F32, F64, I32, NAN_KIND_F32, NAN_KIND_F32X4, V128 } from '../opcodes/types.ts'
import { liveLocals } from '../resumable/liveness.ts'
import type { ControlAction, Label, LoweredFunction } from '../resumable/model.ts'
import type { PlainFunctionContext } from './context.ts'
import { BULK_PREFIX, type Instruction, successors, VECTOR_PREFIX } from './instructions.ts'

/** Bit flags for what a value may hold: floats of 32 bits, floats of 64 bits, and a NaN whose bits must be preserved. */
export const [NARROW, WIDE, EXACT] = [1, 2, 4]

/** A node of the data-flow graph. It has the bits of its inputs, or of some of their lanes, except for their signs. */
export interface FloatValue {
  readonly type: number
  /** A union of `NARROW`, `WIDE` and `EXACT`. It is 0 for a value that is never NaN. */
  contents: number
  /** The greatest loop depth of the arithmetic that may have produced the value, or −1. */
  depth: number
  readonly inputs: FloatValue[]
  readonly outputs: FloatValue[]
}

/** A value on the operand stack, and the index of the instruction that pushed it. */
interface Operand {
  readonly value: FloatValue
  readonly at: number
}

export interface FloatFlow {
  readonly values: FloatValue[]
  /** The results of arithmetic, whose NaNs differ between engines. */
  readonly results: Operand[]
  /** The consumed operands. `ignores` is the lane width whose NaN bits the consumer cannot reveal, or 0. */
  readonly uses: (Operand & { readonly depth: number; readonly ignores: number })[]
  /** The locals that a suspension point saves or the function returns. `at` is the index of that control instruction. */
  readonly escapes: (Operand & { readonly local: number })[]
}

const VECTOR = { store: 11, const: 12, shuffle: 13 }
/** The contents that `abs`, `neg` and `copysign` add to their first operand. A negated canonical NaN is not canonical. */
const SCALAR_COPIES = byOpcode([0x8b], [0x99], [0x8c, 0x98], [0x9a, 0xa6])
/** The same for `splat`, `extract_lane`, `replace_lane`, `abs`, `pmin`, `pmax` and `neg`, and all their operands. */
const VECTOR_COPIES = byOpcode([19, 31, 32, 224, 234, 235], [20, 33, 34, 236, 246, 247], [225], [237])

function byOpcode(...groups: number[][]): ReadonlyMap<number, number> {
  const contents = [NARROW, WIDE, NARROW | EXACT, WIDE | EXACT]
  return new Map(groups.flatMap((opcodes, group) => opcodes.map((opcode) => [opcode, contents[group]!])))
}

/** Builds the graph along which a function's floats flow from arithmetic to the instructions that consume them. */
export class FloatFlowBuilder {
  readonly #flow: FloatFlow = { values: [], results: [], uses: [], escapes: [] }
  readonly #function: LoweredFunction
  readonly #module: Module
  readonly #spend: PlainFunctionContext['spend']
  /** Stands for all integers, and for floats that come from outside the function's arithmetic. */
  readonly #foreign = this.#value(I32, EXACT)
  readonly #number = this.#value(I32, 0)
  readonly #locals: FloatValue[]
  /** For each label, the merged value of each live float local. */
  readonly #merges = new Map<Label, { local: number; value: FloatValue }[]>()
  readonly #stack: Operand[] = []
  #isReachable = true
  #depth = 0
  #at = 0

  constructor({ lowered, module, spend }: PlainFunctionContext) {
    this.#spend = spend
    this.#function = lowered
    this.#module = module
    this.#locals = lowered.locals.map((type, local) =>
      local < lowered.type.params.length || !isFloatType(type) ? this.#foreign : this.#number,
    )
  }

  build(list: readonly Instruction[]): FloatFlow {
    list.forEach((instruction, at) => {
      this.#at = at
      if (instruction.action !== null) this.#control(instruction.action)
      else this.#instruction(instruction)
    })
    this.#escape(this.#function.exit)
    return this.#flow
  }

  #control(action: ControlAction): void {
    switch (action.kind) {
      case 'loop':
        this.#depth++
        this.#branch(action.level.start)
        this.#arrive(action.level.start)
        break
      case 'loop-end':
        this.#depth--
        break
      case 'if':
      case 'br-if':
        this.#stack.pop()
        this.#branch(action.kind === 'if' ? action.otherwise : action.label)
        break
      case 'else':
      case 'end':
        this.#branch(action.label)
        if (action.otherwise !== null) this.#arrive(action.otherwise)
        if (action.kind === 'else') break
        if (action.otherwise !== null) this.#branch(action.label)
        this.#arrive(action.label)
        break
      case 'br':
      case 'br-table':
        for (const label of new Set(successors(action))) this.#branch(label)
        this.#isReachable = false
        break
      case 'call':
      case 'yield':
        this.#escape(action.site.state)
        if (action.kind === 'yield') this.#isReachable = false
        break
      case 'trap':
        this.#isReachable = false
    }
  }

  #liveFloats(label: Label): number[] {
    const live = liveLocals(label)
    this.#spend(live.length / 8)
    return live.filter((local) => isFloatType(this.#function.locals[local]!))
  }

  #mergesAt(label: Label): { local: number; value: FloatValue }[] {
    const { locals } = this.#function
    const merges =
      this.#merges.get(label) ??
      this.#liveFloats(label).map((local) => ({ local, value: this.#value(locals[local]!, 0) }))
    this.#merges.set(label, merges)
    this.#spend(merges.length)
    return merges
  }

  #branch(label: Label): void {
    if (!this.#isReachable) return
    for (const { local, value } of this.#mergesAt(label)) connect(this.#locals[local]!, value)
  }

  #arrive(label: Label): void {
    for (const { local, value } of this.#mergesAt(label)) this.#locals[local] = value
    this.#stack.length = 0
    this.#isReachable = true
  }

  #escape(label: Label): void {
    const locals = this.#liveFloats(label)
    this.#spend(locals.length)
    for (const local of locals) this.#flow.escapes.push({ value: this.#locals[local]!, at: this.#at, local })
  }

  #instruction(instruction: Instruction): void {
    const { opcode, immediate, bytes, end } = instruction
    const signature = opcode === BULK_PREFIX ? SATURATING_SIGNATURES[immediate] : NUMERIC_SIGNATURES[opcode]
    if (opcode >= OP.localGet && opcode <= OP.localTee) {
      if (opcode !== OP.localGet) this.#locals[immediate] = this.#stack.pop()!.value
      if (opcode !== OP.localSet) this.#push(this.#locals[immediate]!)
    } else if (SCALAR_COPIES.has(opcode)) {
      this.#consume(signature!.params.length - 1)
      this.#copy(1, signature!.result, SCALAR_COPIES.get(opcode)!)
    } else if (signature !== undefined) this.#compute(signature, opcode >= 0xb2 && opcode <= 0xba)
    else if (opcode === VECTOR_PREFIX) this.#vector(instruction)
    else if (opcode === OP.f32Const || opcode === OP.f64Const)
      this.#push(mayBeNaN(bytes, end) ? this.#foreign : this.#number)
    else if (opcode === OP.select) this.#select()
    else if (opcode === OP.drop) this.#stack.pop()
    else if (opcode === OP.call || opcode === OP.callIndirect) {
      const { types, functions } = this.#module
      const { params, results } = types[opcode === OP.call ? functions[immediate]! : immediate]!
      this.#opaque(params.length + (opcode === OP.call ? 0 : 1), results.length)
    } else if (opcode === BULK_PREFIX) this.#opaque(3, 0)
    else if (opcode === OP.globalSet) this.#opaque(1, 0)
    else if (opcode >= OP.i32Store && opcode < OP.memorySize) this.#opaque(2, 0)
    else if ((opcode >= OP.i32Load && opcode < OP.i32Store) || opcode === OP.memoryGrow) this.#opaque(1, 1)
    else if (opcode > OP.nop) this.#opaque(0, 1)
  }

  #vector({ immediate: opcode, bytes, end }: Instruction): void {
    const [signature, lane] = [SIMD_SIGNATURES[opcode], LANE_INSTRUCTIONS.get(opcode)]
    const operands = signature?.params.length ?? (lane?.replaces ? 2 : 1)
    const contents = VECTOR_COPIES.get(opcode)
    if (contents !== undefined) this.#copy(operands, lane?.replaces === false ? lane.type : V128, contents)
    else if (signature !== undefined) this.#compute(signature, false)
    else if (opcode === VECTOR.const)
      this.#push([0, 4, 8, 12].some((back) => mayBeNaN(bytes, end - back)) ? this.#foreign : this.#number)
    else if (opcode === VECTOR.shuffle) {
      const lanes = bytes.subarray(end - 16, end)
      if (movesWholeLanes(lanes, 4)) this.#copy(2, V128, movesWholeLanes(lanes, 8) ? 0 : NARROW)
      else this.#opaque(2, 1)
    } else if (opcode === VECTOR.store || (opcode >= 88 && opcode <= 91)) this.#opaque(2, 0)
    else this.#opaque(opcode >= 84 && opcode <= 87 ? 2 : operands, 1)
  }

  #select(): void {
    this.#stack.pop()
    const float = this.#stack.slice(-2).find(({ value }) => isFloatType(value.type))
    if (float === undefined) this.#opaque(2, 1)
    else this.#copy(2, float.value.type, 0)
  }

  #compute({ params, result, canonical, ignores }: InstructionSignature, isConversion: boolean): void {
    this.#consume(params.length, laneWidth(ignores))
    if (canonical === 0) this.#push(isConversion ? this.#number : this.#foreign)
    else this.#flow.results.push(this.#push(this.#value(result, laneWidth(canonical), this.#depth)))
  }

  /** Handles an instruction that moves lanes of the width in `contents`, or of any width if that is 0. */
  #copy(operands: number, type: number, contents: number): void {
    const value = this.#value(type, contents)
    for (const operand of this.#stack.slice(-operands)) connect(operand.value, value)
    this.#consume(operands, contents & ~EXACT || NARROW | WIDE)
    this.#push(value)
  }

  /** Handles an instruction that may reveal every bit of its operands. */
  #opaque(operands: number, results: number): void {
    this.#consume(operands)
    for (let index = 0; index < results; index++) this.#push(this.#foreign)
  }

  #consume(operands: number, ignores = 0): void {
    for (let index = 0; index < operands; index++) {
      const { value, at } = this.#stack.pop()!
      if (isFloatType(value.type)) this.#flow.uses.push({ value, at, depth: this.#depth, ignores })
    }
  }

  #push(value: FloatValue): Operand {
    const operand = { value, at: this.#at }
    this.#stack.push(operand)
    return operand
  }

  #value(type: number, contents: number, depth = -1): FloatValue {
    const value = { type, contents, depth, inputs: [], outputs: [] }
    this.#flow.values.push(value)
    return value
  }
}

function connect(from: FloatValue, to: FloatValue): void {
  if (to.inputs.at(-1) === from) return
  to.inputs.push(from)
  from.outputs.push(to)
}

function isFloatType(type: number): boolean {
  return type === F32 || type === F64 || type === V128
}

function laneWidth(nanKind: number): number {
  if (nanKind === 0) return 0
  return nanKind === NAN_KIND_F32 || nanKind === NAN_KIND_F32X4 ? NARROW : WIDE
}

/** Whether the top eight exponent bits of the float that ends at `end` are set, as in a NaN of either width. */
function mayBeNaN(bytes: Uint8Array, end: number): boolean {
  return (bytes[end - 1]! & 0x7f) === 0x7f && bytes[end - 2]! >= 0x80
}

function movesWholeLanes(shuffle: Uint8Array, laneBytes: number): boolean {
  return shuffle.every((from, to) =>
    to % laneBytes === 0 ? from % laneBytes === 0 : from === shuffle[to - 1]! + 1,
  )
}
