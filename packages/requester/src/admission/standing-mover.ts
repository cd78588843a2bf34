import type { Clock, NodeId } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { MoveHandler, PersonalityClaim } from '../api.ts'
import { type MemberRecord, mergeMembers, subtractTotals } from './member.ts'
import type { AdmissionStore } from './store.ts'

/** How many retired nodes one standing can leave behind. A move back adds none. */
const MAX_MOVES = 32
const MAX_REPLACEMENTS = 32
/** A claim from further in the future would keep a personality from ever moving again. */
const MAX_CLOCK_SKEW = DAY

interface StandingMoverComponents {
  readonly clock: Clock
  readonly store: () => AdmissionStore
  /** Returns the node's stored record, or a new one. */
  readonly recordOf: (node: NodeId) => MemberRecord
}

/** Version 0.5.0 did not record the order. */
function seniorityOf(node: NodeId, { seniority, predecessors = [] }: MemberRecord): readonly NodeId[] {
  return seniority ?? [...predecessors, node]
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
    const last = this.#storedClaim(claim.personality) ?? previous
    const latest = clock.now() + MAX_CLOCK_SKEW
    if (last === undefined || last.node === claim.node || claim.since > latest) return undefined
    // A claim that was stored under a wrong clock must not hold the standing for years.
    if (claim.since <= last.since && last.since <= latest) return undefined
    if (recordOf(last.node).replaced?.some(({ id }) => id === claim.personality)) return undefined
    return this.#transfer(last.node, claim)
  }

  /** Moves the standing back to a retired node, if only nodes that got it later have used or replaced the claim's personality. */
  reclaim(claim: PersonalityClaim): NodeId | undefined {
    const { recordOf } = this.#components
    let node = claim.node
    for (let moves = 0; moves <= MAX_MOVES; moves++) node = recordOf(node).successor ?? node
    const holder = recordOf(node)
    const order = seniorityOf(node, holder)
    const isLater = (other: NodeId): boolean => order.indexOf(other) > order.indexOf(claim.node)
    const user =
      holder.personality?.id === claim.personality
        ? node
        : holder.replaced?.find(({ id }) => id === claim.personality)?.by
    if (node === claim.node || user === undefined || !isLater(user)) return undefined
    return this.#transfer(node, claim, ({ by }) => !isLater(by))
  }

  /** Binds the standing of `former` to `next`. Returns false if another node has either personality. */
  replace(former: PersonalityClaim, next: PersonalityClaim, previous?: PersonalityClaim): boolean {
    const { node } = former
    const record = this.#components.recordOf(node)
    const { replaced = [] } = record
    if (record.site || replaced.some(({ id }) => id === former.personality)) return true
    const last = this.#storedClaim(former.personality) ?? previous
    if (record.successor || (this.#storedClaim(next.personality)?.node ?? node) !== node) return false
    if (last === undefined) return true
    if (last.node !== node || replaced.length >= MAX_REPLACEMENTS) return false
    const personality = { id: next.personality, since: next.since }
    const changed = { personality, replaced: [...replaced, { id: former.personality, by: node }] }
    this.#components.store().write(['member', node, { ...record, ...changed }])
    return true
  }

  /** @param staysReplaced which of the standing's replaced personalities remain void; default: all */
  #transfer(
    holder: NodeId,
    claim: PersonalityClaim,
    staysReplaced: (replacement: { readonly by: NodeId }) => boolean = () => true,
  ): NodeId | undefined {
    const { recordOf } = this.#components
    const store = this.#components.store()
    const [from, to] = [recordOf(holder), recordOf(claim.node)]
    const isReturn = from.predecessors?.includes(claim.node) === true
    if (from.successor !== undefined || (to.successor !== undefined && !isReturn)) return undefined
    const lineage = [...(to.predecessors ?? []), ...(from.predecessors ?? []), holder]
    const predecessors = lineage.filter((node) => node !== claim.node)
    if (predecessors.length > MAX_MOVES) return undefined
    // This record is written last, so that a move that a crash interrupts is repeated.
    const credit = String(store.creditOf(holder) + BigInt(from.inherited?.credit ?? 0))
    const totals = { ...this.moveOthers(holder, claim.node), credit }
    const retired = {
      created: from.created,
      successor: claim.node,
      earned: subtractTotals(totals, from.inherited),
    }
    store.writeMove(holder, retired, claim.node, {
      ...mergeMembers(from, to),
      personality: { id: claim.personality, since: claim.since },
      predecessors,
      seniority: [...new Set([...seniorityOf(holder, from), claim.node])],
      replaced: from.replaced?.filter(staysReplaced),
      // Version 0.4.0 did not record what a retired node had earned.
      inherited: isReturn ? subtractTotals(totals, to.earned ?? from.inherited) : totals,
    })
    return holder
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
