import type { Timestamp } from '@askee/core'
import type { ConsentTerms } from '../terms.ts'
import type { ConsentClause } from './lines.ts'

/** The requested terms, with the digest of their manifest. */
export interface RequestedTerms {
  readonly manifest: string
  readonly terms: ConsentTerms
  /** Deadline for granting these terms. */
  readonly until: Timestamp
  /** Set if the user had agreed on a lost computer. The deadline may then differ from the manifest's. */
  readonly isRestored?: true
}

/** The terms that the user was shown before deciding, and the SHA-256 of the consent text that described them. */
export interface ReviewedTerms {
  readonly terms: ConsentTerms
  readonly textDigest: string
  /** What that text allows beyond running tasks. */
  readonly clauses: readonly ConsentClause[]
}

export interface GrantedTerms extends ReviewedTerms {
  readonly manifest: string
  /** Ids of the tokens, newest first: each renewal adds one. */
  readonly tokens: readonly string[]
  /** When the newest token expires. */
  readonly expires: Timestamp
}

/** The life cycle state of one consent. It is stored as JSON. */
export type ConsentState =
  | { readonly phase: 'unknown' }
  | { readonly phase: 'invited'; readonly asked: RequestedTerms }
  | { readonly phase: 'reviewed'; readonly asked: RequestedTerms; readonly shown: ReviewedTerms }
  | { readonly phase: 'granted'; readonly given: GrantedTerms }
  | { readonly phase: 'renewed'; readonly given: GrantedTerms }
  | { readonly phase: 'suspended'; readonly given: GrantedTerms; readonly before: 'granted' | 'renewed' }
  | { readonly phase: 'revoked'; readonly given: GrantedTerms; readonly at: Timestamp }
  /** The consent or invitation has expired. `given` is null for an invitation that was never answered. */
  | { readonly phase: 'expired'; readonly given: GrantedTerms | null; readonly at: Timestamp }
  /** The user declined the invitation, or it was dropped. Opening its manifest again makes a new one. */
  | { readonly phase: 'refused'; readonly at: Timestamp }

export type ConsentPhase = ConsentState['phase']

/** Inputs of the state machine, named after the actions of the TLA+ specification. */
export type ConsentAction =
  | { readonly type: 'Invite'; readonly now: Timestamp; readonly asked: RequestedTerms }
  /** The user is shown the terms, possibly narrowed. */
  | { readonly type: 'Review'; readonly now: Timestamp; readonly shown: ReviewedTerms }
  /** The user agrees to the consent text with digest `textDigest`. `token` is the id of the new token. */
  | {
      readonly type: 'Grant'
      readonly now: Timestamp
      readonly textDigest: string
      readonly token: string
      readonly expires: Timestamp
    }
  | { readonly type: 'Refuse'; readonly now: Timestamp }
  | {
      readonly type: 'Renew'
      readonly now: Timestamp
      readonly terms: ConsentTerms
      readonly token: string
      readonly expires: Timestamp
    }
  | { readonly type: 'Suspend'; readonly now: Timestamp }
  | { readonly type: 'Resume'; readonly now: Timestamp }
  | { readonly type: 'Revoke'; readonly now: Timestamp }
  /** Ends the consent or invitation if it has expired by `now`. */
  | { readonly type: 'Expire'; readonly now: Timestamp }

export type ConsentEffect =
  /** The action is not allowed in this phase, and nothing changed. */
  | { readonly type: 'reject'; readonly code: ActionRejectionCode; readonly text: string }
  /** Open the gate for work under the newest token. */
  | { readonly type: 'open' }
  /** Close the gate: nothing more is accepted, started, stored or revealed under these tokens. */
  | { readonly type: 'close'; readonly tokens: readonly string[]; readonly code: GateClosedErrorCode }
  /** Kill the work that runs under these tokens. */
  | { readonly type: 'kill'; readonly tokens: readonly string[]; readonly code: GateClosedErrorCode }
  /** Erase the data stored under these tokens. */
  | { readonly type: 'erase'; readonly tokens: readonly string[] }
  /** Publish the revocation of these tokens. */
  | { readonly type: 'tell'; readonly tokens: readonly string[] }
  /** Set the consent's entry in the status list. */
  | { readonly type: 'mark'; readonly status: 'valid' | 'invalid' | 'suspended' }
  /** Append an event to the history. */
  | { readonly type: 'record'; readonly act: ConsentEventType }

export type GateClosedErrorCode = 'consent/revoked' | 'consent/suspended' | 'consent/expired'
export type ActionRejectionCode =
  | 'consent/phase'
  | 'consent/text'
  | 'consent/unreviewed'
  | 'consent/widened'
  | 'consent/expired'
  | 'consent/renewals'
  | 'consent/limits'

/** Life cycle events that the history records (CON-7). */
export type ConsentEventType =
  'invited' | 'reviewed' | 'granted' | 'refused' | 'renewed' | 'suspended' | 'resumed' | 'revoked' | 'expired'
