import { refuseModule } from '../errors.ts'
import { doubled } from '../instrument/edits.ts'
import { ANY_TYPE, typeName, V128 } from '../opcodes/types.ts'

/** The value of `producer` for an operand that needs no NaN canonicalization. */
export const NO_CANONICALIZATION_EDIT = -1

/**
 * The operand stack of the specification's validation algorithm. It also tracks each operand's pending NaN
 * canonicalization, and the stack's peak size in bytes.
 */
export class OperandStack {
  /** One byte per operand, because a valid function can push 32 million of them. */
  #types = new Uint8Array(256)
  #producers = new Int32Array(256)
  height = 0
  /** Height below which the current block may not pop. */
  floor = 0
  /** Whether any type can be popped once the current block's operands are used up, as in unreachable code. */
  polymorphic = false
  /** Index of the edit that canonicalizes the operand popped last, or `NO_CANONICALIZATION_EDIT`. */
  producer = NO_CANONICALIZATION_EDIT
  bytes = 0
  peakBytes = 0

  reset(): void {
    this.height = 0
    this.floor = 0
    this.polymorphic = false
    this.bytes = 0
    this.peakBytes = 0
  }

  push(type: number, producer: number = NO_CANONICALIZATION_EDIT): void {
    if (this.height === this.#types.length) {
      const types = new Uint8Array(this.height * 2)
      types.set(this.#types)
      this.#types = types
      this.#producers = doubled(this.#producers)
    }
    this.#types[this.height] = type
    this.#producers[this.height++] = producer
    this.bytes += type === V128 ? 16 : 8
    if (this.bytes > this.peakBytes) this.peakBytes = this.bytes
  }

  /** Pops an operand, checks it against the type `expected`, and returns its type. */
  pop(expected: number, offset: number): number {
    if (this.height === this.floor) {
      if (!this.polymorphic) refuseMissingOperand(expected, offset)
      this.producer = NO_CANONICALIZATION_EDIT
      return expected
    }
    const type = this.#types[--this.height] as number
    this.producer = this.#producers[this.height] as number
    this.bytes -= type === V128 ? 16 : 8
    if (type !== expected && type !== ANY_TYPE && expected !== ANY_TYPE) refuseOperand(type, expected, offset)
    return type === ANY_TYPE ? expected : type
  }

  popAll(types: Uint8Array, offset: number): void {
    for (let index = types.length - 1; index >= 0; index--) this.pop(types[index] as number, offset)
  }

  /** Checks that values of `types` are on top without popping them. A value of unknown type stays unknown. */
  check(types: Uint8Array, offset: number): void {
    let at = this.height
    for (let index = types.length - 1; index >= 0; index--) {
      const expected = types[index] as number
      if (at === this.floor) {
        if (!this.polymorphic) refuseMissingOperand(expected, offset)
        return
      }
      const type = this.#types[--at] as number
      if (type !== expected && type !== ANY_TYPE) refuseOperand(type, expected, offset)
    }
  }

  /** Types of the current block's operands, bottom first. */
  typesAboveFloor(): number[] {
    const types: number[] = []
    for (let index = this.floor; index < this.height; index++) types.push(this.#types[index] as number)
    return types
  }

  pushAll(types: Uint8Array): void {
    for (let index = 0; index < types.length; index++) this.push(types[index] as number)
  }

  /** Discards the current block's operands, and makes the stack polymorphic for the unreachable code that follows. */
  markUnreachable(bytesAtFloor: number): void {
    this.height = this.floor
    this.bytes = bytesAtFloor
    this.polymorphic = true
  }
}

function refuseMissingOperand(expected: number, offset: number): never {
  refuseModule('wasm/invalid', offset, `missing operand of type ${typeName(expected)}`)
}

function refuseOperand(type: number, expected: number, offset: number): never {
  refuseModule('wasm/invalid', offset, `operand of type ${typeName(type)}, expected ${typeName(expected)},`)
}
