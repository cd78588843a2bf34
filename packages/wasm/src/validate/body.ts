import { ByteReader } from '../binary/reader.ts'
import { refuseModule } from '../errors.ts'
import { EDIT_KIND, EditList } from '../instrument/edits.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { FUEL_COSTS_V1 } from '../opcodes/costs.ts'
import { refuseType } from '../opcodes/refused.ts'
import type { InstructionSignature } from '../opcodes/signature.ts'
import { isValueType, V128 } from '../opcodes/types.ts'
import type { BodyValidationContext } from './body-context.ts'
import { type ControlFrame, FRAME_KIND, NO_TYPES, newControlFrame } from './frame.ts'
import { NO_CANONICALIZATION_EDIT, OperandStack } from './operands.ts'

const SINGLE = new Map([0x7f, 0x7e, 0x7d, 0x7c, 0x7b].map((type) => [type, new Uint8Array([type])]))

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
  localTypes = new Uint8Array(256)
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

  begin(type: { params: Uint8Array; results: Uint8Array }, start: number, end: number): void {
    this.reader.pos = start
    this.reader.end = end
    this.operands.reset()
    this.tape.reset()
    this.calls = false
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
    if (this.localTypes.length < ADMISSION_LIMITS.locals)
      this.localTypes = new Uint8Array(ADMISSION_LIMITS.locals)
    this.localTypes.set(params)
    this.localCount = params.length
    const { reader } = this
    this.localGroups = reader.u32()
    this.localGroupsStart = reader.pos
    for (let group = 0; group < this.localGroups; group++) {
      const offset = reader.pos
      const count = reader.u32()
      if (count > ADMISSION_LIMITS.locals - this.localCount) {
        refuseModule('wasm/too-large', offset, `more than ${ADMISSION_LIMITS.locals} locals in one function`)
      }
      const at = reader.pos
      const type = reader.u8()
      if (!isValueType(type)) refuseType(type, at)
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
    if (label >= this.depth)
      refuseModule('wasm/invalid', offset, `branch to label ${label}, which does not exist,`)
    return this.#frames[this.depth - 1 - label] as ControlFrame
  }

  /** Notes that reachable code branches to `label`. */
  noteBranch(label: number): void {
    if (this.region < 0) return
    const index = this.depth - 1 - label
    const frame = this.#frames[index] as ControlFrame
    frame.targeted = true
    const top = this.frame
    if (index < top.lowestTarget) top.lowestTarget = index
  }

  /**
   * Records a branch to `label` that occurs inside a loop. If the branch leaves the loop, the fuel that the loop caches in a
   * local must first be written back to the global counter.
   */
  noteLeave(offset: number, edit: number, label: number): void {
    const { loop } = this.frame
    if (this.region < 0 || loop < 0) return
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

  /**
   * Starts a fuel region (code with one fuel charge) at byte offset `at`.
   * @param before a region in the same loop that always runs before the new region
   */
  beginRegion(at: number, before: number): void {
    this.region = this.tape.add(at, EDIT_KIND.charge, 0, this.frame.loop, before)
  }

  readBlockType(): { params: Uint8Array; results: Uint8Array } {
    const { reader } = this
    const offset = reader.pos
    const byte = reader.bytes[offset] as number
    if (offset < reader.end && byte >= 0x40 && byte < 0x80) {
      reader.pos++
      if (byte === 0x40) return { params: NO_TYPES, results: NO_TYPES }
      const single = SINGLE.get(byte)
      return single === undefined ? refuseType(byte, offset) : { params: NO_TYPES, results: single }
    }
    const index = reader.blockTypeIndex()
    const type = this.context.types[index]
    return type ?? refuseModule('wasm/invalid', offset, `block of type ${index}, which does not exist,`)
  }

  /** Enters a block. The caller must have popped its parameters. */
  pushFrame(kind: number, params: Uint8Array, results: Uint8Array): void {
    if (this.depth >= ADMISSION_LIMITS.nesting) {
      refuseModule('wasm/too-large', this.reader.pos, `blocks nested deeper than ${ADMISSION_LIMITS.nesting}`)
    }
    const outer = this.depth === 0 ? -1 : this.frame.loop
    if (this.#frames.length === this.depth) this.#frames.push(newControlFrame())
    const frame = this.#frames[this.depth++] as ControlFrame
    const { operands } = this
    frame.kind = kind
    frame.params = params
    frame.results = results
    frame.height = operands.height
    frame.bytes = operands.bytes
    frame.targeted = false
    frame.lowestTarget = this.depth - 1
    frame.entryRegion = this.region
    frame.loop = outer
    frame.exchange = -1
    frame.polymorphic = false
    if (this.depth > 1) (this.#frames[this.depth - 2] as ControlFrame).polymorphic = operands.polymorphic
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
    const loop = tape.loopParent.length
    tape.loopParent.push(frame.loop)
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
    const { operands } = this
    const { params, ignores } = signature
    for (let index = params.length - 1; index >= 0; index--) {
      operands.pop(params[index] as number, offset)
      const { producer } = operands
      if (ignores !== 0 && producer >= this.#firstUnsaved && this.tape.a(producer) === ignores) {
        this.tape.dismissCanonical(producer)
      }
    }
    this.computedBytes += signature.result === V128 ? 8 : 4
    let producer = NO_CANONICALIZATION_EDIT
    if (this.region >= 0) {
      this.tape.addCost(this.region, signature.cost)
      if (signature.canonical !== 0) {
        producer = this.tape.add(this.reader.pos, EDIT_KIND.canonical, signature.canonical, 0)
      }
    }
    operands.push(signature.result, producer)
  }
}

function bytesOf(types: Uint8Array): number {
  let bytes = 0
  for (let index = 0; index < types.length; index++) bytes += types[index] === V128 ? 16 : 8
  return bytes
}
