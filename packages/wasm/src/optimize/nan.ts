import { emitCanonicalNaN, emitCanonicalNaNBranch, OP } from '../instrument/sequences.ts'
import { NAN_KIND_F32, NAN_KIND_F32X4, NAN_KIND_F64, NAN_KIND_F64X2, V128 } from '../opcodes/types.ts'
import type { PlainFunctionContext } from './context.ts'
import { EXACT, FloatFlowBuilder, type FloatValue, NARROW, WIDE } from './float-flow.ts'
import { generated, type Instruction, matches, withCodeBeforeSave } from './instructions.ts'

/**
 * Moves NaN canonicalization from arithmetic to the places that can reveal a NaN's bits, such as stores, calls and saved frames.
 * That is possible for a value that only arithmetic produces. If it may instead be a loaded NaN, whose bits must be preserved,
 * the arithmetic is canonicalized before the two merge.
 */
export function deferNaNChecks(
  original: Instruction[],
  context: PlainFunctionContext,
  hasShadowFrame: boolean,
): Instruction[] {
  const { metered, lowered } = context
  if (metered.nanLocals.length === 0) return original
  const list = withoutNaNChecks(original, metered.nanLocals)
  const { values, results, uses, escapes } = new FloatFlowBuilder(context).build(list)
  propagate(values)
  const revealing = uses.filter(({ value, ignores }) => (value.contents & ~EXACT & ~ignores) !== 0)
  const early = [
    ...revealing.filter(({ value, depth }) => !isArithmeticOnly(value) || value.depth < depth),
    ...escapes.filter(({ value }) => hasShadowFrame || !isArithmeticOnly(value)),
  ]
  const canonical = reachable(early, 'inputs')
  const unchecked = reachable(
    results.filter(({ value }) => !canonical.has(value)),
    'outputs',
  )

  const checks = new Map<number, FloatValue>()
  for (const { value, at } of results) if (canonical.has(value)) checks.set(at, value)
  for (const { value, at } of revealing) if (unchecked.has(value)) checks.set(at, value)
  const exit = list.length - 1
  const deferred = escapes.filter(({ value }) => unchecked.has(value))
  for (const [at, locals] of Map.groupBy(deferred, ({ at }) => at)) {
    const emit = at === exit ? emitCanonicalNaNBranch : emitCanonicalNaN
    const check = generated((out) => {
      for (const { value, local } of locals) {
        emit(out.op(OP.localGet, local), nanKind(value), local)
        out.op(OP.localSet, local)
      }
    })
    if (at === exit) list.push(check)
    else list[at] = withCodeBeforeSave(list[at]!, check)
  }
  const checked: Instruction[] = []
  list.forEach((instruction, at) => {
    const value = checks.get(at)
    checked.push(instruction)
    if (value === undefined) return
    const local =
      metered.nanLocals.find((one) => lowered.locals[one] === value.type) ?? context.scratch(value.type)
    checked.push(generated((out) => emitCanonicalNaNBranch(out, nanKind(value), local)))
  })
  return checked
}

/**
 * Removes the code of `emitCanonicalNaNBranch`, including the operands that lowering has spilled around its `if`.
 * @internal Exported for benchmarks.
 */
export function withoutNaNChecks(list: readonly Instruction[], nanLocals: readonly number[]): Instruction[] {
  const rest: Instruction[] = []
  for (let at = 0; at < list.length; at++) {
    const { opcode, immediate } = list[at]!
    if (opcode === OP.localTee && nanLocals.includes(immediate)) {
      while (list[at]!.action?.kind !== 'end') at++
      while (!matches(list[at], OP.localGet, immediate)) at++
    } else rest.push(list[at]!)
  }
  return rest
}

/** Gives each value the contents and the greatest depth of the values that flow into it. */
function propagate(values: readonly FloatValue[]): void {
  // The deepest values are popped first, so each depth is raised only once.
  const open = values.filter(({ contents }) => contents !== 0).sort((a, b) => a.depth - b.depth)
  for (let from = open.pop(); from !== undefined; from = open.pop()) {
    for (const to of from.outputs) {
      if ((from.contents & ~to.contents) === 0 && from.depth <= to.depth) continue
      to.contents |= from.contents
      to.depth = Math.max(to.depth, from.depth)
      open.push(to)
    }
  }
}

function reachable(from: readonly { value: FloatValue }[], edges: 'inputs' | 'outputs'): Set<FloatValue> {
  const found = new Set(from.map(({ value }) => value))
  for (const value of found) for (const next of value[edges]) found.add(next)
  return found
}

function isArithmeticOnly({ contents }: FloatValue): boolean {
  return contents === NARROW || contents === WIDE
}

function nanKind({ type, contents }: FloatValue): number {
  if (type === V128) return contents === NARROW ? NAN_KIND_F32X4 : NAN_KIND_F64X2
  return contents === NARROW ? NAN_KIND_F32 : NAN_KIND_F64
}
