import type { ByteWriter } from '../binary/writer.ts'
import { OP } from '../instrument/sequences.ts'
import { fromWord, toWord, wordCount } from '../instrument/words.ts'
import { I32, I64 } from '../opcodes/types.ts'
import { emptySet, include, liveLocals, mark } from './liveness.ts'
import type { LoweredFunction, Site } from './model.ts'

/** One frame layout for the calls of a function, so that the code to save and restore it is written once. */
export interface SharedFrame {
  readonly sites: ReadonlySet<Site>
  /** The sites that keep a frame of their own. */
  readonly others: readonly Site[]
  /** The locals that are live at any of `sites`, and those that receive the result of any of their calls. */
  readonly locals: readonly number[]
  readonly results: readonly number[]
}

/** The locals that are saved at a site. The fuel local is not: a resumed loop starts with the new slice. */
export function frameOf({ state, results }: Site, fuelLocal: number): number[] {
  return liveLocals(state).filter((local) => local !== fuelLocal && !results.includes(local))
}

/**
 * Yield points keep their own frames, so that loops carry no dead values. So do calls with a float among their pending operands: at
 * another site its local could hold a NaN that is not canonical, and engines would save different bytes.
 */
export function sharedFrameOf(lowered: LoweredFunction, fuelLocal: number): SharedFrame {
  const { controls, locals, declaredLocals } = lowered
  const calls: Site[] = []
  const others: Site[] = []
  const results = new Set<number>()
  for (const { action } of controls) {
    if (action.kind === 'yield') others.push(action.site)
    if (action.kind !== 'call') continue
    calls.push(action.site)
    if (action.site.results.length > 0) results.add(action.site.results[0] as number)
  }
  const unshared = emptySet(locals.length)
  locals.forEach((type, local) => {
    const isFloatOperand = local >= declaredLocals && type !== I32 && type !== I64 && !results.has(local)
    if (isFloatOperand || local === fuelLocal) mark(unshared, local)
  })
  const sites = new Set<Site>()
  const live = emptySet(locals.length)
  for (const site of calls) {
    if (site.results.length > 1 || site.state.live?.some((word, at) => (word & unshared[at]!) !== 0))
      others.push(site)
    else {
      sites.add(site)
      include(live, site.state)
    }
  }
  return {
    sites,
    others,
    locals: liveLocals({ live }).filter((local) => !results.has(local)),
    results: [...results],
  }
}

/** Copies locals to consecutive i64 globals. @returns the number of globals */
export function toGlobals(
  out: ByteWriter,
  types: ArrayLike<number>,
  locals: readonly number[],
  first: number,
): number {
  let global = first
  for (const local of locals) {
    const type = types[local] as number
    for (let lane = 0; lane < wordCount(type); lane++) {
      toWord(out.u8(OP.localGet).u32(local), type, lane)
      out.u8(OP.globalSet).u32(global++)
    }
  }
  return global - first
}

export function fromGlobals(
  out: ByteWriter,
  types: ArrayLike<number>,
  locals: readonly number[],
  first: number,
): void {
  let global = first
  for (const local of locals) {
    const type = types[local] as number
    for (let lane = 0; lane < wordCount(type); lane++)
      fromWord(out.u8(OP.globalGet).u32(global++), type, lane)
    out.u8(OP.localSet).u32(local)
  }
}
