import type { Phrase } from '@askee/client'
import type { CampaignOverview } from '@askee/requester'
import type { ProgramOutput } from '@askee/wasi'
import type { FailureAdviceContext } from './campaign/advice.ts'
import { withFlags } from './phrase.ts'

/** Identifies what a notice is about, so that a listener need not read its message. */
export type NoticeCode =
  | 'advice'
  | 'backtrace'
  | 'agent-stopped'
  | 'ambiguous-path'
  | 'attached-files'
  | 'changed-result'
  | 'comparison'
  | 'confidence'
  | 'damaged-data'
  | 'decimal-comma'
  | 'downloading'
  | 'empty-cell'
  | 'expiry'
  | 'first-input-only'
  | 'folder-task'
  | 'followed-link'
  | 'lost-work'
  | 'open-alarm'
  | 'lost-campaign'
  | 'lowered-verification'
  | 'replaced-campaign'
  | 'reported-volunteer'
  | 'missed-path'
  | 'missing-file'
  | 'missing-import'
  | 'module'
  | 'moved-folder'
  | 'moved-result'
  | 'native-difference'
  | 'no-checkpoints'
  | 'no-network'
  | 'number-format'
  | 'outside-folder'
  | 'preparing'
  | 'renamed-result'
  | 'renamed-table'
  | 'revised-result'
  | 'sent-packages'
  | 'short-time'
  | 'skipped-folders'
  | 'skipped-path'
  | 'stale-result'
  | 'stray-row'
  | 'submitted'
  | 'summary'
  | 'sweep-values'
  | 'table-apostrophe'
  | 'table-encoding'
  | 'table-header'
  | 'task-failed'
  | 'transfer-time'
  | 'unchecked-script'
  | 'undecided'
  | 'unknown-option'
  | 'unreturned-file'
  | 'unsent-folder'
  | 'unused-parameter'
  | 'waiting'
  | 'written-files'

/** A message for the job's user. File names and other untrusted text in it are escaped. */
export interface JobNotice {
  readonly type: 'note' | 'warning'
  readonly code: NoticeCode
  readonly message: string
  /** The message as data, if it names options that Python has too. */
  readonly phrase?: Phrase
}

/** The progress of a step: in inputs, in bytes of shared files, or for `run` in milliseconds of CPU time. */
export interface JobProgress {
  readonly step: 'read-inputs' | 'send-inputs' | 'read-shared' | 'store-shared' | 'run'
  readonly done: number
  readonly total: number
}

/** The campaigns that a job waits for. They share all settings, and differ only in their inputs. */
export interface AwaitedCampaigns {
  readonly ids: readonly string[]
  readonly purpose: string
  readonly f: number
  readonly engines: CampaignOverview['engines']
  readonly assurance: CampaignOverview['assurance']
  /** Whether results come with zero-knowledge proofs; undefined if unknown. */
  readonly isProven?: boolean
  readonly context?: FailureAdviceContext
}

/** A task's result has been stored, found in the output folder, corrected or withdrawn. @internal */
export interface ResultEvent {
  readonly type: 'result'
  /** The task's position in the job's definitions. */
  readonly index: number
  readonly name: string
  /** Why the task failed. Null if it succeeded, and undefined if it has no result. */
  readonly failure: string | null | undefined
  /** Set if a local run has left the volunteers' stored result in place. */
  readonly isUnsaved?: boolean
  /** Reads what the program wrote. Valid until the task's next event. */
  readonly read: () => Omit<ProgramOutput, 'exitCode'>
}

export type JobEvent =
  | JobNotice
  | ResultEvent
  /** Output of a task or of a download. */
  | { readonly type: 'output'; readonly stream: 'stdout' | 'stderr'; readonly bytes: Uint8Array }
  | ({ readonly type: 'progress' } & JobProgress)
  /** A campaign is being submitted. Until `submitted`, it is unknown whether the agent has accepted it. */
  | { readonly type: 'submitting' }
  | { readonly type: 'submitted'; readonly campaign: string }
  /** The job has begun to wait for results. */
  | { readonly type: 'waiting'; readonly awaited: AwaitedCampaigns }
  /** The step that `progress` or `waiting` reported has ended or failed. */
  | { readonly type: 'step-ended' }
  /** An earlier campaign still runs tasks that the job has resubmitted. The job may await that campaign's other tasks. */
  | { readonly type: 'campaign-replaced'; readonly campaign: string; readonly isAwaited: boolean }
  /** An earlier command for the same output folder left a campaign that this one does not need. */
  | { readonly type: 'campaign-left'; readonly campaign: string }
  /** The agent also runs campaigns that do not belong to the job. */
  | { readonly type: 'other-campaigns'; readonly campaigns: readonly string[] }

export type Emit = (event: JobEvent) => void

/** What a job needs from the program that runs it. */
export interface JobContext {
  readonly emit: Emit
  /** The folder at which relative paths start. A task sees the files below it at their relative paths. */
  readonly root: string
  /** The folder at which the paths of inputs start in the table. Default: `root`. */
  readonly inputRoot?: string
  /** Whether the job may read this process's standard input, and let a download write to its standard error. */
  readonly usesStdio: boolean
  /** Whether the caller takes created files from the `result` events, so that they need no temporary folder. */
  readonly takesFiles?: boolean
  /** The packages that a local run of the default Python runtime is not expected to import. Default: those that it cannot. */
  readonly omittedPackages?: readonly string[] | undefined
  /** The initial memory of that runtime. */
  readonly initialMemoryMb?: number | undefined
  /** Ends the download of a runtime. */
  readonly signal?: AbortSignal
}

export function note(code: NoticeCode, message: string | Phrase): JobNotice {
  return {
    type: 'note',
    code,
    message: withFlags(message),
    ...(typeof message !== 'string' && { phrase: message }),
  }
}

export function warning(code: NoticeCode, message: string): JobNotice {
  return { type: 'warning', code, message }
}

/** Formats a notice as a line of a log. */
export function formatNotice({ type, message }: JobNotice): string {
  return type === 'warning' ? `warning: ${message}` : message
}

/** Runs a step that reports its progress, and emits `step-ended` afterwards. */
export async function withProgress<T>(
  emit: Emit,
  work: (report: (progress: JobProgress) => void) => Promise<T>,
): Promise<T> {
  try {
    return await work((progress) => emit({ type: 'progress', ...progress }))
  } finally {
    emit({ type: 'step-ended' })
  }
}
