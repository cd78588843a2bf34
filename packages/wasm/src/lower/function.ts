import { ByteReader } from '../binary/reader.ts'
import { ByteWriter } from '../binary/writer.ts'
import { refuseMissing, refuseModule } from '../errors.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { emitZeros } from '../instrument/words.ts'
import { ADMISSION_LIMITS as LIMITS } from '../limits.ts'
import { createOpcodeFilter, walkInstructions } from '../link/instructions.ts'
import { type Module, NO_TYPES, typeOfFunction } from '../module/model.ts'
import { I64 } from '../opcodes/types.ts'
import type { PendingException } from './exception.ts'
import {
  type CatchClause,
  EXTENSION_OP,
  readBlockType,
  readCatchClauses,
  readLocalGroups,
  skipExtensionImmediates,
} from './instructions.ts'
import type { ThrowingCalls } from './throwing.ts'

const CONTROLS = createOpcodeFilter(OP.block, OP.loop, OP.if, OP.end, OP.br, OP.brIf, OP.call)

const NO_CATCHES: readonly CatchClause[] = []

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
    const { params, results } = typeOfFunction(module, index)!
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
      this.#open(OP.block, this.#context.blockType(NO_TYPES, results))
    }
    this.#pushPlainScope(mayThrow ? 1 : -1)
    walkInstructions(reader, this.#visit, CONTROLS)
    if (this.#scopes.length > 0) refuseModule('wasm/malformed', end, 'function without its end')
    if (mayThrow) {
      emitZeros(code.u8(OP.return).u8(OP.end), results)
      code.u8(OP.end)
    }
    if (this.#locals > declared) groups.push({ count: this.#locals - declared, type: I64 })
    const header = new ByteWriter(groups.length * 6 + 8).u32(groups.length)
    for (const { count, type } of groups) header.u32(count).u8(type)
    out.u32(header.length + code.length)
    out.bytes(header.view()).bytes(code.view())
    if (out.length > LIMITS.moduleBytes)
      refuseModule('wasm/too-large', start, 'module whose code grows too much')
  }

  #pushPlainScope(handler: number): void {
    this.#scopes.push({ label: this.#depth, handler, kind: 'plain', catches: NO_CATCHES, saved: 0 })
  }

  readonly #visit = (opcode: number, offset: number): boolean => {
    const { tryTable, refNull, refIsNull } = EXTENSION_OP
    if (opcode > tryTable && opcode !== refNull && opcode !== refIsNull) return false
    this.#code.range(this.#reader.bytes, this.#copied, offset)
    if (this.#code.length > LIMITS.bodyBytes)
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
        this.#pushPlainScope(handler)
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
        const count = reader.count(LIMITS.branchTargets, 'branch targets')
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
          this.#branch(code.op(OP.globalGet, pending.flag).u8(OP.brIf), this.#scope(0).handler)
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
      case EXTENSION_OP.try:
      case EXTENSION_OP.tryTable:
        this.#try(readBlockType(reader), opcode === EXTENSION_OP.try ? [] : readCatchClauses(reader))
        return true
      case EXTENSION_OP.catch:
      case EXTENSION_OP.catchAll:
        this.#catch(opcode === EXTENSION_OP.catch ? reader.u32() : null)
        return true
      case EXTENSION_OP.delegate:
        this.#end(reader.u32())
        return true
      case EXTENSION_OP.throw:
        pending.raise(code, reader.u32())
        break
      case EXTENSION_OP.throwRef:
        pending.raiseReference(code)
        break
      case EXTENSION_OP.rethrow: {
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
    if (opcode === EXTENSION_OP.typedSelect) this.#code.u8(OP.select)
    else if (opcode === EXTENSION_OP.refNull) this.#code.u8(OP.i64Const).u8(0)
    else if (opcode === EXTENSION_OP.refIsNull) this.#code.u8(OP.i64Eqz)
    return skipExtensionImmediates(this.#reader, opcode)
  }

  /** Opens a `try` as two nested blocks. Branches to the `try` target the outer one, and its handlers follow the inner one. */
  #try(blockType: number, catches: readonly CatchClause[]): void {
    const params = this.#context.module.types[blockType]?.params ?? NO_TYPES
    this.#open(OP.block, blockType)
    this.#open(OP.block, this.#context.blockType(params, NO_TYPES))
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
    return this.#scopes[this.#scopes.length - 1 - label] ?? refuseMissing(this.#reader.pos, `label ${label}`)
  }

  #open(opcode: number, blockType = EMPTY_BLOCK_TYPE - 0x80): void {
    this.#code.u8(opcode).s32(blockType)
    if (++this.#depth > LIMITS.nesting)
      refuseModule('wasm/too-large', this.#reader.pos, `blocks nested deeper than ${LIMITS.nesting}`)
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
