import { ByteReader } from '../binary/reader.ts'
import { refuseMissing, refuseModule } from '../errors.ts'
import { EDIT_KIND, EditList } from '../instrument/edits.ts'
import { ADMISSION_LIMITS as LIMITS } from '../limits.ts'
import { readValueType } from '../module/decode.ts'
import { type FunctionType, type Module, NO_TYPES } from '../module/model.ts'
import { FUEL_COSTS_V1 } from '../opcodes/costs.ts'
import { refuseType } from '../opcodes/refused.ts'
import type { InstructionSignature } from '../opcodes/signature.ts'
import { F32, F64, I32, I64, V128 } from '../opcodes/types.ts'
import { NO_CANONICALIZATION_EDIT, OperandStack } from './operands.ts'

/** The module-level information needed to validate and instrument a function body. */
export interface BodyValidationContext extends Module {
  /** Maps an imported function's index to the index of the wrapper that is called in its place. */
  readonly wrappers: ReadonlyMap<number, number>
  /** Index of the wrapper for memory.grow, or null. */
  readonly growWrapper: number | null
  /** Whether code may modify the table and drop segments. A task with checkpoints may not: they do not save such changes. */
  readonly tables: 'constant' | 'mutable'
  /** Whether a checkpoint may save operands at calls and loops. NaNs must then be canonical there, so that engines agree. */
  readonly savesOperands: boolean
}

/** The kinds of control frame in the validation algorithm. Those of `block`, `loop`, `if` and `else` equal their opcodes. */
export const FRAME_KIND = { function: 0, block: 2, loop: 3, if: 4, else: 5 } as const

interface ControlFrame extends FunctionType {
  kind: number
  /** Number of operands on the stack when the block began. `bytes` is their total size. */
  readonly height: number
  readonly bytes: number
  polymorphic: boolean
  /** Whether reachable code branches to the block's label. */
  targeted: boolean
  /** Index of the outermost control frame that reachable code in this block branches to. */
  lowestTarget: number
  /** Index of the edit that charges fuel for the block's first instructions; −1 if the block is unreachable. */
  readonly entryRegion: number
  /** Index of the innermost loop that contains the block's instructions, or −1 outside any loop. */
  loop: number
  /** For an `if` in a loop, the edit that swaps its arms; otherwise −1. */
  exchange: number
}

/** The types of the values that a branch to the frame's label carries. */
export function labelTypes(frame: ControlFrame): Uint8Array {
  return frame.kind === FRAME_KIND.loop ? frame.params : frame.results
}

/** The block types that are encoded in one byte. */
const SHORT_BLOCK_TYPES = new Map<number, FunctionType>(
  [I32, I64, F32, F64, V128].map((type) => [type, { params: NO_TYPES, results: Uint8Array.of(type) }]),
).set(0x40, { params: NO_TYPES, results: NO_TYPES })

/**
 * State of one function body under validation: its operand stack, its control frames, and the edits that will instrument it.
 *
 * A fuel region is a stretch of code that always runs as a whole, so one fuel charge covers it. A new region begins:
 * - at the function's entry, at the start of a loop, and in each arm of an `if`
 * - after a conditional branch
 * - after a block that contains a branch to an outer block
 *
 * After any other block, the region from before the block continues.
 */
export class BodyValidator {
  readonly context: BodyValidationContext
  readonly reader: ByteReader
  readonly operands = new OperandStack()
  readonly tape = new EditList()
  readonly localTypes = new Uint8Array(LIMITS.locals)
  localCount = 0
  /** Size of the declared locals in bytes, for stack accounting. */
  localBytes = 0
  signatureBytes = 0
  /** Where the local declarations end and the instructions begin. */
  codeStart = 0
  /** Number of local declaration groups. */
  localGroups = 0
  localGroupsStart = 0
  /** Whether the function makes a call, and so could recurse. */
  calls = false
  /** Whether the function modifies the table or drops a segment. */
  changesTables = false
  /** Total size of the function's intermediate values, which an optimizing compiler could keep on the stack. */
  computedBytes = 0
  depth = 0
  /** Offset just after the last branch back to a loop. */
  wentBack = -1
  /** Index of the edit that charges fuel for the current instruction; −1 in unreachable code. */
  region = -1
  readonly #frames: ControlFrame[] = []
  /** Index of the first edit after the last point where a checkpoint may save operands. */
  #firstUnsaved = 0

  constructor(context: BodyValidationContext) {
    this.context = context
    this.reader = new ByteReader(context.bytes)
  }

  begin(type: FunctionType, start: number, end: number): void {
    this.reader.pos = start
    this.reader.end = end
    this.operands.reset()
    this.tape.reset()
    this.calls = false
    this.changesTables = false
    this.computedBytes = 0
    this.depth = 0
    this.wentBack = -1
    this.#firstUnsaved = 0
    this.localBytes = 0
    // A parameter stands in the caller's outgoing area and in the frame; a result in the caller's area.
    this.signatureBytes = 2 * bytesOf(type.params) + bytesOf(type.results)
    this.#readLocals(type.params)
    this.codeStart = this.reader.pos
    const entry = FUEL_COSTS_V1.functionEntry + (this.localBytes >> FUEL_COSTS_V1.localBytesShift)
    this.region = this.tape.add(this.codeStart, EDIT_KIND.charge, entry, -1)
    this.pushFrame(FRAME_KIND.function, NO_TYPES, type.results)
  }

  #readLocals(params: Uint8Array): void {
    this.localTypes.set(params)
    this.localCount = params.length
    const { reader } = this
    this.localGroups = reader.u32()
    this.localGroupsStart = reader.pos
    for (let group = 0; group < this.localGroups; group++) {
      const offset = reader.pos
      const count = reader.u32()
      if (count > LIMITS.locals - this.localCount)
        refuseModule('wasm/too-large', offset, `more than ${LIMITS.locals} locals in one function`)
      const type = readValueType(reader)
      this.localTypes.fill(type, this.localCount, this.localCount + count)
      this.localCount += count
      this.localBytes += count * (type === V128 ? 16 : 8)
    }
  }

  get frame(): ControlFrame {
    return this.#frames[this.depth - 1] as ControlFrame
  }

  /** Returns the control frame that `label` refers to, or rejects the module. */
  target(label: number, offset: number): ControlFrame {
    if (label >= this.depth) refuseMissing(offset, `branch to label ${label}`)
    return this.#frames[this.depth - 1 - label] as ControlFrame
  }

  /** Notes that reachable code branches to `label`. */
  noteBranch(label: number): void {
    if (this.region < 0) return
    const index = this.depth - 1 - label
    this.#frames[index]!.targeted = true
    const top = this.frame
    if (index < top.lowestTarget) top.lowestTarget = index
  }

  /**
   * Records a branch to `label` that occurs inside a loop. If the branch leaves the loop, the fuel that the loop caches in a
   * local must first be written back to the global counter.
   */
  noteLeave(offset: number, edit: number, label: number): void {
    const { loop } = this.frame
    if (this.region >= 0 && loop >= 0)
      this.tape.add(offset, edit, label, loop, this.target(label, offset).loop)
  }

  /** Records an unconditional trap, before which a loop's cached fuel must be written back to the global. */
  noteTrap(offset: number): void {
    const { loop } = this.frame
    if (this.region >= 0 && loop >= 0) this.tape.add(offset, EDIT_KIND.leave, 0, loop, -1)
  }

  charge(cost: number): void {
    if (this.region >= 0) this.tape.addCost(this.region, cost)
  }

  /** Charges fuel for an instruction that computes a value of `type`, and pushes that value. */
  produce(type: number, cost: number, producer = NO_CANONICALIZATION_EDIT): void {
    this.charge(cost)
    this.operands.push(type, producer)
    this.computedBytes += type === V128 ? 8 : 4
  }

  /** Starts a fuel region at byte offset `at`. `before` is a region in the same loop that always runs before the new one. */
  beginRegion(at: number, before: number): void {
    this.region = this.tape.add(at, EDIT_KIND.charge, 0, this.frame.loop, before)
  }

  readBlockType(): FunctionType {
    const { reader } = this
    const offset = reader.pos
    const byte = reader.bytes[offset] as number
    if (offset < reader.end && byte >= 0x40 && byte < 0x80)
      return SHORT_BLOCK_TYPES.get(reader.u8()) ?? refuseType(byte, offset)
    const index = reader.blockTypeIndex()
    return this.context.types[index] ?? refuseMissing(offset, `block of type ${index}`)
  }

  /** Enters a block. The caller must have popped its parameters. */
  pushFrame(kind: number, params: Uint8Array, results: Uint8Array): void {
    const { operands, depth } = this
    if (depth >= LIMITS.nesting)
      refuseModule('wasm/too-large', this.reader.pos, `blocks nested deeper than ${LIMITS.nesting}`)
    if (depth > 0) this.frame.polymorphic = operands.polymorphic
    this.#frames[depth] = {
      kind,
      params,
      results,
      height: operands.height,
      bytes: operands.bytes,
      polymorphic: false,
      targeted: false,
      lowestTarget: depth,
      entryRegion: this.region,
      loop: depth === 0 ? -1 : this.frame.loop,
      exchange: -1,
    }
    this.depth++
    operands.floor = operands.height
    operands.polymorphic = false
    operands.pushAll(params)
  }

  /** At `else` or `end`, checks that the stack holds exactly the block's results. */
  closeFrame(offset: number): ControlFrame {
    const { frame, operands } = this
    operands.popAll(frame.results, offset)
    if (operands.height !== frame.height)
      refuseModule('wasm/invalid', offset, 'values left over at the end of a block')
    return frame
  }

  /** Leaves the block; returns whether the function has ended. */
  popFrame(offset: number): boolean {
    const frame = this.closeFrame(offset)
    this.depth--
    const escapes = frame.lowestTarget < this.depth
    const reachable =
      this.region >= 0 ||
      (frame.targeted && frame.kind !== FRAME_KIND.loop) ||
      (frame.kind === FRAME_KIND.if && frame.entryRegion >= 0)
    if (this.depth === 0) return true
    const outer = this.frame
    if (escapes && frame.lowestTarget < outer.lowestTarget) outer.lowestTarget = frame.lowestTarget
    const { operands } = this
    operands.floor = outer.height
    operands.polymorphic = outer.polymorphic
    operands.pushAll(frame.results)
    if (frame.kind === FRAME_KIND.loop && frame.entryRegion >= 0) this.#leaveLoop(frame.loop)
    if (frame.entryRegion < 0 || !reachable) this.region = -1
    else if (!escapes) this.region = frame.entryRegion
    else if (frame.kind !== FRAME_KIND.block || frame.targeted)
      this.beginRegion(this.reader.pos, frame.entryRegion)
    return false
  }

  enterLoop(start: number): void {
    const { frame, tape } = this
    if (this.region < 0) return
    this.#noteSavePoint()
    const loop = tape.loopParent.push(frame.loop) - 1
    tape.loopCalls.push(false)
    tape.add(start, EDIT_KIND.beforeLoop, 0, loop)
    frame.loop = loop
    this.region = tape.add(this.reader.pos, EDIT_KIND.loopCharge, FUEL_COSTS_V1.simple, loop)
  }

  #leaveLoop(loop: number): void {
    const parent = this.tape.loopParent[loop] as number
    if (parent >= 0 && this.tape.loopCalls[loop] === true) this.tape.loopCalls[parent] = true
    if (this.region >= 0) this.tape.add(this.reader.pos, EDIT_KIND.afterLoop, 0, loop, parent)
  }

  /** Marks the rest of the current block as unreachable. */
  unreachable(): void {
    this.operands.markUnreachable(this.frame.bytes)
    this.region = -1
  }

  noteCall(): void {
    this.calls = true
    this.#noteSavePoint()
    const { loop } = this.frame
    if (loop >= 0) this.tape.loopCalls[loop] = true
  }

  #noteSavePoint(): void {
    if (this.context.savesOperands) this.#firstUnsaved = this.tape.length
  }

  /** Validates a pure instruction's operand types and records any NaN canonicalization. */
  plain(signature: InstructionSignature, offset: number): void {
    const { operands, tape } = this
    const { params, ignores, canonical } = signature
    for (let index = params.length - 1; index >= 0; index--) {
      operands.pop(params[index] as number, offset)
      const { producer } = operands
      // The program never observes the bits of this operand, so its NaN need not be canonical.
      if (ignores !== 0 && producer >= this.#firstUnsaved && tape.a(producer) === ignores)
        tape.setFlag(producer)
    }
    const needsEdit = this.region >= 0 && canonical !== 0
    const edit = needsEdit ? tape.add(this.reader.pos, EDIT_KIND.canonical, canonical, 0) : undefined
    this.produce(signature.result, signature.cost, edit)
  }
}

function bytesOf(types: Uint8Array): number {
  return types.reduce((sum, type) => sum + (type === V128 ? 16 : 8), 0)
}
