/** The messages between the invitation page and the node that it runs in a Web Worker (apps/tab). */
import type { ConsentPreviewView, ProjectView } from '@askee/client'
import type { Milliseconds } from '@askee/core'

/** What the visitor agreed to. */
export interface TabAgreement {
  /** The signed manifest. */
  readonly manifest: string
  /** The consent text that was shown. */
  readonly terms: string
  readonly processors: number
  /** Whether the page came from the domain that the manifest names. The consent text depends on it. */
  readonly isDomainConfirmed?: boolean | undefined
  /** The secret of a private invitation. */
  readonly secret?: string | undefined
}

/** Why the project gives this tab no work. */
export type TabRefusal =
  | 'waiting'
  | 'invitation-needed'
  | 'invitation-ended'
  | 'invitation-full'
  | 'fleet-only'
  | 'removed'
  | 'blocked'

export interface TabPolicy {
  readonly isPaused: boolean
  /** A hidden page draws nothing, so the node asks the project for progress less often. */
  readonly isVisible: boolean
  /** The largest download that the visitor has allowed. */
  readonly allowedDownloadBytes: number
}

export interface TabStatus {
  readonly isWorking: boolean
  readonly isConnected: boolean
  readonly isFetching: boolean
  readonly tasks: readonly { readonly number: number; readonly cpuTime: Milliseconds }[]
  readonly jobs: ProjectView['jobs']
  /** When the first task was counted. */
  readonly since: number | null
  /** The text of a QR code with which others can join. */
  readonly code: string | undefined
  /** Tasks finished since the page was loaded. */
  readonly completed: number
  /** Time given since the agreement. */
  readonly cpuTime: Milliseconds
  /** The size of a download that waits for the visitor's permission. */
  readonly pendingDownloadBytes: number | null
  readonly isProgramTooLarge: boolean
  readonly refusal: TabRefusal | null
  /** `changed` is the time of the grant or of the last renewal. */
  readonly consent: { readonly expires: number; readonly changed: number; readonly renewalsLeft: number }
}

/** An invitation as the visitor reviews it. */
export interface TabTerms {
  /** The consent text. */
  readonly terms: string
  /** How the terms differ from those that the visitor agreed to before. */
  readonly differences: NonNullable<ConsentPreviewView['differences']>
  /** A task's share of memory for each number of processors on offer, from one up. */
  readonly taskMemoryBytes: readonly number[]
}

export type TabCommand =
  | { readonly type: 'load'; readonly pageUrl: string }
  | {
      readonly type: 'review'
      readonly manifest: string
      readonly isDomainConfirmed: boolean
      /** The manifest that the visitor agreed to before. */
      readonly earlier: string | undefined
    }
  | { readonly type: 'policy'; readonly policy: TabPolicy }
  | {
      readonly type: 'start'
      readonly agreement: TabAgreement
      readonly storage: string
      readonly peers: readonly string[]
    }
  | { readonly type: 'renew' }
  | { readonly type: 'revoke' }

export type TabEvent =
  | ({ readonly type: 'terms' } & TabTerms)
  | { readonly type: 'status'; readonly status: TabStatus }
  | { readonly type: 'failed'; readonly code: string; readonly message: string }
  | { readonly type: 'revoked' }
  /** Requests a worker. The event carries a port for the worker's messages, on which `null` terminates it. */
  | { readonly type: 'spawn'; readonly url: string }

export type HostedWorkerEvent<T = unknown> = { readonly data: T } | { readonly error: string }
