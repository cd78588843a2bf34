import type { AuditSink, Clock, Logger, NodeId, Random, Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { Database } from '@askee/store'
import type { ConsentEndNotifier, ConsentGate, ConsentUseRecorder } from '../gate.ts'
import type { TermDifference } from '../intersect.ts'
import type { ConsentChoices, ConsentTerms } from '../terms.ts'
import type { ConsentClaims } from '../token/claims.ts'
import type { ConsentHistory } from './history.ts'
import type { Decision } from './last-choice.ts'
import type { ConsentClause, CpuLimitEnforcement, DomainConfirmation, Intermediaries } from './lines.ts'
import type { ConsentManifest } from './manifest.ts'
import type { ConsentPhase } from './state.ts'

export interface ConsentRegistryComponents {
  /** A database that was migrated with `CONSENT_MIGRATIONS`. */
  readonly database: Database
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** The owner of this machine. Only grants signed with this key are accepted. */
  readonly volunteer: Identity
  /** Receives a copy of every history entry. */
  readonly audit: AuditSink
}

export interface ConsentRegistryInit {
  /** This node's id. */
  readonly subject: NodeId
}

/** A read-only view of a consent, in any phase from invitation to expiry. */
export interface ConsentEntry {
  /** The consent's id, which users see. It is the id of the first token, and does not change on renewal. */
  readonly id: string
  readonly phase: ConsentPhase
  /** Whether the consent allows work now. */
  readonly live: boolean
  readonly manifest: ConsentManifest
  /** The signed manifest. */
  readonly signed: string
  /** The granted terms. Before the grant, the terms last shown to the user, or the requested terms if none were shown yet. */
  readonly terms: ConsentTerms
  /** The claims of the newest token, or null before the grant. */
  readonly claims: ConsentClaims | null
  readonly token: string | null
  /** Ids of all the consent's tokens, newest first. */
  readonly tokens: readonly string[]
  /** The consent's pre-signed revocation certificate, or null before the grant. */
  readonly certificate: string | null
  readonly changed: Timestamp
  /** The earlier terms and the deadline of an unanswered invitation that `reoffer` opened. */
  readonly restored?: { readonly terms: ConsentTerms; readonly until: Timestamp }
  /** What the accepted text allows beyond running tasks. Empty before the grant. */
  readonly clauses: readonly ConsentClause[]
  /** What the user chose when granting or renewing it. */
  readonly decision?: Decision | undefined
}

export interface ConsentReview {
  readonly id: string
  /** The exact consent text to show to the user. */
  readonly text: string
  readonly textDigest: string
  readonly terms: ConsentTerms
  /** How these terms differ from those that the user last chose for the requester. Null if there are none. */
  readonly differences: readonly TermDifference[] | null
}

/** A revocation made on this node, as it is published to the mesh. */
export interface OwnRevocation {
  /** The consent's requester, or null if all consents were revoked at once. */
  readonly requester: NodeId | null
  readonly tokens: readonly string[]
  readonly certificate: string
  readonly until: Timestamp
}

/**
 * Manages the life cycle of the owner's consents. Unless noted otherwise, a failed operation throws an AskeeError with a
 * ConsentErrorCode and changes nothing.
 */
export interface ConsentRegistry extends ConsentGate, ConsentEndNotifier, ConsentUseRecorder {
  /**
   * Opens an invitation from a signed manifest. Opening the same manifest twice returns the same invitation. This undoes a
   * refusal, so a caller that acts without the user must skip the manifests that `list` knows.
   */
  invite(manifest: string): ConsentEntry
  /**
   * Opens an invitation that the user had accepted on a lost computer, with the choices made there. It grants nothing. The
   * manifest may have expired, because consents outlast their invitations.
   */
  reoffer(manifest: string, choices: ConsentChoices): ConsentEntry
  /** Creates an invitation from terms that the owner wrote. */
  propose(requester: NodeId, terms: ConsentTerms): ConsentEntry
  /**
   * Narrows an invitation's terms by the user's choices, and returns the consent text to show for them. A term that `choices`
   * omits stays as the user last chose it. Call this before `grant`, which grants only the terms that were shown.
   * @param processor whether this machine enforces the consent's CPU limit; default: not enforced
   * @param domain whether the manifest's domain is confirmed as the requester's; default: unconfirmed
   */
  review(
    id: string,
    choices: ConsentChoices,
    containment: 'contained' | 'process' | 'browser',
    processor?: CpuLimitEnforcement,
    domain?: DomainConfirmation,
    intermediaries?: Intermediaries,
  ): ConsentReview
  /**
   * Grants the terms that `review` last returned for this invitation.
   * @param shown SHA-256 of the text that the user agreed to
   */
  grant(id: string, shown: string): ConsentEntry
  /** Declines an invitation. */
  refuse(id: string, reason: string): ConsentEntry
  /** Issues the next token, with the same or narrower terms, and within the user's last choice. Wider terms need a new consent. */
  renew(id: string, choices?: ConsentChoices): ConsentEntry
  /**
   * Continues an expired consent with one of its renewals. Expiry is final, so this returns a new consent under the same text.
   * @throws AskeeError `consent/phase` if the user has since agreed to the same purpose or ended a consent of the requester,
   *   `consent/renewals`
   */
  reinstate(id: string, choices?: ConsentChoices): ConsentEntry
  suspend(id: string, reason: string): ConsentEntry
  resume(id: string): ConsentEntry
  /**
   * Revokes a consent. On return the gate is closed, listeners were notified to kill its work, and the change is
   * stored.
   * @throws AskeeError `consent/not-written` if only the write failed; `sweep` retries it
   */
  revoke(id: string, reason: string): ConsentEntry
  /** Revokes all consents and raises the epoch, which also revokes tokens that this database does not know. */
  revokeAll(reason: string): readonly ConsentEntry[]
  /**
   * Suspends all live consents after the database was restored from a backup, because the owner may have revoked them since
   * the backup. Later grants get an epoch above any that was published. All changes are stored when this returns.
   * @returns the suspended consents
   * @throws AskeeError `consent/not-written` if a write failed. The consents are suspended anyway; call again to retry the
   *   write.
   */
  suspendAfterRestore(reason: string): readonly ConsentEntry[]
  /**
   * Applies a revocation certificate that came from a peer, if this machine's owner signed it. This is needed because a
   * database restored from a backup may still show revoked consents as granted. Certificates of other owners are ignored.
   * @throws AskeeError with a ConsentErrorCode; `consent/not-written` if the revocation took effect but could not be stored
   */
  learn(certificate: string): void
  /**
   * If a consent has ended but its new state could not be stored, tries again to store it.
   * @throws AskeeError `consent/not-written`
   */
  settle(id: string): void
  /** Marks overdue consents as expired, retries failed writes, and stores how often each consent was used. */
  sweep(): void
  list(): readonly ConsentEntry[]
  /** Whether this requester holds a live consent. Cheap enough to call for every peer and message. */
  hasLiveConsent(requester: NodeId): boolean
  /** Returns the consent with this id or unique id prefix. */
  show(id: string): ConsentEntry
  readonly history: ConsentHistory
  /** Subscribes to revocations. Listeners are called after the attempt to store a revocation, even if that write failed. */
  onRevoked(listener: (revocation: OwnRevocation) => void): () => void
  /** Revocations whose tokens have not expired yet, and which must therefore still be published. */
  revocations(): readonly OwnRevocation[]
  /** Returns the signed status list of this node's consents. @param key the signing key; default: the owner's */
  statusList(key?: Identity): string
  readonly statusUri: string
}
