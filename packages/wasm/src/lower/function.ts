import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { emitWordToValue } from '../instrument/words.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { walkInstructions } from '../link/instructions.ts'
import type { FunctionType, Module } from '../module/model.ts'
import { I64 } from '../opcodes/types.ts'
import type { PendingException } from './exception.ts'
import {
  type CatchClause,
  EXCEPTION_AND_REF_OPCODES,
  readBlockType,
  readCatchClauses,
  readLocalGroups,
  skipExtensionImmediates,
} from './instructions.ts'
import type { ThrowingCalls } from './throwing.ts'

export interface LoweringContext {
  readonly module: Module
  readonly pending: PendingException
  readonly throwing: ThrowingCalls
  /** Returns the encoding, a signed number, of the block type that has these parameters and results. */
  blockType(params: Uint8Array, results: Uint8Array): number
}

/** An open block of the original code. `label` and `handler` are nesting depths in the rewritten code. */
interface Scope {
  readonly label: number
  /** Depth of the block that the rewritten code leaves when an exception is thrown in this scope. */
  handler: number
  /** `try` is the body of a `try` or `try_table`; `catch` is a handler of a legacy `try`. */
  kind: 'plain' | 'try' | 'catch'
  readonly catches: readonly CatchClause[]
  /** In a legacy handler, the first of the locals that hold its exception. */
  saved: number
}

const NONE = new Uint8Array(0)

/**
 * Rewrites function bodies so that they use no exception or reference instructions.
 *
 * A throw sets the pending exception and then branches to the end of the innermost `try` body, where the handlers are tested.
 * Outside any `try`, the function returns instead. After each call that may throw, the code takes the same branch if an
 * exception is pending.
 */
export class FunctionLowerer {
  readonly #context: LoweringContext
  readonly #reader: ByteReader
  readonly #code = new ByteWriter(4096)
  readonly #scopes: Scope[] = []
  #depth = 0
  /** Original bytes before this offset have been written or replaced. */
  #copied = 0
  /** Index of the next local that is free to hold a caught exception. */
  #freeLocal = 0
  #locals = 0

  constructor(context: LoweringContext) {
    this.#context = context
    this.#reader = new ByteReader(context.module.bytes)
  }

  /** Appends the body of the function `index`, with its length. @throws AskeeError `wasm/*` */
  write(out: ByteWriter, index: number): void {
    const { module, throwing } = this.#context
    const { params, results } = module.types[module.functions[index] as number] as FunctionType
    const { start, end } = module.bodies[index - module.importedFunctions]!
    const [reader, code] = [this.#reader, this.#code]
    Object.assign(reader, { pos: start, end })
    const groups = readLocalGroups(reader)
    const declared = groups.reduce((sum, { count }) => sum + count, params.length)
    this.#freeLocal = this.#locals = declared
    this.#copied = reader.pos
    this.#depth = 0
    code.clear()
    // In a function that cannot throw, an exception that no handler takes is impossible.
    const mayThrow = throwing.direct(index)
    if (mayThrow) {
      this.#open(OP.block)
      this.#open(OP.block, this.#context.blockType(NONE, results))
    }
    this.#scopes.push({
      label: this.#depth,
      handler: mayThrow ? 1 : -1,
      kind: 'plain',
      catches: [],
      saved: 0,
    })
    walkInstructions(reader, this.#visit)
    if (this.#scopes.length > 0) refuseModule('wasm/malformed', end, 'function without its end')
    if (mayThrow) {
      code.u8(OP.return).u8(OP.end)
      for (const type of results) emitWordToValue(code.u8(OP.i64Const).u8(0), type, 0)
      code.u8(OP.end)
    }
    if (this.#locals > declared) groups.push({ count: this.#locals - declared, type: I64 })
    const header = new ByteWriter(groups.length * 6 + 8).u32(groups.length)
    for (const { count, type } of groups) header.u32(count).u8(type)
    out
      .u32(header.length + code.length)
      .bytes(header.view())
      .bytes(code.view())
    if (out.length > ADMISSION_LIMITS.moduleBytes)
      refuseModule('wasm/too-large', start, 'module whose code grows too much')
  }

  readonly #visit = (opcode: number, offset: number): boolean => {
    if (
      opcode > EXCEPTION_AND_REF_OPCODES.tryTable &&
      opcode !== EXCEPTION_AND_REF_OPCODES.refNull &&
      opcode !== EXCEPTION_AND_REF_OPCODES.refIsNull
    )
      return false
    this.#code.range(this.#reader.bytes, this.#copied, offset)
    if (this.#code.length > ADMISSION_LIMITS.bodyBytes)
      refuseModule('wasm/too-large', offset, 'function body that grows too much')
    const isReplaced = this.#control(opcode) || this.#exception(opcode) || this.#reference(opcode)
    this.#copied = isReplaced ? this.#reader.pos : offset
    return isReplaced
  }

  #control(opcode: number): boolean {
    const [reader, code] = [this.#reader, this.#code]
    switch (opcode) {
      case OP.block:
      case OP.loop:
      case OP.if: {
        const { handler } = this.#scope(0)
        this.#open(opcode, readBlockType(reader))
        this.#scopes.push({ label: this.#depth, handler, kind: 'plain', catches: [], saved: 0 })
        return true
      }
      case OP.end:
        this.#end(0)
        return true
      case OP.br:
      case OP.brIf:
        this.#branch(code.u8(opcode), this.#scope(reader.u32()).label)
        return true
      case OP.brTable: {
        const count = reader.count(ADMISSION_LIMITS.branchTargets, 'branch targets')
        code.u8(opcode).u32(count)
        for (let index = 0; index <= count; index++) this.#branch(code, this.#scope(reader.u32()).label)
        return true
      }
      case OP.call:
      case OP.callIndirect: {
        const { throwing, pending } = this.#context
        const index = reader.u32()
        code.u8(opcode).u32(index)
        if (opcode === OP.callIndirect) code.u32(reader.u32())
        if (opcode === OP.call ? throwing.direct(index) : throwing.indirect(index)) {
          this.#branch(code.u8(OP.globalGet).u32(pending.flag).u8(OP.brIf), this.#scope(0).handler)
        }
        return true
      }
      default:
        return false
    }
  }

  #exception(opcode: number): boolean {
    const [reader, code] = [this.#reader, this.#code]
    const { pending } = this.#context
    switch (opcode) {
      case EXCEPTION_AND_REF_OPCODES.try:
      case EXCEPTION_AND_REF_OPCODES.tryTable:
        this.#try(
          readBlockType(reader),
          opcode === EXCEPTION_AND_REF_OPCODES.try ? [] : readCatchClauses(reader),
        )
        return true
      case EXCEPTION_AND_REF_OPCODES.catch:
      case EXCEPTION_AND_REF_OPCODES.catchAll:
        this.#catch(opcode === EXCEPTION_AND_REF_OPCODES.catch ? reader.u32() : null)
        return true
      case EXCEPTION_AND_REF_OPCODES.delegate:
        this.#end(reader.u32())
        return true
      case EXCEPTION_AND_REF_OPCODES.throw:
        pending.raise(code, reader.u32())
        break
      case EXCEPTION_AND_REF_OPCODES.throwRef:
        pending.raiseReference(code)
        break
      case EXCEPTION_AND_REF_OPCODES.rethrow: {
        const { kind, saved } = this.#scope(reader.u32())
        if (kind !== 'catch') refuseModule('wasm/invalid', reader.pos, 'rethrow outside a handler')
        pending.raiseSaved(code, saved)
        break
      }
      default:
        return false
    }
    this.#propagate(this.#scope(0))
    return true
  }

  #reference(opcode: number): boolean {
    if (opcode === EXCEPTION_AND_REF_OPCODES.typedSelect) this.#code.u8(OP.select)
    else if (opcode === EXCEPTION_AND_REF_OPCODES.refNull) this.#code.u8(OP.i64Const).u8(0)
    else if (opcode === EXCEPTION_AND_REF_OPCODES.refIsNull) this.#code.u8(OP.i64Eqz)
    return skipExtensionImmediates(this.#reader, opcode)
  }

  /**
   * Opens a `try` as two nested blocks. Branches to the `try` target the outer block, and its handlers follow the inner
   * block.
   */
  #try(blockType: number, catches: readonly CatchClause[]): void {
    const params = this.#context.module.types[blockType]?.params ?? NONE
    this.#open(OP.block, blockType)
    this.#open(OP.block, this.#context.blockType(params, NONE))
    this.#scopes.push({ label: this.#depth - 1, handler: this.#depth, kind: 'try', catches, saved: 0 })
  }

  #catch(tag: number | null): void {
    const { pending } = this.#context
    const scope = this.#scope(0)
    if (scope.kind === 'plain') refuseModule('wasm/invalid', this.#reader.pos, 'catch without try')
    this.#leave(scope)
    if (scope.kind === 'try') {
      Object.assign(scope, { kind: 'catch', handler: this.#scope(1).handler, saved: this.#freeLocal })
      this.#freeLocal += pending.words + 1
      this.#locals = Math.max(this.#locals, this.#freeLocal)
      pending.save(this.#code, scope.saved)
    }
    this.#openHandler(tag, false)
  }

  /** Ends the innermost block. If that block is a `try`, its unhandled exceptions go to the block `outer` levels further out. */
  #end(outer: number): void {
    const scope = this.#scope(0)
    this.#scopes.pop()
    if (scope.kind !== 'plain') {
      this.#leave(scope)
      if (scope.kind === 'catch') this.#freeLocal = scope.saved
      for (const { tag, withReference, label } of scope.catches) {
        this.#openHandler(tag, withReference)
        this.#leave(this.#scope(label))
      }
      this.#propagate(this.#scope(outer))
    }
    this.#close()
  }

  #openHandler(tag: number | null, withReference: boolean): void {
    this.#context.pending.matches(this.#code, tag)
    this.#open(OP.if)
    this.#context.pending.receive(this.#code, tag, withReference)
  }

  /** Writes a branch to the scope's label, and closes the innermost block of the rewritten code. */
  #leave({ label }: Scope): void {
    this.#branch(this.#code.u8(OP.br), label)
    this.#close()
  }

  #propagate({ handler }: Scope): void {
    if (handler < 0) this.#code.u8(OP.unreachable)
    else this.#branch(this.#code.u8(OP.br), handler)
  }

  #scope(label: number): Scope {
    const scope = this.#scopes[this.#scopes.length - 1 - label]
    return scope ?? refuseModule('wasm/invalid', this.#reader.pos, `label ${label}, which does not exist,`)
  }

  #open(opcode: number, blockType = EMPTY_BLOCK_TYPE - 0x80): void {
    this.#code.u8(opcode).s32(blockType)
    if (++this.#depth > ADMISSION_LIMITS.nesting) {
      refuseModule(
        'wasm/too-large',
        this.#reader.pos,
        `blocks nested deeper than ${ADMISSION_LIMITS.nesting}`,
      )
    }
  }

  #close(): void {
    this.#code.u8(OP.end)
    this.#depth--
  }

  /** Appends a branch's label operand: the relative index of the block at the absolute nesting depth `depth`. */
  #branch(code: ByteWriter, depth: number): void {
    code.u32(this.#depth - depth)
  }
}
