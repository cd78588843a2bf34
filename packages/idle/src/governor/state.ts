import type { Timestamp } from '@askee/core'
import type { RuleReasonCode } from './rules/rules.ts'

/** The sources of reasons for or against work, in order of precedence. The first that blocks work determines the state. */
export const REASON_SOURCES = ['consent', 'stop', 'person', 'safety', 'rules', 'work'] as const
export type ReasonSource = (typeof REASON_SOURCES)[number]

/** The stable identifier of a reason, of the form `source/cause`. */
export type GovernorReasonCode =
  | RuleReasonCode
  | `consent/${'none' | 'expired' | 'suspended' | 'impostor'}`
  | `stop/${'paranoid' | 'restart'}`
  | `person/${'paused' | 'finishing' | 'finished' | 'run-anyway'}`
  | `safety/${'log-held' | 'data-damaged' | 'felt-late' | 'felt-memory'}`
  | `rules/${'looking' | 'away' | 'beside-you'}`
  | `work/${'running' | 'transferring' | 'none' | 'uncovered' | 'reputation'}`
  | `work/${'requester-away' | 'requester-isolated' | 'limited-relay' | 'own-network'}`

/** One reason why this machine is working, is not working, or is restricted (GOV-4). */
export interface GovernorReason {
  readonly code: GovernorReasonCode
  readonly source: ReasonSource
  readonly since: Timestamp
  /** When the reason expires; null if never or unknown. */
  readonly until: Timestamp | null
  readonly measured: number | string | null
  readonly threshold: number | string | null
  /**
   * What the reason does to tasks: `stop` ends running tasks, `freeze` suspends them, and `finish` lets them complete. The
   * other two values change nothing: `wait` explains why there is no work, and `work` explains why the machine works.
   */
  readonly action: 'stop' | 'freeze' | 'finish' | 'wait' | 'work'
}

export interface OverrideOptions {
  /** Whether the rules that limit traffic still apply. Default: false. */
  readonly keepTrafficRules?: boolean | undefined
}

/** The user's latest pause, finish or run-anyway command. It persists across restarts. */
export type UserOverride =
  | { readonly type: 'pause'; readonly since: Timestamp; readonly until: Timestamp | null }
  /** Lets running tasks finish. `anyway` is the end of a replaced run-anyway override; until then they ignore the rules. */
  | ({
      readonly type: 'finish'
      readonly since: Timestamp
      readonly anyway?: Timestamp | undefined
    } & OverrideOptions)
  /** Ignore the rules until the given time. */
  | ({ readonly type: 'run'; readonly since: Timestamp; readonly until: Timestamp } & OverrideOptions)

/**
 * Which tasks may run. `all`: every task. `begun`: only tasks that have already started. `frozen`: no task, but started tasks
 * stay in memory. `nothing`: no task, and started tasks are stopped.
 */
export type WorkPermissionLevel = 'all' | 'begun' | 'frozen' | 'nothing'

export interface GovernorVerdict {
  /** The machine's overall state. `unused` means that no consent is live. */
  readonly state: 'working' | 'waiting' | 'paused' | 'finishing' | 'unused'
  /** When this state began. */
  readonly since: Timestamp
  /** When the current pause expires. */
  readonly until: Timestamp | null
  /** When the last blocking reason expires; null if any of them has no expiry. */
  readonly next: Timestamp | null
  /** All current reasons. The first one determines the state. */
  readonly reasons: readonly [GovernorReason, ...GovernorReason[]]
  readonly admitted: WorkPermissionLevel
}

export interface GovernorState {
  readonly wish: UserOverride | null
  /** The latest reasons from each source. */
  readonly reported: Partial<Readonly<Record<ReasonSource, readonly GovernorReason[]>>>
  /** Number of running tasks. */
  readonly running: number
  /** When the machine last went from running no tasks to running some, or the reverse. */
  readonly turned: Timestamp
  readonly verdict: GovernorVerdict
}

/** A reason as its source reports it. The state machine adds the source and the start time. */
export type ReportedReason = Omit<GovernorReason, 'since' | 'source'>

export type GovernorEvent =
  | { readonly type: 'Pause'; readonly now: Timestamp; readonly until: Timestamp | null }
  | { readonly type: 'Finish'; readonly now: Timestamp }
  | { readonly type: 'Resume'; readonly now: Timestamp }
  | ({ readonly type: 'RunAnyway'; readonly now: Timestamp; readonly until: Timestamp } & OverrideOptions)
  /** Replaces all reasons that this source has reported. */
  | {
      readonly type: 'Report'
      readonly now: Timestamp
      readonly source: Exclude<ReasonSource, 'person'>
      readonly reasons: readonly ReportedReason[]
    }
  | { readonly type: 'Run'; readonly now: Timestamp; readonly running: number }
  /** Re-evaluates the state at the given time. */
  | { readonly type: 'Look'; readonly now: Timestamp }

export type GovernorEffect =
  /** Enforce which work may run. This is always the first effect. */
  | { readonly type: 'admit'; readonly work: WorkPermissionLevel }
  /** Persist the user's override. */
  | { readonly type: 'remember'; readonly wish: UserOverride | null }
  /** Notify listeners that the governor's decision changed. */
  | { readonly type: 'tell' }
