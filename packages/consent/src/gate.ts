import type { NodeId } from '@askee/core'
import type { ConsentClause } from './life/lines.ts'
import type { ConsentPermissions, TaskKind } from './terms.ts'
import type { ConsentClaims } from './token/claims.ts'
import type { VerifiedConsent } from './token/verify.ts'

/** The work to check against a consent. */
export interface WorkRequest {
  readonly requester: NodeId
  readonly kind: TaskKind
  /** The purpose that the requester states. It must equal one of the consent's purposes; its truth cannot be verified. */
  readonly purpose: string
  readonly memoryBytes: number
  readonly durationMs: number
  /** The requester's reputation on this node, from 0 (unknown) to 1. If it is negative, no consent covers the work. */
  readonly requesterReputation: number
}

/** A consent that covers the requested work. */
export interface CoveringConsent {
  readonly claims: ConsentClaims
  /** The consent token as a compact JWS, to present to the requester. */
  readonly token: string
  /** `told` if the consent allows the requester to report this node's reliability to others, otherwise `kept`. */
  readonly conduct: 'told' | 'kept'
  /** Whether the requester may also publish zone notices about this node. Default: false. */
  readonly allowsNotices?: boolean
}

/**
 * Checks that a consent covers a piece of work. It is called before work is offered, accepted, fetched, started, stored
 * or revealed, and every second while the work runs.
 */
export interface ConsentGate {
  /** Returns a live consent that covers the work, if there is one; of several, the one that lasts longest. */
  covering(question: WorkRequest): CoveringConsent | undefined
  /**
   * Checks that a specific consent is still live and covers the work.
   * @param consentId id of any token of the consent
   * @returns the permissions of its newest token
   * @throws AskeeError with a ConsentErrorCode
   */
  check(consentId: string, question: WorkRequest): ConsentPermissions
  /** Whether the consent is revoked or expired, so that its data must be erased. */
  hasEnded(consentId: string): boolean
  /** Returns the limits of the token's consent, even if that has ended, or undefined for an unknown token. */
  limitsOf(consentId: string): ConsentLimits | undefined
}

/** The limits that all tasks under one consent share. They are taken from the consent's newest token. */
export interface ConsentLimits {
  /** The consent's id, which is the same for all its tokens. */
  readonly consent: string
  readonly requester: NodeId
  /** Ids of all the consent's tokens. Storage and traffic under any of them count toward the limits. */
  readonly tokens: readonly string[]
  /** What the accepted text allows beyond running tasks. */
  readonly clauses: readonly ConsentClause[]
  readonly storageBytes: number
  /** Limit on the average traffic to and from the requester, both directions combined. */
  readonly bytesPerSecond: number
}

/** Tokens that no longer allow any work. */
export interface EndedTokensNotice {
  readonly tokens: readonly string[]
  /** Why the tokens ended: `consent/revoked`, `consent/suspended` or `consent/expired`. */
  readonly code: string
}

/** Synchronous notification that a consent has ended, so that listeners can stop its work and erase its data (CON-5). */
export interface ConsentEndNotifier {
  /** Subscribes to ended consents. Returns a function that unsubscribes. */
  onEnded(listener: (ended: EndedTokensNotice) => void): () => void
}

export interface ConsentUseRecorder {
  /**
   * Records that a task is about to start under a consent. The first task of a campaign is written to the consent history at
   * once. Later tasks are counted and written in batches.
   */
  used(consentId: string, use: { readonly campaign: string; readonly purpose: string }): void
}

/** Verifies a peer's token offline, then checks that it is not revoked. The requester does this for every offer. */
export type TokenVerifier = (
  token: string,
  expected: { readonly subject: NodeId; readonly audience: NodeId },
) => Promise<VerifiedConsent>

/** A token that was presented to this node and has since been revoked. */
export interface RevokedToken {
  readonly id: string
  /** The node that presented the token. `id` alone does not identify a token, because issuers choose ids freely. */
  readonly subject: NodeId
}

/** Notifies listeners when a previously verified token is revoked. */
export interface RevocationNotifier {
  onRevoked(listener: (revoked: { readonly tokens: readonly RevokedToken[] }) => void): () => void
}
