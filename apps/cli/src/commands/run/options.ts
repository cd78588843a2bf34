import type { ExecutorPolicy } from '@askee/sandbox'
import type { CampaignOptions } from '../campaign-options.ts'
import type { InputOptions } from './inputs.ts'

/** The parsed options of `askee run`. */
export interface RunOptions extends CampaignOptions, InputOptions {
  readonly placeholder: string
  /** Nonzero exit codes that count as success. */
  readonly okExit?: readonly number[]
  readonly local?: boolean
  readonly executor: ExecutorPolicy
}
