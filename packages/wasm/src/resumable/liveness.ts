import { refuseModule } from '../errors.ts'
import type { ControlAction, Label, LocalSet, LoweredFunction } from './model.ts'

/** Maximum estimated work of one pass of an analysis, which can be quadratic. The limit also bounds memory use. */
const MAX_PASS_WORK = 2 ** 24
const MAX_TOTAL_WORK = 2 ** 30

/** Returns a function that counts the work spent on one module, and throws `wasm/not-checkpointable` beyond the limits. */
export function createWorkBudget(): (work: number) => void {
  let total = 0
  return (work) => {
    total += work
    if (work > MAX_PASS_WORK || total > MAX_TOTAL_WORK)
      refuseModule('wasm/not-checkpointable', 0, 'function with too many locals and branches')
  }
}

/**
 * Computes the live locals at each label, by backward passes until a fixed point. Saving only live locals keeps frames
 * small and registers free.
 * @param spend called before each pass with its estimated work; throws when the module's budget is used up
 */
export function analyzeLiveness(lowered: LoweredFunction, spend: (work: number) => void): void {
  const { controls, accesses, locals, results, top } = lowered
  const live = emptyLocalSet(locals.length)
  let edges = 0
  for (const { action } of controls) edges += action.kind === 'br-table' ? action.labels.length : 1
  for (let isGrowing = true; isGrowing;) {
    spend(edges * live.length + accesses.length)
    isGrowing = false
    clear(live)
    for (const local of results) markLive(live, local)
    for (let index = controls.length - 1; index >= 0; index--) {
      const { action, accessEnd } = controls[index]!
      if (stepBack(action, live)) isGrowing = true
      const accessStart = index === 0 ? 0 : controls[index - 1]!.accessEnd
      for (let at = accessEnd - 1; at >= accessStart; at--) {
        const access = accesses[at] as number
        if (access >= 0) markLive(live, access)
        else live[~access >>> 5]! &= ~(1 << ~access)
      }
    }
    // Only the yield point at the entry branches here, and it runs before anything is written.
    record(top.start, live)
  }
}

export function emptyLocalSet(locals: number): LocalSet {
  // An array that is created with its length would have holes, which slow every access.
  const set: LocalSet = []
  while (32 * set.length < locals) set.push(0)
  return set
}

export function isLive({ live }: Label, local: number): boolean {
  return local >= 0 && ((live?.[local >>> 5] ?? 0) & (1 << local)) !== 0
}

/** The locals that are live at a label, in ascending order. */
export function liveLocals({ live }: Pick<Label, 'live'>): number[] {
  const locals: number[] = []
  for (let index = 0; live !== null && index < live.length; index++)
    for (let rest = live[index]!; rest !== 0; rest &= rest - 1)
      locals.push(index * 32 + 31 - Math.clz32(rest & -rest))
  return locals
}

/** Updates `live` backwards across a control instruction. Returns whether the live set of a loop header grew. */
function stepBack(action: ControlAction, live: LocalSet): boolean {
  switch (action.kind) {
    case 'loop':
      return record(action.level.start, live)
    case 'end':
      record(action.label, live)
      if (action.otherwise !== null) record(action.otherwise, live)
      break
    case 'else':
      record(action.otherwise, live)
      addLiveLocals(clear(live), action.label)
      break
    case 'if':
      addLiveLocals(live, action.otherwise)
      break
    case 'br':
      addLiveLocals(clear(live), action.label)
      break
    case 'br-if':
      addLiveLocals(live, action.label)
      break
    case 'br-table':
      clear(live)
      for (const label of action.labels) addLiveLocals(live, label)
      break
    case 'call':
      record(action.site.state, live)
      break
    // A yield point restarts the header that it is in, which reads nothing that the loop does not.
    case 'yield':
    case 'trap':
      clear(live)
      break
  }
  return false
}

function clear(live: LocalSet): LocalSet {
  for (let index = 0; index < live.length; index++) live[index] = 0
  return live
}

export function markLive(live: LocalSet, local: number): void {
  live[local >>> 5]! |= 1 << local
}

export function addLiveLocals(live: LocalSet, label: Label): void {
  const other = label.live
  if (other !== null) for (let index = 0; index < live.length; index++) live[index]! |= other[index]!
}

/** Stores a copy of `live` as the label's live set, and returns whether that set changed. */
function record(label: Label, live: LocalSet): boolean {
  if (label.live?.every((word, index) => word === live[index])) return false
  label.live = live.slice()
  return true
}
