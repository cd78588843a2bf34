import type { NodeId } from '@askee/core'
import type { ConsentPermissions, TaskKind } from './terms.ts'
import type { ConsentClaims } from './token/claims.ts'
import type { VerifiedConsent } from './token/verify.ts'

/** The work to check against a consent. */
export interface WorkRequest {
  readonly requester: NodeId
  readonly kind: TaskKind
  /** The purpose that the requester states. It must equal one of the consent's; its truth cannot be verified. */
  readonly purpose: string
  readonly memoryBytes: number
  readonly durationMs: number
  /** The requester's reputation on this node, from 0 (unknown) to 1. A negative value is covered by no consent. */
  readonly requesterReputation: number
}

/** A consent that covers the requested work. */
export interface CoveringConsent {
  readonly claims: ConsentClaims
  /** The compact JWS, to be shown to the requester. */
  readonly token: string
  /** `told` if the consent allows the requester to report this node's reliability to others. */
  readonly conduct: 'told' | 'kept'
}

/** The admission check. It runs before work is offered, accepted, fetched, started, stored or revealed, and every second while it runs. */
export interface ConsentGate {
  /** Returns a live consent that covers the work, if there is one. */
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
  /** The limits of the whole consent, live or not, by the id of any of its tokens; undefined when it is not held here. */
  limitsOf(consentId: string): ConsentLimits | undefined
}

/** The limits that apply to all tasks of a consent together, from its newest token. */
export interface ConsentLimits {
  /** The consent's id, which is the same for all its tokens. */
  readonly consent: string
  readonly requester: NodeId
  /** All its tokens. Storage and traffic under any of them count. */
  readonly tokens: readonly string[]
  readonly storageBytes: number
  /** Average traffic to and from the requester, combined. */
  readonly bytesPerSecond: number
}

/** Tokens that no longer allow any work. */
export interface EndedConsents {
  readonly tokens: readonly string[]
  /** `consent/revoked`, `consent/suspended`, `consent/expired`. */
  readonly code: string
}

/** Synchronous notification that a consent has ended, so that listeners can stop its work and erase its data (CON-5). */
export interface ConsentEndEvents {
  /** Returns a function that unsubscribes. */
  onEnded(listener: (ended: EndedConsents) => void): () => void
}

/** Records uses of a consent (CON-7). */
export interface ConsentUseRecorder {
  /** Call this before a task starts. A campaign's first use is stored on return; later ones are written in batches. */
  used(consentId: string, use: { readonly campaign: string; readonly purpose: string }): void
}

/** Verifies a token from a peer, offline and then for revocation. The requester does this for every offer. */
export type TokenVerifier = (
  token: string,
  expected: { readonly subject: NodeId; readonly audience: NodeId },
) => Promise<VerifiedConsent>

/** A token that was presented to this node and has since been revoked. */
export interface RevokedToken {
  readonly id: string
  /** The node that presented it. Issuers choose token ids, so an id alone is not unique. */
  readonly subject: NodeId
}

/** Notifies listeners when a previously verified token is revoked. */
export interface RevocationEvents {
  onRevoked(listener: (revoked: { readonly tokens: readonly RevokedToken[] }) => void): () => void
}
