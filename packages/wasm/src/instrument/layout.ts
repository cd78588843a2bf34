import { MAX_UNCHARGED_LEAF_BYTES, STACK_FRAME_OVERHEAD_BYTES } from '../constants.ts'
import { FUEL_COSTS_V1 } from '../opcodes/costs.ts'
import { NAN_KIND_F32, NAN_KIND_F32X4, NAN_KIND_F64, NAN_KIND_F64X2 } from '../opcodes/types.ts'
import type { BodyValidator } from '../validate/body.ts'
import { EDIT_KIND } from './edits.ts'

/** Indices of the globals that the pass adds. */
export interface InstrumentationGlobals {
  readonly fuel: number
  readonly stack: number
  /** Null unless the task is resumable. In a resumable task, `fuel` holds only the current step's fuel. */
  readonly slices: ResumableFuelGlobals | null
}

/** Indices of the globals that the fuel checks of a resumable task use. resumable/runtime.ts describes them. */
export interface ResumableFuelGlobals {
  readonly reserve: number
  readonly globalCredit: number
  readonly loopCredit: number
  /** Index of a placeholder function. When the task is made resumable, code that suspends the task replaces each call to it. */
  readonly yieldMarker: number
}

/** Indices of the temporary locals that the pass adds to a function; −1 for an unused one. */
export interface ScratchLocals {
  readonly fuel: number
  readonly stack: number
  readonly length: number
  readonly f32: number
  readonly f64: number
  readonly v128: number
  readonly count: number
  /** Whether fuel is checked at the function's entry. */
  readonly checksEntry: boolean
}

/** The stack budget that one call of this function is charged, in bytes; 0 if it is exempt. */
export function chargedFrameBytes(body: BodyValidator): number {
  const bytes =
    STACK_FRAME_OVERHEAD_BYTES +
    body.signatureBytes +
    body.localBytes +
    body.operands.peakBytes +
    body.computedBytes
  return body.calls || bytes > MAX_UNCHARGED_LEAF_BYTES ? bytes : 0
}

/** Whether the loop (−1 for none) can cache fuel in a local, because it makes no calls. */
export function cachesFuelInLocal(body: BodyValidator, loop: number): boolean {
  return loop >= 0 && body.tape.loopCalls[loop] === false
}

export function planScratchLocals(body: BodyValidator, stackBytes: number): ScratchLocals {
  const { tape } = body
  let units = 0
  let fuel = false
  let length = false
  let shapes = 0
  for (let index = 0; index < tape.length; index++) {
    const kind = tape.kind(index)
    if (kind === EDIT_KIND.charge || kind === EDIT_KIND.loopCharge) units += tape.a(index)
    if (kind === EDIT_KIND.loopCharge) fuel = true
    else if (kind === EDIT_KIND.length) fuel = length = true
    else if (kind === EDIT_KIND.canonical && tape.b(index) === 0) shapes |= 1 << tape.a(index)
  }
  // Large leaf functions need a check too: thousands of consecutive calls could otherwise do unbounded work unchecked.
  const checksEntry = body.calls || units > FUEL_COSTS_V1.unchecked
  let next = body.localCount
  const take = (needed: boolean): number => (needed ? next++ : -1)
  const has = (...nan: number[]): boolean => nan.some((shape) => (shapes & (1 << shape)) !== 0)
  return {
    fuel: take(fuel || checksEntry),
    stack: take(stackBytes > 0),
    length: take(length),
    f32: take(has(NAN_KIND_F32)),
    f64: take(has(NAN_KIND_F64)),
    v128: take(has(NAN_KIND_F32X4, NAN_KIND_F64X2)),
    count: next - body.localCount,
    checksEntry,
  }
}
