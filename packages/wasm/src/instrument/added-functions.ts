import { ByteWriter } from '../binary/writer.ts'
import { HOST_OOM_SENTINEL } from '../constants.ts'
import type { Module } from '../module/model.ts'
import { FUEL_COSTS_V1 } from '../opcodes/costs.ts'
import { V128 } from '../opcodes/types.ts'
import { emitFrameWordAccess } from '../resumable/runtime.ts'
import { LENGTH_OPERAND_UNIT } from './edits.ts'
import type { AddedFunction, InstrumentationPlan } from './plan.ts'
import { EMPTY_BLOCK_TYPE, emitFuelCharge, emitFuelChargeForLength, emitFuelCheck, OP } from './sequences.ts'
import { emitValueToWord, emitWordToValue } from './words.ts'

const I32_TYPE = 0x7f
const I64_TYPE = 0x7e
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
  switch (added.kind) {
    case 'import':
      importWrapper(out, added, plan)
      break
    case 'grow':
      growWrapper(out, plan, module.memory?.max ?? 0)
      break
    case 'entry':
      entryWrapper(out, added, plan)
      break
    default:
      stateAccess(out, added.kind, plan)
  }
  return out.u8(OP.end).view().slice()
}

/**
 * Writes a wrapper for the exported `run` or `step`. The wrapper charges and checks fuel before the call, and checks fuel again
 * afterwards. Without the wrapper, a task whose `step` has no calls or loops would never be checked and could run forever.
 */
function entryWrapper(
  out: ByteWriter,
  added: AddedFunction & { kind: 'entry' },
  plan: InstrumentationPlan,
): void {
  const globals = plan.counters
  const place = { local: 0, kept: 'global' } as const
  out.u8(1).u8(1).u8(I64_TYPE)
  emitFuelCharge(out, globals, FUEL_COSTS_V1.taskEntry, place)
  emitFuelCheck(out, globals, place)
  if (added.start !== null && plan.startedGlobal !== null) {
    out.u8(OP.globalGet).u32(plan.startedGlobal).u8(OP.i32Eqz).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
    out.u8(OP.i32Const).u8(1).u8(OP.globalSet).u32(plan.startedGlobal)
    out.u8(OP.call).u32(added.start).u8(OP.end)
  }
  out.u8(OP.call).u32(added.target)
  out.u8(OP.globalGet).u32(globals.fuel).u8(OP.localSet).u32(place.local)
  emitFuelCheck(out, globals, place)
}

/** Wraps a host function so that it charges fuel for the call, and for the length of the data if it takes a length. */
function importWrapper(
  out: ByteWriter,
  added: AddedFunction & { kind: 'import' },
  plan: InstrumentationPlan,
): void {
  const params = plan.types[added.type]?.params.length ?? 0
  const globals = plan.counters
  const local = params
  out.u8(1).u8(1).u8(I64_TYPE)
  const place = { local, kept: 'global' } as const
  emitFuelCharge(out, globals, FUEL_COSTS_V1.hostCall, place)
  const length = LENGTH_PARAMETER.get(added.name)
  if (length === undefined) emitFuelCheck(out, globals, place)
  else emitFuelChargeForLength(out, globals, LENGTH_OPERAND_UNIT.memoryBytes, length, place)
  for (let index = 0; index < params; index++) out.u8(OP.localGet).u32(index)
  out.u8(OP.call).u32(added.target)
}

/**
 * Writes a wrapper for memory.grow, so that a task never sees the host run out of memory. In that case the wrapper sets the stack
 * global to `HOST_OOM_SENTINEL` and traps.
 */
function growWrapper(out: ByteWriter, plan: InstrumentationPlan, maximum: number): void {
  const globals = plan.counters
  const [delta, before, fuel] = [0, 1, 2]
  out.u8(2).u8(1).u8(I32_TYPE).u8(1).u8(I64_TYPE)
  const place = { local: fuel, kept: 'global' } as const
  emitFuelCharge(out, globals, FUEL_COSTS_V1.memoryGrow, place)
  emitFuelChargeForLength(out, globals, LENGTH_OPERAND_UNIT.pages, delta, place)
  out.u8(OP.localGet).u32(delta).u8(0x40).u8(0).u8(OP.localTee).u32(before)
  out.u8(OP.i32Const).s32(-1).u8(OP.i32Eq).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  out.u8(0x3f).u8(0).u8(OP.i64ExtendU).u8(OP.localGet).u32(delta).u8(OP.i64ExtendU).u8(OP.i64Add)
  out.u8(OP.i64Const).s32(maximum).u8(OP.i64LeU).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
  out.u8(OP.i32Const).s32(HOST_OOM_SENTINEL).u8(OP.globalSet).u32(globals.stack)
  out.u8(OP.unreachable).u8(OP.end).u8(OP.end).u8(OP.localGet).u32(before)
}

/**
 * Writes the function that gets or sets one word of a checkpoint by its index. A linear search is fast enough, because the
 * function runs only once per word and checkpoint.
 */
function stateAccess(out: ByteWriter, kind: 'state-get' | 'state-set', plan: InstrumentationPlan): void {
  const hasFrames = plan.savedBytesGlobal !== null
  out.u8(0)
  plan.state.forEach(({ global, type, lane }, word) => {
    out.u8(OP.localGet).u8(0).u8(OP.i32Const).s32(word).u8(OP.i32Eq).u8(OP.if).u8(EMPTY_BLOCK_TYPE)
    if (kind === 'state-get') emitValueToWord(out.u8(OP.globalGet).u32(global), type, lane)
    else {
      if (type === V128 && lane === 1) out.u8(OP.globalGet).u32(global)
      emitWordToValue(out.u8(OP.localGet).u8(1), type, lane)
      out.u8(OP.globalSet).u32(global)
    }
    if (kind === 'state-get' || hasFrames) out.u8(OP.return)
    out.u8(OP.end)
  })
  if (hasFrames) emitFrameWordAccess(out, kind, plan.state.length)
  else if (kind === 'state-get') out.u8(OP.unreachable)
}
