import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { OP } from '../instrument/sequences.ts'
import type { ByteRange, FunctionType } from '../module/model.ts'
import { I32 } from '../opcodes/types.ts'
import { type BodyValidator, labelTypes } from '../validate/body.ts'
import { validateInstruction } from '../validate/function.ts'
import type {
  ControlAction,
  ControlInstruction,
  Label,
  LoopOrFunctionBody,
  LoweredFunction,
  SuspensionPoint,
} from './model.ts'
import { newLabel, newLoopOrFunctionBody } from './model.ts'

export interface LoweringContext {
  /** Whether a call of this function may return by unwinding. */
  mayUnwind(index: number): boolean
  /** Index of the placeholder function whose call marks a fuel check at which the task can be suspended. */
  readonly yieldMarker: number
}

/** V8 accepts 50,000 locals in a function. */
const MAX_LOCALS = 40_000
/** Maximum suspension points per function: their ids have 16 bits, and V8 accepts 65,520 targets in a branch table. */
const MAX_SITES = 65_000
/** Maximum size of a rewritten function. Moving operands to locals can make the code grow quadratically. */
const MAX_CODE_BYTES = 4 * 1024 * 1024

/** A bit for each instruction before which the operands of the current block are moved to locals. */
const SPILLING = [OP.block, OP.loop, OP.if, OP.call, OP.callIndirect].reduce(
  (bits, one) => bits | (1 << one),
  0,
)

const NO_OPERANDS: readonly number[] = []

/** An open block, loop or `if` of the original body. */
interface Scope {
  readonly label: Label
  /** For an `if`, the start of its else arm. */
  readonly otherwise: Label | null
  /** Locals that hold the operands that were on the stack when the block began. */
  readonly spilled: readonly number[]
  /** The innermost loop or function body that contains the block. */
  readonly outer: LoopOrFunctionBody
  readonly targetsBefore: number
  /** The loop's body, or null if the block is not a loop. */
  readonly inner: LoopOrFunctionBody | null
  hasElse: boolean
}

/**
 * Rewrites a metered function body so that the operand stack is empty at every block boundary and after every call that may
 * unwind. At these points the locals hold the function's whole state, so execution can resume at any of them.
 * @param code is overwritten with the result's `code`
 * @throws AskeeError `wasm/*` when the body exceeds a limit
 */
export function lowerFunction(
  body: BodyValidator,
  type: FunctionType,
  range: ByteRange,
  context: LoweringContext,
  code = new ByteWriter(256),
): LoweredFunction {
  code.clear()
  body.begin(type, range.start, range.end)
  return new Lowering(body, type, context, code).run()
}

class Lowering {
  readonly #body: BodyValidator
  readonly #type: FunctionType
  readonly #context: LoweringContext
  /** Reads immediates again after the validator has accepted them. */
  readonly #immediates: ByteReader
  readonly #code: ByteWriter
  readonly #accesses: number[] = []
  readonly #controls: ControlInstruction[] = []
  readonly #locals: number[]
  readonly #addedLocals = new Map<number, number>()
  readonly #scopes: Scope[] = []
  readonly #top = newLoopOrFunctionBody(newLabel())
  #level = this.#top
  #sites = 0

  constructor(body: BodyValidator, type: FunctionType, context: LoweringContext, code: ByteWriter) {
    this.#code = code
    this.#body = body
    this.#type = type
    this.#context = context
    this.#immediates = new ByteReader(body.context.bytes)
    this.#locals = []
    for (let index = 0; index < body.localCount; index++) this.#locals.push(body.localTypes[index] as number)
  }

  run(): LoweredFunction {
    const body = this.#body
    const exit = newLabel()
    this.#pushScope(exit, [])
    hoist(this.#top, this.#top.before)
    /** While unreachable code is being skipped, the nesting depth of its block; otherwise 0. */
    let deadAt = 0
    for (let isLast = false; !isLast;) {
      this.#passStraightCode(deadAt === 0)
      const offset = body.reader.pos
      const opcode = body.context.bytes[offset] as number
      const { depth, frame, operands } = body
      const spills = deadAt === 0 && (SPILLING & (1 << opcode)) !== 0 && operands.height > operands.floor
      const pending = spills ? operands.typesAboveFloor() : NO_OPERANDS
      isLast = validateInstruction(body)
      this.#immediates.pos = offset + 1
      if (opcode === OP.else || opcode === OP.end) {
        if (deadAt !== 0 && depth > deadAt) continue
        if (deadAt === 0) this.#store(this.#transfers(frame.results))
        deadAt = 0
        if (opcode === OP.else) this.#else(frame.params)
        else this.#end(frame.results)
      } else if (deadAt === 0 && !this.#control(opcode, offset, pending)) deadAt = depth
    }
    return {
      type: this.#type,
      locals: this.#locals,
      declaredLocals: body.localCount,
      code: this.#code.view(),
      accesses: this.#accesses,
      controls: this.#controls,
      top: this.#top,
      exit,
      results: this.#transfers(this.#type.results),
    }
  }

  /** Advances to the next control instruction, and copies the code before it if that is reachable. */
  #passStraightCode(isReachable: boolean): void {
    const body = this.#body
    const { reader } = body
    const { bytes, pos: start } = reader
    for (let offset = start; (bytes[offset] as number) > OP.callIndirect; offset = reader.pos) {
      const opcode = bytes[offset] as number
      validateInstruction(body)
      if (!isReachable || opcode < OP.localGet || opcode > OP.localTee) continue
      this.#immediates.pos = offset + 1
      const local = this.#immediates.u32()
      this.#accesses.push(opcode === OP.localGet ? local : ~local)
    }
    if (isReachable) this.#code.range(bytes, start, reader.pos)
  }

  /** Rewrites a control instruction, and returns whether the next instruction is reachable. */
  #control(opcode: number, offset: number, pending: readonly number[]): boolean {
    const immediates = this.#immediates
    switch (opcode) {
      case OP.unreachable:
        this.#code.u8(OP.unreachable)
        this.#add({ kind: 'trap' })
        return false
      case OP.block:
      case OP.loop:
      case OP.if:
        this.#open(opcode, pending)
        return true
      case OP.br:
      case OP.return: {
        const depth = opcode === OP.br ? immediates.u32() : this.#scopes.length - 1
        this.#store(this.#branchValues(depth))
        this.#add({ kind: 'br', label: this.#labelAt(depth) })
        return false
      }
      case OP.brIf: {
        const depth = immediates.u32()
        const values = this.#branchValues(depth)
        this.#belowCondition(values, values)
        this.#add({ kind: 'br-if', label: this.#labelAt(depth) })
        return true
      }
      case OP.brTable: {
        const depths = Array.from({ length: immediates.u32() + 1 }, () => immediates.u32())
        this.#belowCondition(this.#branchValues(depths[0] as number), [])
        this.#add({ kind: 'br-table', labels: depths.map((depth) => this.#labelAt(depth)) })
        return false
      }
      case OP.call:
      case OP.callIndirect:
        this.#call(opcode, offset, pending)
        return true
      default:
        this.#code.u8(OP.nop)
        return true
    }
  }

  #open(opcode: number, pending: readonly number[]): void {
    const { params, height } = this.#body.frame
    const below = pending.length - params.length - (opcode === OP.if ? 1 : 0)
    const spilled = this.#spillSlots(pending, below, height - below)
    const values = this.#transfers(params)
    const label = newLabel()
    if (opcode === OP.if) {
      const otherwise = newLabel()
      this.#belowCondition(concat(spilled, values), NO_OPERANDS)
      this.#pushScope(label, spilled, otherwise)
      this.#add({ kind: 'if', label, otherwise })
    } else if (opcode === OP.loop) {
      const level = newLoopOrFunctionBody(label)
      this.#store(concat(spilled, values))
      this.#pushScope(label, spilled, null, level)
      this.#add({ kind: 'loop', level })
      level.before.position = this.#position
      this.#level = level
    } else {
      this.#store(concat(spilled, values))
      this.#pushScope(label, spilled)
      this.#add({ kind: 'block', label })
    }
    this.#load(values)
  }

  #else(params: Uint8Array): void {
    const scope = this.#scopes.at(-1) as Scope
    const otherwise = scope.otherwise as Label
    scope.hasElse = true
    this.#add({ kind: 'else', label: scope.label, otherwise })
    otherwise.position = this.#position
    this.#load(this.#transfers(params))
  }

  #end(results: Uint8Array): void {
    const { label, otherwise, spilled, outer, targetsBefore, inner, hasElse } = this.#scopes.pop() as Scope
    if (inner !== null) {
      this.#add({ kind: 'loop-end' })
      this.#level = outer
      const last = inner.entries.at(-1)
      if (last !== undefined) {
        hoist(outer, inner.before)
        outer.entries.push({ label: inner.before, lastSite: last.lastSite })
      }
    } else {
      const skipped = hasElse ? null : otherwise
      this.#add({ kind: 'end', label, otherwise: skipped })
      label.position = this.#position
      if (skipped !== null) skipped.position = label.position - 1
      if (this.#scopes.length === 0) return
      // A block around a resume target must begin outside the block that ends at that target.
      if (outer.targets.length > targetsBefore) {
        for (const one of otherwise === null ? [label] : [label, otherwise]) hoist(outer, one)
      }
    }
    this.#load(concat(spilled, this.#transfers(results)))
  }

  #call(opcode: number, offset: number, pending: readonly number[]): void {
    const { context, operands, reader } = this.#body
    const index = this.#immediates.u32()
    if (opcode === OP.call && index === this.#context.yieldMarker) {
      this.#yield()
      return
    }
    if (opcode === OP.call && !this.#context.mayUnwind(index)) {
      this.#code.range(context.bytes, offset, reader.pos)
      return
    }
    const type = context.types[opcode === OP.call ? context.functions[index]! : index]!
    const below = pending.length - type.params.length - (opcode === OP.call ? 0 : 1)
    const spilled = this.#spillSlots(pending, below, operands.floor)
    if (below > 0) {
      const args = this.#transfers(pending, below)
      this.#store([...spilled, ...args])
      this.#load(args)
    }
    this.#code.range(context.bytes, offset, reader.pos)
    const results = this.#transfers(type.results)
    this.#store(results)
    const label = newLabel()
    this.#add({ kind: 'call', site: this.#site(this.#level, label, label, results) })
    label.position = this.#position
    this.#load(concat(spilled, results))
  }

  /** Adds a suspension point for a fuel check. It resumes at the start of the enclosing loop or function. */
  #yield(): void {
    const { before, start } = this.#level
    // The marker stands in an `if` directly inside the loop or the function.
    const { outer } = this.#scopes.at(-2) as Scope
    this.#add({ kind: 'yield', site: this.#site(outer, before, start, []) })
  }

  #site(level: LoopOrFunctionBody, target: Label, state: Label, results: readonly number[]): SuspensionPoint {
    const site = { id: ++this.#sites, state, results }
    if (site.id > MAX_SITES) this.#refuse('calls and loops')
    hoist(level, target)
    level.entries.push({ label: target, lastSite: site.id, site })
    return site
  }

  #pushScope(
    label: Label,
    spilled: readonly number[],
    otherwise: Label | null = null,
    inner: Scope['inner'] = null,
  ): void {
    const outer = this.#level
    const targetsBefore = outer.targets.length
    this.#scopes.push({ label, otherwise, spilled, outer, targetsBefore, inner, hasElse: false })
  }

  /** Counts in steps of two, so that a label fits in between. A fraction would make V8 allocate every position. */
  get #position(): number {
    return 2 * this.#controls.length
  }

  #labelAt(depth: number): Label {
    return (this.#scopes[this.#scopes.length - 1 - depth] as Scope).label
  }

  #branchValues(depth: number): readonly number[] {
    return this.#transfers(labelTypes(this.#body.target(depth, 0)))
  }

  #add(action: ControlAction): void {
    if (this.#code.length > MAX_CODE_BYTES) this.#refuse('operands across blocks and calls')
    this.#controls.push({ action, codeEnd: this.#code.length, accessEnd: this.#accesses.length })
  }

  /** Moves the operands below a branch condition into the locals `stored`, and pushes the locals `loaded` in their place. */
  #belowCondition(stored: readonly number[], loaded: readonly number[]): void {
    if (stored.length === 0) return
    const condition = this.#local(-1, I32)
    this.#store([...stored, condition])
    this.#load([...loaded, condition])
  }

  #store(locals: readonly number[]): void {
    for (let index = locals.length - 1; index >= 0; index--) {
      const local = locals[index] as number
      this.#code.op(OP.localSet, local)
      this.#accesses.push(~local)
    }
  }

  #load(locals: readonly number[]): void {
    for (const local of locals) {
      this.#code.op(OP.localGet, local)
      this.#accesses.push(local)
    }
  }

  /** Returns the temporary locals that carry values to a branch target or receive a call's results. All labels reuse them. */
  #transfers(types: ArrayLike<number>, from = 0): readonly number[] {
    if (types.length <= from) return NO_OPERANDS
    const locals: number[] = []
    for (let index = from; index < types.length; index++)
      locals.push(this.#local(-2 - index + from, types[index] as number))
    return locals
  }

  /** Returns the locals into which the first `count` operands are moved. `height` is the stack height of the first operand. */
  #spillSlots(types: readonly number[], count: number, height: number): readonly number[] {
    if (count <= 0) return NO_OPERANDS
    const locals: number[] = []
    for (let index = 0; index < count; index++)
      locals.push(this.#local(height + index, types[index] as number))
    return locals
  }

  #local(slot: number, type: number): number {
    const key = slot * 128 + type
    let local = this.#addedLocals.get(key)
    if (local === undefined) {
      local = this.#locals.push(type) - 1
      if (local >= MAX_LOCALS) this.#refuse('locals')
      this.#addedLocals.set(key, local)
    }
    return local
  }

  #refuse(what: string): never {
    refuseModule('wasm/not-checkpointable', this.#body.reader.pos, `function with too many ${what}`)
  }
}

/** Most blocks and calls have no operands below them, which saves a copy. */
function concat(spilled: readonly number[], values: readonly number[]): readonly number[] {
  return spilled.length === 0 ? values : [...spilled, ...values]
}

function hoist(level: LoopOrFunctionBody, label: Label): void {
  if (label.isHoisted) return
  label.isHoisted = true
  level.targets.push(label)
}
