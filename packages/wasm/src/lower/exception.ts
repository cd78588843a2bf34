import type { ByteWriter } from '../binary/writer.ts'
import { refuseMissing, refuseModule } from '../errors.ts'
import { emitTrapIfTrue, OP } from '../instrument/sequences.ts'
import { emitValueToWord, emitWordToValue } from '../instrument/words.ts'
import { F32, I32, V128 } from '../opcodes/types.ts'

/**
 * The i32 global that holds the pending exception's tag has this value after the program has exited. It is 0 while no exception
 * is pending, and tags are numbered from `FIRST_TAG`.
 */
const EXITED = 1
const FIRST_TAG = 2
/** Maximum number of values in one exception, which bounds the code for throws and handlers. Compilers throw one pointer. */
const MAX_WORDS = 16

/**
 * Writes the code that accesses the pending exception, which has been thrown but not yet caught. The exception is stored in
 * globals: the i32 global `flag` holds its tag, and the following i64 globals hold its values.
 */
export class PendingException {
  readonly flag: number
  /** Number of i64 globals that hold the exception's values. */
  readonly words: number
  readonly #tags: readonly Uint8Array[]
  /** Whether each of the module's exceptions fits in the i64 that replaces an `exnref`: 32 bits of tag and one 32-bit value. */
  readonly #fitsReference: boolean

  constructor(flag: number, tags: readonly Uint8Array[]) {
    this.flag = flag
    this.#tags = tags
    this.words = Math.max(1, ...tags.map(({ length }) => length))
    if (this.words > MAX_WORDS || tags.some((types) => types.includes(V128))) {
      refuseModule('wasm/exceptions', 0, `tag with a vector or more than ${MAX_WORDS} values`)
    }
    this.#fitsReference = this.words === 1 && tags.every(([type = I32]) => type === I32 || type === F32)
  }

  /** Writes code that pops an exception's values and makes it the pending exception. */
  raise(out: ByteWriter, tag: number): void {
    for (const [index, type] of [...this.#typesOf(tag).entries()].reverse()) {
      emitValueToWord(out, type, 0)
      out.op(OP.globalSet, this.flag + 1 + index)
    }
    this.#setFlag(out, tag + FIRST_TAG)
  }

  /** Writes code that tests whether an exception with this tag is pending. A null tag matches any exception. */
  matches(out: ByteWriter, tag: number | null): void {
    out.op(OP.globalGet, this.flag).u8(OP.i32Const)
    if (tag === null) out.s32(EXITED).u8(OP.i32GtU)
    else out.s32(tag + FIRST_TAG).u8(OP.i32Eq)
  }

  /** Writes code that pushes the pending exception's values for a handler, and clears the exception. */
  receive(out: ByteWriter, tag: number | null, withReference: boolean): void {
    const types = tag === null ? [] : this.#typesOf(tag)
    for (const [index, type] of types.entries())
      emitWordToValue(out.op(OP.globalGet, this.flag + 1 + index), type, 0)
    if (withReference) {
      this.#expectReferences()
      out.op(OP.globalGet, this.flag).u8(OP.i64ExtendU).u8(OP.i64Const).s32(32).u8(OP.i64Shl)
      out.op(OP.globalGet, this.flag + 1)
      out.u8(OP.i32WrapI64).u8(OP.i64ExtendU).u8(OP.i64Or)
    }
    this.#setFlag(out, 0)
  }

  /** Writes code that pops an exception reference and makes it the pending exception. A null reference traps. */
  raiseReference(out: ByteWriter): void {
    this.#expectReferences()
    out.op(OP.globalSet, this.flag + 1).op(OP.globalGet, this.flag + 1)
    out.u8(OP.i64Const).s32(32).u8(OP.i64ShrU).u8(OP.i32WrapI64).op(OP.globalSet, this.flag)
    emitTrapIfTrue(out.op(OP.globalGet, this.flag).u8(OP.i32Eqz))
  }

  /**
   * Writes code that copies the pending exception to `words + 1` consecutive i64 locals, starting at `local`. A legacy `catch`
   * handler can rethrow the exception from there.
   */
  save(out: ByteWriter, local: number): void {
    for (let index = 0; index <= this.words; index++) {
      out.op(OP.globalGet, this.flag + index)
      if (index === 0) out.u8(OP.i64ExtendU)
      out.op(OP.localSet, local + index)
    }
  }

  raiseSaved(out: ByteWriter, local: number): void {
    for (let index = 0; index <= this.words; index++) {
      out.op(OP.localGet, local + index)
      if (index === 0) out.u8(OP.i32WrapI64)
      out.op(OP.globalSet, this.flag + index)
    }
  }

  #setFlag(out: ByteWriter, value: number): void {
    out.u8(OP.i32Const).s32(value).op(OP.globalSet, this.flag)
  }

  #typesOf(tag: number): Uint8Array {
    return this.#tags[tag] ?? refuseMissing(0, `tag ${tag}`)
  }

  #expectReferences(): void {
    if (!this.#fitsReference)
      refuseModule('wasm/exceptions', 0, 'reference to an exception of more than 32 bits')
  }
}
