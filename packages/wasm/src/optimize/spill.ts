import { OP } from '../instrument/sequences.ts'
import { isLive, liveLocals } from '../resumable/liveness.ts'
import { type ControlAction, type Label, newLabel, type SuspensionPoint } from '../resumable/model.ts'
import type { FunctionContext } from './context.ts'
import { control, generated, type Instruction, successors } from './instructions.ts'
import type { ShadowFrame } from './shadow-frame.ts'

/** A loop with its nested loops. The sets hold only locals of the shadow frame. */
interface Loop {
  readonly instructions: readonly Instruction[]
  readonly labels: ReadonlySet<Label>
  readonly accessed: ReadonlySet<number>
  readonly written: ReadonlySet<number>
}

/**
 * Moves a function's long-lived locals to its shadow frame. They are in memory at every label and call, where the engine would
 * mostly have spilled them anyway. A loop that is cheap to save keeps the locals that it accesses in registers.
 */
export class Spiller {
  readonly #frame: ShadowFrame
  readonly #context: FunctionContext
  readonly #out: Instruction[] = []
  /** The locals that hold their current value, and those of them whose copy in memory is outdated. */
  readonly #loaded = new Set<number>()
  readonly #dirty = new Set<number>()

  constructor(frame: ShadowFrame, context: FunctionContext) {
    this.#frame = frame
    this.#context = context
  }

  run(list: readonly Instruction[]): Instruction[] {
    const { start } = this.#context.lowered.top
    this.#reset(liveLocals(start))
    const afterRestore = this.#loads([...this.#dirty]).bytes
    for (let at = 0; at < list.length; at++) {
      const instruction = list[at]!
      const { opcode, immediate, action } = instruction
      if (opcode === OP.localGet) this.#read(immediate)
      else if (opcode === OP.localSet || opcode === OP.localTee) this.#write(immediate)
      else if (action !== null) this.#control(action)
      const loop = action?.kind === 'loop' ? this.#cheapLoopAt(list, at) : null
      if (action?.kind === 'yield' && action.site.state === start)
        this.#out.push(control({ ...action, afterRestore }))
      else if (loop === null) this.#out.push(instruction)
      else {
        for (const inner of loop.instructions) this.#inLoop(inner, loop)
        this.#reset(loop.written)
        at += loop.instructions.length - 1
      }
    }
    for (const local of this.#context.lowered.results) this.#read(local)
    return this.#out
  }

  #read(local: number): void {
    if (!this.#frame.has(local) || this.#loaded.has(local)) return
    this.#loaded.add(local)
    this.#out.push(this.#loads([local]))
  }

  #write(local: number): void {
    if (!this.#frame.has(local)) return
    this.#loaded.add(local)
    this.#dirty.add(local)
  }

  #reset(written: Iterable<number> = []): void {
    this.#loaded.clear()
    this.#dirty.clear()
    for (const local of written) this.#write(local)
  }

  /** A yield point needs nothing, because the `if` around it has stored every live local. */
  #control(action: ControlAction): void {
    if (action.kind === 'call') {
      const { results } = action.site
      // The stores go before the call and the instructions that take its results.
      this.#out.splice(-results.length - 1, 0, this.#stores(this.#savedAt(action.site, this.#dirty)))
      this.#reset(results)
      return
    }
    const live = this.#liveAt(successors(action), this.#dirty)
    if (live.length > 0) this.#out.push(this.#stores(live))
    for (const local of live) this.#dirty.delete(local)
    if (!['block', 'if', 'br-if', 'loop-end'].includes(action.kind)) this.#reset()
  }

  #cheapLoopAt(list: readonly Instruction[], start: number): Loop | null {
    const [labels, accessed, written] = [new Set<Label>(), new Set<number>(), new Set<number>()]
    const sites: SuspensionPoint[] = []
    let end = start
    for (let depth = 0; end === start || depth > 0; end++) {
      const { opcode, immediate, action } = list[end]!
      if (opcode >= OP.localGet && opcode <= OP.localTee && this.#frame.has(immediate)) {
        accessed.add(immediate)
        if (opcode !== OP.localGet) written.add(immediate)
      } else if (action?.kind === 'loop') {
        depth++
        labels.add(action.level.start)
      } else if (action?.kind === 'loop-end') depth--
      else if (action?.kind === 'block') labels.add(action.label)
      else if (action?.kind === 'if') labels.add(action.label).add(action.otherwise)
      else if (action !== null && 'site' in action) sites.push(action.site)
    }
    this.#context.spend((end - start) / 16)
    const saved = sites.reduce((sum, site) => sum + this.#savedAt(site, accessed).length, 0)
    if (!this.#context.isCheapToSave(saved, sites.length)) return null
    return { instructions: list.slice(start, end), labels, accessed, written }
  }

  #inLoop(instruction: Instruction, { instructions, labels, accessed, written }: Loop): void {
    const [out, { action }] = [this.#out, instruction]
    if (action === null) out.push(instruction)
    else if (action.kind === 'loop' && instruction === instructions[0])
      out.push(
        control({ ...action, preheader: this.#loads(this.#liveAt([action.level.start], accessed)).bytes }),
      )
    else if ('site' in action) {
      const saved = this.#savedAt(action.site, written)
      out.push(
        control({
          ...action,
          beforeSave: [this.#stores(saved).bytes],
          afterRestore: this.#loads(saved).bytes,
        }),
      )
    } else {
      const live = this.#liveAt(
        successors(action).filter((label) => !labels.has(label)),
        written,
      )
      if (live.length === 0) out.push(instruction)
      else if (action.kind !== 'br-if') out.push(this.#stores(live), instruction)
      else {
        const arms = { label: newLabel(), otherwise: newLabel() }
        out.push(control({ kind: 'if', ...arms }), this.#stores(live))
        out.push(control({ kind: 'br', label: action.label }), control({ kind: 'end', ...arms }))
      }
    }
  }

  #liveAt(labels: readonly Label[], locals: ReadonlySet<number>): number[] {
    if (labels.length === 0) return []
    this.#context.spend((labels.length * locals.size) / 16)
    return [...locals].filter((local) => labels.some((label) => isLive(label, local)))
  }

  #savedAt({ state, results }: SuspensionPoint, locals: ReadonlySet<number>): number[] {
    return this.#liveAt([state], locals).filter((local) => !results.includes(local))
  }

  #loads(locals: readonly number[]): Instruction {
    return generated((out) => this.#frame.emitLoads(out, locals))
  }

  #stores(locals: readonly number[]): Instruction {
    this.#context.spend(locals.length)
    return generated((out) => this.#frame.emitStores(out, locals))
  }
}
