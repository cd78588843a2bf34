import type { ByteWriter } from '../binary/writer.ts'
import { refuseModule } from '../errors.ts'
import { EMPTY_BLOCK_TYPE, OP, UNLIKELY_IF_BYTES } from '../instrument/sequences.ts'
import { emitZeros } from '../instrument/words.ts'
import { ADMISSION_LIMITS } from '../limits.ts'
import { I32 } from '../opcodes/types.ts'
import {
  emitGlobalsToLocals,
  emitLocalsToGlobals,
  localsToSave,
  planSharedFrame,
  type SharedFrame,
} from './frames.ts'
import { isLive } from './liveness.ts'
import type {
  ControlAction,
  Label,
  LoopOrFunctionBody,
  LoweredFunction,
  Suspension,
  SuspensionPoint,
} from './model.ts'
import { newLabel } from './model.ts'
import { type FrameRuntime, MAX_FRAME_WORDS } from './runtime.ts'

/**
 * The variants in which a resumable function is written:
 * - `normal` replaces the original function. After each call it checks whether the stack is unwinding, and if so saves its
 *   frame and returns.
 * - `resume` restores a saved frame and continues. It has no parameters, and returns its results in globals.
 * - `compact` does the work of both `normal` and `resume` with less code, and runs slower. Its calls share one frame layout.
 * - `shadowed` also does both, for a function that the optimizer has given a shadow frame.
 * - `plain` is for a function that never suspends.
 */
export type FunctionVariant = 'normal' | 'resume' | 'compact' | 'shadowed' | 'plain'

interface EmitContext {
  readonly runtime: FrameRuntime
  /** Index of the function among the resumable ones. Saved frames identify their function by it. */
  readonly ordinal: number
  /** The local that caches the fuel counter, or −1. Saved frames omit it, because a resumed loop gets the new step's fuel. */
  readonly fuelLocal: number
  readonly prologue?: readonly Uint8Array[]
  /** For the `shadowed` variant, its first code, and the code that saves its frame given a suspension point's id. */
  readonly shadow?: { readonly enter: Uint8Array; readonly suspend: Uint8Array }
}

/** Writes the wrapper through which `step` resumes a `compact` function, without the length prefix. */
export function emitResumeWrapper(
  out: ByteWriter,
  { type }: LoweredFunction,
  index: number,
  runtime: FrameRuntime,
): void {
  const results = [...type.results.keys()]
  out.u32(results.length)
  for (const result of type.results) out.u8(1).u8(result)
  emitZeros(out, type.params)
  out.op(OP.call, index)
  for (const local of results.toReversed()) out.op(OP.localSet, local)
  emitLocalsToGlobals(out, type.results, results, runtime.firstResult)
  out.u8(OP.end)
}

const NOTHING_SHARED: SharedFrame = { sites: new Set(), others: [], locals: [], results: [] }

/** Writes one variant of a resumable function, without the length prefix. */
export class VariantEmitter {
  readonly #out: ByteWriter
  readonly #function: LoweredFunction
  readonly #canSuspend: boolean
  readonly #canResume: boolean
  /** Whether this variant has the original function's signature. */
  readonly #isCallable: boolean
  readonly #shared: SharedFrame
  readonly #context: EmitContext
  /** Label of the code that saves a stack frame and returns. A branch to it passes the frame's header. */
  readonly #unwind = newLabel()
  /** Label of the code that saves the locals of the shared frame layout. A branch to it passes the suspension point's id. */
  readonly #saveShared = newLabel()
  readonly #afterRestore = new Map<SuspensionPoint, Uint8Array | undefined>()
  #depth = 0
  #largestFrame = 0

  constructor(out: ByteWriter, lowered: LoweredFunction, variant: FunctionVariant, context: EmitContext) {
    this.#out = out
    this.#function = lowered
    this.#canSuspend = variant !== 'plain'
    this.#canResume = this.#canSuspend && variant !== 'normal'
    this.#isCallable = variant !== 'resume'
    this.#shared = variant === 'compact' ? planSharedFrame(lowered, context.fuelLocal) : NOTHING_SHARED
    this.#context = context
  }

  /**
   * @returns the size of the largest saved frame, in 64-bit words
   * @throws AskeeError `wasm/not-checkpointable` when the function exceeds a limit
   */
  run(): number {
    const out = this.#out
    const { code, controls, top, exit, results, type, locals } = this.#function
    const { runtime, ordinal, shadow, prologue = [] } = this.#context
    this.#declareLocals()
    for (const bytes of prologue) out.bytes(bytes)
    if (shadow !== undefined) {
      out.bytes(shadow.enter)
      for (const { action } of controls)
        if ('site' in action) this.#afterRestore.set(action.site, action.afterRestore)
    }
    if (this.#canSuspend) this.#open(OP.block, this.#unwind, I32)
    const isSharing = this.#shared.sites.size > 0
    if (isSharing) this.#open(OP.block, this.#saveShared, I32)
    this.#open(OP.block, exit)
    this.#enter(top)
    if (this.#canResume) this.#close()
    let copied = 0
    for (const { action, codeEnd } of controls) {
      if (codeEnd > copied) out.range(code, copied, codeEnd)
      copied = codeEnd
      this.#control(action)
    }
    out.range(code, copied, code.length)
    if (this.#isCallable) for (const local of results) out.op(OP.localGet, local)
    else emitLocalsToGlobals(out, locals, results, runtime.firstResult)
    out.u8(OP.return).u8(OP.end)
    if (!this.#canSuspend) return 0
    if (isSharing) {
      const header = this.#saveFrame(this.#shared.locals)
      out.u8(OP.i32Const).s32(header).u8(OP.i32Or).u8(OP.end)
    }
    if (shadow !== undefined) out.bytes(shadow.suspend)
    else out.u8(OP.i32Const).s32(ordinal).op(OP.call, runtime.pushFrame)
    if (this.#isCallable) emitZeros(out, type.results)
    out.u8(OP.end)
    return this.#largestFrame
  }

  #declareLocals(): void {
    const { locals, type } = this.#function
    const groups: { type: number; count: number }[] = []
    for (const local of locals.slice(this.#isCallable ? type.params.length : 0)) {
      const last = groups.at(-1)
      if (last?.type === local) last.count++
      else groups.push({ type: local, count: 1 })
    }
    this.#out.u32(groups.length)
    for (const group of groups) this.#out.u32(group.count).u8(group.type)
  }

  #control(action: ControlAction): void {
    const out = this.#out
    switch (action.kind) {
      case 'block':
        if (!this.#isHoisted(action.label)) this.#open(OP.block, action.label)
        break
      case 'loop':
        if (this.#isHoisted(action.level.before)) this.#close()
        if (action.preheader !== undefined) out.bytes(action.preheader)
        this.#open(OP.loop, action.level.start)
        this.#enter(action.level)
        break
      case 'if':
        if (this.#isHoisted(action.label)) this.#branch(out.u8(OP.i32Eqz).u8(OP.brIf), action.otherwise)
        else this.#open(OP.if, action.label)
        break
      case 'else':
        if (this.#isHoisted(action.label)) {
          this.#branch(out.u8(OP.br), action.label)
          this.#close()
        } else out.u8(OP.else)
        break
      case 'end':
        if (action.otherwise !== null && this.#isHoisted(action.otherwise)) this.#close()
        this.#close()
        break
      case 'loop-end':
        this.#close()
        break
      case 'br':
      case 'br-if':
        if (action.isLikely !== undefined) this.#hintedBranch(action.label, action.isLikely)
        else this.#branch(out.u8(action.kind === 'br' ? OP.br : OP.brIf), action.label)
        break
      case 'br-table':
        out.u8(OP.brTable).u32(action.labels.length - 1)
        for (const label of action.labels) this.#branch(out, label)
        break
      case 'call':
        this.#afterCall(action)
        if (this.#canResume) this.#close()
        break
      case 'yield':
        this.#save(action)
        break
    }
  }

  #hintedBranch(label: Label, isLikely: boolean): void {
    if (isLikely) this.#out.u8(OP.i32Eqz)
    this.#openUnlikely()
    if (isLikely) this.#out.u8(OP.else)
    this.#branch(this.#out.u8(OP.br), label)
    this.#close()
  }

  #afterCall(call: Suspension): void {
    const [out, { site }] = [this.#out, call]
    const { unwinding } = this.#context.runtime
    if (this.#shared.sites.has(site)) {
      out.u8(OP.i32Const).s32(site.id).op(OP.globalGet, unwinding)
      this.#branch(out.u8(OP.brIf), this.#saveShared)
      out.u8(OP.drop)
      return
    }
    out.op(OP.globalGet, unwinding)
    this.#openUnlikely()
    this.#save(call)
    this.#close()
  }

  /** At the start of a function or loop body, writes the dispatch that jumps to the point being resumed, if any. */
  #enter(level: LoopOrFunctionBody): void {
    if (!this.#canResume) return
    const out = this.#out
    for (const label of level.targets.toSorted((a, b) => b.position - a.position)) this.#open(OP.block, label)
    if (level.entries.length === 0) return
    this.#getSite()
    this.#openUnlikely()
    if (level === this.#function.top) this.#restoreShared()
    const sharing: LoopOrFunctionBody['entries'] = []
    let first = 0
    for (const entry of level.entries) {
      const { label, lastSite, site } = entry
      if (site === undefined) {
        const span = lastSite - first
        this.#getSite().u8(OP.i32Const).s32(first).u8(OP.i32Sub)
        this.#branch(out.u8(OP.i32Const).s32(span).u8(OP.i32LeU).u8(OP.brIf), label)
      } else if (this.#shared.sites.has(site)) sharing.push(entry)
      else {
        this.#getSite().u8(OP.i32Const).s32(site.id).u8(OP.i32Eq)
        this.#open(OP.if)
        this.#restore(site)
        this.#branch(this.#clearSite().u8(OP.br), label)
        this.#close()
      }
      first = lastSite + 1
    }
    if (sharing.length === 0) out.u8(OP.unreachable)
    else this.#branchBySite(sharing)
    this.#close()
  }

  /** Writes a `br_table` that jumps to the suspension point being resumed. Earlier code handles the points not in `entries`. */
  #branchBySite(entries: LoopOrFunctionBody['entries']): void {
    const out = this.#out
    let id = entries[0]!.lastSite
    this.#getSite()
    this.#clearSite().u8(OP.i32Const).s32(id).u8(OP.i32Sub)
    out.u8(OP.brTable).u32(entries.at(-1)!.lastSite - id)
    for (const { label, lastSite } of entries) for (; id <= lastSite; id++) this.#branch(out, label)
    this.#checkSize()
  }

  #restoreShared(): void {
    const { sites, others, locals, results } = this.#shared
    if (sites.size === 0) return
    const [out, types, { runtime }] = [this.#out, this.#function.locals, this.#context]
    out.u8(OP.block).u8(EMPTY_BLOCK_TYPE)
    for (const { id } of others) this.#getSite().u8(OP.i32Const).s32(id).u8(OP.i32Eq).op(OP.brIf, 0)
    emitGlobalsToLocals(out, types, locals, runtime.firstSlot)
    for (const local of results) emitGlobalsToLocals(out, types, [local], runtime.firstResult)
    out.u8(OP.end)
  }

  #save({ site, beforeSave = [] }: Suspension): void {
    for (const code of beforeSave) this.#out.bytes(code)
    const { shadow, fuelLocal } = this.#context
    const header = this.#saveFrame(shadow === undefined ? localsToSave(site, fuelLocal) : []) | site.id
    this.#branch(this.#out.u8(OP.i32Const).s32(header).u8(OP.br), this.#unwind)
  }

  /**
   * Writes code that copies the locals to globals. That code contains no call, so the engine need not spill the locals.
   * @returns the frame's header, without the suspension point's id
   */
  #saveFrame(locals: readonly number[]): number {
    const { firstSlot } = this.#context.runtime
    const words = emitLocalsToGlobals(this.#out, this.#function.locals, locals, firstSlot)
    this.#largestFrame = Math.max(this.#largestFrame, words)
    this.#checkSize()
    return words << 16
  }

  #restore(site: SuspensionPoint): void {
    const { runtime, fuelLocal, shadow } = this.#context
    const { locals } = this.#function
    this.#checkSize()
    if (shadow !== undefined) this.#out.bytes(this.#afterRestore.get(site) ?? [])
    else emitGlobalsToLocals(this.#out, locals, localsToSave(site, fuelLocal), runtime.firstSlot)
    emitGlobalsToLocals(this.#out, locals, site.results, runtime.firstResult)
    if (isLive(site.state, fuelLocal)) this.#out.op(OP.globalGet, runtime.loopFuel).op(OP.localSet, fuelLocal)
  }

  #checkSize(): void {
    if (this.#largestFrame > MAX_FRAME_WORDS || this.#out.length > ADMISSION_LIMITS.instrumentedBodyBytes) {
      refuseModule('wasm/not-checkpointable', 0, 'function with too many live locals')
    }
  }

  #getSite(): ByteWriter {
    return this.#out.op(OP.globalGet, this.#context.runtime.site)
  }

  #clearSite(): ByteWriter {
    return this.#out.u8(OP.i32Const).u8(0).op(OP.globalSet, this.#context.runtime.site)
  }

  #isHoisted(label: Label): boolean {
    return this.#canResume && label.isHoisted
  }

  #open(opcode: number, label?: Label, blockType = EMPTY_BLOCK_TYPE): void {
    this.#out.u8(opcode).u8(blockType)
    this.#depth++
    if (label !== undefined) label.depth = this.#depth
  }

  #openUnlikely(): void {
    this.#out.bytes(UNLIKELY_IF_BYTES)
    this.#depth++
  }

  #close(): void {
    this.#out.u8(OP.end)
    this.#depth--
  }

  /** Appends the label's index to a branch instruction. */
  #branch(out: ByteWriter, label: Label): void {
    out.u32(this.#depth - label.depth)
  }
}
