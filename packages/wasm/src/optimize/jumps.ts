import { OP } from '../instrument/sequences.ts'
import { type Label, newLabel } from '../resumable/model.ts'
import type { FunctionContext } from './context.ts'
import { control, generated, type Instruction, matches } from './instructions.ts'

/** A loop that begins with a `br_table` on a local. Go's compiler writes every jump as a turn of such a loop. */
interface Dispatcher {
  readonly local: number
  readonly targets: readonly Label[]
  /** The header's fuel charge, and its test for negative fuel. */
  readonly charge: readonly Instruction[]
  readonly test: readonly Instruction[]
}

const TEST_LENGTH = 3
const ADD = generated((out) => out.u8(OP.i64Add))
const UNLIKELY = generated((out) => out.u8(OP.nop))

/**
 * Turns a forward jump through a dispatcher into a direct branch that pays the header's fuel. When that uses up the step's fuel,
 * the jump refunds it and goes through the header, which suspends the task.
 */
export function threadJumps(list: Instruction[], { lowered }: FunctionContext): Instruction[] {
  if (!lowered.controls.some(({ action }) => action.kind === 'br-table')) return list
  const dispatchers = new Map<Label, Dispatcher | undefined>()
  const ended = new Set<Label>()
  const out: Instruction[] = []
  list.forEach((instruction, at) => {
    const { action } = instruction
    if (action?.kind === 'loop') dispatchers.set(action.level.start, dispatcherAt(list, at + 1))
    if (action?.kind === 'end') ended.add(action.label)
    const dispatcher = action?.kind === 'br' ? dispatchers.get(action.label) : undefined
    const isConstant =
      dispatcher &&
      list[at - 2]!.opcode === OP.i32Const &&
      matches(list[at - 1], OP.localSet, dispatcher.local)
    const target = isConstant ? dispatcher.targets[list[at - 2]!.immediate] : undefined
    if (action?.kind !== 'br' || dispatcher === undefined || target === undefined || ended.has(target)) {
      out.push(instruction)
      return
    }
    const { charge, test } = dispatcher
    const refund = charge.map((one) => (one.opcode === OP.i64Sub ? ADD : one))
    const arms = { label: newLabel(), otherwise: { ...newLabel(), live: action.label.live } }
    out.push(...charge, ...test, control({ kind: 'if', ...arms }), UNLIKELY, ...refund, instruction)
    out.push(control({ kind: 'end', ...arms }), control({ kind: 'br', label: target }))
  })
  return out
}

/** Matches the code of `emitLoopHeader`, any number of blocks, and the table. An unreachable loop has no header. */
function dispatcherAt(list: readonly Instruction[], start: number): Dispatcher | undefined {
  const nextControl = (from: number): number => {
    let at = from
    while (list[at]?.action === null) at++
    return at
  }
  const check = nextControl(start)
  const suspension = nextControl(check + 1)
  if (list[suspension]?.action?.kind !== 'yield') return undefined
  let at = suspension + 2
  while (list[at]?.action?.kind === 'block') at++
  const table = list[at + 1]?.action
  const test = list.slice(check - TEST_LENGTH, check)
  if (list[at]?.opcode !== OP.localGet || table?.kind !== 'br-table' || test.at(-1)?.opcode !== OP.i64LtS)
    return undefined
  return {
    local: list[at]!.immediate,
    targets: table.labels,
    charge: list.slice(start, check - TEST_LENGTH),
    test,
  }
}
