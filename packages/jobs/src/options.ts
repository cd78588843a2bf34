import type { AdmissionModeView } from '@askee/client'
import type { Milliseconds } from '@askee/core'
import type { AssuranceMode, EnginePolicy } from '@askee/requester'
import type { ExecutorPolicy } from '@askee/sandbox'
import type { LimitOptions } from './campaign/limits.ts'
import type { CampaignTermsOptions } from './campaign/terms.ts'
import { DEFAULT_PLACEHOLDER } from './parameters/template.ts'
import type { JobOptions } from './planning/combinations.ts'

/** The options that describe a campaign. */
export interface CampaignOptions extends LimitOptions, CampaignTermsOptions {
  /** The campaign's name in the queue. */
  readonly name?: string
  readonly priority?: number
  /** Cancels the job when this many tasks have failed. */
  readonly maxFailures?: number
  /** Who may take part. Default: the mode of the job's earlier campaigns, or else the project's. */
  readonly admit?: AdmissionModeView
  readonly f: number
  readonly engines: EnginePolicy
  readonly assurance: AssuranceMode
  /** Whether the user has chosen `assurance`, or cannot choose it, so that no other is suggested. */
  readonly isAssuranceFixed?: boolean
  readonly provisional: number
  readonly minReputation: number
  /** If undefined, the campaign lasts as long as it makes progress. */
  readonly deadlineMinutes?: number | undefined
  readonly check?: string
  readonly prove?: 'factors'
  readonly attested?: boolean
  /** Whether the requester repeats tasks to settle disagreements and to audit. Default: true. */
  readonly referee?: boolean
  /** The share of the computations that the requester may repeat, in percent. */
  readonly refereeBudget?: number
}

/** The options of a job. They have the names and meanings of the options of `askee run`. */
export interface RunOptions extends CampaignOptions, JobOptions {
  readonly env?: Readonly<Record<string, string>>
  /** Files and folders that every task finds at their absolute paths. */
  readonly absoluteFiles?: readonly string[]
  /** Patterns for the paths and environment variables that tasks lack on purpose, although this computer has them. */
  readonly absent?: readonly string[]
  /** Whether links may lead outside the named files and folders. */
  readonly followLinks?: boolean
  /** Patterns for the files that receive each task's standard output. */
  readonly results?: string | readonly string[]
  /** Patterns for files that each task writes, which are copied to the same relative paths here. */
  readonly return?: readonly string[]
  /** The interpreter for a script. */
  readonly runtime?: string
  /** Nonzero exit codes that count as success. */
  readonly okExit?: readonly number[]
  /** Whether a local run covers every task, not only the first. */
  readonly all?: boolean
  /** The name of the one task that a local run covers. */
  readonly task?: string
  /** Runs only the tasks that failed or have no result, even if the others came from another program. */
  readonly retryFailed?: boolean
  /** Submits unfinished tasks although another agent has them. */
  readonly resend?: boolean
  /** Whether the output folder belongs to the agent, so that the results in it do not count as fetched. */
  readonly isStaging?: boolean
  readonly executor: ExecutorPolicy
  /** What a difference from the native run causes. Unless it is set, nothing runs outside the sandbox. */
  readonly compare?: 'warn' | 'error' | false
  /** The native build of the program, or the native interpreter of the script. */
  readonly compareWith?: string
  readonly compareTime?: Milliseconds
}

/** The default time budget of the native runs. */
export const DEFAULT_COMPARE_TIME: Milliseconds = 60_000

/** The values of the options that a job's user does not set. */
export const DEFAULT_RUN_OPTIONS = {
  f: 1,
  engines: 'any',
  assurance: 'audited',
  provisional: 1000,
  minReputation: 0,
  placeholder: DEFAULT_PLACEHOLDER,
  executor: 'best',
} as const satisfies RunOptions

/** Returns the assurance level that the options select, or `checked` if a checker or a proof replaces voting. */
export function selectAssuranceLevel(options: CampaignOptions): AssuranceMode | 'checked' {
  return options.check === undefined && options.prove === undefined ? options.assurance : 'checked'
}
