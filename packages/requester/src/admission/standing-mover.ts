import type { Clock, NodeId } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { MoveHandler, PersonalityClaim } from '../api.ts'
import { type MemberRecord, mergeMembers, subtractTotals } from './member.ts'
import type { AdmissionStore } from './store.ts'

/** How many retired nodes one standing can leave behind. A move back adds none. */
const MAX_MOVES = 32
/** A claim from further in the future would keep a personality from ever moving again. */
const MAX_CLOCK_SKEW = DAY

interface StandingMoverComponents {
  readonly clock: Clock
  readonly store: () => AdmissionStore
  /** Returns the node's stored record, or a new one. */
  readonly recordOf: (node: NodeId) => MemberRecord
}

/** Tracks which node has each personality's standing, and moves it when the personality is restored on another node. */
export class StandingMover {
  readonly #components: StandingMoverComponents
  /** Moves what other stores hold about the node, such as its reputation. */
  moveOthers: MoveHandler = () => ({ tasks: 0, taskTime: 0 })

  constructor(components: StandingMoverComponents) {
    this.#components = components
  }

  /** Moves the standing to the claim's node, if the claim is the newest. Returns the node that was retired, if any. */
  move(claim: PersonalityClaim, previous?: PersonalityClaim): NodeId | undefined {
    const { clock, recordOf } = this.#components
    const store = this.#components.store()
    const last = this.#storedClaim(claim.personality) ?? previous
    const latest = clock.now() + MAX_CLOCK_SKEW
    if (last === undefined || last.node === claim.node || claim.since > latest) return undefined
    // A claim that was stored under a wrong clock must not hold the standing for years.
    if (claim.since <= last.since && last.since <= latest) return undefined
    const [from, to] = [recordOf(last.node), recordOf(claim.node)]
    const isReturn = from.predecessors?.includes(claim.node) === true
    if (from.successor !== undefined || (to.successor !== undefined && !isReturn)) return undefined
    const lineage = [...(to.predecessors ?? []), ...(from.predecessors ?? []), last.node]
    const predecessors = lineage.filter((node) => node !== claim.node)
    if (predecessors.length > MAX_MOVES) return undefined
    // This record is written last, so that a move that a crash interrupts is repeated.
    const credit = String(store.creditOf(last.node) + BigInt(from.inherited?.credit ?? 0))
    const totals = { ...this.moveOthers(last.node, claim.node), credit }
    const retired = {
      created: from.created,
      successor: claim.node,
      earned: subtractTotals(totals, from.inherited),
    }
    store.writeMove(last.node, retired, claim.node, {
      ...mergeMembers(from, to),
      personality: { id: claim.personality, since: claim.since },
      predecessors,
      // Version 0.4.0 did not record what a retired node had earned.
      inherited: isReturn ? subtractTotals(totals, to.earned ?? from.inherited) : totals,
    })
    return last.node
  }

  /** Stores a member's first personality, unless another node has it. Other volunteers are recognized as partners. */
  bind({ node, personality: id, since }: PersonalityClaim, record: MemberRecord | undefined): void {
    if (
      record === undefined ||
      record.site ||
      record.personality ||
      record.successor ||
      this.#storedClaim(id)
    )
      return
    this.#components.store().write(['member', node, { ...record, personality: { id, since } }])
  }

  #storedClaim(personality: NodeId): PersonalityClaim | undefined {
    const node = this.#components.store().personalities.get(personality)
    const stored = node && this.#components.recordOf(node).personality
    return node && stored?.id === personality ? { personality, node, since: stored.since } : undefined
  }
}
