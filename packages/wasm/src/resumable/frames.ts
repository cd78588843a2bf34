import type { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { checkpointWordCount, emitValueToWord, emitWordToValue } from '../instrument/words.ts'
import type { Module } from '../module/model.ts'
import { I32, I64 } from '../opcodes/types.ts'
import { addLiveLocals, emptyLocalSet, liveLocals, markLive } from './liveness.ts'
import type { LoweredFunction, SuspensionPoint } from './model.ts'

/** A stack frame layout that several calls in a function share, so that the code to save and restore it is written once. */
export interface SharedFrame {
  readonly sites: ReadonlySet<SuspensionPoint>
  /** The suspension points that have their own frame layout. */
  readonly others: readonly SuspensionPoint[]
  /** The locals that are live at any of `sites`, except for those that receive call results. */
  readonly locals: readonly number[]
  readonly results: readonly number[]
}

/** Returns the locals to save at a suspension point. The fuel local is excluded, because each step gets new fuel. */
export function localsToSave({ state, results }: SuspensionPoint, fuelLocal: number): number[] {
  return liveLocals(state).filter((local) => local !== fuelLocal && !results.includes(local))
}

/**
 * Chooses one layout of the saved stack frame that as many of a function's calls as possible can share.
 *
 * Two kinds of suspension point keep a layout of their own:
 * - Fuel checks, so that loops keep no unused values alive.
 * - Calls with a float operand on the stack. At the other calls, the local for that operand could hold a non-canonical NaN,
 *   which would make checkpoints differ between engines.
 */
export function planSharedFrame(lowered: LoweredFunction, fuelLocal: number): SharedFrame {
  const { controls, locals, declaredLocals } = lowered
  const calls: SuspensionPoint[] = []
  const others: SuspensionPoint[] = []
  const results = new Set<number>()
  for (const { action } of controls) {
    if (action.kind === 'yield') others.push(action.site)
    if (action.kind !== 'call') continue
    calls.push(action.site)
    if (action.site.results.length > 0) results.add(action.site.results[0] as number)
  }
  const unshared = emptyLocalSet(locals.length)
  locals.forEach((type, local) => {
    const isFloatOperand = local >= declaredLocals && type !== I32 && type !== I64 && !results.has(local)
    if (isFloatOperand || local === fuelLocal) markLive(unshared, local)
  })
  const sites = new Set<SuspensionPoint>()
  const live = emptyLocalSet(locals.length)
  for (const site of calls) {
    if (site.results.length > 1 || site.state.live?.some((word, at) => (word & unshared[at]!) !== 0))
      others.push(site)
    else {
      sites.add(site)
      addLiveLocals(live, site.state)
    }
  }
  const saved = liveLocals({ live }).filter((local) => !results.has(local))
  return { sites, others, locals: saved, results: [...results] }
}

/** The number of 64-bit words that hold the results of any of the module's functions. */
export function maxResultWords({ types }: Module): number {
  const words = types.map(({ results }) => results.reduce((sum, type) => sum + checkpointWordCount(type), 0))
  return Math.max(0, ...words)
}

type Numbers = readonly number[] | Uint8Array

/** Writes code that copies locals to consecutive i64 globals. Returns the number of globals used. */
export function emitLocalsToGlobals(out: ByteWriter, types: Numbers, locals: Numbers, first: number): number {
  let global = first
  for (let at = 0; at < locals.length; at++) {
    const local = locals[at] as number
    const type = types[local] as number
    for (let lane = 0; lane < checkpointWordCount(type); lane++) {
      emitValueToWord(out.op(OP.localGet, local), type, lane)
      out.op(OP.globalSet, global++)
    }
  }
  return global - first
}

export function emitGlobalsToLocals(out: ByteWriter, types: Numbers, locals: Numbers, global: number): void {
  for (let at = 0; at < locals.length; at++) {
    const local = locals[at] as number
    const type = types[local] as number
    for (let lane = 0; lane < checkpointWordCount(type); lane++)
      emitWordToValue(out.op(OP.globalGet, global++), type, lane)
    out.op(OP.localSet, local)
  }
}
