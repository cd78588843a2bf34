import { ByteWriter } from '../binary/writer.ts'
import { HOST_OOM_SENTINEL } from '../constants.ts'
import type { Module } from '../module/model.ts'
import { FUEL_COSTS_V1 } from '../opcodes/costs.ts'
import { I32, I64, V128 } from '../opcodes/types.ts'
import { emitFrameWordAccess } from '../resumable/runtime.ts'
import { LENGTH_OPERAND_UNIT } from './edits.ts'
import type { AddedFunction, InstrumentationPlan } from './plan.ts'
import {
  EMPTY_BLOCK_TYPE,
  emitFuelCharge,
  emitFuelChargeForLength,
  emitFuelCheck,
  type FuelLocation,
  OP,
} from './sequences.ts'
import { emitValueToWord, emitWordToValue } from './words.ts'

/** For each host function that takes a length, the index of that parameter. */
const LENGTH_PARAMETER: ReadonlyMap<string, number> = new Map([
  ['input_read', 2],
  ['shared_read', 2],
  ['output_write', 1],
  ['log', 1],
])

/** Encodes the body of a function that the pass appends, without the length prefix. */
export function encodeAddedFunction(
  added: AddedFunction,
  plan: InstrumentationPlan,
  module: Module,
): Uint8Array {
  const out = new ByteWriter(128)
  if (added.kind === 'import') importWrapper(out, added, plan)
  else if (added.kind === 'grow') growWrapper(out, plan, module.memory?.max ?? 0)
  else if (added.kind === 'entry') entryWrapper(out, added, plan)
  else stateAccess(out, added.kind, plan)
  return out.u8(OP.end).view()
}

type Added<Kind> = AddedFunction & { kind: Kind }

/**
 * Writes a wrapper for the exported `run` or `step`. The wrapper charges and checks fuel before the call, and checks fuel again
 * afterwards. Without the wrapper, a task whose `step` has no calls or loops would never be checked and could run forever.
 */
function entryWrapper(out: ByteWriter, { start, target }: Added<'entry'>, plan: InstrumentationPlan): void {
  const fuel: FuelLocation = { globals: plan.counters, local: 0, isCached: false }
  out.u8(1).u8(1).u8(I64)
  emitFuelCharge(out, fuel, FUEL_COSTS_V1.taskEntry)
  emitFuelCheck(out, fuel)
  if (start !== null && plan.startedGlobal !== null) {
    out.op(OP.globalGet, plan.startedGlobal).u8(OP.i32Eqz).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
    out.u8(OP.i32Const).u8(1).op(OP.globalSet, plan.startedGlobal).op(OP.call, start).u8(OP.end)
  }
  out.op(OP.call, target).op(OP.globalGet, plan.counters.fuel).op(OP.localSet, fuel.local)
  emitFuelCheck(out, fuel)
}

/** Wraps a host function so that it charges fuel for the call, and for the length of the data if it takes a length. */
function importWrapper(out: ByteWriter, added: Added<'import'>, plan: InstrumentationPlan): void {
  const params = plan.types[added.type]?.params.length ?? 0
  const fuel: FuelLocation = { globals: plan.counters, local: params, isCached: false }
  out.u8(1).u8(1).u8(I64)
  emitFuelCharge(out, fuel, FUEL_COSTS_V1.hostCall)
  const length = LENGTH_PARAMETER.get(added.name)
  if (length === undefined) emitFuelCheck(out, fuel)
  else emitFuelChargeForLength(out, fuel, LENGTH_OPERAND_UNIT.memoryBytes, length)
  for (let index = 0; index < params; index++) out.op(OP.localGet, index)
  out.op(OP.call, added.target)
}

/**
 * Writes a wrapper for memory.grow, so that a task never sees the host run out of memory. In that case the wrapper sets the stack
 * global to `HOST_OOM_SENTINEL` and traps.
 */
function growWrapper(out: ByteWriter, { counters: globals }: InstrumentationPlan, maximum: number): void {
  const [delta, before] = [0, 1]
  const fuel: FuelLocation = { globals, local: 2, isCached: false }
  out.u8(2).u8(1).u8(I32).u8(1).u8(I64)
  emitFuelCharge(out, fuel, FUEL_COSTS_V1.memoryGrow)
  emitFuelChargeForLength(out, fuel, LENGTH_OPERAND_UNIT.pages, delta)
  out.op(OP.localGet, delta).op(OP.memoryGrow, 0).op(OP.localTee, before)
  out.u8(OP.i32Const).s32(-1).u8(OP.i32Eq).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  out.op(OP.memorySize, 0).u8(OP.i64ExtendU).op(OP.localGet, delta).u8(OP.i64ExtendU).u8(OP.i64Add)
  out.u8(OP.i64Const).s32(maximum).u8(OP.i64LeU).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  out.u8(OP.i32Const).s32(HOST_OOM_SENTINEL).op(OP.globalSet, globals.stack)
  out.u8(OP.unreachable).u8(OP.end).u8(OP.end).op(OP.localGet, before)
}

/**
 * Writes the function that gets or sets one word of a checkpoint by its index. A linear search is fast enough, because the
 * function runs only once per word and checkpoint.
 */
function stateAccess(out: ByteWriter, kind: 'state-get' | 'state-set', plan: InstrumentationPlan): void {
  const hasFrames = plan.savedBytesGlobal !== null
  out.u8(0)
  plan.state.forEach(({ global, type, lane }, word) => {
    out.op(OP.localGet, 0).u8(OP.i32Const).s32(word).u8(OP.i32Eq).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
    if (kind === 'state-get') emitValueToWord(out.op(OP.globalGet, global), type, lane)
    else {
      if (type === V128 && lane === 1) out.op(OP.globalGet, global)
      emitWordToValue(out.op(OP.localGet, 1), type, lane)
      out.op(OP.globalSet, global)
    }
    if (kind === 'state-get' || hasFrames) out.u8(OP.return)
    out.u8(OP.end)
  })
  if (hasFrames) emitFrameWordAccess(out, kind, plan.state.length)
  else if (kind === 'state-get') out.u8(OP.unreachable)
}
