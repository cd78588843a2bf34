import type { ExecutorPolicy } from '@askee/sandbox'
import type { CampaignOptions } from '../campaign-options.ts'
import type { JobOptions } from './jobs.ts'

/** The parsed options of `askee run`. */
export interface RunOptions extends CampaignOptions, JobOptions {
  readonly env?: Readonly<Record<string, string>>
  /** The interpreter for a script. */
  readonly runtime?: string
  readonly dryRun?: boolean
  /** Nonzero exit codes that count as success. */
  readonly okExit?: readonly number[]
  readonly local?: boolean
  /** With `local`: run every task, not only the first. */
  readonly all?: boolean
  readonly executor: ExecutorPolicy
}
