/** A volunteer's stored record, and how decisions, invitations and moves change it. */
import type { Digest, NodeId, Timestamp } from '@askee/core'
import type { InheritedTotals, MemberChange, MemberDecision } from '../api.ts'

export interface MemberRecord {
  readonly created: Timestamp
  readonly name?: string | undefined
  readonly label?: string | undefined
  readonly decision?: MemberDecision | undefined
  /** The decisions that `decision` replaced, oldest first. */
  readonly earlier?: readonly MemberDecision[] | undefined
  readonly isForgotten?: true | undefined
  /** The id of the private invitation with which the node joined. */
  readonly invitation?: string | undefined
  /** Set if the node joined with a public invitation, or while its project admitted anyone by default. */
  readonly isPublicMember?: true | undefined
  /** The number of the newest invitation when the node was last removed or forgotten. Only a later one readmits the node. */
  readonly removedAfter?: number | undefined
  /** The researcher's mark, which overrides membership of the fleet. */
  readonly isOwn?: boolean | undefined
  /** The digest of the root that certified the node, and when its certificate expires. */
  readonly fleet?: { readonly root: Digest; readonly until: Timestamp } | undefined
  readonly personality?: { readonly id: NodeId; readonly since: Timestamp } | undefined
  /** Further personalities that move this standing. */
  readonly aliases?: readonly NodeId[] | undefined
  /** The personalities that no longer move this standing. */
  readonly replaced?: readonly NodeId[] | undefined
  /** Set from the replacement of a code that several nodes have used until the researcher decides who owns the standing. */
  readonly isDisputed?: true | undefined
  /** The site whose record applies instead of this one. A site's record names itself. */
  readonly site?: NodeId | undefined
  /** Set once the node is retired, because its standing has moved. */
  readonly successor?: NodeId | undefined
  /** Set if the researcher retired the node, rather than a recovery code. */
  readonly isTransferred?: true | undefined
  /** A retired node's own part of the totals. It does not inherit that part if the standing moves back. */
  readonly earned?: InheritedTotals | undefined
  /** The nodes that had this standing before, and their totals. */
  readonly predecessors?: readonly NodeId[] | undefined
  readonly inherited?: InheritedTotals | undefined
}

/** The status that the researcher's decisions, or a dispute, impose in every mode, if any. */
export function imposedStatus(
  record: MemberRecord | undefined,
): 'admitted' | 'waiting' | 'removed' | 'blocked' | undefined {
  if (record?.decision === 'blocked') return 'blocked'
  if (record?.isForgotten || record?.successor !== undefined) return 'removed'
  if (record?.isDisputed && record.decision !== 'removed') return 'waiting'
  return record?.decision === 'approved' ? 'admitted' : record?.decision
}

export function personalitiesOf({ personality, aliases = [] }: MemberRecord): readonly NodeId[] {
  return personality ? [personality.id, ...aliases] : aliases
}

/** The id of the invitation in which the node takes a place. */
export function placeOf(record: MemberRecord | undefined): string | undefined {
  return record?.isForgotten ? undefined : record?.invitation
}

/** @param invitations the number of the newest invitation */
export function applyDecision(
  record: MemberRecord,
  decision: Exclude<MemberChange['decision'], undefined>,
  invitations: number,
): MemberRecord {
  if (decision === 'forgotten') {
    // This is the way back for an owner whose stolen computer has replaced the recovery code.
    const revived = record.replaced && { aliases: [...(record.aliases ?? []), ...record.replaced] }
    const released = { ...record, ...revived, replaced: undefined, isDisputed: undefined }
    return { ...released, isForgotten: true, removedAfter: invitations }
  }
  const stack = [...(record.earlier ?? []), ...(record.decision === undefined ? [] : [record.decision])]
  if (decision === null) {
    const rest = record.isForgotten ? stack : stack.slice(0, -1)
    // A removed node's stored record may lack its invitation, which it must be able to present again.
    const removedAfter = rest.includes('removed') ? record.removedAfter : undefined
    return {
      ...record,
      decision: rest.at(-1),
      earlier: rest.slice(0, -1),
      isForgotten: undefined,
      removedAfter,
    }
  }
  // Only `block` blocks, so no undo may end there.
  const earlier = stack.filter((one) => one !== decision && one !== 'blocked')
  if (decision === 'approved')
    return { ...record, decision, earlier, isForgotten: undefined, isDisputed: undefined }
  return { ...record, decision, earlier, ...(decision === 'removed' && { removedAfter: invitations }) }
}

/** The record with which a node presents an invitation. A removed node keeps its membership only for an undo. */
export function asApplicant(record: MemberRecord): MemberRecord {
  if (imposedStatus(record) !== 'removed') return record
  const { decision: _, earlier: __, invitation: ___, isForgotten: ____, isOwn, ...rest } = record
  return { ...rest, isPublicMember: undefined, isOwn: isOwn === false ? false : undefined }
}

/** Whether the node is forgotten, with no decision against it. */
export function isOnlyForgotten(record: MemberRecord | undefined): boolean {
  return record?.isForgotten === true && (record.decision ?? 'approved') === 'approved'
}

/** Whether the record holds only what a node gets by joining with a public invitation. */
export function isOnlyPublicMember({ isPublicMember, ...record }: MemberRecord): boolean {
  const { created: _, name: __, personality: ___, ...rest } = record
  return isPublicMember === true && Object.values(rest).every((value) => value === undefined)
}

export function subtractTotals(all: InheritedTotals, part: InheritedTotals | undefined): InheritedTotals {
  if (part === undefined) return all
  const credit = BigInt(all.credit) - BigInt(part.credit)
  return {
    tasks: Math.max(0, all.tasks - part.tasks),
    taskTime: Math.max(0, all.taskTime - part.taskTime),
    credit: String(credit > 0n ? credit : 0n),
  }
}

/** Merges a node's record into its successor's. A decision against either applies, and a fleet certificate does not move. */
export function mergeMembers(from: MemberRecord, to: MemberRecord): MemberRecord {
  const kept: Partial<MemberRecord> = from.isForgotten ? {} : from
  const against = [from, to].flatMap((record) => (record.decision === 'blocked' ? record : []))
  const decided =
    against[0] ?? [from, to].find(({ decision }) => decision === 'removed') ?? (kept.decision ? from : to)
  return {
    ...to,
    created: from.created,
    successor: undefined,
    isTransferred: undefined,
    earned: undefined,
    label: kept.label ?? to.label,
    decision: decided.decision,
    earlier: decided.earlier,
    invitation: kept.invitation ?? to.invitation,
    isPublicMember: kept.isPublicMember ?? to.isPublicMember,
    removedAfter: Math.max(decided.removedAfter ?? 0, to.removedAfter ?? 0) || undefined,
    isOwn: to.isOwn === false ? false : (kept.isOwn ?? to.isOwn),
  }
}
