import { OP } from '../instrument/sequences.ts'
import { I64 } from '../opcodes/types.ts'
import type { Label } from '../resumable/model.ts'
import type { FunctionContext } from './context.ts'
import { generated, type Instruction, matches, successors } from './instructions.ts'

/**
 * Reads the fuel counter from a local wherever no call or loop header lies between that read and the last write. The writes
 * remain, because any trap reports the global.
 */
export function forwardFuel(list: Instruction[], { counters, scratch }: FunctionContext): Instruction[] {
  const read = generated((out) => out.op(OP.localGet, scratch(I64)))
  const write = generated((out) => out.op(OP.localTee, scratch(I64)).op(OP.globalSet, counters.fuel))
  const outdatedAt = new Set<Label | null>()
  let isOutdated = true
  return list.map((instruction) => {
    const { opcode, action } = instruction
    if (matches(instruction, OP.globalGet, counters.fuel)) return isOutdated ? instruction : read
    if (matches(instruction, OP.globalSet, counters.fuel)) {
      isOutdated = false
      return write
    }
    if (opcode === OP.call || opcode === OP.callIndirect || action?.kind === 'loop') isOutdated = true
    else if (action !== null) {
      if (isOutdated) for (const label of successors(action)) outdatedAt.add(label)
      if (action.kind === 'else') isOutdated = outdatedAt.has(action.otherwise)
      else if (action.kind === 'end')
        isOutdated = outdatedAt.has(action.label) || outdatedAt.has(action.otherwise)
      else if (['br', 'br-table', 'trap', 'yield'].includes(action.kind)) isOutdated = false
    }
    return instruction
  })
}
