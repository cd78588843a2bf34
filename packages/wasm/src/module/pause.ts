import { ByteReader } from '../binary/reader.ts'
import { iterateSections } from '../binary/sections.ts'
import { ByteWriter } from '../binary/writer.ts'
import { FUEL_COUNTER_EXPORT } from '../constants.ts'
import { refuseModule } from '../errors.ts'
import { EMPTY_BLOCK_TYPE, OP } from '../instrument/sequences.ts'
import { SECTION_ID } from './model.ts'

/**
 * Rewrites an instrumented task so that it pauses at the first step boundary at which at most `left` fuel remains. The first
 * call of `step` runs up to that boundary. Later calls only report that work remains, so a checkpoint captures exactly the
 * state at that boundary, however late it is requested. The rewrite changes neither the task's fuel use nor its state.
 *
 * @param task a module from `instrument` that exports `step`
 * @param left the remaining fuel at which to pause; with a negative value, the task runs out of fuel instead of pausing
 * @throws AskeeError `wasm/*`
 */
export function withPauseAtFuel(task: Uint8Array, left: bigint): Uint8Array {
  const sections = [...iterateSections(task)]
  const readerOf = (wanted: number): ByteReader => {
    const found = sections.find(({ id }) => id === wanted)
    return new ByteReader(task, found?.start ?? 0, found?.end ?? 0)
  }
  const exported = new Map<string, number>()
  const exports = readerOf(SECTION_ID.export)
  for (let count = exports.u32(); count > 0; count--) {
    const name = exports.name(task.byteLength)
    exports.u8()
    exported.set(name, exports.u32())
  }
  const [step, fuel] = [exported.get('step'), exported.get(FUEL_COUNTER_EXPORT)]
  if (step === undefined || fuel === undefined)
    return refuseModule('wasm/missing-export', task.byteLength, 'no export step')
  // A task imports only functions.
  const imported = sections.some(({ id }) => id === SECTION_ID.import) ? readerOf(SECTION_ID.import).u32() : 0
  const functions = readerOf(SECTION_ID.function)
  const types = Array.from({ length: functions.u32() }, () => functions.u32())

  const out = new ByteWriter(task.byteLength + 128).range(task, 0, 8)
  for (const { id, offset, start, end } of sections) {
    const reader = new ByteReader(task, start, end)
    const content = new ByteWriter(end - start + 128)
    if (id === SECTION_ID.function || id === SECTION_ID.code) {
      content.u32(reader.u32() + 1).range(task, reader.pos, end)
      if (id === SECTION_ID.code) content.sized(pausingBody(step, fuel, left))
      else content.u32(types[step - imported] ?? 0)
    } else if (id === SECTION_ID.export) {
      const count = reader.u32()
      content.u32(count)
      for (let index = 0; index < count; index++) {
        const name = reader.name(task.byteLength)
        content.name(name).u8(reader.u8())
        const own = reader.u32()
        content.u32(name === 'step' ? imported + types.length : own)
      }
    } else {
      out.range(task, offset, end)
      continue
    }
    out.section(id, content.view())
  }
  return out.view().slice()
}

/** Encodes a function that calls `step` until the task ends (returning 0) or at most `left` fuel remains (returning 1). */
function pausingBody(step: number, fuel: number, left: bigint): Uint8Array {
  const out = new ByteWriter(64).u8(0).u8(OP.loop).u8(EMPTY_BLOCK_TYPE)
  out.op(OP.globalGet, fuel).u8(OP.i64Const).s64(left).u8(OP.i64LeS)
  out.u8(OP.if).u8(EMPTY_BLOCK_TYPE).u8(OP.i32Const).u8(1).u8(OP.return).u8(OP.end)
  return out.op(OP.call, step).op(OP.brIf, 0).u8(OP.end).u8(OP.i32Const).u8(0).u8(OP.end).view()
}
