import type {
  AdmissionMode,
  AdmissionStatus,
  InheritedTotals,
  Standing,
} from '@askee/compute-protocol/admission'
import type { NodeId, Timestamp } from '@askee/core'

export type { AdmissionMode, AdmissionStatus, InheritedTotals, Standing }

export interface AdmissionPolicy {
  /** The mode of every campaign without its own. Null until the researcher chooses one. */
  readonly mode: AdmissionMode | null
  /** The root certificate, in PEM, of the project's fleet. Its machines count as the researcher's own. */
  readonly fleet: string | null
}

export interface PrivateInvitation {
  readonly id: string
  readonly secret: string
  readonly until: Timestamp
  /** How many machines may join with it, or null for any number. */
  readonly maxMachines: number | null
  /** Whether the machines that join with it are the researcher's own. */
  readonly isOwn: boolean
  /** Makes all its machines one member, with this id and label. */
  readonly site?: { readonly id: NodeId; readonly label: string }
}

/**
 * - `approved`: admitted in every mode.
 * - `removed`: admitted in no mode, until it joins with a private invitation that was created after its removal.
 * - `blocked`: admitted in no mode.
 */
export type MemberDecision = 'approved' | 'removed' | 'blocked'

/** A change to a volunteer's record. Omitted fields stay as they are. */
export interface MemberChange {
  /** `forgotten` removes the node, hides it and frees its place in its invitation. Null undoes the last decision. */
  readonly decision?: MemberDecision | 'forgotten' | null
  readonly label?: string | null
  readonly isOwn?: boolean
}

/** A volunteer that has applied, or that the researcher has decided about. */
export interface Member {
  readonly node: NodeId
  /** Whether a running campaign admits it or, if none runs, the project. */
  readonly status: AdmissionStatus
  readonly standing: Standing
  /** The volunteer's own name for its machine: untrusted text. */
  readonly name: string | undefined
  readonly label: string | undefined
  readonly decision: MemberDecision | undefined
  /** The id of the private invitation with which it joined. */
  readonly invitation: string | undefined
  readonly isOwn: boolean
  /** Set if it waits for the researcher, because it replaced a recovery code that several computers have used. */
  readonly isDisputed?: true
  /** The site that it belongs to. A site's own entry names itself. */
  readonly site?: NodeId | undefined
  /** The site's machine on which it runs, by its own report. */
  readonly host?: string | undefined
  /** When it last applied, or else when its record was created. */
  readonly seen: Timestamp
}

/** A personality's verified statement that it has run on `node` from the time `since`. */
export interface PersonalityClaim {
  readonly personality: NodeId
  readonly node: NodeId
  readonly since: Timestamp
}

/** Moves what else is stored about a node to its successor, and returns the node's totals. It may be called again after a crash. */
export type MoveHandler = (from: NodeId, to: NodeId) => Omit<InheritedTotals, 'credit'>

/** Decides who may work for a requester. Each change is on disk, and in effect, when its method returns. */
export interface Admission {
  /** The mode of every campaign without its own: the one that the researcher chose, or else the default. */
  readonly mode: AdmissionMode
  policy(): AdmissionPolicy
  /** @throws AskeeError `admission/no-fleet` */
  setPolicy(change: Partial<AdmissionPolicy>): void
  addInvitation(invitation: PrivateInvitation): void
  /** Lets no further machine join with the invitation. Those that have joined stay. Ignores an unknown id. */
  withdrawInvitation(id: string): void
  /** The private invitations that are not withdrawn, with the number of machines that joined with each. Default: no expired one. */
  invitations(
    includesExpired?: boolean,
  ): (Omit<PrivateInvitation, 'secret'> & { readonly machines: number })[]
  /** Lets the node join if it has a valid public invitation, and a mode accepts those. That undoes no removal. */
  redeemPublic(node: NodeId): unknown
  change(node: NodeId, change: MemberChange): void
  /**
   * Gives the standing that `former` has or had to `node`, and lifts its block. No earlier recovery code moves it again.
   * @throws AskeeError `admission/not-moved`
   */
  transfer(former: NodeId, node: NodeId): void
  /** The node that has this node's standing now, which is the node itself unless it is retired. */
  holderOf(node: NodeId): NodeId
  /** Whether `transfer` has moved the standing that this node had. */
  isTransferred(node: NodeId): boolean
  /**
   * Moves a personality's standing to the node of a claim that is newer than the known one, and retires its previous node.
   * @param previous the last claim of that personality that is known from elsewhere
   */
  identify(claim: PersonalityClaim, previous?: PersonalityClaim): void
  /**
   * Records that a personality has greeted from a new node. A greeting needs no consent, so the standing stays with the previous
   * node until the new one has applied.
   */
  recordGreeting(claim: PersonalityClaim, previous: PersonalityClaim): void
  /** Moves the standing of `former` to its node, as `identify` does, and lets `next` move it from then on. */
  replacePersonality(
    former: PersonalityClaim,
    next: PersonalityClaim,
    previous?: PersonalityClaim,
  ): ReplacementOutcome
  /** Whether the node waits for the researcher, because it replaced a recovery code that several nodes have used. */
  isDisputed(node: NodeId): boolean
  setMoveHandler(handler: MoveHandler): void
  /** Calls the listener before the record of a site's departed node is deleted. The returned function unsubscribes. */
  onSiteNodeDeleted(listener: (node: NodeId, site: NodeId) => void): () => void
  /** Derives the node's standing from admission, trust and its own report. O(1) for an unrestricted node. */
  standingOf(node: NodeId): Standing
  /** The nodes with more than a public membership, those that applied with a name or in vain, and `others`, unless retired, or forgotten and gone. */
  members(others?: Iterable<NodeId>, includesForgotten?: boolean): Member[]
  /** Whether the node may work for a campaign of this mode, by default the project's. O(1). */
  statusOf(node: NodeId, mode?: AdmissionMode): AdmissionStatus
  /** Whether the node is the researcher's own, and is neither removed nor blocked. O(1). */
  isOwn(node: NodeId): boolean
  /** Calls the listener after each stored change, with the node that it concerns, or undefined if it concerns all or none. */
  onChange(listener: (node: NodeId | undefined) => void): () => void
}

/** `shared`: both personalities move the standing, because the researcher has forgotten the node or it is retired. `refused`: only the former does. */
export type ReplacementOutcome = 'voided' | 'shared' | 'refused'
