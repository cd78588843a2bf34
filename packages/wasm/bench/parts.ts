/** Builds modules with only some parts of the pass, to measure their cost. Such modules are not deterministic. */
import { joinParts } from '../src/binary/chunked-writer.ts'
import { OP } from '../src/instrument/sequences.ts'
import { lowerCode } from '../src/lower/module.ts'
import { lowerSections } from '../src/lower/sections.ts'
import { admitModule } from '../src/module/admission.ts'
import { decodeModule } from '../src/module/decode.ts'
import type { Optimization } from '../src/optimize/context.ts'
import { forwardFuel } from '../src/optimize/fuel.ts'
import { predictNaNTests } from '../src/optimize/hints.ts'
import { generated, matches } from '../src/optimize/instructions.ts'
import { threadJumps } from '../src/optimize/jumps.ts'
import { deferNaNChecks, withoutNaNChecks } from '../src/optimize/nan.ts'
import { makeResumable } from '../src/resumable/module.ts'

const [DROP, TRAP] = [generated((out) => out.u8(OP.drop)), generated((out) => out.u8(OP.unreachable))]

const removeNaNChecks: Optimization = (list, { metered }) => withoutNaNChecks(list, metered.nanLocals)

/** Makes the stack budget a constant, so that the engine removes its accounting. */
const removeStackLimit: Optimization = (list, { counters, metered }) =>
  list.map((instruction) => {
    if (matches(instruction, OP.globalSet, counters.stack)) return DROP
    if (!matches(instruction, OP.globalGet, counters.stack)) return instruction
    return generated((out) => out.u8(OP.i32Const).s32(metered.frameBytes))
  })

/** Also empties the resume dispatch, which would branch to the removed points. */
const removeSuspensions: Optimization = (list, { lowered: { top } }) => {
  const loops = list.flatMap(({ action }) => (action?.kind === 'loop' ? [action.level] : []))
  for (const level of [top, ...loops]) {
    level.entries.length = 0
    for (const label of level.targets.splice(0)) {
      if (label === top.before) level.targets.push(label)
      else label.isHoisted = false
    }
  }
  return list
    .filter(({ action }) => action?.kind !== 'call')
    .map((one) => (one.action?.kind === 'yield' ? TRAP : one))
}

/** Instruments and optimizes a task without these parts, and without checkpoints: its first step runs to the end. */
export function instrumentWithout(task: Uint8Array, parts: readonly ('stack' | 'nan')[]): Uint8Array {
  const module = decodeModule(task)
  const optimizations = [
    parts.includes('nan') ? removeNaNChecks : deferNaNChecks,
    predictNaNTests,
    threadJumps,
    forwardFuel,
    removeSuspensions,
  ]
  if (parts.includes('stack')) optimizations.push(removeStackLimit)
  const optimizer = { optimizations, isCheapToSave: () => true }
  const options = { sliceFuel: 2 ** 60, compactFrom: Infinity, optimizer }
  return joinParts(makeResumable(module, admitModule(module, 'askee'), options).parts)
}

/** Adds the checks for exceptions and `proc_exit` to a WASI program, but not the adapter. */
export function lowerExceptionsAndExit(program: Uint8Array): Uint8Array {
  const lowered = lowerSections(program)
  return lowerCode(
    lowered,
    lowered.module.imports.flatMap(({ name }, index) => (name === 'proc_exit' ? [index] : [])),
  )
}
