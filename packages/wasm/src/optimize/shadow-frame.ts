import type { ByteWriter } from '../binary/writer.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { checkpointWordCount, emitValueToWord, emitZeros } from '../instrument/words.ts'
import { PAGE_BYTES } from '../module/model.ts'
import { F32, F64, I32, I64, V128 } from '../opcodes/types.ts'
import { emitLocalsToGlobals, localsToSave } from '../resumable/frames.ts'
import type { SuspensionPoint } from '../resumable/model.ts'
import { FRAME_MEMORY } from '../resumable/runtime.ts'
import type { FunctionContext } from './context.ts'
import { VECTOR_PREFIX } from './instructions.ts'

/** Both fit in the spare page of the frame memory, with the two saved frames that stack accounting leaves out. */
const [FIRST_ADDRESS, MAX_BYTES] = [4096, PAGE_BYTES / 2]
const [F64_STORE, I64_CLZ, I64_XOR] = [0x39, 0x79, 0x85]
const ENTRY_SITE = 1

/**
 * A place in the frame memory for each local that a function ever saves. One loop converts between this layout and that of any
 * saved frame, so the code no longer grows with the product of locals and suspension points.
 *
 * The address follows from the stack budget in use. Stack accounting bounds the saved frames, so a shadow frame lies above the
 * saved frames of its callers, and below those that unwinding writes from the end of the memory.
 */
export class ShadowFrame {
  readonly #context: FunctionContext
  readonly #sites: readonly SuspensionPoint[]
  /** The index of each local's first 64-bit word. The order is that of saved frames. */
  readonly #positions = new Map<number, number>()
  #words = 0

  /** Returns null if the function saves so few locals that code for each suspension point is faster, or if they do not fit. */
  static plan(context: FunctionContext): ShadowFrame | null {
    const { lowered, metered, isCheapToSave } = context
    const sites = lowered.controls.flatMap(({ action }) => ('site' in action ? [action.site] : []))
    if (sites[0]?.state !== lowered.top.start) return null
    const saved = new Set<number>()
    let count = 0
    for (const site of sites) {
      const locals = localsToSave(site, metered.fuelLocal)
      count += locals.length
      for (const local of locals) saved.add(local)
    }
    if (isCheapToSave(count, sites.length)) return null
    const frame = new ShadowFrame(context, sites, saved)
    return 8 * frame.#words <= Math.min(metered.frameBytes, MAX_BYTES) ? frame : null
  }

  private constructor(
    context: FunctionContext,
    sites: readonly SuspensionPoint[],
    saved: ReadonlySet<number>,
  ) {
    this.#context = context
    this.#sites = sites
    for (const local of [...saved].sort((a, b) => a - b)) {
      this.#positions.set(local, this.#words)
      this.#words += checkpointWordCount(context.lowered.locals[local]!)
    }
  }

  has(local: number): boolean {
    return this.#positions.has(local)
  }

  get #pointer(): number {
    return this.#context.scratch(I32, -1)
  }

  emitLoads(out: ByteWriter, locals: readonly number[]): void {
    for (const local of locals) {
      const type = this.#context.lowered.locals[local]!
      out.op(OP.localGet, this.#pointer)
      if (type === V128) out.op(VECTOR_PREFIX, 0)
      else out.u8(OP.i32Load + I32 - type)
      out.bytes(FRAME_MEMORY).u32(8 * this.#positions.get(local)!)
      out.op(OP.localSet, local)
    }
  }

  emitStores(out: ByteWriter, locals: readonly number[]): void {
    for (const local of locals) {
      const type = this.#context.lowered.locals[local]!
      out.op(OP.localGet, this.#pointer).op(OP.localGet, local)
      if (type === I32 || type === F32) emitValueToWord(out, type, 0)
      if (type === V128) out.op(VECTOR_PREFIX, 11)
      else out.u8(type === F64 ? F64_STORE : OP.i64Store)
      out.bytes(FRAME_MEMORY).u32(8 * this.#positions.get(local)!)
    }
  }

  /** Writes code that computes the frame's address. A function that resumes after its entry has already been charged. */
  emitEnter(out: ByteWriter, pointer = this.#pointer): void {
    const { counters, runtime, metered, stackBudget, frameMemoryBytes } = this.#context
    out.u8(OP.i32Const).s32(stackBudget - metered.frameBytes)
    out.u8(OP.i32Const).s32(stackBudget)
    out.op(OP.globalGet, runtime.site).op(OP.i32Const, ENTRY_SITE).u8(OP.i32GtU).u8(OP.select)
    out.op(OP.globalGet, counters.stack).u8(OP.i32Sub)
    if (frameMemoryBytes > 2 * stackBudget) out.op(OP.i32Const, 1).u8(OP.i32Shl)
    out.u8(OP.i32Const).s32(FIRST_ADDRESS).u8(OP.i32Add).op(OP.localSet, pointer)
  }

  /** Writes code that pops a suspension point's id and saves the frame. `loopFuel` is free to carry the address. */
  emitSuspend(out: ByteWriter, converter: number): void {
    const { site, unwinding, loopFuel } = this.#context.runtime
    out.op(OP.globalSet, site).op(OP.i32Const, 1).op(OP.globalSet, unwinding)
    out.op(OP.localGet, this.#pointer).u8(OP.i64ExtendU).op(OP.globalSet, loopFuel).op(OP.call, converter)
  }

  /**
   * Writes the function that takes the place of the `resume` variant. During unwinding it packs the live words into a saved
   * frame. Otherwise it unpacks the frame that was just popped, and calls the function `index`.
   */
  emitConverter(out: ByteWriter, index: number, ordinal: number): void {
    const { runtime, lowered, frameMemoryBytes } = this.#context
    const { params, results } = lowered.type
    const masks = Math.ceil(this.#words / 64)
    const [words, shadow, packed, bit, firstMask] = [0, 1, 2, 3, 4].map(
      (local) => results.length + local,
    ) as [number, number, number, number, number]
    out.u32(results.length + 2)
    for (const type of results) out.u8(1).u8(type)
    out
      .u8(3)
      .u8(I32)
      .u32(1 + masks)
      .u8(I64)
    this.#emitLiveWords(out, words, firstMask, masks)

    /** Copies from the last word to the first, because a popped frame may overlap the shadow frame from below. */
    const copy = (isPacking: boolean): void => {
      out.op(OP.localGet, words).op(OP.i32Const, 3).u8(OP.i32Shl).u8(OP.i32Add).op(OP.localSet, packed)
      for (let group = masks - 1; group >= 0; group--) {
        const mask = firstMask + group
        out.bytes([OP.block, EMPTY_BLOCK_TYPE, OP.loop, EMPTY_BLOCK_TYPE])
        out.op(OP.localGet, mask).u8(OP.i64Eqz).op(OP.brIf, 1)
        out.op(OP.i64Const, 1).op(OP.i64Const, 63).op(OP.localGet, mask).u8(I64_CLZ).u8(OP.i64Sub)
        out.op(OP.localTee, bit).u8(OP.i64Shl).op(OP.localGet, mask).u8(I64_XOR).op(OP.localSet, mask)
        out.op(OP.localGet, packed).op(OP.i32Const, 8).u8(OP.i32Sub).op(OP.localSet, packed)
        if (isPacking) out.op(OP.localGet, packed)
        out
          .op(OP.localGet, bit)
          .u8(OP.i32WrapI64)
          .u8(OP.i32Const)
          .s32(64 * group)
        out.u8(OP.i32Add).op(OP.i32Const, 3).u8(OP.i32Shl).op(OP.localGet, shadow).u8(OP.i32Add)
        if (!isPacking) out.op(OP.localGet, packed)
        out.bytes([OP.i64Load, ...FRAME_MEMORY, 0, OP.i64Store, ...FRAME_MEMORY, 0, OP.br, 0, OP.end, OP.end])
      }
    }

    out.op(OP.globalGet, runtime.unwinding).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
    out.op(OP.localGet, words).op(OP.i32Const, 16).u8(OP.i32Shl).op(OP.globalGet, runtime.site).u8(OP.i32Or)
    out.u8(OP.i32Const).s32(ordinal).op(OP.call, runtime.pushFrame)
    out.op(OP.i32Const, 0).op(OP.globalSet, runtime.site)
    out.op(OP.globalGet, runtime.loopFuel).u8(OP.i32WrapI64).op(OP.localSet, shadow)
    out.u8(OP.i32Const).s32(frameMemoryBytes).op(OP.globalGet, runtime.unwoundBytes).u8(OP.i32Sub)
    copy(true)
    out.u8(OP.return).u8(OP.end)

    this.emitEnter(out, shadow)
    out.op(OP.globalGet, runtime.stackBytes)
    copy(false)
    emitZeros(out, params)
    out.op(OP.call, index)
    for (let local = results.length - 1; local >= 0; local--) out.op(OP.localSet, local)
    emitLocalsToGlobals(out, results, [...results.keys()], runtime.firstResult)
    out.u8(OP.end)
  }

  /** Writes a table that sets locals to the number of words that the current suspension point saves, and to their bit set. */
  #emitLiveWords(out: ByteWriter, count: number, firstMask: number, masks: number): void {
    const { runtime, lowered, metered } = this.#context
    const sites = this.#sites
    for (let block = 0; block <= sites.length; block++) out.u8(OP.block).u8(EMPTY_BLOCK_TYPE)
    out.op(OP.globalGet, runtime.site).op(OP.brTable, sites.length).u32(0)
    for (const { id } of sites) out.u32(id - 1)
    for (const site of sites) {
      const bits = new Uint8Array(8 * masks)
      let words = 0
      for (const local of localsToSave(site, metered.fuelLocal)) {
        const first = this.#positions.get(local)!
        const end = first + checkpointWordCount(lowered.locals[local]!)
        for (let word = first; word < end; word++) bits[word >> 3]! |= 1 << (word & 7)
        words += end - first
      }
      out.u8(OP.end).u8(OP.i32Const).s32(words).op(OP.localSet, count)
      for (let group = 0; group < masks; group++) {
        const mask = new DataView(bits.buffer).getBigInt64(8 * group, true)
        if (mask !== 0n)
          out
            .u8(OP.i64Const)
            .s64(mask)
            .op(OP.localSet, firstMask + group)
      }
      out.op(OP.br, sites.length - site.id)
    }
    out.u8(OP.end)
  }
}
