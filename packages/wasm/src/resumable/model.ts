import type { FunctionType } from '../module/model.ts'

/** A bit set in words of 32 bits. A plain array is much faster to allocate than a typed one. */
export type LocalSet = number[]

/** A branch target. */
export interface Label {
  /** In the resume copy its block opens at the start of the level, so that the level's dispatch can branch to it. */
  isHoisted: boolean
  /** Orders the hoisted labels of a level by where their blocks end. */
  position: number
  /** The locals that are live there; null when none has been found yet. */
  live: LocalSet | null
  /** Nesting depth of its block in the copy that is being written. */
  depth: number
}

/** A point at which a function can be unwound and later resumed. */
export interface Site {
  /** From 1, in the order of the code. */
  readonly id: number
  /** The locals that are live at this label make up the saved frame. */
  readonly state: Label
  /** Locals that receive the results of the interrupted call. */
  readonly results: readonly number[]
}

/** The body of a function or of a loop, without the loops inside it. WebAssembly enters a loop only at its start. */
export interface Level {
  readonly start: Label
  /** The point just before the loop, or before the function's first instruction. */
  readonly before: Label
  /** The hoisted labels. */
  readonly targets: Label[]
  /** The dispatch, in the order of the sites: each entry is one site of this level, or all sites inside one loop. */
  readonly entries: { readonly label: Label; readonly lastSite: number; readonly site?: Site }[]
}

export type Action =
  | { readonly kind: 'block' | 'br' | 'br-if'; readonly label: Label }
  | { readonly kind: 'if' | 'else'; readonly label: Label; readonly otherwise: Label }
  /** `otherwise` is set for an `if` without `else`. */
  | { readonly kind: 'end'; readonly label: Label; readonly otherwise: Label | null }
  | { readonly kind: 'loop'; readonly level: Level }
  | { readonly kind: 'br-table'; readonly labels: readonly Label[] }
  | { readonly kind: 'call' | 'yield'; readonly site: Site }
  | { readonly kind: 'loop-end' | 'trap' }

/** A control instruction, and the end of the straight-line code before it. */
export interface Control {
  readonly action: Action
  readonly codeEnd: number
  readonly accessEnd: number
}

/** A function whose operand stack is empty at every label and site. */
export interface LoweredFunction {
  readonly type: FunctionType
  /** Types of all locals, parameters first. */
  readonly locals: readonly number[]
  /** How many of them the function had before. The others hold operands. */
  readonly declaredLocals: number
  /** All straight-line code, without the control instructions. */
  readonly code: Uint8Array
  /** The accesses of that code to locals, in order: the index for a read, its complement for a write. */
  readonly accesses: readonly number[]
  readonly controls: readonly Control[]
  readonly top: Level
  /** The function's own label, and the locals that hold its results there. */
  readonly exit: Label
  readonly results: readonly number[]
}

export function newLabel(): Label {
  return { isHoisted: false, position: 0, live: null, depth: 0 }
}

export function newLevel(start: Label): Level {
  return { start, before: newLabel(), targets: [], entries: [] }
}
