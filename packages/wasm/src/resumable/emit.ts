import type { ByteWriter } from '../binary/writer.ts'
import { refuse } from '../errors.ts'
import { EMPTY, OP, UNLIKELY_IF } from '../instrument/sequences.ts'
import { fromWord, toWord, wordCount } from '../instrument/words.ts'
import { LIMITS } from '../limits.ts'
import { I32 } from '../opcodes/types.ts'
import { liveLocals } from './liveness.ts'
import { type Action, type Label, type Level, type LoweredFunction, newLabel, type Site } from './model.ts'
import { MAX_FRAME_WORDS, type Runtime } from './runtime.ts'

/**
 * - `normal`: replaces the function. It tests one flag after each call, and saves its frame and returns when the flag is set.
 * - `resume`: has no parameters or results. It restores a saved frame, continues from that site, and leaves its results in globals.
 */
export type Copy = 'normal' | 'resume'

export interface EmitContext {
  readonly runtime: Runtime
  /** Position of the function among those that have a resume copy. */
  readonly ordinal: number
  /** The local that caches the fuel counter, or −1. It is not saved: a resumed loop starts with the new slice. */
  readonly fuelLocal: number
}

/**
 * Writes one copy of a function, without its length.
 * @returns the words of its largest frame
 * @throws AskeeError `wasm/not-checkpointable` when it exceeds a limit
 */
export function emitCopy(
  out: ByteWriter,
  lowered: LoweredFunction,
  copy: Copy,
  context: EmitContext,
): number {
  return new Emitter(out, lowered, copy, context).run()
}

class Emitter {
  readonly #out: ByteWriter
  readonly #function: LoweredFunction
  readonly #isResume: boolean
  readonly #context: EmitContext
  /** Receives the header of a saved frame. */
  readonly #unwind = newLabel()
  #depth = 0
  #largestFrame = 0

  constructor(out: ByteWriter, lowered: LoweredFunction, copy: Copy, context: EmitContext) {
    this.#out = out
    this.#function = lowered
    this.#isResume = copy === 'resume'
    this.#context = context
  }

  run(): number {
    const out = this.#out
    const { code, controls, top, exit, results, type } = this.#function
    const { runtime, ordinal } = this.#context
    this.#declareLocals()
    this.#open(OP.block, this.#unwind, I32)
    this.#open(OP.block, exit)
    this.#enter(top)
    if (this.#isResume) this.#close()
    let copied = 0
    for (const { action, codeEnd } of controls) {
      out.range(code, copied, codeEnd)
      copied = codeEnd
      this.#control(action)
    }
    if (this.#isResume) this.#toGlobals(results, runtime.firstResult)
    else for (const local of results) out.u8(OP.localGet).u32(local)
    out.u8(OP.return).u8(OP.end)
    out.u8(OP.i32Const).s32(ordinal).u8(OP.call).u32(runtime.pushFrame)
    for (const result of this.#isResume ? [] : type.results) {
      out.u8(OP.i64Const).u8(0)
      fromWord(out, result, 0)
    }
    out.u8(OP.end)
    return this.#largestFrame
  }

  #declareLocals(): void {
    const { locals, type } = this.#function
    const groups: { type: number; count: number }[] = []
    for (const local of locals.slice(this.#isResume ? 0 : type.params.length)) {
      const last = groups.at(-1)
      if (last?.type === local) last.count++
      else groups.push({ type: local, count: 1 })
    }
    this.#out.u32(groups.length)
    for (const group of groups) this.#out.u32(group.count).u8(group.type)
  }

  #control(action: Action): void {
    const out = this.#out
    switch (action.kind) {
      case 'block':
        if (!this.#isHoisted(action.label)) this.#open(OP.block, action.label)
        break
      case 'loop':
        if (this.#isHoisted(action.level.before)) this.#close()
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
        this.#branch(out.u8(action.kind === 'br' ? OP.br : OP.brIf), action.label)
        break
      case 'br-table':
        out.u8(OP.brTable).u32(action.labels.length - 1)
        for (const label of action.labels) this.#branch(out, label)
        break
      case 'call':
        out.u8(OP.globalGet).u32(this.#context.runtime.unwinding)
        this.#openUnlikely()
        this.#save(action.site)
        this.#close()
        if (this.#isResume) this.#close()
        break
      case 'yield':
        this.#save(action.site)
        break
    }
  }

  /** In the resume copy: opens the blocks of a level's targets, and branches towards the site that is being resumed, if any. */
  #enter(level: Level): void {
    if (!this.#isResume) return
    const out = this.#out
    const { site: siteGlobal } = this.#context.runtime
    for (const label of level.targets.toSorted((a, b) => b.position - a.position)) this.#open(OP.block, label)
    if (level.entries.length === 0) return
    out.u8(OP.globalGet).u32(siteGlobal)
    this.#openUnlikely()
    for (const { label, lastSite, site } of level.entries) {
      out.u8(OP.globalGet).u32(siteGlobal).u8(OP.i32Const).s32(lastSite).u8(OP.i32LeU)
      if (site === undefined) {
        this.#branch(out.u8(OP.brIf), label)
        continue
      }
      this.#open(OP.if)
      this.#restore(site)
      this.#branch(out.u8(OP.i32Const).u8(0).u8(OP.globalSet).u32(siteGlobal).u8(OP.br), label)
      this.#close()
    }
    out.u8(OP.unreachable)
    this.#close()
  }

  /** The frame goes to globals and no function is called until it is there, so that nothing has to stay alive across a call. */
  #save(site: Site): void {
    const words = this.#toGlobals(this.#frameOf(site), this.#context.runtime.firstSlot)
    if (words > MAX_FRAME_WORDS || this.#out.length > LIMITS.instrumentedBodyBytes) {
      refuse('wasm/not-checkpointable', 0, 'function with too many live locals')
    }
    this.#largestFrame = Math.max(this.#largestFrame, words)
    this.#out.u8(OP.i32Const).s32((words << 16) | site.id)
    this.#branch(this.#out.u8(OP.br), this.#unwind)
  }

  #restore(site: Site): void {
    const { runtime, fuelLocal } = this.#context
    if (this.#out.length > LIMITS.instrumentedBodyBytes) {
      refuse('wasm/not-checkpointable', 0, 'function with too many live locals')
    }
    this.#fromGlobals(this.#frameOf(site), runtime.firstSlot)
    this.#fromGlobals(site.results, runtime.firstResult)
    if (liveLocals(site.state).includes(fuelLocal)) {
      this.#out.u8(OP.globalGet).u32(runtime.loopFuel).u8(OP.localSet).u32(fuelLocal)
    }
  }

  #frameOf({ state, results }: Site): number[] {
    return liveLocals(state).filter((local) => local !== this.#context.fuelLocal && !results.includes(local))
  }

  /** @returns the number of words */
  #toGlobals(locals: readonly number[], first: number): number {
    let global = first
    for (const local of locals) {
      const type = this.#function.locals[local] as number
      for (let lane = 0; lane < wordCount(type); lane++) {
        toWord(this.#out.u8(OP.localGet).u32(local), type, lane)
        this.#out.u8(OP.globalSet).u32(global++)
      }
    }
    return global - first
  }

  #fromGlobals(locals: readonly number[], first: number): void {
    let global = first
    for (const local of locals) {
      const type = this.#function.locals[local] as number
      for (let lane = 0; lane < wordCount(type); lane++) {
        fromWord(this.#out.u8(OP.globalGet).u32(global++), type, lane)
      }
      this.#out.u8(OP.localSet).u32(local)
    }
  }

  #isHoisted(label: Label): boolean {
    return this.#isResume && label.isHoisted
  }

  #open(opcode: number, label?: Label, blockType = EMPTY): void {
    this.#out.u8(opcode).u8(blockType)
    this.#depth++
    if (label !== undefined) label.depth = this.#depth
  }

  #openUnlikely(): void {
    this.#out.bytes(UNLIKELY_IF)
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
