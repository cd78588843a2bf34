import { OP } from '../instrument/sequences.ts'
import { I64 } from '../opcodes/types.ts'
import type { FunctionContext } from './context.ts'
import { generated, type Instruction, matches } from './instructions.ts'

/**
 * Reads the fuel counter from a local, which is current at every label. Only a call makes it load the global again. The writes
 * remain, because any trap reports the global.
 */
export function forwardFuel(
  list: Instruction[],
  { counters, scratch, metered, prologue }: FunctionContext,
): Instruction[] {
  const read = generated((out) => out.op(OP.localGet, scratch(I64)))
  const write = generated((out) => out.op(OP.localTee, scratch(I64)).op(OP.globalSet, counters.fuel))
  const load = generated((out) => out.op(OP.globalGet, counters.fuel).op(OP.localSet, scratch(I64)))
  prologue.push(load.bytes)
  const out: Instruction[] = []
  let isOutdated = false
  for (let at = 0; at < list.length; at++) {
    const instruction = list[at]!
    const { opcode, action } = instruction
    const isWrite = matches(instruction, OP.globalSet, counters.fuel)
    // A loop that counts in its own local reads the global only to suspend, which is not worth a register.
    const isRead =
      matches(instruction, OP.globalGet, counters.fuel) &&
      !matches(list[at + 1], OP.localGet, metered.fuelLocal)
    const isBranch = action !== null && action.kind !== 'call' && action.kind !== 'yield'
    if (isOutdated && (isRead || isBranch)) out.push(load)
    out.push(isWrite ? write : isRead ? read : instruction)
    if (opcode === OP.call || opcode === OP.callIndirect) isOutdated = true
    else if (isWrite || isRead || isBranch) isOutdated = false
  }
  return out
}
