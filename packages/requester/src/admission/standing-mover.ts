import { AskeeError, type Clock, type NodeId } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { InheritedTotals, MoveHandler, PersonalityClaim, ReplacementOutcome } from '../api.ts'
import { applyDecision, type MemberRecord, mergeMembers, personalitiesOf, subtractTotals } from './member.ts'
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
    const last = this.#lastClaim(claim.personality, previous)
    const latest = clock.now() + MAX_CLOCK_SKEW
    if (last === undefined || last.node === claim.node || claim.since > latest) return undefined
    // A claim that was stored under a wrong clock must not hold the standing for years.
    if (claim.since <= last.since && last.since <= latest) return undefined
    const holder = last.node
    const [from, to] = [recordOf(holder), recordOf(claim.node)]
    if (from.isDisputed || to.replaced?.includes(claim.personality)) return undefined
    const isReturn = from.predecessors?.includes(claim.node) === true
    if (from.successor !== undefined || (to.successor !== undefined && !isReturn)) return undefined
    const lineage = [...(to.predecessors ?? []), ...(from.predecessors ?? []), holder]
    const predecessors = lineage.filter((node) => node !== claim.node)
    if (predecessors.length > MAX_MOVES) return undefined
    const { totals, retired } = this.#retire(holder, claim.node)
    // Otherwise a thief could put the standing out of its owner's reach, by merging it with another.
    const aliases = new Set([...personalitiesOf(from), ...(to.predecessors ? personalitiesOf(to) : [])])
    aliases.delete(claim.personality)
    store.writeMove(holder, retired, claim.node, {
      ...mergeMembers(from, to),
      personality: { id: claim.personality, since: claim.since },
      predecessors,
      aliases: aliases.size > 0 ? [...aliases] : undefined,
      replaced: from.replaced,
      // A stored record may lack what a retired node had earned.
      inherited: isReturn ? subtractTotals(totals, to.earned ?? from.inherited) : totals,
    })
    return holder
  }

  holderOf(node: NodeId): NodeId {
    const { successor } = this.#components.recordOf(node)
    return successor === undefined ? node : this.holderOf(successor)
  }

  isTransferred(node: NodeId): boolean {
    const { successor, isTransferred } = this.#components.recordOf(node)
    return successor !== undefined && (isTransferred ?? this.isTransferred(successor))
  }

  /**
   * Gives the standing that `former` has or had to `node`, on the researcher's decision, and lifts its block. A thief of the disk
   * has every earlier personality too, so none of them moves the standing again.
   * @returns the node that was retired
   * @throws AskeeError `admission/not-moved`
   */
  transfer(former: NodeId, node: NodeId): NodeId {
    const { recordOf } = this.#components
    const holder = this.holderOf(former)
    const [from, to] = [recordOf(holder), recordOf(node)]
    if (from.site || to.site)
      throw new AskeeError('admission/not-moved', 'the membership of a site cannot move')
    // A thief who replaces a stolen code first has retired its owner's computer.
    const isReturn = from.isDisputed === true && from.predecessors?.includes(node) === true
    if (holder === node || (to.successor !== undefined && !isReturn)) {
      const text = `${node} has this membership already, or is retired. After a theft, name a new identity that has not used the old recovery code`
      throw new AskeeError('admission/not-moved', text)
    }
    const replaced = [...new Set([...(from.replaced ?? []), ...personalitiesOf(from)])]
    const { totals, retired } = this.#retire(holder, node)
    const transferred: MemberRecord = { ...retired, isTransferred: true }
    this.#components.store().writeMove(holder, transferred, node, {
      ...mergeMembers(from.decision === 'blocked' ? applyDecision(from, null, 0) : from, to),
      personality: to.personality && !replaced.includes(to.personality.id) ? to.personality : undefined,
      predecessors: [...(to.predecessors ?? []), ...(from.predecessors ?? []), holder].filter(
        (one) => one !== node,
      ),
      aliases: undefined,
      replaced: [...(to.replaced ?? []), ...replaced],
      inherited: isReturn ? subtractTotals(totals, to.earned ?? from.inherited) : totals,
    })
    return holder
  }

  /**
   * A volunteer repeats its replacement in case this project was restored, which must not move the standing.
   * @returns the outcome, or undefined if the replacement has yet to be made
   */
  answerRepetition(former: PersonalityClaim, next: PersonalityClaim): ReplacementOutcome | undefined {
    const node = this.holderOf(former.node)
    const holder = this.#components.recordOf(node)
    const valid = personalitiesOf(holder)
    if (!valid.includes(next.personality) && !holder.replaced?.includes(former.personality)) return undefined
    if (!valid.includes(former.personality)) return 'voided'
    return holder.isForgotten || node !== former.node ? 'shared' : undefined
  }

  /**
   * Voids `former`, and gives its standing to `next`. Once a standing has moved, the owner and a thief look alike, because either
   * may have come to this project first. It then neither works nor moves until the researcher decides.
   */
  replace(former: PersonalityClaim, next: PersonalityClaim, previous?: PersonalityClaim): ReplacementOutcome {
    const { node } = former
    const store = this.#components.store()
    const record = this.#components.recordOf(node)
    const { replaced = [], aliases = [] } = record
    const last = this.#lastClaim(former.personality, previous)
    if (record.site || last === undefined) return 'voided'
    if (last.node !== node && replaced.includes(former.personality)) return 'voided'
    const nextNode = this.#storedClaim(next.personality)?.node
    if (record.successor || last.node !== node || (nextNode ?? node) !== node) return 'refused'
    if (replaced.length + aliases.length >= MAX_REPLACEMENTS) return 'refused'
    const hasMoved = record.predecessors !== undefined || aliases.length > 0
    const voided = new Set([...replaced, ...(hasMoved ? personalitiesOf(record) : []), former.personality])
    voided.delete(next.personality)
    const changed: MemberRecord = {
      ...record,
      personality: { id: next.personality, since: next.since },
      aliases: undefined,
      replaced: [...voided],
      ...(hasMoved && { isDisputed: true }),
    }
    store.write(['member', node, changed])
    return 'voided'
  }

  /** Stores a member's first personality, unless another node has it. Other volunteers are recognized as partners. */
  bind({ node, personality: id, since }: PersonalityClaim, record: MemberRecord | undefined): void {
    if (
      record === undefined ||
      record.site ||
      record.personality ||
      record.successor ||
      record.replaced?.includes(id) ||
      this.#storedClaim(id)
    )
      return
    this.#components.store().write(['member', node, { ...record, personality: { id, since } }])
  }

  /** Moves what other stores hold. The caller then writes the records, so that a move that a crash interrupts is repeated. */
  #retire(holder: NodeId, successor: NodeId): { totals: InheritedTotals; retired: MemberRecord } {
    const { created, inherited } = this.#components.recordOf(holder)
    const credit = String(this.#components.store().creditOf(holder) + BigInt(inherited?.credit ?? 0))
    const totals = { ...this.moveOthers(holder, successor), credit }
    return { totals, retired: { created, successor, earned: subtractTotals(totals, inherited) } }
  }

  /** @param previous the personality's last greeting, which counts only if its node has not replaced it since */
  #lastClaim(personality: NodeId, previous?: PersonalityClaim): PersonalityClaim | undefined {
    const isVoid = previous && this.#components.recordOf(previous.node).replaced?.includes(personality)
    return this.#storedClaim(personality) ?? (isVoid ? undefined : previous)
  }

  #storedClaim(personality: NodeId): PersonalityClaim | undefined {
    const { aliases, personalities } = this.#components.store()
    for (const node of [aliases.get(personality), personalities.get(personality)]) {
      const record = node && this.#components.recordOf(node)
      if (node && record?.personality && personalitiesOf(record).includes(personality))
        return { personality, node, since: record.personality.since }
    }
    return undefined
  }
}
