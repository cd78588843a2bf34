import type { FunctionType } from '../module/model.ts'

/** A bit set in words of 32 bits. A plain array is much faster to allocate than a typed one. */
export type LocalSet = number[]

/** A branch target. */
export interface Label {
  /** Whether this label's block is opened early, at the start of its loop or function, so that resuming code can jump to it. */
  isHoisted: boolean
  /** Sort key among the labels with `isHoisted`: the position in the code at which the label's block ends. */
  position: number
  /** The locals that are live at the label; null until the liveness analysis reaches it. */
  live: LocalSet | null
  /** Nesting depth of the label's block in the code that is being written. */
  depth: number
}

/** A point at which a function can be unwound and later resumed. */
export interface SuspensionPoint {
  /** Sequence number within the function, starting at 1. */
  readonly id: number
  /** The label whose live locals are saved in the stack frame when the function suspends here. */
  readonly state: Label
  /** Locals that receive the results of the interrupted call. */
  readonly results: readonly number[]
}

/**
 * A function body or loop body, excluding nested loops. Each needs its own resume dispatch, because WebAssembly can
 * enter a loop only at its start.
 */
export interface LoopOrFunctionBody {
  readonly start: Label
  /** The point just before the loop, or before the function's first instruction. */
  readonly before: Label
  /** The labels whose blocks open at the start of this body, so that its resume dispatch can jump to them. */
  readonly targets: Label[]
  /** The cases of the resume dispatch, in code order: one for each suspension point, and one for each nested loop. */
  readonly entries: { readonly label: Label; readonly lastSite: number; readonly site?: SuspensionPoint }[]
}

/** A call that may unwind, or a fuel check that suspends the task. */
export interface Suspension {
  readonly kind: 'call' | 'yield'
  readonly site: SuspensionPoint
  /** Code that an optimization has moved off the hot path. It runs before the frame is saved. */
  readonly beforeSave?: readonly Uint8Array[]
  /** In a function with a shadow frame, the code that loads locals from it. */
  readonly afterRestore?: Uint8Array
}

export type ControlAction =
  | { readonly kind: 'block' | 'br' | 'br-if'; readonly label: Label; readonly isLikely?: boolean }
  | { readonly kind: 'if' | 'else'; readonly label: Label; readonly otherwise: Label }
  /** The end of a block. `otherwise` is set only for an `if` without `else`. */
  | { readonly kind: 'end'; readonly label: Label; readonly otherwise: Label | null }
  /** `preheader` is code that runs before the loop, also when the function resumes inside it. */
  | { readonly kind: 'loop'; readonly level: LoopOrFunctionBody; readonly preheader?: Uint8Array }
  | { readonly kind: 'br-table'; readonly labels: readonly Label[] }
  | Suspension
  | { readonly kind: 'loop-end' | 'trap' }

/** A control instruction, with the positions in `code` and `accesses` at which it occurs. */
export interface ControlInstruction {
  readonly action: ControlAction
  readonly codeEnd: number
  readonly accessEnd: number
}

/** A function rewritten so that its operand stack is empty at every label and suspension point. */
export interface LoweredFunction {
  readonly type: FunctionType
  /** Types of all locals, parameters first. */
  readonly locals: readonly number[]
  /** Number of parameters and locals before the rewrite. Later locals hold spilled operands. */
  readonly declaredLocals: number
  /** All straight-line code, without the control instructions. */
  readonly code: Uint8Array
  /** The reads and writes of locals in `code`, in order: the local's index for a read, `~index` for a write. */
  readonly accesses: readonly number[]
  readonly controls: readonly ControlInstruction[]
  readonly top: LoopOrFunctionBody
  /** The label at the function's end, where the locals `results` hold the return values. */
  readonly exit: Label
  readonly results: readonly number[]
}

export function newLabel(): Label {
  return { isHoisted: false, position: 0, live: null, depth: 0 }
}

export function newLoopOrFunctionBody(start: Label): LoopOrFunctionBody {
  return { start, before: newLabel(), targets: [], entries: [] }
}
